/**
 * Decides whether a statement needs only the rows of objects with the highest or lowest values of a
 * measure. The SQL that finds them is in magnetic/top-rows.ts.
 */
import { sumOf } from '../../../base/arithmetic.ts';
import { noOtherFields } from '../../../base/fast-paths.ts';
import { OBJECT_ROW_GROUP_ROWS, objectColumn, type TopRows } from '../../../magnetic/api.ts';
import { requestedRows, type SizeThresholds } from '../../../scan/api.ts';
import type { TileObject } from '../../../tiles/api.ts';
import type { QueryPlan } from '../../plan/api.ts';
import type { ScannedTable } from './scanned-table.ts';

type Relation = QueryPlan['relation'];

/** How a statement sorts the rows of a scan. */
export interface ScanOrder {
  /** Whether SQL sorts all rows that it reads. */
  readonly isSorted: boolean;
  readonly top: TopRows | undefined;
}

export interface TopScan extends TopRows {
  /** The objects whose row group statistics give the bound. Without them, the key is read twice. */
  readonly boundFrom?: readonly TileObject[];
}

/** With more columns, listing the statistics takes about as long as reading one column. */
const STATISTICS_COLUMNS_MAX = 48;

/** Returns the statement's limited sort, if it is directly above a scan that decides all rows. */
export function topRowsOf(root: Relation, scanned: ScannedTable): TopRows | undefined {
  const sort = belowProjections(root);
  if (sort.kind !== 'sort') return undefined;
  const { kind: _kind, input, keys, limit, offset = 0n, ...rest } = sort;
  noOtherFields(rest);
  const scan = belowProjections(input);
  if (scan.kind !== 'scan' || scan.scan !== scanned.plan.scan) return undefined;
  if (keys[0] === undefined || limit === undefined || limit === 0n) return undefined;
  const { expression, descending, nullsFirst, ...restOfKey } = keys[0];
  noOtherFields(restOfKey);
  if (nullsFirst || expression.kind !== 'column') return undefined;
  const key = scan.columns.find(({ column }) => column.id === expression.column);
  const source = key && scanned.sourceOf(key.source);
  if (source?.kind !== 'measure' || !['double', 'bigint'].includes(source.type)) return undefined;
  return { column: objectColumn(source), descending, count: Number(limit + offset) };
}

/** Returns undefined if finding a bound would cost more than it saves. */
export function topScanOf(
  top: TopRows,
  scanned: ScannedTable,
  objects: readonly TileObject[],
  { topGroupRows }: SizeThresholds,
): TopScan | undefined {
  const rows = sumOf(objects, (object) => requestedRows(object, scanned.request));
  // Each result row may be in another row group, and each object is opened several times.
  if (rows <= topGroupRows * Math.max(2 * top.count, objects.length / 2)) return undefined;
  const whole = objects.filter(
    (object) =>
      isReadWhole(object, scanned) &&
      object.columns.length + object.dimensions.length <= STATISTICS_COLUMNS_MAX,
  );
  const groups = sumOf(whole, (object) => Math.ceil(object.rows / OBJECT_ROW_GROUP_ROWS));
  if (groups >= top.count && 2 * sumOf(whole, (object) => object.rows) >= rows) {
    return { ...top, boundFrom: whole };
  }
  return scanned.measures.some(({ type }) => type === 'varchar') ? top : undefined;
}

/** Whether the scan returns every row in the object's file. */
function isReadWhole(object: TileObject, { request }: ScannedTable): boolean {
  const { fromTime, untilTime, measureNames, dimensions, ...rest } = request;
  noOtherFields(rest);
  if (object.base !== undefined || (dimensions?.size ?? 0) > 0) return false;
  if (object.minTime < fromTime || object.maxTime >= untilTime) return false;
  if (measureNames === undefined) return true;
  return object.measureNames?.every((name) => measureNames.includes(name)) === true;
}

function belowProjections(relation: Relation): Relation {
  const isProjection = relation.kind === 'project' || relation.kind === 'extend';
  return isProjection ? belowProjections(relation.input) : relation;
}
