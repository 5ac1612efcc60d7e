/**
 * Prepares a statement that joins a filtered lookup table (plan/join-keys.ts):
 *
 *   probe ─► plan with the keys ─► snapshot ─► probe again ─► a new key? ─► plan without keys
 *
 * The second probe makes sure that the pruning hides no row of the statement's snapshot.
 */

import { JOIN_KEYS_MAX, QUERY_PAGE_BYTES_MAX } from '../../../base/limits/query.ts';
import { RunFailure } from '../../../scan/api.ts';
import { literal } from '../../analyse/build.ts';
import type { ColumnId, Expression } from '../../analyse/typed.ts';
import { type Probe, planQuery } from '../../plan/api.ts';
import { type ResultRow, valuesOf } from '../../results/encoding/typed-values.ts';
import type { PageSource } from '../../results/pages.ts';
import type { PlannedQuery, ProbesNeeded } from '../prepare/plan-statement.ts';
import type { PreparedQuery, PreparedStatement } from '../prepare/prepare-statement.ts';

export interface ProbeRunner {
  open(planned: PlannedQuery): Promise<PreparedStatement>;
  pagesOf(prepared: PreparedQuery): PageSource;
}

const PAGE = {
  rowsMax: JOIN_KEYS_MAX + 1,
  bytesMax: QUERY_PAGE_BYTES_MAX,
  encoding: 'values',
} as const;

export async function prepareProbed(
  { planned, probes }: ProbesNeeded,
  runner: ProbeRunner,
): Promise<PreparedStatement> {
  const found = new Map<Probe, readonly ResultRow[]>();
  const probed = new Map<ColumnId, readonly Expression[]>();
  for (const probe of probes) {
    const rows = await rowsOf(probe, planned, runner);
    if (rows === undefined) continue;
    found.set(probe, rows);
    for (const [at, { type }] of probe.query.columns.entries()) {
      const values = rows.map((row) => literal(row[at] as string | bigint | null, type));
      probed.set(probe.keys[at]!, values);
    }
  }
  const plan = planQuery(planned.query, { ...planned, probed });
  const prepared = await runner.open({ ...planned, plan });
  if (prepared.kind !== 'query') return prepared;
  let isComplete = false;
  try {
    isComplete = await areAllKeys(found, planned, runner);
  } finally {
    if (!isComplete) prepared.release();
  }
  // A fallback takes a new snapshot, for which the keys may not hold.
  if (isComplete) return prepared.planned.plan === plan ? { ...prepared, planned } : prepared;
  return await runner.open(planned);
}

async function areAllKeys(
  found: ReadonlyMap<Probe, readonly ResultRow[]>,
  planned: PlannedQuery,
  runner: ProbeRunner,
): Promise<boolean> {
  for (const [probe, rows] of found) {
    const known = probe.keys.map((_, at) => new Set(rows.map((row) => row[at])));
    const now = await rowsOf(probe, planned, runner);
    if (!now?.every((row) => row.every((value, at) => known[at]!.has(value)))) return false;
  }
  return true;
}

/** Resolves with undefined if the keys are too many, or cannot be read. */
async function rowsOf(
  { query }: Probe,
  { lookup, fastPaths, nowNanos, times }: PlannedQuery,
  runner: ProbeRunner,
): Promise<readonly ResultRow[] | undefined> {
  const context = { lookup, fastPaths, nowNanos, times, explained: undefined };
  const planned = { ...context, kind: 'query', query, plan: planQuery(query, context) } as const;
  const prepared = await runner.open(planned);
  if (prepared.kind !== 'query') return undefined;
  if (prepared.planned !== planned) return void prepared.release();
  const source = runner.pagesOf(prepared);
  try {
    const page = await source.page(PAGE);
    if (!page.last) source.cancel();
    const rows = valuesOf(page.rows);
    return page.last && rows.length <= JOIN_KEYS_MAX ? rows : undefined;
  } catch (error) {
    // A condition may fail for a row that the statement itself never tests.
    if (error instanceof RunFailure) return undefined;
    throw error;
  }
}
