/**
 * Encodes the rows of a relation as a Parquet file with the settings of objects:
 *
 *     COPY (SELECT … FROM (relation)) TO 'staging file' (FORMAT parquet, …)
 *
 * The rows of an object are sorted by partition key, dimensions, measure name and time.
 * In this order each series is one run of rows, which compresses best and lets queries for few
 * series skip the most. Only the compression level differs from DuckDB's default: for integers,
 * level 6 is 15 % smaller than level 3, whole row groups included, and is no slower to read.
 * Disabling dictionaries would save another 15 %, but scans would take three times as long
 * (docs/internals/magnetic-store.md has the numbers).
 *
 * DuckDB buffers a whole row group, so the caller must limit the number and size of the columns.
 * The output is neither durable nor an object until MagneticStore.put().
 */
import { assert } from '../../base/assert.ts';
import { type Engine, readRows } from '../../engine/api.ts';
import { identifier, optionalColumn, plainLiteral } from '../read/sql-text.ts';
import { INT64_MAX } from './int64-range.ts';
import type { NamedColumn, ObjectLayout } from './object-layout.ts';

/**
 * The maximum number of rows in a row group. DuckDB reads a row group as one piece of work, and
 * wants a multiple of its vectors.
 */
export const OBJECT_ROW_GROUP_ROWS = 122_880;
const COMPRESSION_LEVEL = 6;

/** The column that rows are sorted by first. A dimension that the layout lacks has no effect. */
export type SortKey =
  { readonly kind: 'measure' } | { readonly kind: 'dimension'; readonly dimensionId: number };

export interface WritePlan {
  readonly layout: ObjectLayout;
  /** A SELECT that has the columns of the layout, by their names in relations. Its order is kept. */
  readonly relation: string;
  /** The path of the new file. */
  readonly path: string;
  readonly groupRows?: number;
  /** Whether the relation is a scan from JavaScript, any of whose values may be NULL for DuckDB. */
  readonly isScan?: boolean;
  /** DuckDB's dictionaries hold one zero, whose sign all others would get. */
  readonly hasNegativeZeros?: boolean;
}

/** Returns the number of rows written. Throws EngineError, which may leave a file behind. */
export async function writeParquet(engine: Engine, plan: WritePlan): Promise<number> {
  const [[rows] = []] = await readRows(engine, copyStatement(plan));
  assert(typeof rows === 'bigint', 'COPY returns the number of rows');
  return Number(rows);
}

function copyStatement(plan: WritePlan): string {
  const { layout, relation, path, groupRows = OBJECT_ROW_GROUP_ROWS } = plan;
  const item = plan.isScan ? namedColumn : optionalColumn;
  const items = layout.map((column) => item(writtenText(column), column.nameInFile));
  const fieldIds = layout.map(({ nameInFile, fieldId }) => `${identifier(nameInFile)}: ${fieldId}`);
  const parameters = [
    'FORMAT parquet',
    'CODEC zstd',
    `COMPRESSION_LEVEL ${COMPRESSION_LEVEL}`,
    'PARQUET_VERSION v2',
    `ROW_GROUP_SIZE ${groupRows}`,
    `FIELD_IDS {${fieldIds.join(', ')}}`,
    'USE_TMP_FILE false',
    ...(plan.hasNegativeZeros ? ['DICTIONARY_SIZE_LIMIT 0'] : []),
  ];
  return (
    `COPY (SELECT ${items.join(', ')} FROM (${relation}) AS r) ` +
    `TO ${plainLiteral(path)} (${parameters.join(', ')})`
  );
}

function namedColumn(value: string, name: string): string {
  return `${value} AS ${identifier(name)}`;
}

function writtenText({ holds, type, name }: NamedColumn): string {
  if (type !== 'TIMESTAMP_NS') return `r.${name}`;
  if (holds.kind === 'time') return `make_timestamp_ns(r.${name})`;
  return (
    `CASE WHEN r.${name} = CAST('${INT64_MAX}' AS BIGINT) THEN CAST('infinity' AS TIMESTAMP_NS) ` +
    `ELSE make_timestamp_ns(r.${name}) END`
  );
}

/** The columns that rows are sorted by: the parts of a series' key, then time. */
export function objectOrder(
  layout: ObjectLayout,
  first: SortKey | undefined,
): readonly NamedColumn[] {
  const isFirst = ({ holds }: NamedColumn): boolean =>
    first?.kind === 'dimension'
      ? holds.kind === 'dimension' && holds.dimensionId === first.dimensionId
      : first?.kind === 'measure' && holds.kind === 'measure-name';
  const keys = layout.filter(
    ({ holds }) =>
      holds.kind === 'dimension' || holds.kind === 'measure-name' || holds.kind === 'time',
  );
  return [...keys.filter(isFirst), ...keys.filter((column) => !isFirst(column))];
}
