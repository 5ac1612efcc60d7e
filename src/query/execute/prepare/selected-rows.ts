/**
 * Writes the SQL that finds the rows in one object that a statement changes:
 *
 *     COPY (SELECT c9 FROM (SELECT time AS c1, …, file_row_number AS c9 FROM read_parquet(…))
 *           WHERE c1 < …)  TO 'file that names rows'
 *
 * The condition is lowered as in a SELECT. So the statement takes exactly the rows that a SELECT
 * with the same condition shows. For UPDATE the file has their new values, too.
 */

import { assertDefined } from '../../../base/assert.ts';
import type { Nanos } from '../../../base/brand.ts';
import { FastPaths } from '../../../base/fast-paths.ts';
import { LOAD_COLUMN_ID, REPLACED_COLUMN_ID } from '../../../base/load-column.ts';
import { renderSql } from '../../../base/sql-template.ts';
import { ALL_TIMES } from '../../../base/types.ts';
import { retentionHorizon } from '../../../catalog/api.ts';
import {
  type ColumnContent,
  objectColumn,
  objectsRelation,
  positionsStatement,
  type ReadableObject,
  type RowSelector,
} from '../../../magnetic/api.ts';
import type { SnapshotRequest } from '../../../memory/api.ts';
import type { AnalysedChange } from '../../analyse/api.ts';
import { lowerQuery } from '../../lower/api.ts';
import { columnName, type PlanContext, planQuery } from '../../plan/api.ts';
import type { CatalogLookup } from './catalog-lookup.ts';
import { ScannedTable } from './scanned-table.ts';
import { heldBy } from './table-relation.ts';

/** An object whose file is available locally. */
export interface FileOfRows extends ReadableObject {
  /** Ids of the dimensions that its rows have. */
  readonly dimensions: readonly number[];
}

export interface SelectedRows {
  readonly kind: AnalysedChange['kind'];
  /** Whether a DELETE keeps no copy of its rows, and also takes those that were deleted before. */
  readonly isPermanent: boolean;
  /** All rows that the statement is about satisfy this. */
  readonly request: SnapshotRequest;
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
  /**
   * Returns SQL that writes the positions of the selected rows to a file and returns their count.
   * Rows that also exist in one of `others` are excluded. For a DELETE, the file also includes the
   * positions in the object's deletion list.
   */
  sqlFor(object: FileOfRows, file: string, others?: readonly FileOfRows[]): string;
}

const BIGINT = { kind: 'bigint' } as const;

/**
 * Expired rows are selected too as long as they are stored, because materialized views read them,
 * and a longer retention shows them again.
 */
export function selectedRows(
  change: AnalysedChange,
  lookup: CatalogLookup,
  { nowNanos, fastPaths }: PlanContext,
): SelectedRows {
  const { kind, values, isPermanent } = change;
  const position = { id: change.lastColumn + 1, type: BIGINT };
  const columns = values.map(({ column }) => ({
    name: '',
    type: column.type,
    column,
    aliased: false,
  }));
  const query = { relation: change.rows, columns, parameters: [], lastColumn: position.id };
  // SQL has to read the rows, as only it knows their positions in the file.
  const context = { nowNanos, fastPaths: new FastPaths([...fastPaths.disabled, 'kernels']) };
  const plan = planQuery({ kind: 'query', ...query }, context);
  const sql = lowerQuery({ ...plan, outputs: [position, ...plan.outputs] }, context);
  // At the earliest possible time, no row has expired yet.
  const scanned = new ScannedTable(
    assertDefined(plan.scans[0], 'a scan'),
    lookup,
    ALL_TIMES.fromTime,
  );
  const { retention } = assertDefined(lookup.entry(change.table), 'the table');
  const { request } = scanned;
  const held = scanned.columns.map(({ source }) => heldBy(source));
  const items = scanned.columns.map((column, at) => {
    return `${objectColumn(held[at]!).name} AS ${column.name}`;
  });
  items.push(`position AS ${columnName(position.id)}`);
  const targets = values.map(({ measure }) => scanned.sourceOf(measure));
  const changed = targets.flatMap((each) => (each.kind === 'measure' ? each.columnId : []));
  const changedDimensions = targets.flatMap((each) =>
    each.kind === 'dimension' ? each.dimensionId : [],
  );
  return {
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
    sqlFor(object, file, others = []) {
      const read = {
        objects: [object],
        columns: held,
        where: request,
        hasPositions: true,
      } as const;
      const stored = assertDefined(objectsRelation(read), 'a relation');
      const relation = `(SELECT ${items.join(', ')} FROM (${stored}))`;
      const select = renderSql(sql, () => relation);
      if (kind === 'update')
        return updateStatement(select, { path: file, changed, dimensions: changedDimensions });
      const left = others.length === 0 ? select : withoutRowsOf(others, object, select);
      const list = kind === 'delete' && object.base ? object.path : undefined;
      return positionsStatement(left, { path: file }, list);
    },
  };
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

/** Leaves out positions of rows whose key one of the other objects has. */
function withoutRowsOf(others: readonly FileOfRows[], object: FileOfRows, select: string): string {
  const { key, isSame } = rowKeyOf([object, ...others]);
  const own = assertDefined(
    objectsRelation({ objects: [object], columns: key, hasPositions: true }),
    'a relation',
  );
  const theirs = assertDefined(objectsRelation({ objects: others, columns: key }), 'a relation');
  return (
    `SELECT o.position FROM (${own}) AS o SEMI JOIN (${select}) AS s(position) ` +
    `ON o.position = s.position ANTI JOIN (${theirs}) AS t ON ${isSame}`
  );
}
