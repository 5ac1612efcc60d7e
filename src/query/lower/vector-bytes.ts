/**
 * Estimates the memory that each DuckDB thread allocates for the vectors of a statement, whatever
 * the number of rows. It matters only for tables with hundreds of columns.
 */
import { sumOf } from '../../base/arithmetic.ts';
import { walk } from '../analyse/tree.ts';
import type { Relation } from '../analyse/typed.ts';
import type { QueryPlan } from '../plan/api.ts';

const VECTOR_ROWS = 2048;
/** Vectors per column in a pipeline: the scan, projections, a limit and the result. */
const PIPELINE_VECTORS = 6;
/** Vectors per column for ORDER BY with LIMIT: three heaps of six vectors each. */
const TOP_N_VECTORS = 18;
/** Vectors per column for the join that picks the newest version of each row. */
const DEDUPLICATION_VECTORS = 12;
/** Up to this many rows, the heaps have a fixed size and stay mostly empty. */
const TOP_N_ROWS_MAX = 5120n;
/** A row of the widest table, if all columns are strings. Joins get no more than this. */
const ROW_BYTES_MAX = 1152 * 16;

export function vectorBytesOf({ relation, scans }: QueryPlan, deduplicatesInSql: boolean): number {
  const columns = scans.flatMap((scan) => (scan.kernel === undefined ? scan.columns : []));
  const rowBytes = sumOf(columns, ({ column }) => (column.type.kind === 'varchar' ? 16 : 8));
  const vectors = PIPELINE_VECTORS + (hasSmallTopN(relation) ? TOP_N_VECTORS : 0) + (deduplicatesInSql ? DEDUPLICATION_VECTORS : 0);
  return Math.min(rowBytes, ROW_BYTES_MAX) * VECTOR_ROWS * vectors;
}

function hasSmallTopN(root: Relation): boolean {
  let isFound = false;
  walk(root, {
    relation(relation) {
      if (relation.kind !== 'sort' || relation.keys.length === 0) return;
      const { limit, offset = 0n } = relation;
      if (limit !== undefined && limit + offset <= TOP_N_ROWS_MAX) isFound = true;
    },
  });
  return isFound;
}
