/**
 * Estimates the memory that DuckDB needs for a statement and cannot spill. It matters for tables
 * with hundreds of columns, and for the deduplication of many rewritten rows.
 */
import { sumOf } from '../../base/numbers/arithmetic.ts';
import { walk } from '../analyse/tree.ts';
import type { Relation } from '../analyse/typed.ts';
import type { QueryPlan, ScanPlan } from '../plan/api.ts';

const VECTOR_ROWS = 2048;
/** Vectors per column in a pipeline: the scan, projections, a limit and the result. */
const PIPELINE_VECTORS = 6;
/** Vectors per column for ORDER BY with LIMIT: three heaps of six vectors each. */
const TOP_N_VECTORS = 18;
/** Vectors per column for the join that picks the newest version of each row. */
const DEDUPLICATION_VECTORS = 12;
/** The partition buffers of that join once it spills. */
const JOIN_BUFFER_BYTES = 24 * 1024 * 1024;
/** The keys, version and hash of a row in that join. */
const JOIN_ROW_BYTES = 96;
/** Up to this many rows, the heaps have a fixed size and stay mostly empty. */
const TOP_N_ROWS_MAX = 5120n;
/** A row of the widest table, if all columns are strings. Joins get no more than this. */
const ROW_BYTES_MAX = 1152 * 16;

/** A join that takes more than this share of the engine's memory leaves too little for a sort. */
const JOIN_SHARE_MAX = 0.25;

/**
 * Returns the memory that each thread needs. `rewrittenRows` is the number of hot rows that SQL
 * deduplicates against other sources.
 */
export function threadBytesOf({ relation, scans }: QueryPlan, rewrittenRows: number): number {
  const read = scans.filter(({ kernel }) => kernel === undefined);
  const rowBytes = Math.min(sumOf(read, rowBytesOf), ROW_BYTES_MAX);
  const vectors =
    PIPELINE_VECTORS +
    (contains(relation, isSmallTopN) ? TOP_N_VECTORS : 0) +
    (rewrittenRows > 0 ? DEDUPLICATION_VECTORS : 0);
  const joinBytes = Math.min(JOIN_BUFFER_BYTES, rewrittenRows * (JOIN_ROW_BYTES + rowBytes));
  return rowBytes * VECTOR_ROWS * vectors + joinBytes;
}

/** Whether the join that deduplicates the rewritten rows of a scan must not run beside a sort. */
export function isLargeJoin(
  scan: ScanPlan,
  rewrittenRows: number,
  engineBytesMax = Number.POSITIVE_INFINITY,
): boolean {
  return rewrittenRows * (JOIN_ROW_BYTES + rowBytesOf(scan)) > engineBytesMax * JOIN_SHARE_MAX;
}

/** Whether the statement has a window, an ASOF join or an unlimited ORDER BY over raw rows. */
export function sortsAllRows({ relation: root }: QueryPlan): boolean {
  return contains(root, (relation) => {
    if (relation.kind === 'join') return relation.asof === true;
    const isSort =
      relation.kind === 'sort' && relation.keys.length > 0 && relation.limit === undefined;
    if (!isSort && relation.kind !== 'window') return false;
    return !contains(relation, ({ kind }) => kind === 'aggregate');
  });
}

function rowBytesOf({ columns }: ScanPlan): number {
  return sumOf(columns, ({ column }) => (column.type.kind === 'varchar' ? 16 : 8));
}

function isSmallTopN(relation: Relation): boolean {
  if (relation.kind !== 'sort' || relation.keys.length === 0) return false;
  const { limit, offset = 0n } = relation;
  return limit !== undefined && limit + offset <= TOP_N_ROWS_MAX;
}

function contains(root: Relation, matches: (relation: Relation) => boolean): boolean {
  let isFound = false;
  walk(root, {
    relation(relation) {
      isFound ||= matches(relation);
    },
  });
  return isFound;
}
