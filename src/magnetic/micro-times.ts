/**
 * Makes an object readable for engines that know times in microseconds, without a copy of its rows.
 * Iceberg's older formats have no others, and Spark takes nanoseconds for microseconds.
 *
 *     ┌ the object, as it is ──────┬ a file of its own ──────────────────────────┐
 *     │ PAR1 │ row groups │ footer │ times of each group │ footer of both │ PAR1 │
 *     └────────────────────────────┴─────────────────────────────────────────────┘
 *
 * Read one after the other, the two are one Parquet file. Its footer has the object's columns where
 * they are, but for the times, of which the second file has others. What a time has beyond its
 * microsecond, 0 to 999, is in a column of its own if that is not 0 in all rows.
 */
import type { ColumnChunk, FileMetaData, SchemaElement } from 'hyparquet';
import { assertDefined } from '../base/assert.ts';
import type { Nanos } from '../base/brand.ts';
import { textLiteral } from '../base/sql-quotes.ts';
import { createWhole, type Disk, readWhole, removeIfThere } from '../host/disk.ts';
import type { NamedColumn } from './object-layout.ts';
import { MEASURE_FIELD_FIRST, objectColumn } from './object-layout.ts';
import { type Footer, footerBytes, footerOf, movedBy } from './parquet-footer.ts';
import { listedRows, objectSource, objectsRelation, type ReadableObject } from './read-objects.ts';
import { identifier, plainLiteral, timeLiteral } from './sql-text.ts';

/** The column with the rest of a time has the id and the name of the time with these before it. */
const REST_FIELD_FIRST = 1_000_000;
const REST_NAME = 'ts_nanoseconds_';
/** Longer texts are no bounds, as readers keep those of all files in memory. */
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
    // Whole numbers are divided towards zero, and the earliest times leave no room to subtract.
    const isCut = `CAST(r.${column.name} % 1000 < 0 AS BIGINT)`;
    const micros = `make_timestamp(r.${column.name} // 1000 - ${isCut})`;
    return [
      `${micros} AS ${identifier(column.nameInFile)}`,
      `CAST(${rest} AS INTEGER) AS ${identifier(restOfTime(column).nameInFile)}`,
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

/** The ids that Iceberg gives to the columns of a file that names deleted rows. */
const DELETED_IN = 2_147_483_546;
const DELETED_AT = 2_147_483_545;

/**
 * Writes a file that names the rows before a time and those of the object's deletion list, as
 * Iceberg has it for deleted ones.
 */
export function omittedRowsStatement(
  object: ReadableObject,
  { before, location, path }: { before: Nanos; location: string; path: string },
): string {
  const time = objectColumn({ kind: 'time' });
  const source = objectSource([object.base ?? object], [time], ['file_row_number = true']);
  const listed = object.base ? ` OR pos IN (${listedRows(object.path)})` : '';
  return (
    `COPY (SELECT ${textLiteral(location)} AS file_path, file_row_number AS pos FROM ${source} ` +
    `WHERE raw_time < ${timeLiteral(before)}${listed} ORDER BY pos) TO ${plainLiteral(path)} ` +
    `(FORMAT parquet, CODEC zstd, FIELD_IDS {file_path: ${DELETED_IN}, pos: ${DELETED_AT}})`
  );
}

/** What readers are told of a column, so that they can leave out files. */
export interface ColumnFacts {
  readonly values: number;
  readonly nulls: number;
  /** The smallest and the largest value, in the form that Iceberg has for them. */
  readonly bounds?: readonly [lower: Uint8Array, upper: Uint8Array] | undefined;
}

export interface JoinedFile {
  /** The length of both files. */
  readonly bytes: number;
  /** Facts by field id, but not of measures: tables can have many, and few questions need them. */
  readonly columns: ReadonlyMap<number, ColumnFacts>;
}

export interface TimesWriter {
  readonly disk: Disk;
  /** Has the engine run a statement that writes a file. */
  readonly run: (statement: string) => Promise<unknown>;
}

/**
 * Writes the second file for an object. Its row groups have the rows of the object's, whose numbers
 * differ, so the engine writes each as a file of its own.
 */
export async function writeMicroTimes(
  { disk, run }: TimesWriter,
  object: ReadableObject,
  { columns, path }: { readonly columns: readonly NamedColumn[]; readonly path: string },
): Promise<JoinedFile> {
  const stored = await footerOf(disk, object.path);
  const part = `${path}.part`;
  return await createWhole(disk, path, async (file) => {
    const added: AddedGroup[] = [];
    let [at, from] = [0, 0];
    for (const { num_rows: rows } of stored.row_groups) {
      const until = from + Number(rows);
      try {
        await run(timesStatement(object, columns, { from, until, path: part }));
        const { footerAt, schema, row_groups: groups } = await footerOf(disk, part);
        const { columns: chunks } = assertDefined(groups[0], 'a row group');
        await file.write([(await readWhole(disk, part)).subarray(0, footerAt)], at);
        const shift = BigInt(stored.bytes + at);
        added.push({ schema, columns: chunks.map((column) => movedBy(shift, column)) });
        at += footerAt;
      } finally {
        await removeIfThere(disk, part);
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

/** The object's columns, with others in the place of its times, then what is left of these. */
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

/** Of times, whole numbers and texts. NaN has no place in an order. */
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
