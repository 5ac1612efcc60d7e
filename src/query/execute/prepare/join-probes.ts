/**
 * Prunes the large table of a join by the keys of a filtered lookup table (a table without times).
 * A *probe* is a small query that reads those keys before the statement is planned with them.
 * plan/join-keys.ts builds the probes, and prepare-statement.ts has this file run them:
 *
 *   probe ─► plan with the keys ─► snapshot ─► probe again ─► a new key? ─► plan without keys
 *
 * The first probe runs before the statement's snapshot is taken, so a key could be added in
 * between, and its rows would be pruned wrongly. The second probe detects such a key.
 */

import { type Waits, waitFor } from '../../../base/concurrency/waits.ts';
import {
  JOIN_KEYS_MAX,
  JOIN_PROBES_MAX,
  QUERY_PAGE_BYTES_MAX,
} from '../../../base/limits/query.ts';
import { sumOf } from '../../../base/numbers/arithmetic.ts';
import type { MemoryStore } from '../../../memory/api.ts';
import { RunFailure, type Thresholds } from '../../../operators/api.ts';
import { generationsOf } from '../../../tiles/api.ts';
import { literal } from '../../analyse/build.ts';
import type { ColumnId, Expression } from '../../analyse/typed.ts';
import { type Probe, planQuery, probeOf, type ScanPlan } from '../../plan/api.ts';
import { type ResultRow, valuesOf } from '../../results/encoding/typed-values.ts';
import type { PageSource } from '../../results/pages.ts';
import type { PreparedQuery } from './open-statement.ts';
import type { PlannedQuery, PlannedStatement } from './plan-statement.ts';

type Opened = Exclude<PlannedStatement, PlannedQuery> | PreparedQuery;

/** What is needed to run a probe like any other query. */
export interface ProbeRunner {
  /**
   * Takes a snapshot for a plan, without probing. If the plan is out of date, the text of the outer
   * statement is planned and prepared instead.
   */
  open(planned: PlannedQuery): Waits<Opened>;
  pagesOf(prepared: PreparedQuery): PageSource;
  readonly memory: Pick<MemoryStore, 'usageOf'>;
  readonly thresholds: Thresholds;
}

export interface JoinKeys {
  /** The statement, planned again with the keys that the probes have found. */
  readonly pruned: PlannedQuery;
  /**
   * Repeats the probes after the snapshot was taken. Returns `prepared` if they find no new key.
   * Otherwise releases it, and prepares the statement again without the keys.
   */
  confirm(prepared: PreparedQuery): Waits<Opened>;
}

/** Runs the probes. Returns undefined if the statement has no keys by which it is worth pruning. */
export function* readJoinKeys(
  planned: PlannedQuery,
  runner: ProbeRunner,
): Waits<JoinKeys | undefined> {
  const found = new Map<Probe, readonly ResultRow[]>();
  const probed = new Map<ColumnId, readonly Expression[]>();
  for (const { probe, keysMax } of probesOf(planned, runner)) {
    const rows = yield* rowsOf(probe, planned, runner, keysMax);
    if (rows === undefined) continue;
    found.set(probe, rows);
    for (const [at, { type }] of probe.query.columns.entries()) {
      const values = rows.map((row) => literal(row[at] as string | bigint | null, type));
      probed.set(probe.keys[at]!, values);
    }
  }
  if (found.size === 0) return undefined;
  return {
    pruned: { ...planned, plan: planQuery(planned.query, { ...planned, probed }) },
    *confirm(prepared) {
      let isComplete = false;
      try {
        isComplete = yield* areAllKeys(found, planned, runner);
      } finally {
        if (!isComplete) prepared.release();
      }
      // Keep the unpruned logical plan for a retry, which takes a new snapshot that may have other
      // keys.
      return isComplete ? { ...prepared, planned } : yield* runner.open(planned);
    },
  };
}

/**
 * Returns the probes of a statement that reads both lookup tables and other tables, each with the
 * most keys for which pruning is worthwhile.
 */
function probesOf({ plan, query, lookup, fastPaths, metrics }: PlannedQuery, runner: ProbeRunner) {
  if (metrics !== undefined || !fastPaths.allows('join_pruning')) return [];
  const isSmall = ({ table }: ScanPlan) => lookup.entry(table)?.schema.kind.hasTime === false;
  const small = plan.scans.filter(isSmall);
  if (small.length === 0 || small.length === plan.scans.length) return [];
  const rowsIn = (scan: ScanPlan): number => {
    const { tiles, manifests } = lookup.state.tiles.entries(lookup.entry(scan.table)!.id);
    const hot = tiles.flatMap(generationsOf).map((each) => runner.memory.usageOf(each));
    const stored = [
      ...tiles.flatMap(({ objects }) => objects),
      ...manifests.map((one) => one.totals),
    ];
    return sumOf([...hot, ...stored], (part) => part?.rows ?? 0);
  };
  const { joinKeysMin, rowsPerJoinKey } = runner.thresholds;
  const largest = Math.max(...plan.scans.filter((scan) => !isSmall(scan)).map(rowsIn));
  return small.slice(0, JOIN_PROBES_MAX).flatMap((scan) => {
    // If more than half of the lookup table's keys match, most rows are read anyway.
    const worthwhile = Math.min(rowsIn(scan) / 2, largest / rowsPerJoinKey);
    const keysMax = Math.min(JOIN_KEYS_MAX, Math.max(joinKeysMin, Math.floor(worthwhile)));
    const probe = scan.input && probeOf(query, scan.input, keysMax);
    return probe ? { probe, keysMax } : [];
  });
}

/** Runs the probes again, and returns whether they find only keys that they found before. */
function* areAllKeys(
  found: ReadonlyMap<Probe, readonly ResultRow[]>,
  planned: PlannedQuery,
  runner: ProbeRunner,
): Waits<boolean> {
  for (const [probe, rows] of found) {
    const known = probe.keys.map((_, at) => new Set(rows.map((row) => row[at])));
    const now = yield* rowsOf(probe, planned, runner, rows.length);
    if (!now?.every((row) => row.every((value, at) => known[at]!.has(value)))) return false;
  }
  return true;
}

/** Runs a probe. Returns undefined if it has more than `keysMax` rows, or cannot be read. */
function* rowsOf(
  { query }: Probe,
  { lookup, fastPaths, nowNanos, times }: PlannedQuery,
  runner: ProbeRunner,
  keysMax: number,
): Waits<readonly ResultRow[] | undefined> {
  const context = { lookup, fastPaths, nowNanos, times, explained: undefined };
  const planned = { ...context, kind: 'query', query, plan: planQuery(query, context) } as const;
  const prepared = yield* runner.open(planned);
  if (prepared.kind !== 'query') return undefined;
  // The probe's plan was out of date, so open() has prepared the outer statement instead.
  if (prepared.planned !== planned) return void prepared.release();
  const source = runner.pagesOf(prepared);
  try {
    const request = { rowsMax: keysMax + 1, bytesMax: QUERY_PAGE_BYTES_MAX };
    const page = yield* waitFor(source.page({ ...request, encoding: 'values' }));
    if (!page.last) source.cancel();
    const rows = valuesOf(page.rows);
    return page.last && rows.length <= keysMax ? rows : undefined;
  } catch (error) {
    // A condition may fail for a row that the statement itself never tests.
    if (error instanceof RunFailure) return undefined;
    throw error;
  }
}
