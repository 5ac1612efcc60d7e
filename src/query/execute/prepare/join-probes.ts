/**
 * Prunes the large table of a join by the keys of a filtered lookup table (a table without times).
 * A *probe* is a small query that reads those keys before the statement is planned with them.
 * plan/join-keys.ts builds the probes, and prepare-statement.ts has this file run them:
 *
 *   probe ─► plan with the keys ─► snapshot ─► probe it ─► a new key? ─► plan without keys
 *
 * The first probe has a snapshot of its own, so the statement's snapshot may have a key that it has
 * not found, whose rows would be pruned wrongly. The second probe detects such a key. It must read
 * the very same snapshot as the statement, because a later one may have lost the key again.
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
  /** Runs a probe once. It must fail instead of trying again in another snapshot. */
  pagesOf(prepared: PreparedQuery): PageSource;
  readonly memory: Pick<MemoryStore, 'usageOf'>;
  readonly thresholds: Thresholds;
}

export interface JoinKeys {
  /** The statement, planned again with the keys that the probes have found. */
  readonly pruned: PlannedQuery;
  /** The probes that have found them, which must be opened in the statement's snapshot too. */
  readonly probes: readonly PlannedQuery[];
  /**
   * Runs `opened`, which are the `probes` in the snapshot of `prepared`, and releases them. Returns
   * `prepared` if they find no new key. Otherwise releases it, and prepares the statement again
   * without the keys.
   */
  confirm(prepared: PreparedQuery, opened: readonly PreparedQuery[]): Waits<Opened>;
}

/** The result of a probe. */
interface Found {
  readonly probe: PlannedQuery;
  readonly rows: readonly ResultRow[];
}

/** Runs the probes. Returns undefined if the statement has no keys by which it is worth pruning. */
export function* readJoinKeys(
  planned: PlannedQuery,
  runner: ProbeRunner,
): Waits<JoinKeys | undefined> {
  const found: Found[] = [];
  const probed = new Map<ColumnId, readonly Expression[]>();
  for (const { probe, keysMax } of probesOf(planned, runner)) {
    const own = planProbe(probe, planned);
    const rows = yield* firstRowsOf(own, runner, keysMax);
    if (rows === undefined) continue;
    found.push({ probe: own, rows });
    for (const [at, { type }] of probe.query.columns.entries()) {
      const values = rows.map((row) => literal(row[at] as string | bigint | null, type));
      probed.set(probe.keys[at]!, values);
    }
  }
  if (found.length === 0) return undefined;
  return {
    pruned: { ...planned, plan: planQuery(planned.query, { ...planned, probed }) },
    probes: found.map(({ probe }) => probe),
    *confirm(prepared, opened) {
      const unread = [...opened];
      let isComplete = false;
      try {
        isComplete = opened.length === found.length && (yield* areAllKeys(found, unread, runner));
      } finally {
        for (const probe of unread) probe.release();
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
  found: readonly Found[],
  unread: PreparedQuery[],
  runner: ProbeRunner,
): Waits<boolean> {
  for (const { probe, rows } of found) {
    const known = probe.query.columns.map((_, at) => new Set(rows.map((row) => row[at])));
    const now = yield* rowsOf(unread.shift()!, runner, rows.length);
    if (!now?.every((row) => row.every((value, at) => known[at]!.has(value)))) return false;
  }
  return true;
}

function planProbe(
  { query }: Probe,
  { lookup, fastPaths, nowNanos, times }: PlannedQuery,
): PlannedQuery {
  const context = { lookup, fastPaths, nowNanos, times, explained: undefined };
  return { ...context, kind: 'query', query, plan: planQuery(query, context) };
}

/** Runs a probe in a snapshot of its own. Returns undefined if rowsOf() does, or it is outdated. */
function* firstRowsOf(
  probe: PlannedQuery,
  runner: ProbeRunner,
  keysMax: number,
): Waits<readonly ResultRow[] | undefined> {
  const prepared = yield* runner.open(probe);
  if (prepared.kind !== 'query') return undefined;
  // The probe's plan was out of date, so open() has prepared the outer statement instead.
  if (prepared.planned !== probe) return void prepared.release();
  return yield* rowsOf(prepared, runner, keysMax);
}

/**
 * Runs a probe, and releases it. Returns undefined if it has more than `keysMax` rows, or cannot be
 * read.
 */
function* rowsOf(
  prepared: PreparedQuery,
  runner: ProbeRunner,
  keysMax: number,
): Waits<readonly ResultRow[] | undefined> {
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
