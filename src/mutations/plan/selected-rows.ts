/**
 * Writes the SQL that finds the rows in one object that a statement changes:
 *
 *     COPY (SELECT c9 FROM (SELECT time AS c1, …, file_row_number AS c9 FROM read_parquet(…))
 *           WHERE c1 < …)  TO 'file that names rows'
 *
 * The condition is lowered as in a SELECT. So the statement takes exactly the rows that a SELECT
 * with the same condition shows. For UPDATE the file has their new values, too.
 */

import { assertDefined } from '../../base/assert.ts';
import type { Nanos } from '../../base/brand.ts';
import { FastPaths } from '../../base/fast-paths.ts';
import { larger, smaller } from '../../base/numbers/arithmetic.ts';
import { LOAD_COLUMN_ID, REPLACED_COLUMN_ID } from '../../base/rows/hidden-columns.ts';
import { renderSql } from '../../base/text/sql-template.ts';
import { ALL_TIMES, type RowBounds } from '../../base/types.ts';
import { retentionHorizon } from '../../catalog/api.ts';
import {
  type ColumnContent,
  type ObjectsRead,
  objectColumn,
  objectsRelation,
  positionsStatement,
  type ReadableObject,
  type RowSelector,
  textLiterals,
} from '../../magnetic/api.ts';
import { contentOf } from '../../operators/api.ts';
import { type AnalysedChange, isSpooled, isVolatileCall, walk } from '../../query/analyse/api.ts';
import { ScannedTable } from '../../query/execute/api.ts';
import { lowerQuery, spooledValue, spoolFile } from '../../query/lower/api.ts';
import { columnName, type PlanContext, planQuery, type ScanPlan } from '../../query/plan/api.ts';
import type { CatalogLookup } from '../../query/resolve/api.ts';

export type RowTimes = Pick<RowBounds, 'fromTime' | 'untilTime'>;

/** An object whose file is available locally. */
export interface FileOfRows extends ReadableObject {
  /** Ids of the dimensions that its rows have. */
  readonly dimensions: readonly number[];
}

/**
 * Returns a query with a row for each object that has rows of a step: its index, and their number.
 * The objects are read alike (ObjectsRead.hasObjectIndexes).
 */
export type Search = (objects: readonly FileOfRows[]) => string;

export interface SelectedRows {
  readonly kind: AnalysedChange['kind'];
  /** Whether a DELETE keeps no copy of its rows, and also takes those that were deleted before. */
  readonly isPermanent: boolean;
  /** All rows that the statement is about satisfy this. */
  readonly request: RowBounds;
  /** Earlier rows have expired, and do not count in the statement's result. */
  readonly countedFrom: Nanos;
  /** Whether the statement is about rows that loads have replaced, which its condition says. */
  readonly namesReplaced: boolean;
  /** If present, an UNDELETE considers only the rows that this mutation has deleted. */
  readonly deletedBy?: string;
  /** Ids of the measure columns that it reads or changes. */
  readonly columns: readonly number[];
  /** Ids of the measure columns that it changes. */
  readonly changed: readonly number[];
  /** Ids of the dimensions that it changes. It then changes no measure. */
  readonly changedDimensions: readonly number[];
  /** A conversion also changes the rows that UNDELETE could restore, and keeps their load ids. */
  readonly isConversion?: true;
  /** Present if it leaves the rows of statements alone that had not committed when it began. */
  readonly skipsUncommitted?: true;
  /**
   * Returns a query of one varchar column, which has a row if the step selects one of the object.
   */
  existsIn(object: FileOfRows): string;
  /** Absent if the statement may select other rows each time, as with random(). */
  readonly searchIn: Search | undefined;
  /**
   * Returns SQL that writes the positions of the selected rows to a file and returns their count.
   * Rows that have the key of a row of `overlaps` are excluded. For a DELETE, the file also includes
   * the positions in the object's deletion list.
   */
  sqlFor(object: FileOfRows, file: string, overlaps?: Overlaps): string;
  /** Returns an UPDATE of dimensions that also sets the hidden slot of its rows. */
  withSlots(slots: NewSlots): SelectedRows;
}

/** The slots (ingest/row-conflicts.ts) of rows that move to other series. */
interface NewSlots {
  readonly dimensionId: number;
  /**
   * With a name that no other statement has, the rows of each series get a slot of their own, and
   * can meet no other row. Without one they leave their slots, so that equal keys collide.
   */
  readonly statement: string | undefined;
}

/** The rows that take precedence over a deleted row with the same key. */
interface Overlaps {
  /** All rows of these objects. */
  readonly others: readonly FileOfRows[];
  /** The rows of these objects that the statement selects. */
  readonly newer: readonly FileOfRows[];
}

const BIGINT = { kind: 'bigint' } as const;

/**
 * Expired rows are selected too as long as they are stored, because materialized views read them,
 * and a longer retention shows them again. `times` narrows the statement's own condition.
 */
export function selectedRows(
  change: AnalysedChange,
  lookup: CatalogLookup,
  { nowNanos, fastPaths }: PlanContext,
  times: RowTimes = ALL_TIMES,
): SelectedRows {
  const { kind, values, isPermanent } = change;
  const position = { id: change.lastColumn + 1, type: BIGINT };
  const columns = values.map(({ column }) => ({
    name: '',
    type: column.type,
    column,
    aliased: false,
  }));
  const query = { relation: change.rows, columns, lastColumn: position.id };
  // SQL has to read the rows, as only it knows their positions in the file.
  // Unlike a query, a mutation does not run again if an expression fails in an excluded row.
  const disabled = [...fastPaths.disabled, 'kernels', 'early_evaluation'] as const;
  const context = { nowNanos, fastPaths: new FastPaths(disabled) };
  const plan = planQuery(query, context);
  const sql = lowerQuery({ ...plan, outputs: [position, ...plan.outputs] }, context);
  // At the earliest possible time, no row has expired yet.
  const scanned = new ScannedTable(
    assertDefined(plan.scans[0], 'a scan'),
    lookup,
    ALL_TIMES.fromTime,
  );
  const { retention } = assertDefined(lookup.entry(change.table), 'the table');
  const request = {
    ...scanned.request,
    fromTime: larger(scanned.request.fromTime, times.fromTime) as Nanos,
    untilTime: smaller(scanned.request.untilTime, times.untilTime) as Nanos,
  };
  const held = scanned.columns.map(({ source }) => contentOf(source));
  const items = scanned.columns.map((column, at) => {
    return `${objectColumn(held[at]!).name} AS ${column.name}`;
  });
  items.push(`position AS ${columnName(position.id)}`);
  const targets = values.map(({ measure }) => scanned.sourceOf(measure));
  const changed = targets.flatMap((each) => (each.kind === 'measure' ? each.columnId : []));
  const changedDimensions = targets.flatMap((each) =>
    each.kind === 'dimension' ? each.dimensionId : [],
  );
  const spooled = new Map(
    plan.scans.filter(isSpooled).map((scan) => [scan.scan, spooledRows(scan, change)]),
  );
  const selectFrom = (source: Omit<ObjectsRead, 'columns'>) => {
    const read = { ...source, columns: held, where: request };
    const stored = assertDefined(objectsRelation(read), 'a relation');
    const own = `(SELECT ${items.join(', ')} FROM (${stored}))`;
    return renderSql(sql, (id) => spooled.get(id) ?? own);
  };
  const selectIn = (object: FileOfRows) => selectFrom({ objects: [object], hasPositions: true });
  const searchIn: Search = (objects) =>
    `SELECT position, count(*) FROM (${selectFrom({ objects, hasObjectIndexes: true })}) ` +
    'AS s(position) GROUP BY 1';
  const selected: SelectedRows = {
    kind,
    request,
    countedFrom: isPermanent
      ? ALL_TIMES.fromTime
      : (retentionHorizon(retention, nowNanos) as Nanos),
    changed,
    changedDimensions,
    isPermanent,
    columns: [...scanned.measures.map(({ id }) => id), ...changed],
    namesReplaced: scanned.measures.some(({ id }) => id === REPLACED_COLUMN_ID),
    existsIn: (object) => `SELECT 'found' FROM (${selectIn(object)}) LIMIT 1`,
    searchIn: isRepeatable(change.rows) ? searchIn : undefined,
    sqlFor(object, file, overlaps) {
      const select = selectIn(object);
      if (kind === 'update')
        return updateStatement(select, { path: file, changed, dimensions: changedDimensions });
      const left = overlaps === undefined ? select : withoutRowsOf(overlaps, object, selectIn);
      const list = kind === 'delete' && object.base ? object.path : undefined;
      return positionsStatement(left, { path: file }, list);
    },
    withSlots(slots) {
      const dimensions = [...changedDimensions, slots.dimensionId];
      const sqlFor = (object: FileOfRows, path: string) =>
        updateStatement(withSlot(selectIn(object), object, slots), { path, changed, dimensions });
      return { ...selected, changedDimensions: dimensions, sqlFor };
    },
  };
  return selected;
}

/** Returns the operand of FROM for a scan of the file that has the rows of sub-queries. */
function spooledRows({ columns }: ScanPlan, { spoolPath }: AnalysedChange): string {
  const items = columns.map(({ name, source }) => `${spooledValue(source)} AS ${name}`);
  const file = spoolFile(assertDefined(spoolPath, 'the file of spooled rows'));
  return `(SELECT ${items.join(', ')} FROM ${file})`;
}

function isRepeatable(rows: AnalysedChange['rows']): boolean {
  let isVolatile = false;
  walk(rows, {
    expression(each) {
      isVolatile ||= isVolatileCall(each);
    },
  });
  return !isVolatile;
}

/** Adds a column to a SELECT whose first column has positions in the object. */
function withSlot(select: string, object: FileOfRows, { statement }: NewSlots): string {
  if (statement === undefined) return `SELECT *, CAST(NULL AS VARCHAR) FROM (${select})`;
  const columns = rowKeyOf([object]).key.filter(({ kind }) => kind !== 'time');
  const parts = columns.map((holds) => `md5(coalesce('+' || k.${objectColumn(holds).name}, ''))`);
  const slot = `'m.' || left(md5(concat(${textLiterals([statement])}, ${parts.join(', ')})), 20)`;
  const keys = objectsRelation({ objects: [object], columns, hasPositions: true });
  return `SELECT s.*, ${slot} FROM (${select}) AS s(position) JOIN (${keys}) AS k USING (position)`;
}

/** An updated row no longer belongs to its load, so the file also has NULL for the load's id. */
function updateStatement(select: string, file: Required<Omit<RowSelector, 'selection'>>): string {
  const rows = `SELECT *, CAST(NULL AS VARCHAR) FROM (${select})`;
  return positionsStatement(rows, { ...file, changed: [...file.changed, LOAD_COLUMN_ID] });
}

/** Returns the primary key of the objects' rows, and a join condition on it for `o` and `t`. */
export function rowKeyOf(objects: readonly FileOfRows[]) {
  const dimensions = new Set(objects.flatMap((each) => each.dimensions));
  const key: readonly ColumnContent[] = [
    ...[...dimensions].map((dimensionId): ColumnContent => ({ kind: 'dimension', dimensionId })),
    { kind: 'measure-name' },
    { kind: 'time' },
  ];
  const names = key.map((holds) => objectColumn(holds).name);
  const isSame = names.map((name) => `o.${name} IS NOT DISTINCT FROM t.${name}`).join(' AND ');
  return { key, isSame };
}

/** Returns a query of the positions of the selected rows whose key no overlapping object has. */
function withoutRowsOf(
  { others, newer }: Overlaps,
  object: FileOfRows,
  selectIn: (object: FileOfRows) => string,
): string {
  const { key, isSame } = rowKeyOf([object, ...others, ...newer]);
  const names = key.map((holds) => objectColumn(holds).name).join(', ');
  const selected = (one: FileOfRows) =>
    `SELECT o.* FROM (${objectsRelation({ objects: [one], columns: key, hasPositions: true })}) ` +
    `AS o SEMI JOIN (${selectIn(one)}) AS s(position) ON o.position = s.position`;
  const theirs = [objectsRelation({ objects: others, columns: key }), ...newer.map(selected)]
    .filter((relation) => relation !== undefined)
    .map((relation) => `SELECT ${names} FROM (${relation})`);
  if (theirs.length === 0) return selectIn(object);
  return (
    `SELECT o.position FROM (${selected(object)}) AS o ` +
    `ANTI JOIN (${theirs.join(' UNION ALL ')}) AS t ON ${isSame}`
  );
}
