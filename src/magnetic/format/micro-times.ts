/**
 * Makes an object readable by engines with microsecond timestamps, without copying its rows. Older
 * Iceberg format versions have only microseconds, and Spark misreads nanoseconds as microseconds.
 *
 *     ┌ the object, as it is ──────┬ a file of its own ──────────────────────────┐
 *     │ PAR1 │ row groups │ footer │ times of each group │ footer of both │ PAR1 │
 *     └────────────────────────────┴─────────────────────────────────────────────┘
 *
 * Concatenated, the two are one Parquet file. Its footer points to the object's existing columns,
 * except for the timestamps, which the second file replaces. The nanosecond remainder of a
 * timestamp, 0 to 999, gets its own column unless it is 0 in all rows.
 */
import type { ColumnChunk, FileMetaData, SchemaElement } from 'hyparquet';
import { assertDefined } from '../../base/assert.ts';
import type { Nanos } from '../../base/brand.ts';
import { textLiteral } from '../../base/text/sql-quotes.ts';
import type { MsRange } from '../../base/time/ms-ranges.ts';
import { type Footer, footerBytes, footerOf, movedBy } from '../../codecs/parquet/api.ts';
import { createWhole, type Disk, readWhole, removeIfThere } from '../../host/files/disk.ts';
import {
  listedPositions,
  objectSource,
  objectsRelation,
  type ReadableObject,
} from '../read/read-objects.ts';
import { identifier, optionalColumn, plainLiteral, timeLiteral } from '../read/sql-text.ts';
import { visibilityConditions } from '../read/visible-rows.ts';
import type { NamedColumn } from './object-layout.ts';
import { MEASURE_FIELD_FIRST, objectColumn } from './object-layout.ts';

/** The remainder column has the timestamp column's id and name, with this offset and prefix. */
const REST_FIELD_FIRST = 1_000_000;
const REST_NAME = 'ts_nanoseconds_';
/** Longer strings are not used as bounds, because readers keep all files' bounds in memory. */
const BOUND_BYTES_MAX = 64;

export function restOfTime({ fieldId, nameInFile }: NamedColumn): {
  readonly fieldId: number;
  readonly nameInFile: string;
} {
  return { fieldId: REST_FIELD_FIRST + fieldId, nameInFile: REST_NAME + nameInFile };
}

/** Writes the times of some rows, as one row group; `columns` are those that have times. */
function timesStatement(
  object: ReadableObject,
  columns: readonly NamedColumn[],
  { from, until, path }: { readonly from: number; readonly until: number; readonly path: string },
): string {
  const held = columns.map(({ holds }) => holds);
  const relation = objectsRelation({ objects: [object], columns: held, hasPositions: true });
  const items = columns.flatMap((column) => {
    const rest = `((r.${column.name} % 1000 + 1000) % 1000)`;
    // Integer division truncates towards zero, and subtracting first could underflow.
    const isCut = `CAST(r.${column.name} % 1000 < 0 AS BIGINT)`;
    const micros = `make_timestamp(r.${column.name} // 1000 - ${isCut})`;
    return [
      optionalColumn(micros, column.nameInFile),
      optionalColumn(`CAST(${rest} AS INTEGER)`, restOfTime(column).nameInFile),
    ];
  });
  const ids = columns
    .flatMap((column) => [column, restOfTime(column)])
    .map(({ nameInFile, fieldId }) => `${identifier(nameInFile)}: ${fieldId}`);
  return (
    `COPY (SELECT ${items.join(', ')} FROM (${assertDefined(relation, 'a relation')}) AS r ` +
    `WHERE r.position >= ${from} AND r.position < ${until}) TO ${plainLiteral(path)} ` +
    `(FORMAT parquet, CODEC zstd, PARQUET_VERSION v2, ROW_GROUP_SIZE ${2 * (until - from)}, ` +
    `FIELD_IDS {${ids.join(', ')}})`
  );
}

/** Iceberg's reserved field ids for the columns of a position delete file. */
const DELETED_IN = 2_147_483_546;
const DELETED_AT = 2_147_483_545;

/**
 * Returns SQL that writes an Iceberg position delete file for the rows before a time, those from
 * the time `from` on, those in the object's deletion list, and those that are not visible.
 */
export function omittedRowsStatement(
  object: ReadableObject,
  omitted: {
    before: Nanos;
    from?: Nanos | undefined;
    within?: readonly MsRange[];
    location: string;
    path: string;
  },
): string {
  const { before, from, within = [], location, path } = omitted;
  const at = (ms: number) => timeLiteral(BigInt(ms) * 1_000_000n);
  const ranges = within
    .map(([lo, hi]) => ` OR (raw_time >= ${at(lo)} AND raw_time < ${at(hi)})`)
    .join('');
  const later = from === undefined ? '' : ` OR raw_time >= ${timeLiteral(from)}`;
  const time = objectColumn({ kind: 'time' });
  const visible = object.visibility ? visibilityConditions(object.visibility) : [];
  const invisible = visible.map(({ text }) => ` OR NOT (${text})`).join('');
  const columns = [time, ...visible.map(({ column }) => column)];
  const source = objectSource([object.base ?? object], columns, ['file_row_number = true']);
  const listed = object.base ? ` OR pos IN (${listedPositions(object.path)})` : '';
  return (
    `COPY (SELECT ${textLiteral(location)} AS file_path, file_row_number AS pos FROM ${source} ` +
    `WHERE raw_time < ${timeLiteral(before)}${later}${ranges}${listed}${invisible} ORDER BY pos) TO ${plainLiteral(path)} ` +
    `(FORMAT parquet, CODEC zstd, FIELD_IDS {file_path: ${DELETED_IN}, pos: ${DELETED_AT}})`
  );
}

/**
 * The statistics of such a delete file. Equal bounds of its paths tell engines that it concerns
 * only that data file; without them, engines would read it for every data file.
 */
export function omittedRowsFacts(location: string, rows: number): JoinedFile['columns'] {
  const path = Buffer.from(location);
  return new Map([[DELETED_IN, { values: rows, nulls: 0, bounds: [path, path] }]]);
}

/** Column statistics that let readers skip files. */
export interface ColumnFacts {
  readonly values: number;
  readonly nulls: number;
  /** The smallest and the largest value, in the form that Iceberg has for them. */
  readonly bounds?: readonly [lower: Uint8Array, upper: Uint8Array] | undefined;
}

export interface JoinedFile {
  /** The length of both files. */
  readonly bytes: number;
  /** Statistics by field id. Measures are omitted: there can be many, and few queries need them. */
  readonly columns: ReadonlyMap<number, ColumnFacts>;
}

export interface TimesWriter {
  readonly disk: Disk;
  /** Has the engine run a statement that writes a file. */
  readonly run: (statement: string) => Promise<unknown>;
}

/**
 * Writes the second file for an object. Its row groups must match the object's, which vary in size,
 * so the engine writes each one as a separate file.
 */
export async function writeMicroTimes(
  { disk, run }: TimesWriter,
  object: ReadableObject,
  { columns, path }: { readonly columns: readonly NamedColumn[]; readonly path: string },
): Promise<JoinedFile> {
  const stored = await footerOf(disk, object.path);
  const tempFile = `${path}.part`;
  return await createWhole(disk, path, async (file) => {
    const added: AddedGroup[] = [];
    let [at, from] = [0, 0];
    for (const { num_rows: rows } of stored.row_groups) {
      const until = from + Number(rows);
      try {
        await run(timesStatement(object, columns, { from, until, path: tempFile }));
        const { footerAt, schema, row_groups: groups } = await footerOf(disk, tempFile);
        const { columns: chunks } = assertDefined(groups[0], 'a row group');
        await file.write([(await readWhole(disk, tempFile)).subarray(0, footerAt)], at);
        const shift = BigInt(stored.bytes + at);
        added.push({ schema, columns: chunks.map((column) => movedBy(shift, column)) });
        at += footerAt;
      } finally {
        await removeIfThere(disk, tempFile);
      }
      from = until;
    }
    const metadata = joined(stored, added);
    const end = footerBytes(metadata);
    await file.write(end, at);
    const length = end.reduce((sum, each) => sum + each.length, 0);
    return { bytes: stored.bytes + at + length, columns: factsOf(metadata) };
  });
}

/** The times of one row group. */
type AddedGroup = Pick<FileMetaData, 'schema'> & Pick<FileMetaData['row_groups'][0], 'columns'>;

/** The object's columns with the timestamps replaced, followed by the remainder columns. */
function joined(stored: Footer, added: readonly AddedGroup[]): FileMetaData {
  const [root, ...own] = stored.schema;
  const others = added[0]?.schema.slice(1) ?? [];
  const at = (element: SchemaElement) =>
    others.findIndex(({ field_id: id }) => id === element.field_id);
  const rests = others.filter((element, position) => {
    if (own.some(({ field_id: id }) => id === element.field_id)) return false;
    return added.some(({ columns }) => {
      return Number(columns[position]?.meta_data?.statistics?.max_value ?? 0) > 0;
    });
  });
  const groups = stored.row_groups.map((group, number) => {
    const { columns: times } = assertDefined(added[number], 'the times of a row group');
    const columns = [
      ...group.columns.map((column, position) => times[at(own[position]!)] ?? column),
      ...rests.map((element) => times[at(element)]!),
    ];
    const sum = (key: 'total_compressed_size' | 'total_uncompressed_size') =>
      columns.reduce((total, { meta_data: column }) => total + (column?.[key] ?? 0n), 0n);
    return {
      ...group,
      columns,
      total_byte_size: sum('total_uncompressed_size'),
      total_compressed_size: sum('total_compressed_size'),
    };
  });
  const schema = [
    { ...root!, num_children: own.length + rests.length },
    ...own.map((element) => others[at(element)] ?? element),
    ...rests,
  ];
  return { ...stored, schema, row_groups: groups };
}

function factsOf({ schema, row_groups: groups }: FileMetaData): JoinedFile['columns'] {
  const facts = schema.slice(1).flatMap((element, at): [number, ColumnFacts][] => {
    const id = assertDefined(element.field_id, 'a field id');
    if (MEASURE_FIELD_FIRST <= id && id < REST_FIELD_FIRST) return [];
    const chunks = groups.flatMap(({ columns }) => columns[at]?.meta_data ?? []);
    const sum = (numbers: readonly (bigint | undefined)[]) =>
      Number(numbers.reduce<bigint>((total, number) => total + BigInt(number ?? 0), 0n));
    const column = {
      values: sum(chunks.map(({ num_values: values }) => values)),
      nulls: sum(chunks.map(({ statistics }) => statistics?.null_count)),
      bounds: boundsOf(element, chunks),
    };
    return [[id, column]];
  });
  return new Map(facts);
}

type Chunk = NonNullable<ColumnChunk['meta_data']>;

/** Returns bounds for timestamps, integers and strings. Doubles have none, as NaN is unordered. */
function boundsOf({ type }: SchemaElement, chunks: readonly Chunk[]): ColumnFacts['bounds'] {
  if (type !== 'INT64' && type !== 'BYTE_ARRAY') return undefined;
  const filled = chunks.filter(
    ({ statistics, num_values: values }) => statistics?.null_count !== values,
  );
  const ends = filled.flatMap(({ statistics }) => [statistics?.min_value, statistics?.max_value]);
  if (ends.length === 0) return undefined;
  if (type === 'INT64') {
    if (!ends.every((end) => typeof end === 'bigint')) return undefined;
    const order = ends.toSorted((a, b) => (a < b ? -1 : 1));
    return [int64(order[0]!), int64(order.at(-1)!)];
  }
  const isShort = (end: unknown) => end instanceof Uint8Array && end.length <= BOUND_BYTES_MAX;
  if (!ends.every(isShort)) return undefined;
  const order = (ends as Uint8Array[]).toSorted((a, b) => Buffer.compare(a, b));
  return [order[0]!, order.at(-1)!];
}

function int64(value: bigint): Uint8Array {
  const bytes = Buffer.alloc(8);
  bytes.writeBigInt64LE(value);
  return bytes;
}
