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

import { PAST_SLACK_MS } from '../../base/limits/write.ts';
import {
  intersectionOf,
  overlaps,
  unionOf,
  without,
  withoutAll,
} from '../../base/numbers/intervals.ts';
import { EARLIEST_MS, floorMs, type MsRange, msRangeOf } from '../../base/time/ms-ranges.ts';
import {
  generationsOf,
  type Manifest,
  type Rectangle,
  type Tile,
  WHOLE_PLANE,
} from '../../tiles/api.ts';
import type { CatalogState } from '../catalog-state.ts';
import type { Retention, TableEntry } from '../tables/entries.ts';
import { isExpiryPaused, isShorterRetention, retentionHorizonMs } from '../tables/retention.ts';
import type { Materialization } from './view.ts';
import { binsAround, longestBinMs, type ViewBins } from './view-bins.ts';

type State = Pick<CatalogState, 'tables' | 'tiles'>;

export type MaterializedView = TableEntry & { readonly materialization: Materialization };

const DAY_MS = 86_400_000;

export function isMaterialized(table: TableEntry | undefined): table is MaterializedView {
  return table?.materialization !== undefined;
}

export function isPlainView({ view, materialization }: TableEntry): boolean {
  return view !== undefined && materialization === undefined;
}

export function isDownsampled({ materialization }: TableEntry): boolean {
  return materialization?.isDownsampled === true;
}

/**
 * Returns the id of the table that a materialized view reads, and undefined for any other table.
 */
export function sourceIdOf(table: TableEntry | undefined): TableEntry['id'] | undefined {
  return table?.materialization?.source;
}

/** Returns undefined unless this is a materialized view whose source still exists. */
export function sourceOf(
  { tables }: Pick<State, 'tables'>,
  { materialization }: TableEntry,
): TableEntry | undefined {
  return materialization && tables.get(materialization.source);
}

/** Whether any materialized view reads the table, including soft-deleted ones. */
export function feedsViews(table: TableEntry | undefined): boolean {
  return table?.dependents !== undefined;
}

export function binsOf({ materialization }: MaterializedView): ViewBins {
  return materialization;
}

/** Returns a width that every bin of the view has at least, also where months and days differ. */
export function shortestBinMs({ materialization: { binMs, calendar } }: MaterializedView): number {
  return calendar === undefined ? binMs : Math.floor(binMs / 2);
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

/** Returns the finest first. */
export function downsampledViews(
  state: Pick<State, 'tables'>,
  table: TableEntry,
  binMsMax = Infinity,
): readonly MaterializedView[] {
  return viewsOf(state, table)
    .filter((view) => isDownsampled(view) && view.materialization.binMs <= binMsMax)
    .sort((a, b) => a.materialization.binMs - b.materialization.binMs);
}

/** Returns the bins that keep their stored rows, whatever happens to the source. */
export function finalBins({
  finalBeforeMs,
  open = [],
}: Pick<Materialization, 'finalBeforeMs' | 'open'>): readonly MsRange[] {
  return withoutAll([[-Infinity, finalBeforeMs]], open);
}

/** The inverse of finalBins(). Bins before any row count as final, so that all bounds are finite. */
export function finalityOf(times: readonly MsRange[], view: ViewBins) {
  const bins = unionOf(
    [[-Infinity, EARLIEST_MS] as const, ...times].map((range) => binsAround(range, view)),
  );
  const [, finalBeforeMs] = bins.at(-1)!;
  return { finalBeforeMs, open: withoutAll([[-Infinity, finalBeforeMs]], bins) };
}

/** Returns the end of the last final bin, or undefined if only those before any row are final. */
export function finalBefore(bins: Materialization): number | undefined {
  return bins.finalBeforeMs > finalityOf([], bins).finalBeforeMs ? bins.finalBeforeMs : undefined;
}

/**
 * Returns the final bins that ignore later writes, as long as the source has rows of them. A
 * downsampled view has none, because PromQL reads it together with those rows (backfilledBins).
 */
export function ignoredBins(
  state: State,
  { materialization }: MaterializedView,
): readonly MsRange[] {
  const { source, ignored = [], isDownsampled } = materialization;
  if (isDownsampled || !state.tables.has(source)) return [];
  return ignored.filter((bins) => hasSealedRows(state, source, bins));
}

/** Returns the bins that await a refresh. */
export function pendingBins({ stale, refreshing }: Materialization): readonly MsRange[] {
  return refreshing === undefined ? stale : unionOf([...stale, refreshing]);
}

/** What only the owner of a tile knows: its generations have no row before this time. */
export interface KnownHotRows {
  readonly tile: Tile['id'];
  readonly fromMs: number;
}

/** Returns the bins that a query has to compute from the source. The last may end at infinity. */
export function liveBins(
  state: State,
  { materialization }: MaterializedView,
  known?: KnownHotRows,
): readonly MsRange[] {
  const source = state.tables.get(materialization.source);
  if (source === undefined) return [];
  const unsealed = isMaterialized(source)
    ? liveBins(state, source)
    : hotRanges(state, source, known);
  const all = [
    ...pendingBins(materialization),
    ...unsealed.map((one) => binsAround(one, materialization)),
  ];
  return withoutAll(all, finalBins(materialization));
}

/**
 * Returns the bins in which a reader of the table's stored rows has to run the view's query
 * instead. A table has none, and neither has a downsampled view, which shows only what it stores.
 */
export function computedBins(state: State, table: TableEntry): readonly MsRange[] {
  return isMaterialized(table) && !isDownsampled(table) ? liveBins(state, table) : [];
}

/**
 * Returns the final bins of a downsampled view for which its source may have received samples.
 * These bins cannot be computed again, so the source keeps such samples for the view's retention.
 */
export function backfilledBins(
  state: State,
  entry: MaterializedView,
  nowMs: number,
  known?: KnownHotRows,
): readonly MsRange[] {
  const { materialization: view, retention } = entry;
  const source = state.tables.get(view.source);
  if (source === undefined || !view.isDownsampled) return [];
  const unsealed = hotRanges(state, source, known).map((range) => binsAround(range, view));
  const bins = [...(view.ignored ?? []), ...intersectionOf(unsealed, finalBins(view))];
  if (isExpiryPaused(entry, nowMs)) return bins;
  return without(bins, binsAround([-Infinity, retentionHorizonMs(retention, nowMs)], view));
}

/** Cached by a table's tree of tiles, which is immutable. */
const HOT_RANGES = new WeakMap<object, readonly MsRange[]>();

/** Returns the times of the tiles that have generations. Other members may hold their rows. */
function hotRanges({ tiles }: State, { id }: TableEntry, known?: KnownHotRows): readonly MsRange[] {
  const tree = tiles.trees.get(id);
  if (tree === undefined) return [];
  const cached = known ? undefined : HOT_RANGES.get(tree);
  if (cached !== undefined) return cached;
  const hot = tiles.resident(id).filter((tile) => generationsOf(tile).length > 0);
  const ranges = unionOf(
    hot.flatMap((tile) =>
      tile.id === known?.tile
        ? without([timesOf(tile)], [-Infinity, known.fromMs])
        : [timesOf(tile)],
    ),
  );
  if (known === undefined) HOT_RANGES.set(tree, ranges);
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
  const bins = allViewsOf(state, table).map(({ materialization }) => longestBinMs(materialization));
  if (bins.length === 0) return retention;
  const days = Math.ceil((Math.max(...bins) + PAST_SLACK_MS) / DAY_MS);
  return { ...retention, magneticDays: retention.magneticDays + days };
}

/**
 * Returns the fields of an update that gives a table or a view another retention. A shorter one
 * pauses expiry if that is requested. With a longer one, a materialized view gets back the bins
 * whose source rows remain.
 */
export function retentionChange(
  { retention: before, materialization, expired = [] }: TableEntry,
  {
    retention,
    expiryPauseMs = 0,
  }: { readonly retention: Retention; readonly expiryPauseMs?: number },
  atMs: number,
) {
  const pausesExpiry = expiryPauseMs > 0 && isShorterRetention(retention, before);
  const change = { retention, ...(pausesExpiry && { expiryResumesMs: atMs + expiryPauseMs }) };
  if (materialization === undefined) return change;
  const bins = (range: MsRange) => binsAround(range, materialization);
  const hidden = bins([-Infinity, retentionHorizonMs(retention, atMs)]);
  return {
    ...change,
    revived: withoutAll(expired.map(bins), [hidden, ...finalBins(materialization)]),
  };
}

/**
 * Whether rows of these times must not expire yet, because that would make bins final that are not
 * stored, or that an UNDELETE may still change, or because they are a backfill that a downsampled
 * view lacks. Views that can be restored count too.
 */
export function isNeededByView(
  state: State,
  table: TableEntry,
  times: MsRange,
  nowMs: number,
  known?: KnownHotRows,
): boolean {
  return allViewsOf(state, table).some((view) => {
    const unsettled = [
      ...liveBins(state, view, known),
      ...backfilledBins(state, view, nowMs, known),
      ...restorableTimes(state, table),
    ];
    return overlaps(unsettled, binsAround(times, view.materialization));
  });
}

function restorableTimes(state: State, { id, materialization }: TableEntry): readonly MsRange[] {
  const deleted = state.tiles.resident(id).flatMap((tile) => tile.deleted ?? []);
  const own = deleted.map(({ object }) => msRangeOf(object.minTime, object.maxTime));
  const source = materialization && state.tables.get(materialization.source);
  if (materialization === undefined || source === undefined) return own;
  return [
    ...own,
    ...restorableTimes(state, source).map((range) => binsAround(range, materialization)),
  ];
}

/** Returns the time ranges of the table's sealed rows within a range, with their row counts. */
export function sealedSpans(
  { tiles }: Pick<State, 'tiles'>,
  table: TableEntry['id'],
  range: MsRange = [-Infinity, Infinity],
): readonly SealedSpan[] {
  const entries = tiles.entries(table, timesIn(range));
  return [...entries.manifests, ...entries.tiles].flatMap((entry) => spansIn(entry, range));
}

/** Whether there are any sealedSpans(). Its cost does not grow with their number. */
export function hasSealedRows(
  { tiles }: Pick<State, 'tiles'>,
  table: TableEntry['id'],
  range: MsRange,
): boolean {
  return tiles.hasEntry(table, timesIn(range), (entry) => spansIn(entry, range).length > 0);
}

interface SealedSpan {
  readonly range: MsRange;
  readonly rows: number;
}

function timesIn([from, until]: MsRange): Partial<Rectangle> {
  const nanos = (ms: number) => (BigInt(ms) * 1_000_000n) as Rectangle['timeLo'];
  return {
    ...(Number.isFinite(from) && { timeLo: nanos(from) }),
    ...(Number.isFinite(until) && { timeHi: nanos(until) }),
  };
}

function spansIn(entry: Tile | Manifest, [from, until]: MsRange): readonly SealedSpan[] {
  const offloaded = ({ times, rows }: Manifest['totals']) =>
    times === undefined ? [] : [{ minTime: times.oldest, maxTime: times.newest, rows }];
  return ('totals' in entry ? offloaded(entry.totals) : entry.objects)
    .map(({ minTime, maxTime, rows }) => {
      return { range: [floorMs(minTime), floorMs(maxTime) + 1] as const, rows };
    })
    .filter(({ range }) => range[0] < until && from < range[1]);
}
