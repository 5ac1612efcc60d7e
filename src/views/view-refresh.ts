/**
 * Recomputes the oldest stale bins of a materialized view:
 *
 *     claim the bins ─► read them from the view ─► objects ─► one commit exchanges the stored rows
 *
 * Claimed bins are live, so reading them computes them from the source. A change of the source
 * after the claim makes them stale again, and only the latest claim can commit. A refresh that
 * fails or is overtaken at any step therefore changes nothing.
 */

import { FastPaths } from '../base/fast-paths.ts';
import type { MsRange } from '../base/time/ms-ranges.ts';
import {
  binCount,
  binsAround,
  type CatalogState,
  isCurrentRefresh,
  isMaterialized,
  type MaterializedView,
  pendingBins,
  type RefreshStarted,
  readSetOf,
  sealedSpans,
} from '../catalog/api.ts';
import type { Clock } from '../host/clock.ts';
import { nowNanos } from '../host/clock.ts';
import { planReplacement } from '../mutations/api.ts';
import type { TileObject } from '../tiles/api.ts';
import type { Transactions } from '../transactions/api.ts';
import { lastRefreshed } from './refresh-steps.ts';
import type { ViewObjects } from './view-objects.ts';
import { downsampledSeries, type ViewRowsDeps, viewRows } from './view-rows.ts';

export interface ViewRefreshDeps extends ViewRowsDeps {
  readonly transactions: Pick<Transactions, 'run'>;
  readonly viewObjects: ViewObjects;
  readonly clock: Clock;
  /** The number of workers that are up; none by default. */
  readonly workers?: () => number;
}

/**
 * Resolves with the number of bins that were recomputed. Throws ServiceError. `wanted` replaces the
 * pending bins from which the first are taken.
 */
export async function refreshView(
  id: MaterializedView['id'],
  signal: AbortSignal,
  deps: ViewRefreshDeps,
  wanted?: MsRange,
): Promise<number> {
  const claim = await claimBins(id, deps, wanted);
  if (claim === undefined) return 0;
  const { view, started, epochs } = claim;
  const clientError = (error: unknown) => deps.engine.clientError(error, `refresh of view ${id}`);
  await deps.transactions.run({ signal, clientError }, async (transaction) => {
    const { objects, hasNonFinite } = await written(view, started.bins, signal, deps);
    const refresh = hasNonFinite ? { ...started, hasNonFinite } : started;
    const isCurrent = ({ tables }: CatalogState): boolean => {
      const now = tables.get(id)?.materialization;
      return now !== undefined && isCurrentRefresh(now, refresh);
    };
    const effect = { kind: 'view-refreshed', refresh } as const;
    const replacement = { times: started.bins, objects, epochs, effect, isCurrent };
    const context = { nowNanos: nowNanos(deps.clock), fastPaths: new FastPaths([]) };
    // The refresh of a downsampled view may have added columns.
    const latest = deps.catalog.tableById(id) ?? view;
    transaction.changeRows(planReplacement(latest, replacement, context));
  });
  return binCount(started.bins, view.materialization);
}

interface Claim {
  readonly view: MaterializedView;
  readonly started: RefreshStarted;
  readonly epochs: ReturnType<typeof readSetOf>['epochs'];
}

async function claimBins(
  id: MaterializedView['id'],
  { catalog, clock, workers }: ViewRefreshDeps,
  wanted: MsRange | undefined,
): Promise<Claim | undefined> {
  let claim: Claim | undefined;
  const isClaimed = await catalog.commit(
    (state) => {
      const view = state.tables.get(id);
      const bins = needsRefresh(state, view)
        ? nextBins(state, view, workers?.() ?? 0, wanted)
        : undefined;
      if (bins === undefined || !isMaterialized(view)) return undefined;
      const started = { view: id, number: view.materialization.refreshes + 1, bins };
      claim = { view, started, epochs: readSetOf(state, { table: id, tiles: [] }).epochs };
      const atMs = clock.nowMs();
      return { kind: 'refresh-started', refresh: started, atMs };
    },
    { leavesUnknown: true },
  );
  return isClaimed ? claim : undefined;
}

export function needsRefresh(
  { tables }: CatalogState,
  view: Parameters<typeof isMaterialized>[0],
): view is MaterializedView {
  if (!isMaterialized(view) || view.droppedMs !== undefined) return false;
  return tables.has(view.materialization.source) && pendingBins(view.materialization).length > 0;
}

/** Returns the first pending bins, as many as one refresh takes. */
function nextBins(
  state: CatalogState,
  { id, materialization }: MaterializedView,
  workers: number,
  wanted?: MsRange,
): MsRange | undefined {
  const first = wanted ?? pendingBins(materialization)[0];
  if (first === undefined) return undefined;
  const tables = {
    source: (range: MsRange) => sealedSpans(state, materialization.source, range),
    view: (range: MsRange) => sealedSpans(state, id, range),
  };
  // The member downsamples by itself.
  const last = lastRefreshed(first, tables, materialization.isDownsampled ? 0 : workers);
  return last ? [first[0], Math.min(first[1], binsAround(last, materialization)[1])] : first;
}

async function written(
  view: MaterializedView,
  bins: MsRange,
  signal: AbortSignal,
  deps: ViewRefreshDeps,
): Promise<{ readonly objects: readonly TileObject[]; readonly hasNonFinite: true | undefined }> {
  const { viewObjects } = deps;
  const objects: TileObject[] = [];
  let hasNonFinite: true | undefined;
  const isNonFinite = (value: unknown) => typeof value === 'number' && !Number.isFinite(value);
  try {
    if (view.materialization.isDownsampled) {
      for await (const series of downsampledSeries(deps, view, bins, signal))
        await viewObjects.writeSeries(view, series, (added) => objects.push(...added));
      return { objects, hasNonFinite };
    }
    for await (const rows of viewRows(deps, view, bins, signal)) {
      if (rows.some((row) => row.some(isNonFinite))) hasNonFinite = true;
      await viewObjects.write(view, rows, (added) => objects.push(...added));
    }
    return { objects, hasNonFinite };
  } catch (error) {
    viewObjects.retire(objects);
    throw error;
  }
}
