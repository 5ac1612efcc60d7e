/**
 * Derives from the catalog's state which bins of a materialized view can be read from its own rows,
 * and how long its source must keep rows for it.
 *
 *     time ──►   final      │ stored │ stale │ stored │ source has hot rows
 *                stored rows│        │ live  │        │ live
 *
 * Writes never touch a view. A row is in a generation until the record that seals it marks its bin
 * as stale (fold-views.ts), so its bin is live from before the write until a refresh has read it.
 */
import { type ServiceError, validation } from '../base/errors.ts';
import { PAST_SLACK_MS } from '../base/limits/write.ts';
import { floorMs, type MsRange, unionOf, wholeBins, without } from '../base/ms-ranges.ts';
import { generationsOf, type Tile, WHOLE_PLANE } from '../tiles/api.ts';
import type { CatalogState } from './catalog-state.ts';
import type { Retention, TableEntry } from './entries.ts';
import type { Materialization } from './view.ts';

type State = Pick<CatalogState, 'tables' | 'tiles'>;

export type MaterializedView = TableEntry & { readonly materialization: Materialization };

const DAY_MS = 86_400_000;

export function isMaterialized(table: TableEntry | undefined): table is MaterializedView {
  return table?.materialization !== undefined;
}

/** Returns the materialized views of a table, including soft-deleted ones. */
export function allViewsOf(
  { tables }: Pick<State, 'tables'>,
  { dependents = [] }: TableEntry,
): readonly MaterializedView[] {
  return dependents.map((id) => tables.get(id)).filter(isMaterialized);
}

export function viewsOf(
  state: Pick<State, 'tables'>,
  table: TableEntry,
): readonly MaterializedView[] {
  return allViewsOf(state, table).filter(({ droppedMs }) => droppedMs === undefined);
}

/** Returns the bins that await a refresh. */
export function pendingBins({ stale, refreshing }: Materialization): readonly MsRange[] {
  return refreshing === undefined ? stale : unionOf([...stale, refreshing]);
}

/** Returns the bins that a query has to compute from the source. The last may end at infinity. */
export function liveBins(state: State, { materialization }: MaterializedView): readonly MsRange[] {
  const { binMs, finalBeforeMs } = materialization;
  const source = state.tables.get(materialization.source);
  if (source === undefined) return [];
  const unsealed = isMaterialized(source) ? liveBins(state, source) : hotRanges(state, source);
  const all = [...pendingBins(materialization), ...unsealed.map((one) => wholeBins(one, binMs))];
  return without(all, [-Infinity, finalBeforeMs]);
}

/** Cached by a table's tree of tiles, which is immutable. */
const HOT_RANGES = new WeakMap<object, readonly MsRange[]>();

/** Returns the times of the tiles that have generations. Other members may hold their rows. */
function hotRanges({ tiles }: State, { id }: TableEntry): readonly MsRange[] {
  const tree = tiles.trees.get(id);
  if (tree === undefined) return [];
  let ranges = HOT_RANGES.get(tree);
  if (ranges === undefined) {
    const hot = tiles.resident(id).filter((tile) => generationsOf(tile).length > 0);
    ranges = unionOf(hot.map(timesOf));
    HOT_RANGES.set(tree, ranges);
  }
  return ranges;
}

export function timesOf({ rectangle: { timeLo, timeHi } }: Tile): MsRange {
  return [floorMs(timeLo), timeHi === WHOLE_PLANE.timeHi ? Infinity : floorMs(timeHi - 1n) + 1];
}

/**
 * Returns the retention after which a table's rows may be deleted. With materialized views, that is
 * when no write or statement can change any of their bins, which must be computed from all rows.
 */
export function storedRetention(state: Pick<State, 'tables'>, table: TableEntry): Retention {
  const { retention } = table;
  const bins = viewsOf(state, table).map(({ materialization }) => materialization.binMs);
  if (bins.length === 0) return retention;
  const days = Math.ceil((Math.max(...bins) + PAST_SLACK_MS) / DAY_MS);
  return { ...retention, magneticDays: retention.magneticDays + days };
}

/** Whether a materialized view still needs the tile's rows, so that it must not expire yet. */
export function isNeededByView(state: State, tile: Tile): boolean {
  const table = state.tables.get(tile.table);
  const [, until] = timesOf(tile);
  return (table === undefined ? [] : viewsOf(state, table)).some((view) =>
    liveBins(state, view).some(([from]) => from < until),
  );
}

/** Returns the time ranges of the table's sealed rows within a range, with their row counts. */
export function sealedSpans(
  { tiles }: Pick<State, 'tiles'>,
  table: TableEntry['id'],
  [from, until]: MsRange = [-Infinity, Infinity],
): readonly { readonly range: MsRange; readonly rows: number }[] {
  const nanos = (ms: number) => (BigInt(ms) * 1_000_000n) as typeof WHOLE_PLANE.timeLo;
  const entries = tiles.entries(table, {
    ...(Number.isFinite(from) && { timeLo: nanos(from) }),
    ...(Number.isFinite(until) && { timeHi: nanos(until) }),
  });
  const offloaded = entries.manifests.flatMap(({ totals: { times, rows } }) =>
    times === undefined ? [] : { minTime: times.oldest, maxTime: times.newest, rows },
  );
  return [...offloaded, ...entries.tiles.flatMap(({ objects }) => objects)]
    .map(({ minTime, maxTime, rows }) => {
      return { range: [floorMs(minTime), floorMs(maxTime) + 1] as const, rows };
    })
    .filter(({ range }) => range[0] < until && from < range[1]);
}

/** Returns an error if a change of the table would break one of these views of it. */
export function dependencyError(
  views: readonly TableEntry[],
  refused: string,
): ServiceError | undefined {
  if (views.length === 0) return undefined;
  const names = views.map(({ database, name }) => `${database}.${name}`).join(', ');
  return validation(`${refused}, because materialized views depend on it: ${names}.`);
}
