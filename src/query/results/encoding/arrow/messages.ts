/**
 * The messages of an Arrow IPC stream, as Schema.fbs and Message.fbs of the Arrow format define
 * them. A stream is a schema, any number of record batches, and a message of length 0.
 *
 *     0xFFFFFFFF │ length of the metadata │ metadata (a FlatBuffer) │ body
 */
import { assertDefined } from '../../../../base/assert.ts';
import type { ResultColumn, SqlType } from '../../../analyse/types.ts';
import { fieldNames } from '../../files/parquet-schema.ts';
import { itemType } from '../encoder.ts';
import { flatBuffer, type Table } from './flatbuffer.ts';

/** The marker with which every message begins. */
export const CONTINUATION = Uint8Array.of(0xff, 0xff, 0xff, 0xff);

const METADATA_V5 = 4;
const SCHEMA = 1;
const RECORD_BATCH = 3;

const TRUE = { bytes: 1, value: 1 } as const;
const NANOSECONDS = { bytes: 2, value: 3 } as const;
const DAYS = { bytes: 2, value: 0 } as const;
const DOUBLE_PRECISION = { bytes: 2, value: 2 } as const;
const BITS_32 = { bytes: 4, value: 32 } as const;
const BITS_64 = { bytes: 4, value: 64 } as const;

/** The members of the union `Type`. */
const TYPE_IDS = {
  Null: 1,
  Int: 2,
  FloatingPoint: 3,
  Utf8: 5,
  Bool: 6,
  Date: 8,
  Time: 9,
  Timestamp: 10,
  List: 12,
  Struct: 13,
  Duration: 18,
} as const;

const TYPES: Partial<Record<SqlType['kind'], readonly [keyof typeof TYPE_IDS, Table]>> = {
  unknown: ['Null', []],
  boolean: ['Bool', []],
  integer: ['Int', [BITS_32, TRUE]],
  bigint: ['Int', [BITS_64, TRUE]],
  double: ['FloatingPoint', [DOUBLE_PRECISION]],
  varchar: ['Utf8', []],
  date: ['Date', [DAYS]],
  time: ['Time', [NANOSECONDS, BITS_64]],
  // With a time zone, DuckDB would truncate the values to microseconds.
  timestamp: ['Timestamp', [NANOSECONDS]],
  'interval-day-second': ['Duration', [NANOSECONDS]],
  // Neither pandas nor polars can read Arrow's own type for months.
  'interval-year-month': ['Int', [BITS_32, TRUE]],
  array: ['List', []],
  timeseries: ['List', []],
  row: ['Struct', []],
};

/** Where the columns of a record batch are in its body. Both lists are in depth-first order. */
export interface BatchLayout {
  readonly rows: number;
  /** The number of values and of NULLs, for each column and nested column. */
  readonly nodes: readonly number[];
  /** The offset and the length of each buffer. */
  readonly buffers: readonly number[];
  readonly bodyBytes: number;
}

export function schemaMessage(columns: readonly ResultColumn[]): Uint8Array {
  const fields = columns.map(({ name, type }) => fieldOf(name, type));
  return message(SCHEMA, [undefined, { tables: fields }], 0);
}

/** Returns a record batch without its body. Its length depends only on the column types. */
export function batchHeader({ rows, nodes, buffers, bodyBytes }: BatchLayout): Uint8Array {
  const batch: Table = [{ bytes: 8, value: rows }, { pairs: nodes }, { pairs: buffers }];
  return message(RECORD_BATCH, batch, bodyBytes);
}

function message(kind: number, header: Table, bodyBytes: number): Uint8Array {
  const metadata = flatBuffer([
    { bytes: 2, value: METADATA_V5 },
    { bytes: 1, value: kind },
    { table: header },
    { bytes: 8, value: bodyBytes },
  ]);
  return Buffer.concat([CONTINUATION, lengthField(metadata.length), metadata]);
}

export function lengthField(length: number): Uint8Array {
  const field = Buffer.alloc(4);
  field.writeUInt32LE(length);
  return field;
}

function fieldOf(name: string, type: SqlType): Table {
  const [id, plain] = assertDefined(TYPES[type.kind], `an Arrow type for ${type.kind}`);
  const table =
    type.kind === 'timestamp' && type.clock === 'utc' ? [...plain, { text: 'UTC' }] : plain;
  const typeId = { bytes: 1, value: TYPE_IDS[id] } as const;
  return [{ text: name }, TRUE, typeId, { table }, undefined, { tables: childrenOf(type) }];
}

function childrenOf(type: SqlType): readonly Table[] {
  switch (type.kind) {
    case 'array':
      return [fieldOf('item', type.element)];
    case 'timeseries': {
      const time = { name: 'time', type: { kind: 'timestamp' } } as const;
      const fields = [time, { name: 'value', type: type.value }];
      return [fieldOf('item', { kind: 'row', fields })];
    }
    case 'row':
      return fieldNames(type.fields).map((name, at) => fieldOf(name, itemType(type, at)));
    default:
      return [];
  }
}
