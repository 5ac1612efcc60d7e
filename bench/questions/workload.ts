/** A generated table with its queries, behind one interface for metrics and events. */
import type { ComparisonRule } from '../lib/compare-results.ts';
import type { Column } from '../lib/peers/clickhouse.ts';
import type { Dialect } from './dialects.ts';
import type { Phase, Timeline } from './timeline.ts';

/** Only approximate queries have a tolerance, which is measured from the exact result. */
export interface RandomQuery extends ComparisonRule {
  readonly sql: (dialect: Dialect) => string;
}

export interface Workload {
  readonly table: Timeline;
  readonly queries: readonly RandomQuery[];
  /** Yields line protocol. */
  readonly lines: (phase: Phase) => Iterable<string>;
  /** The column definitions other than `time`, and the sort key. */
  readonly clickHouse: { readonly columns: readonly Column[]; readonly orderBy: string };
}
