/** Writes rows as Parquet. Timestamps keep nanosecond precision; nested values become strings. */
import { type ColumnSource, parquetWriteBuffer } from 'hyparquet-writer';
import { distinctNames } from '../../src/formats/api.ts';
import type { ResultColumn, ResultRows } from './rows.ts';

interface StoredAs {
  readonly element: object;
  readonly value: (text: string) => unknown;
}

const TEXT: StoredAs = {
  element: { type: 'BYTE_ARRAY', converted_type: 'UTF8' },
  value: (text) => text,
};
const TYPES: Readonly<Record<string, StoredAs>> = {
  boolean: { element: { type: 'BOOLEAN' }, value: (text) => text === 'true' },
  integer: { element: { type: 'INT32' }, value: Number },
  bigint: { element: { type: 'INT64' }, value: BigInt },
  double: { element: { type: 'DOUBLE' }, value: Number },
  timestamp: {
    element: {
      type: 'INT64',
      logical_type: { type: 'TIMESTAMP', isAdjustedToUTC: false, unit: 'NANOS' },
    },
    value: nanosOf,
  },
};

export function parquetOf(rows: ResultRows): ArrayBuffer {
  const names = distinctNames(rows.columns.map(({ name }) => name));
  const schema = [
    { name: 'root', num_children: names.length },
    ...rows.columns.map((column, at) => ({
      name: names[at],
      repetition_type: 'OPTIONAL',
      ...storedAs(column).element,
    })),
  ];
  const columnData = rows.columns.map((column, at): ColumnSource => {
    const { value } = storedAs(column);
    const data = Array.from({ length: rows.length }, (_, row) => {
      const text = rows.text(row, at);
      return text === null ? null : value(text);
    });
    return { name: names[at] ?? '', data };
  });
  return parquetWriteBuffer({ columnData, schema: schema as never });
}

function storedAs({ type }: ResultColumn): StoredAs {
  return TYPES[type] ?? TEXT;
}

function nanosOf(text: string): bigint {
  const [whole = '', fraction = ''] = text.split('.');
  const ms = Date.parse(`${whole.replace(' ', 'T')}Z`);
  return BigInt(ms) * 1_000_000n + BigInt(fraction.padEnd(9, '0'));
}
