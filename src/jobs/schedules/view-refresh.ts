/**
 * Recomputes the oldest stale bins of a materialized view, with two ordinary statements:
 *
 *     claim the bins ─► SELECT them from the view ─► objects ─► DELETE their stored rows
 *                                                       └──────► the same record adds the objects
 *
 * Claimed bins are live, so the SELECT computes them from the source. A change of the source after
 * the claim makes them stale again, and only the latest claim can commit. A refresh that fails or
 * is overtaken at any step therefore changes nothing.
 */
import type { CreatorOf } from '../../base/caller.ts';
import { REFRESH_ROWS_MAX } from '../../base/limits/views.ts';
import { type MsRange, wholeBins } from '../../base/ms-ranges.ts';
import { quotedName } from '../../base/sql-quotes.ts';
import {
  type Catalog,
  type CatalogState,
  isMaterialized,
  type MaterializedView,
  pendingBins,
  type RefreshStarted,
  readSetOf,
  sealedSpans,
} from '../../catalog/api.ts';
import type { Clock } from '../../host/clock.ts';
import {
  inRange,
  type QueryRequest,
  type QueryService,
  qualifiedName,
  type ResultRow,
  timeColumnOf,
  type ViewObjects,
} from '../../query/execute/api.ts';
import type { TileObject } from '../../tiles/api.ts';
import { pagesOf } from '../server-step.ts';

export interface ViewRefreshDeps {
  readonly catalog: Catalog;
  readonly queries: QueryService;
  readonly viewObjects: ViewObjects;
  readonly creatorOf: CreatorOf;
  readonly clock: Clock;
}

/** Values that are collected in the heap before they are written. */
const VALUES_PER_OBJECT = 400_000;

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
  const { accountId } = deps.catalog.forAccount(view.account);
  const caller = deps.creatorOf(
    accountId,
    undefined,
    `materialized view ${view.database}.${view.name}`,
  );
  const run = (sql: string, serverStep: NonNullable<QueryRequest['serverStep']>) =>
    pagesOf(deps.queries, { sql, caller, serverStep, signal });
  const [name, time] = [qualifiedName(view), quotedName(timeColumnOf(view))];
  const select = `SELECT * FROM ${name} WHERE ${inRange(time, started.bins)} ORDER BY ${time}`;
  const { objects, hasNonFinite } = await written(view, run(select, { table: id }), deps);
  const refresh = hasNonFinite ? { ...started, hasNonFinite } : started;
  const replacement = { refresh, objects, epochs };
  const remove = `DELETE FROM ${name} WHERE ${inRange('time', started.bins)}`;
  for await (const _ of run(remove, { table: id, replacement }));
  return (started.bins[1] - started.bins[0]) / view.materialization.binMs;
}

interface Claim {
  readonly view: MaterializedView;
  readonly started: RefreshStarted;
  readonly epochs: ReturnType<typeof readSetOf>['epochs'];
}

async function claimBins(
  id: MaterializedView['id'],
  { catalog, clock }: ViewRefreshDeps,
  wanted: MsRange | undefined,
): Promise<Claim | undefined> {
  let claim: Claim | undefined;
  const isClaimed = await catalog.changeTiles(
    (state) => {
      const view = state.tables.get(id);
      const bins = needsRefresh(state, view) ? nextBins(state, view, wanted) : undefined;
      if (bins === undefined || !isMaterialized(view)) return undefined;
      const started = { view: id, number: view.materialization.refreshes + 1, bins };
      claim = { view, started, epochs: readSetOf(state, { table: id, tiles: [] }).epochs };
      const atMs = clock.nowMs();
      return { v: 1, kind: 'rows-changed', rows: 0, atMs, tiles: [], refreshStarted: started };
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

/** Returns the first pending bins, as far as their source has about REFRESH_ROWS_MAX rows. */
function nextBins(
  state: CatalogState,
  { materialization }: MaterializedView,
  wanted?: MsRange,
): MsRange | undefined {
  const first = wanted ?? pendingBins(materialization)[0];
  if (first === undefined) return undefined;
  const spans = sealedSpans(state, materialization.source, first);
  let rows = 0;
  for (const span of spans.toSorted((a, b) => a.range[1] - b.range[1])) {
    rows += span.rows;
    if (rows < REFRESH_ROWS_MAX) continue;
    return [first[0], Math.min(first[1], wholeBins(span.range, materialization.binMs)[1])];
  }
  return first;
}

async function written(
  view: MaterializedView,
  pages: AsyncIterable<readonly ResultRow[]>,
  { viewObjects }: ViewRefreshDeps,
): Promise<{ readonly objects: readonly TileObject[]; readonly hasNonFinite: true | undefined }> {
  const objects: TileObject[] = [];
  let rows: ResultRow[] = [];
  let hasNonFinite: true | undefined;
  const flush = async (): Promise<void> => {
    await viewObjects.write(view, rows, (added) => objects.push(...added));
    rows = [];
  };
  try {
    for await (const page of pages) {
      for (const row of page) {
        if (row.some((value) => typeof value === 'number' && !Number.isFinite(value)))
          hasNonFinite = true;
        rows.push(row);
      }
      if (rows.length * (rows[0]?.length ?? 0) >= VALUES_PER_OBJECT) await flush();
    }
    await flush();
    return { objects, hasNonFinite };
  } catch (error) {
    viewObjects.retire(objects);
    throw error;
  }
}
