/**
 * Reads Parquet rows as doubles and as strings in the notation of the other readers, with full
 * timestamp precision. It is a separate module so that the console loads it only for Parquet files.
 *
 * All columns of a row group are decoded at once. Files with millions of rows have several groups.
 */

import { type DecodedArray, parquetSchema, type RowGroup, type SchemaTree } from 'hyparquet';
import type { StoredType } from '../../base/types.ts';
import {
  binaryColumns,
  decimalScale,
  decimalText,
  type FlatVector,
  readFooter,
  readRowGroup,
  reasonOf,
} from '../../codecs/parquet/untrusted/api.ts';
import { timeText } from '../time/nanos-text.ts';
import type { ColumnGroup, SourceVector } from './column-groups.ts';
import { FileError } from './file-store.ts';
import type { DeclaredColumn, RowValues, StoredFile } from './rows.ts';

type TextOf = (value: unknown) => string | number;

const TEXTS_KEPT_MAX = 4096;
const utf8 = new TextDecoder('utf-8', { ignoreBOM: true });

export interface ParquetRows {
  readonly columns: readonly string[];
  readonly declared: ReadonlyMap<string, DeclaredColumn>;
  /** The number of rows. */
  readonly count: number;
  /** They reject with a user-facing message if the file is corrupt. */
  readonly groups: readonly ColumnGroup[];
}

/** Throws an Error with a user-facing message if the file is corrupt. */
export async function openParquet(file: StoredFile): Promise<ParquetRows> {
  try {
    const metadata = await readFooter(file);
    const schema = parquetSchema(metadata);
    const columns = schema.children.map(({ element }) => element.name);
    if (columns.some((name) => name === undefined)) throw new Error('a column has no name');
    const groups = columns.length === 0 ? [] : metadata.row_groups;
    const filled = groups.filter((group) => group.num_rows > 0);
    const binary = await binaryColumns(file, schema, filled);
    const declared = new Map<string, DeclaredColumn>(
      schema.children.map((column) => [
        column.element.name,
        {
          source: 'file',
          type: typeOf(column),
          ...(binary.has(column.element.name) && { isBinary: true }),
        },
      ]),
    );
    return {
      columns,
      declared,
      count: Number(metadata.num_rows),
      groups: groupsOf(file, schema, filled, binary),
    };
  } catch (error) {
    throw unreadable(file, error);
  }
}

function groupsOf(
  file: StoredFile,
  schema: SchemaTree,
  groups: readonly RowGroup[],
  binary: ReadonlySet<string>,
): readonly ColumnGroup[] {
  let end = 0;
  return groups.map((group) => {
    const rows = Number(group.num_rows);
    end += rows;
    const read = async () => {
      const refuse = (error: unknown): never => {
        throw unreadable(file, error);
      };
      const columns = await readRowGroup(file, schema, group, binary).catch(refuse);
      return columns.map((values, at) => sourceVector(values, schema.children[at]!, refuse));
    };
    return { rows, before: end - rows, read };
  });
}

function sourceVector(
  values: DecodedArray | FlatVector,
  column: SchemaTree,
  refuse: (error: unknown) => never,
): SourceVector {
  const { logical_type: logical } = column.element;
  const isInstant = logical?.type === 'TIMESTAMP' && logical.isAdjustedToUTC;
  const text = textOf(column);
  const valueAt = 'cells' in values ? readerOf(values) : (row: number) => values[row] ?? null;
  let [last, lastCell]: [unknown, RowValues[number]] = [null, null];
  const cellAt = (row: number): RowValues[number] => {
    const value = valueAt(row);
    try {
      // Consecutive rows often share their time, which takes long to format.
      if (!Object.is(value, last)) lastCell = value === null ? null : text(value);
    } catch (error) {
      refuse(error);
    }
    last = value;
    return lastCell;
  };
  return { vector: 'cells' in values ? values : vectorOf(values, column), isInstant, cellAt };
}

function readerOf({ kind, hasValue, cells, bytes }: FlatVector): (row: number) => unknown {
  const numbers =
    kind === 'double' ? new Float64Array(cells.buffer) : new BigInt64Array(cells.buffer);
  // Rows with the same entry of a dictionary have the same start.
  const texts = new Map<number, string>();
  return (row) => {
    if (hasValue?.[row] === 0) return null;
    if (kind !== 'text') return numbers[row];
    const start = cells[2 * row]!;
    const text = texts.get(start) ?? utf8.decode(bytes.subarray(start, cells[2 * row + 1]));
    if (texts.size < TEXTS_KEPT_MAX) texts.set(start, text);
    return text;
  };
}

/** Copies integers and timestamps that had a rare encoding into a vector, if they all fit. */
function vectorOf(values: DecodedArray, column: SchemaTree): FlatVector | undefined {
  const type = typeOf(column);
  if (column.element.type !== 'INT64' && column.element.type !== 'INT96') return undefined;
  if (type !== 'timestamp' && (type !== 'bigint' || decimalScale(column.element) !== undefined))
    return undefined;
  const [numbers, hasValue] = [new BigInt64Array(values.length), new Uint8Array(values.length)];
  for (let row = 0; row < values.length; row++) {
    const value: unknown = values[row] ?? null;
    if (value === null) continue;
    if (typeof value !== 'bigint' || BigInt.asIntN(64, value) !== value) return undefined;
    numbers[row] = value;
    hasValue[row] = 1;
  }
  const [kind, cells] = [
    type === 'bigint' ? 'integer' : type,
    new Int32Array(numbers.buffer),
  ] as const;
  return {
    kind,
    cells,
    hasValue: hasValue.includes(0) ? hasValue : undefined,
    bytes: new Uint8Array(0),
  };
}

function unreadable({ name }: StoredFile, cause: unknown): Error {
  return new FileError(`${name} cannot be read: ${reasonOf(cause)}.`, { cause });
}

/** Nested values and times of day have no counterpart in a table, and become strings. */
function typeOf({ element, children }: SchemaTree): StoredType {
  const { type, converted_type: converted = '', logical_type: logical } = element;
  if (children.length > 0 || element.repetition_type === 'REPEATED') return 'varchar';
  if (logical?.type === 'TIME' || converted.startsWith('TIME_')) return 'varchar';
  const isTimestamp = logical?.type === 'TIMESTAMP' || converted.startsWith('TIMESTAMP_');
  const isDate = logical?.type === 'DATE' || converted === 'DATE';
  if (isTimestamp || isDate || type === 'INT96') return 'timestamp';
  const scale = decimalScale(element);
  if (scale !== undefined) return scale === 0 ? 'bigint' : 'double';
  if (type === 'FLOAT' || type === 'DOUBLE' || logical?.type === 'FLOAT16') return 'double';
  if (type === 'INT32' || type === 'INT64') return 'bigint';
  return type === 'BOOLEAN' ? 'boolean' : 'varchar';
}

/** Returns the function that formats a column's values as strings, unless they are doubles. */
function textOf({ element, children }: SchemaTree): TextOf {
  const { type, converted_type: converted = '', logical_type: logical } = element;
  if (children.length > 0 || element.repetition_type === 'REPEATED') return nestedText;
  if (logical?.type === 'DATE' || converted === 'DATE')
    return (value) => timeText(value as bigint).slice(0, 10);
  if (logical?.type === 'TIME' || converted.startsWith('TIME_')) {
    const unit = { MILLIS: 1_000_000n, MICROS: 1000n, NANOS: 1n };
    const named = logical?.type === 'TIME' ? logical.unit : undefined;
    const nanos = unit[named ?? (converted === 'TIME_MILLIS' ? 'MILLIS' : 'MICROS')];
    return (value) => timeText(BigInt(value as number) * nanos).slice(11);
  }
  const isTime = logical?.type === 'TIMESTAMP' || converted.startsWith('TIMESTAMP_');
  const isInstant = logical?.type === 'TIMESTAMP' && logical.isAdjustedToUTC;
  if (isInstant) return (value) => `${timeText(value as bigint)}Z`;
  if (isTime || type === 'INT96') return (value) => timeText(value as bigint);
  const scale = decimalScale(element);
  if (scale !== undefined)
    return (value) => decimalText(value as number | bigint | Uint8Array, scale);
  if (logical?.type === 'JSON' || converted === 'JSON') return nestedText;
  if (type === 'FLOAT') return (value) => doubleOf(shortest(value as number));
  return type === 'DOUBLE' ? doubleOf : String;
}

function doubleOf(value: unknown): string | number {
  return Number.isFinite(value) ? (value as number) : String(value);
}

/** Returns the shortest decimal for a 32-bit float: 21.1 rather than 21.100000381469727. */
function shortest(value: number): number {
  for (let digits = 6; digits < 9; digits++) {
    const short = Number(value.toPrecision(digits));
    if (Math.fround(short) === value) return short;
  }
  return value;
}

function nestedText(value: unknown): string {
  return JSON.stringify(value, (_, inner) => (typeof inner === 'bigint' ? String(inner) : inner));
}
