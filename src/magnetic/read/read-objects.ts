/**
 * Generates the SQL relation for the rows of a set of objects.
 *
 *     SELECT d0, epoch_ns(raw_time) AS time, c4
 *     FROM read_parquet(['…', '…'], schema = MAP {1: {name: 'raw_time', …}, …})
 *     WHERE raw_time >= make_timestamp_ns(…) AND d0 IN ('…')
 *
 * Columns are resolved by field id, so objects with different columns can be read together; a
 * missing column is NULL. Predicates apply to the stored columns, so that DuckDB can skip row
 * groups. The caller should prune objects by their statistics, because opening one costs about 0.1
 * ms.
 *
 * A position file selects rows of one object by position. A relation can then return the selected
 * rows, all other rows, or all rows with the file's new values applied. A deletion list is a
 * persistent position file: it is read as the remaining rows of its base object, and its positions
 * refer to the base.
 */

import { assert } from '../../base/assert.ts';
import { sumOf } from '../../base/numbers/arithmetic.ts';
import { ALL_TIMES, type RowBounds } from '../../base/types.ts';
import type { Visibility } from '../../tiles/api.ts';
import type { FileRead } from '../cache/object-pins.ts';
import { INT64_MAX, INT64_MIN } from '../format/int64-range.ts';
import {
  type ColumnContent,
  type ObjectColumn,
  objectColumn,
  TYPES,
} from '../format/object-layout.ts';
import type { ObjectParts } from './object-parts.ts';
import { optionalColumn, plainLiteral, textLiterals, timeLiteral } from './sql-text.ts';
import { visibilityConditions } from './visible-rows.ts';

/** An object with the paths at which its files are read, once they are pinned and fetched. */
export interface ReadableObject {
  readonly path: string;
  readonly rows: number;
  /** Present if the tile index knows where its footer begins. */
  readonly footerAt?: number;
  /** If the file is a deletion list, the one with the rows. */
  readonly base?: ReadableObject;
  readonly visibility?: Visibility;
}

export interface ObjectsRead {
  readonly objects: readonly ReadableObject[];
  /** The columns to read, in the order that the relation has; at least one. */
  readonly columns: readonly ColumnContent[];
  /** If given, only rows that satisfy this are read. */
  readonly where?: RowBounds;
  /** Whether DuckDB is to expect that all rows satisfy it. */
  readonly expectsAll?: boolean;
  /** Whether the caller joins the rows with nothing, which saves the cost of an estimate. */
  readonly isUnjoined?: boolean;
  /** A further column, `position`, says where each row is in its object. */
  readonly hasPositions?: true;
  /**
   * A further column, `position`, has the index of each row's object instead. The objects must have
   * the same visibility, and either all or none of them must be deletion lists.
   */
  readonly hasObjectIndexes?: true;
  /** A position file to apply; only for a single object. */
  readonly named?: RowSelector;
}

/** Selects rows by a position file that positionsStatement() has written. */
export interface RowSelector {
  readonly path: string;
  /**
   * Only the named rows, only the others, all rows with new values in those that are named, or only
   * the named rows with their new values.
   */
  readonly selection: 'these' | 'others' | 'all' | 'updated';
  /** Ids of the measure columns for which the file has new values. */
  readonly changed?: readonly number[];
  /** Ids of the dimensions for which it has new values, which are equal within a series. */
  readonly dimensions?: readonly number[];
}

const LISTED_PATHS_MAX = 64;

/** DuckDB estimates that a condition selects a fifth of the rows. */
const EXPECTED_SHARE = 5;

/**
 * A SELECT with the columns named as magnetic/format/object-layout.ts says; undefined when there
 * are no objects.
 */
export function objectsRelation(read: ObjectsRead): string | undefined {
  // Each join has buffers that DuckDB cannot spill, so objects that are read alike share one.
  const alike = new Map<string, ReadableObject[]>();
  for (const object of read.objects) {
    const { base, visibility } = object;
    const key = `${base !== undefined} ${JSON.stringify(visibility)}`;
    alike
      .set(key, alike.get(key) ?? [])
      .get(key)!
      .push(object);
  }
  assert(!read.hasObjectIndexes || alike.size <= 1, 'numbered objects are read alike');
  const selects = [...alike.values()].map((objects) => selectOf({ ...read, objects }));
  return selects.length === 0 ? undefined : selects.join(' UNION ALL ');
}

/** An object with what the tile index knows of its rows. */
interface BoundedObject extends ReadableObject {
  readonly minTime: bigint;
  readonly maxTime: bigint;
  readonly file: FileRead['object'];
  readonly measureNames?: readonly string[] | undefined;
}

/**
 * Like objectsRelation() for at least one object, and also returns what DuckDB may read of the
 * files. It omits conditions that all rows of an object satisfy, because evaluating them is slow.
 */
export function boundedRelation(
  objects: readonly BoundedObject[],
  {
    where: rows,
    ...read
  }: Pick<ObjectsRead, 'columns' | 'expectsAll' | 'isUnjoined'> & { readonly where: RowBounds },
): { readonly sql: string; readonly files: readonly FileRead[] } {
  const isWhole = ({ minTime, maxTime }: BoundedObject) =>
    rows.fromTime <= minTime && maxTime < rows.untilTime;
  const files: FileRead[] = [];
  const relationOf = (some: readonly BoundedObject[], bounds: RowBounds) => {
    const { measureNames, ...others } = bounds;
    const isNamed = some.every((object) =>
      object.measureNames?.every((name) => measureNames?.includes(name)),
    );
    const own = { ...read, where: isNamed ? others : bounds };
    const parts = some[0] && relationParts({}, own);
    for (const each of some)
      files.push({ object: each.file, parts: each.visibility ? relationParts(each, own) : parts });
    return objectsRelation({ ...own, objects: some }) ?? [];
  };
  const cut = objects.filter((object) => !isWhole(object));
  const relations = [
    relationOf(objects.filter(isWhole), { ...rows, ...ALL_TIMES }),
    relationOf(cut, rows),
  ];
  return { sql: relations.flat().join(' UNION ALL '), files };
}

/** Returns the parts of an object's file that DuckDB may read for a relation without `named`. */
export function relationParts(
  { visibility }: Pick<ReadableObject, 'visibility'>,
  { columns, where }: Pick<ObjectsRead, 'columns' | 'where'>,
): ObjectParts {
  const tested = allConditions(where, visibility).map(({ column }) => column);
  const fields = [
    ...new Set([...columns.map(objectColumn), ...tested].map(({ fieldId }) => fieldId)),
  ];
  // It also pushes down the conditions of the statement, and the keys of joins.
  return { fields, filters: fields };
}

function allConditions(where: RowBounds | undefined, visibility: Visibility | undefined) {
  return [
    ...(where ? conditionsOf(where) : []),
    ...(visibility ? visibilityConditions(visibility) : []),
  ];
}

/** The objects have the same visibility, and either all or none of them are deletion lists. */
function selectOf(read: ObjectsRead): string {
  const { where, expectsAll = false } = read;
  const objects = read.objects.map((object) => object.base ?? object);
  const { base, visibility } = read.objects[0]!;
  assert(read.columns.length > 0, 'a relation has columns');
  const columns = read.columns.map(objectColumn);
  const conditions = allConditions(where, visibility);
  const stored = new Map(
    [...columns, ...conditions.map(({ column }) => column)].map((column) => [
      column.fieldId,
      column,
    ]),
  );
  const { hasPositions, hasObjectIndexes, named } = read;
  const items = columns.map((column) => `${valueText(column, named)} AS ${column.name}`);
  if (hasPositions) items.push('file_row_number AS position');
  if (hasObjectIndexes) items.push('CAST(o.file_index AS BIGINT) AS position');
  const isNumbered = Boolean(hasPositions || named || base);
  const files = objectSource(
    objects,
    [...stored.values()],
    isNumbered ? ['file_row_number = true'] : [],
  );
  const condition = conditions.map(({ text }) => text).join(' AND ');
  const factor = expectsAll ? EXPECTED_SHARE ** conditions.length : 1;
  const types = new Map<string, string>(
    [...stored.values()].map((each) => [storedName(each), each.type]),
  );
  if (isNumbered) types.set('file_row_number', 'BIGINT');
  if (base || hasObjectIndexes) types.set('file_index', 'UBIGINT');
  const expected = factor * sumOf(objects, ({ rows }) => rows);
  const source = read.isUnjoined && !named && !base ? files : withEstimate(files, types, expected);
  return (
    `SELECT ${items.join(', ')} FROM ${source} AS o` +
    (base === undefined ? '' : withoutListedRows(read.objects)) +
    (named === undefined ? '' : joinText(named)) +
    (condition === '' ? '' : ` WHERE ${condition}`)
  );
}

/**
 * Columns that are this far apart share their origin in the empty branch, because its operators
 * have buffers for each column. If all shared one, conditions on two of them would contradict each
 * other, and the optimizer would remove the branch.
 */
const DISTINCT_ORIGINS = 32;

/**
 * DuckDB 2.0 expects one row of files that are read by a schema, whatever `explicit_cardinality`
 * says, and would build the hash table of every join on them. So a branch is added that it expects
 * to have all the rows, and that has none. The optimizer would remove it if its limit were a
 * constant, and a correlated subquery would be refused if the limit were volatile.
 */
function withEstimate(source: string, types: ReadonlyMap<string, string>, rows: number): string {
  const origins = [...types.values()].map((type, at) => `${at % DISTINCT_ORIGINS}:${type}`);
  const distinct = [...new Set(origins)];
  const nulls = distinct.map((origin) => `CAST(NULL AS ${origin.split(':')[1]})`);
  const none = `FROM repeat_row(${nulls.join(', ')}, num_rows = ${rows}) LIMIT (SELECT 0)`;
  const items = origins.map((origin) => `column${distinct.indexOf(origin)}`);
  const branches = [
    `SELECT ${[...types.keys()].join(', ')} FROM ${source}`,
    `(SELECT ${items.join(', ')} FROM (${none}))`,
  ];
  return `(${branches.join(' UNION ALL ')})`;
}

const JOINS = { these: 'SEMI', others: 'ANTI', all: 'LEFT', updated: 'INNER' } as const;

function joinText({ path, selection }: RowSelector): string {
  const file = `read_parquet(${plainLiteral(path)})`;
  return ` ${JOINS[selection]} JOIN ${file} AS n ON o.file_row_number = n.position`;
}

/** The lists are in the order of their bases, so a list has the `file_index` of its base. */
function withoutListedRows(lists: readonly ReadableObject[]): string {
  const file = `read_parquet(${pathList(lists)}, hive_partitioning = false)`;
  const listed = `SELECT file_index AS list, position AS listed FROM ${file}`;
  return ` ANTI JOIN (${listed}) AS d ON o.file_index = d.list AND o.file_row_number = d.listed`;
}

function valueText(column: ObjectColumn, named: RowSelector | undefined): string {
  const { holds } = column;
  const isChanged =
    (holds.kind === 'measure' && named?.changed?.includes(holds.columnId)) ||
    (holds.kind === 'dimension' && named?.dimensions?.includes(holds.dimensionId));
  if (!isChanged) return readText(column);
  return `CASE WHEN n.position IS NULL THEN ${readText(column)} ELSE n.new_${column.name} END`;
}

/**
 * Returns SQL that writes the result of a SELECT to a position file and returns the row count. The
 * columns are the positions, the new dimensions and the new measures. If `list` is given, the
 * positions in that deletion list are added.
 */
export function positionsStatement(
  select: string,
  { path, changed = [], dimensions = [] }: Omit<RowSelector, 'selection'>,
  list?: string,
): string {
  const names = [
    'position',
    ...dimensions.map((id) => `new_d${id}`),
    ...changed.map((id) => `new_c${id}`),
  ];
  const rows = `SELECT * FROM (${select}) AS n(${names.join(', ')})`;
  const listed = list === undefined ? '' : ` UNION ALL ${listedPositions(list)}`;
  // Ascending positions are delta-encoded, and take at most a byte each.
  const format = 'FORMAT parquet, PARQUET_VERSION v2, CODEC zstd';
  // ObjectReader finds the positions as the only column without a field id.
  const ids = names.slice(1).map((name, at) => `${name}: ${at + 1}`);
  const fields = ids.length === 0 ? '' : `, FIELD_IDS {${ids.join(', ')}}`;
  const all = `SELECT * REPLACE (${optionalColumn('position', 'position')}) FROM (${rows}${listed})`;
  return `COPY (${all} ORDER BY position) TO ${plainLiteral(path)} (${format}${fields})`;
}

/** A SELECT of the positions in a deletion list. */
export function listedPositions(list: string): string {
  return `SELECT position FROM read_parquet(${plainLiteral(list)}, hive_partitioning = false)`;
}

/** A SELECT of the positions in a position file, and of the new values of one changed measure. */
export function updatedValues(
  path: string,
  { columnId, type }: Extract<ColumnContent, { readonly kind: 'measure' }>,
): string {
  const value = `CAST(new_c${columnId} AS ${TYPES[type === 'timestamp' ? 'bigint' : type]})`;
  return `SELECT position, ${value} FROM read_parquet(${plainLiteral(path)}, hive_partitioning = false)`;
}

/** A SELECT of the positions in a position file, and of the new values of one changed dimension. */
export function updatedDimension(path: string, dimensionId: number): string {
  const value = `CAST(new_d${dimensionId} AS VARCHAR)`;
  return `SELECT position, ${value} FROM read_parquet(${plainLiteral(path)}, hive_partitioning = false)`;
}

/** A FROM item with the objects' columns as they are stored. */
export function objectSource(
  objects: ObjectsRead['objects'],
  columns: readonly ObjectColumn[],
  options: readonly string[] = [],
): string {
  const parameters = [
    `schema = ${schemaText(columns)}`,
    // Otherwise a parent directory named `a=b` would become a column.
    'hive_partitioning = false',
    ...options,
  ];
  return `read_parquet(${pathList(objects)}, ${parameters.join(', ')})`;
}

/** DuckDB takes over 3 KB for each item of a list in a statement, so a long one is a single string. */
function pathList(objects: readonly Pick<ReadableObject, 'path'>[]): string {
  const paths = objects.map(({ path }) => path);
  return paths.length <= LISTED_PATHS_MAX || paths.some((path) => path.includes('|'))
    ? `[${paths.map(plainLiteral).join(', ')}]`
    : `string_split(${plainLiteral(paths.join('|'))}, '|')`;
}

function schemaText(columns: readonly ObjectColumn[]): string {
  const entries = columns.map(
    (column) =>
      `${column.fieldId}: {name: '${storedName(column)}', type: '${column.type}', ` +
      'default_value: NULL}',
  );
  return `MAP {${entries.join(', ')}}`;
}

/** The name of the column as it is stored. */
function storedName({ name, type }: ObjectColumn): string {
  return type === 'TIMESTAMP_NS' ? `raw_${name}` : name;
}

function readText(column: ObjectColumn): string {
  const stored = storedName(column);
  if (column.type !== 'TIMESTAMP_NS') return stored;
  if (column.holds.kind === 'time') return `epoch_ns(${stored})`;
  return (
    `CASE WHEN isfinite(${stored}) THEN epoch_ns(${stored}) ` +
    `WHEN ${stored} IS NOT NULL THEN CAST('${INT64_MAX}' AS BIGINT) END`
  );
}

interface Condition {
  readonly column: ObjectColumn;
  readonly text: string;
}

function conditionsOf(where: RowBounds): readonly Condition[] {
  const { fromTime, untilTime, measureNames, dimensions } = where;
  const time = objectColumn({ kind: 'time' });
  const conditions: Condition[] = [];
  if (fromTime > INT64_MIN) conditions.push(timeCondition(time, '>=', fromTime));
  if (untilTime < INT64_MAX) conditions.push(timeCondition(time, '<', untilTime));
  if (measureNames !== undefined) {
    conditions.push(oneOf(objectColumn({ kind: 'measure-name' }), measureNames));
  }
  for (const [dimensionId, values] of dimensions ?? []) {
    conditions.push(oneOf(objectColumn({ kind: 'dimension', dimensionId }), values));
  }
  return conditions;
}

function timeCondition(column: ObjectColumn, operator: '>=' | '<', nanos: bigint): Condition {
  // No row has a time at the ends of the range, so the condition is true for all rows or for none.
  const isBeyond = operator === '>=' ? nanos >= INT64_MAX : nanos <= INT64_MIN;
  if (isBeyond) return { column, text: 'false' };
  return { column, text: `${storedName(column)} ${operator} ${timeLiteral(nanos)}` };
}

function oneOf(column: ObjectColumn, values: readonly string[]): Condition {
  const stored = storedName(column);
  const text = values.length === 0 ? 'false' : `${stored} IN (${textLiterals(values)})`;
  return { column, text };
}
