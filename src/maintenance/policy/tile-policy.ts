/**
 * The maintenance policy: a pure function that picks a tile's next task, if any.
 * maintenance/scheduler/tile-work.ts executes it.
 *
 *     now − M − G             now − M                        now
 *         │    magnetic store    │      memory store          │
 *   ──────┼──────────────────────┼──────────────┬─────────────┼───► time
 *   expire│  merge, compact,     │ seal         │ cut above the newest row
 *         │  late rows: seal     │              └ by rows, bytes or age
 *
 * M and G are the table's current memory store and magnetic store retention. Tasks are considered
 * in order of urgency: expiry, then freeing memory and WAL space, then work that only speeds up
 * queries.
 */

import type { GenerationId, Nanos, TileId } from '../../base/brand.ts';
import { RECORD_ITEMS_MAX } from '../../base/limits/substrate.ts';
import { smaller, sumOf } from '../../base/numbers/arithmetic.ts';
import { type MsRange, msRangeOf } from '../../base/time/ms-ranges.ts';
import {
  expiryGraceNanos,
  LOOKUP_TIME,
  memoryHorizon,
  type Retention,
  retentionHorizon,
  timesOf,
} from '../../catalog/api.ts';
import type { GenerationUsage, TimeExtent } from '../../memory/api.ts';
import {
  generationsOf,
  storedIn,
  type Tile,
  type TileObject,
  UNSPLIT,
  WHOLE_PLANE,
} from '../../tiles/api.ts';
import { futureTask, isFuture } from './future-rows.ts';
import { hasMisplacedRows } from './misplaced-rows.ts';
import { isLargeObject, objectWeight, totalWeight } from './object-size.ts';
import {
  awaitsRetiling,
  isWide,
  longSeriesRows,
  nextRetiling,
  type Retiling,
  slotOf,
  undescribed,
} from './retiling.ts';
import { coldStripeTask, type StripeFacts, slowStripeTask } from './slow-stripes.ts';
import type { TileSettings } from './tile-settings.ts';
import { DAY, nanosOf, newestOf, sliceOf, spanMax } from './tile-times.ts';
import {
  formWindow,
  hasShortSeries,
  isWindow,
  type WindowFacts,
  windowDeadlines,
  windowStep,
} from './windows.ts';

export type TileTask =
  /** All rows are past the table's retention. */
  | { readonly kind: 'expire' }
  /** The object's rows before this time are past it, and cannot wait for the rest of the tile. */
  | { readonly kind: 'trim'; readonly key: string; readonly before: Nanos }
  /** These objects hold deleted rows whose UNDELETE window has passed. */
  | { readonly kind: 'forget'; readonly keys: readonly string[] }
  | { readonly kind: 'seal'; readonly why: 'frozen' | 'retention' | 'late' | 'misplaced' }
  | { readonly kind: 'cut'; readonly parts: number; readonly notBefore?: Nanos }
  /** End the stripes of which this tile is a last one. */
  | { readonly kind: 'unite' }
  /** Divide a tile that is being written, and that has rows on both sides of this time. */
  | { readonly kind: 'detach'; readonly at: Nanos }
  | { readonly kind: 'divide'; readonly cuts: readonly Nanos[] }
  /** Rewrite these objects into objects with disjoint time ranges. */
  | { readonly kind: 'compact'; readonly keys: readonly string[] }
  /** Rewrite these objects into objects with disjoint ranges of series keys. */
  | ({ readonly kind: 'retile' } & Retiling)
  | { readonly kind: 'merge'; readonly above: TileId }
  /** Seal the tile's late rows, and merge it into the window below before it gets more. */
  | { readonly kind: 'join'; readonly below: TileId };

export interface Times {
  readonly now: Nanos;
  /** The time used for retention. It lags `now` while the clock-skew guard is active. */
  readonly expiryNow: Nanos;
}

export interface TileFacts extends Times, WindowFacts, StripeFacts {
  /** Present while no expired row may be deleted. It is the trusted time at which that ends. */
  readonly expiryResumes?: bigint | undefined;
  /** Present if the table has materialized views. `declared` is its retention without them. */
  readonly views?:
    | { readonly declared: Retention; needs(tile: Tile, times: MsRange): boolean }
    | undefined;
  usageOf(generation: GenerationId): GenerationUsage;
  extentOf(generation: GenerationId): TimeExtent | undefined;
  /**
   * Returns how long the generation has been taking writes, in nanoseconds of the table's clock.
   */
  ageOf(generation: GenerationId): bigint;
  /** These return the tiles above and below in time whose union with this one is a rectangle. */
  neighbourOf(tile: TileId): Tile | undefined;
  neighbourBelow(tile: TileId): Tile | undefined;
}

/**
 * A tile below this fraction of `hotBytesMax` must span at least a day before it is cut. A small
 * fleet therefore writes one object a day instead of one an hour.
 */
const SMALL_HOT_SHARE = 1 / 8;
/**
 * Small objects are compacted once there are this many of similar size, or they total half the
 * target size. The second number is the maximum per compaction.
 */
const SMALL_OBJECTS_MIN = 8;
const SMALL_OBJECTS_MAX = 16;
/**
 * Objects below this fraction of the target size all count as similar in size, because rewriting
 * one costs about as much as opening it.
 */
const TINY_SHARE = 1 / 64;
/** Upserts are few below this share of the rows around them. They then wait for about a day. */
const FEW_UPSERTS_SHARE = 1 / 8;
const FEW_UPSERTS_AGES = 144n;
/** Objects of a merged tile, including those of deleted rows. Each change to a tile lists them. */
const MERGED_OBJECTS_MAX = 256;
/** Minimum number of overlapping objects that triggers a compaction, and maximum per compaction. */
const OVERLAPPING_MIN = 4;
const OVERLAPPING_MAX = 8;
/** Writes to a tile wait for a seal while it joins a window, and that reads each of its objects. */
const JOINING_OBJECTS_MAX = 32;
/** A wide tile has at most this many times the usual rows, which bounds its WAL and its seal. */
const WIDE_GROWTH_MAX = 20;
/** Indexing and sealing a series costs about as much as this many rows. */
const SPARSE_ROWS_MAX = 16;
/** Its series grow a little longer than necessary, because some of its objects get shorter ones. */
const LONG_MARGIN = 1.2;

export function nextTileTask(tile: Tile, facts: TileFacts): TileTask | undefined {
  const { rectangle, objects, frozen } = tile;
  const { memory, kept } = horizons(facts);
  const isEmpty = generationsOf(tile).length === 0 && storedIn(tile).length === 0;
  const mayExpire = facts.expiryResumes === undefined && !isEmpty;
  if (mayExpire && rectangle.timeHi <= kept && !facts.views?.needs(tile, timesOf(tile)))
    return { kind: 'expire' };
  const expired = expiredDeletions(tile, facts);
  if (expired.length > 0) return { kind: 'forget', keys: expired.slice(0, RECORD_ITEMS_MAX) };
  if (frozen.length > 0) return { kind: 'seal', why: 'frozen' };
  const overdue = mayExpire ? overdueTask(tile, facts) : undefined;
  if (overdue !== undefined) return overdue;
  const { active } = tile;
  if (active !== undefined) {
    if (hasMisplacedRows(tile, facts.extentOf(active))) return { kind: 'seal', why: 'misplaced' };
    const pickTask = rectangle.timeHi <= memory ? lateTask : hotTask;
    return (
      pickTask(tile, active, facts) ??
      deletionListTask(tile) ??
      compactionTask(smallObjects(objects, facts.settings)) ??
      windowTask(tile, facts)
    );
  }
  return deletionListTask(tile) ?? coldStripeTask(tile, facts) ?? coldTask(tile, facts);
}

/** Removes expired rows from a tile that ends much later, or never. */
function overdueTask(tile: Tile, facts: TileFacts): TileTask | undefined {
  const { kept } = horizons(facts);
  const overdue = kept - graceOf(facts);
  const hot = tile.active === undefined ? undefined : facts.extentOf(tile.active);
  const objects = tile.objects.filter(({ minTime }) => minTime <= overdue);
  if (hot !== undefined && hot.oldest <= overdue) return { kind: 'seal', why: 'late' };
  // A hot row may have lost to a stored one by its version. If only the stored one were removed,
  // a longer retention would show the loser in its place.
  const before = smaller(kept, hot?.oldest ?? kept) as Nanos;
  const object = objects.find((each) => !facts.views?.needs(tile, timesBefore(each, before)));
  if (object !== undefined) return { kind: 'trim', key: object.key, before };
  // The bins from the oldest hot row on stay live until it is sealed.
  const isBlocking =
    objects.length > 0 && tile.active !== undefined && isOld(tile, tile.active, facts);
  return isBlocking ? { kind: 'seal', why: 'late' } : undefined;
}

function graceOf({ views, retention }: TileFacts): bigint {
  return expiryGraceNanos(views?.declared ?? retention);
}

export function timesBefore({ minTime, maxTime }: TileObject, before: bigint): MsRange {
  return msRangeOf(minTime, smaller(maxTime, before - 1n));
}

/** The times at which a tile without a task may get one, although it has not changed. */
export interface TileDeadlines {
  /** The next time of the wall clock at which some of its rows leave the memory retention. */
  readonly retention: bigint | undefined;
  /** Nanoseconds until its active generation has buffered late rows for long enough. */
  readonly lateAge: bigint | undefined;
  /** The trusted time at which deleted or expired rows have to leave its objects. */
  readonly deletion: bigint | undefined;
  /** The time of the wall clock at which it becomes a window, or a complete one. */
  readonly window?: bigint | undefined;
}

/** Covers every way in which nextTileTask() depends on time, except for the tile's expiry. */
export function deadlinesOf(tile: Tile, facts: TileFacts): TileDeadlines {
  const { active, deleted = [], rectangle } = tile;
  const { now, settings } = facts;
  const earliest = (times: readonly bigint[]) => (times.length ? times.reduce(smaller) : undefined);
  const extent = active === undefined ? undefined : facts.extentOf(active);
  const overdueAge = facts.expiryNow - horizons(facts).kept + graceOf(facts);
  const oldest = [
    ...tile.objects.map(({ minTime }) => minTime),
    ...(extent ? [extent.oldest] : []),
  ];
  const deletion = earliest([
    ...deleted.map(({ atMs }) => nanosOf(atMs + settings.keepDeletedMs)),
    ...oldest.map((time) => time + overdueAge).filter((time) => time > facts.expiryNow),
    ...(facts.expiryResumes === undefined ? [] : [facts.expiryResumes]),
  ]);
  const window =
    facts.windows && earliest(windowDeadlines(tile, facts.neighbourOf(tile.id), facts));
  if (active === undefined) return { retention: undefined, lateAge: undefined, deletion, window };
  const { memory } = horizons(facts);
  const rowTimes = extent ? [extent.oldest, newestOf(storedIn(tile), extent.newest)] : [];
  const times = extent === undefined && facts.views ? [rectangle.timeLo] : rowTimes;
  const ends = [rectangle.timeHi, ...times.map((time) => time + 1n)];
  const isOverdue = oldest.some((time) => time + overdueAge <= facts.expiryNow);
  const isAhead = extent !== undefined && isFuture(extent.newest, facts);
  const isStripe = Boolean(facts.stripesBeside?.(tile.id).length);
  const waitsForAge =
    (isOverdue || isAhead || isStripe || ends.some((end) => end <= memory)) &&
    !isOld(tile, active, facts);
  return {
    retention: earliest(ends.filter((end) => end > memory).map((end) => now + end - memory)),
    lateAge: waitsForAge ? ageMax(tile, active, facts) - facts.ageOf(active) : undefined,
    deletion,
    window,
  };
}

/** An object with a deletion list wastes space on deleted rows and has no usable summary. */
function deletionListTask({ objects }: Tile): TileTask | undefined {
  const listed = objects.find(({ base }) => base !== undefined);
  return listed && { kind: 'compact', keys: [listed.key] };
}

function expiredDeletions(
  { deleted = [] }: Tile,
  { expiryNow, settings }: TileFacts,
): readonly string[] {
  const cutoffMs = Number(expiryNow / 1_000_000n) - settings.keepDeletedMs;
  return deleted.flatMap(({ atMs, object }) => (atMs <= cutoffMs ? object.key : []));
}

/** Returns the retention cutoffs of the memory store and of the table as a whole. */
export function horizons({
  now,
  expiryNow,
  retention,
}: Pick<TileFacts, 'now' | 'expiryNow' | 'retention'>): {
  readonly memory: bigint;
  readonly kept: bigint;
} {
  return { memory: memoryHorizon(retention, now), kept: retentionHorizon(retention, expiryNow) };
}

/** Picks the task for a tile that lies entirely before the memory store's retention window. */
function lateTask(tile: Tile, active: GenerationId, facts: TileFacts): TileTask | undefined {
  const { rows, bytes } = facts.usageOf(active);
  const { settings } = facts;
  // The first seal moves the tile to the magnetic store. Later generations buffer late rows.
  if (tile.objects.length === 0 && rows > 0) return { kind: 'seal', why: 'retention' };
  const isDue =
    rows >= settings.objectRowsMax || bytes >= settings.hotBytesMax || isOld(tile, active, facts);
  return isDue ? { kind: 'seal', why: 'late' } : undefined;
}

/** Whether the generation has reached the maximum age for buffering late rows. */
function isOld(tile: Tile, active: GenerationId, facts: TileFacts): boolean {
  return facts.ageOf(active) >= ageMax(tile, active, facts);
}

/** A few upserts wait longer than late rows, because their seal rewrites the objects they meet. */
function ageMax({ objects }: Tile, active: GenerationId, facts: TileFacts): bigint {
  const usual = nanosOf(facts.settings.lateAgeMs);
  const extent = facts.views ? undefined : facts.extentOf(active);
  if (extent === undefined) return usual;
  const { rows, isOfUpserts } = facts.usageOf(active);
  if (!isOfUpserts && extent.oldest !== LOOKUP_TIME) return usual;
  const met = objects.filter((one) => one.minTime <= extent.newest && extent.oldest <= one.maxTime);
  const isFew = rows < sumOf(met, (object) => object.rows) * FEW_UPSERTS_SHARE;
  return isFew ? usual * FEW_UPSERTS_AGES : usual;
}

function hotTask(tile: Tile, active: GenerationId, facts: TileFacts): TileTask | undefined {
  const { settings } = facts;
  const usage = facts.usageOf(active);
  const { rows, bytes } = usage;
  const stripeTask = () =>
    isOld(tile, active, facts) ? slowStripeTask(tile, active, facts) : undefined;
  if (rows === 0) {
    // Views count the whole tile as changing while it has a generation, even one without rows.
    const isIdle =
      facts.views && tile.rectangle.timeLo < horizons(facts).memory && isOld(tile, active, facts);
    return isIdle ? { kind: 'seal', why: 'late' } : stripeTask();
  }
  const extent = facts.extentOf(active);
  if (extent === undefined) return undefined;
  const { memory } = horizons(facts);
  const parts = partsFor(facts.rateOf(active), settings);
  const fullness = fullnessOf(tile, usage, extent, facts);
  // A tile that has to be split for its rate does not wait for its series to grow.
  const isLarge = fullness >= 1 || (parts > 1 && rows >= settings.hotRowsMax);
  // Sealed rows may be newer than the hot ones that came after them.
  const newest = newestOf(storedIn(tile), extent.newest);
  if (isFuture(newest, facts))
    return futureTask(tile, extent, { isLarge, isOld: isOld(tile, active, facts) }, facts);
  const isCuttable = newest + 1n < tile.rectangle.timeHi;
  // A backfill is also outside the memory retention, but more of it is coming, so check the age.
  const isIdle = newest < memory && isOld(tile, active, facts);
  if (isCuttable && (isLarge || isIdle || isLong(extent, bytes, facts))) {
    return { kind: 'cut', parts };
  }
  // A cut does not help if rows keep arriving below the newest one; only a seal does.
  const isOverfull = fullness >= 2;
  const isLate = tile.objects.length > 0 && extent.oldest < memory && isOld(tile, active, facts);
  return isOverfull || isLate ? { kind: 'seal', why: 'late' } : stripeTask();
}

/**
 * Returns the size of a generation as a share of that at which it is cut. Every generation indexes,
 * logs and seals its series again, so one with many series grows until they are long.
 */
function fullnessOf(
  { objects }: Tile,
  usage: GenerationUsage,
  { oldest, newest }: TimeExtent,
  { settings, windows, retention }: TileFacts,
): number {
  const { hotRowsMax, objectRowsMax } = settings;
  const { rows, bytes, series } = usage;
  const isSparse = rows < series * SPARSE_ROWS_MAX;
  const bytesMax = Math.max(settings.hotBytesMax, isSparse ? settings.sparseBytesMax : 0);
  const plain = Math.max(rows / hotRowsMax, bytes / bytesMax);
  if (windows === undefined || objects.length > 0 || !isWide(usage, objectRowsMax)) return plain;
  const wide = Math.max(
    rows /
      Math.min(WIDE_GROWTH_MAX * hotRowsMax, series * longSeriesRows(objectRowsMax) * LONG_MARGIN),
    bytes / settings.wideBytesMax,
    (2 * Number(newest - oldest)) / Number(spanMax(retention)),
  );
  return Math.min(plain, wide);
}

/** Whether the hot rows span enough time that a new tile should begin. */
function isLong({ oldest, newest }: TimeExtent, bytes: number, facts: TileFacts): boolean {
  const { memory } = horizons(facts);
  const slice = sliceOf(facts.retention.memoryHours);
  if (bytes < facts.settings.hotBytesMax * SMALL_HOT_SHARE) {
    return newest >= memory && newest - oldest >= (slice > DAY ? slice : DAY);
  }
  return newest - (oldest > memory ? oldest : memory) >= slice;
}

/** Returns how many tiles to spread the writes over, so that each gets half the maximum rate. */
function partsFor(
  rowsPerSecond: number,
  { rowsPerSecondMax, splitPartsMax }: TileSettings,
): number {
  if (rowsPerSecond < rowsPerSecondMax) return 1;
  return Math.min(splitPartsMax, Math.ceil((rowsPerSecond * 2) / rowsPerSecondMax));
}

/** Picks the task for a tile without hot rows. */
function coldTask(tile: Tile, facts: TileFacts): TileTask | undefined {
  const { settings } = facts;
  // Deleted rows stay in the rectangle of their tile, which is therefore not divided.
  const cuts = tile.deleted ? [] : divisionOf(tile, facts);
  if (cuts.length > 0) return { kind: 'divide', cuts: cuts.slice(0, RECORD_ITEMS_MAX) };
  const byTime = tile.objects.filter(
    (object) => slotOf(object) === UNSPLIT && !(facts.windows && awaitsRetiling(object, settings)),
  );
  const old = facts.windows && undescribed(tile.objects, settings);
  const compact =
    compactionTask(smallObjects(tile.objects, settings)) ??
    compactionTask(overlappingObjects(byTime, settings));
  if (compact !== undefined) return compact;
  if (old !== undefined) return { kind: 'compact', keys: [old.key] };
  return mergeOrRetile(tile, facts);
}

/** Picks the work towards re-tiling for a tile with hot rows. */
function windowTask(tile: Tile, facts: TileFacts): TileTask | undefined {
  if (facts.windows === undefined) return undefined;
  const old = undescribed(tile.objects, facts.settings);
  if (old !== undefined) return { kind: 'compact', keys: [old.key] };
  const below = facts.neighbourBelow(tile.id);
  const isSmall = tile.objects.length <= JOINING_OBJECTS_MAX;
  if (below && isSmall && canMergeNow(below, tile, facts) && !isBeingRewritten(below, facts))
    return { kind: 'join', below: below.id };
  return mergeOrRetile(tile, facts);
}

function mergeOrRetile(tile: Tile, facts: TileFacts): TileTask | undefined {
  const above = facts.neighbourOf(tile.id);
  if (above && generationsOf(above).length === 0 && canMergeNow(tile, above, facts))
    return { kind: 'merge', above: above.id };
  const step = windowStep(tile, above, facts);
  return step && { kind: 'retile', ...step };
}

/** Only a window is worth the seals that a merge of tiles with late rows takes. */
function canMergeNow(low: Tile, high: Tile, facts: TileFacts): boolean {
  const hot = [low, high].filter((tile) => generationsOf(tile).length > 0);
  const areAllLate = hot.every(({ frozen, objects }) => frozen.length === 0 && objects.length > 0);
  const isWorthwhile = hot.length === 0 || hasShortSeries([...low.objects, ...high.objects], facts);
  return areAllLate && isWorthwhile && canMerge(low, high, facts);
}

/** Whether the tile's owner is likely to be at work on it, which a merge by another would undo. */
function isBeingRewritten(tile: Tile, { settings }: TileFacts): boolean {
  const { objects } = tile;
  const work =
    deletionListTask(tile) ??
    compactionTask(smallObjects(objects, settings)) ??
    undescribed(objects, settings) ??
    nextRetiling(objects, settings, false);
  return work !== undefined;
}

function compactionTask(objects: readonly TileObject[]): TileTask | undefined {
  return objects.length < 2 ? undefined : { kind: 'compact', keys: objects.map(({ key }) => key) };
}

/**
 * Size-tiered compaction: returns the smallest objects, if there are enough and none outweighs all
 * the others. Each rewrite thus at least doubles the object that a row is in, unless it is tiny,
 * and a few late rows never cause a larger object to be rewritten.
 */
function smallObjects(
  objects: readonly TileObject[],
  settings: TileSettings,
): readonly TileObject[] {
  const { objectRowsMax } = settings;
  const weightOf = (object: TileObject): number => objectWeight(object, settings);
  const smallest = objects
    .filter((object) => !isLargeObject(object, settings) && slotOf(object) === UNSPLIT)
    .sort((a, b) => weightOf(a) - weightOf(b))
    .slice(0, SMALL_OBJECTS_MAX);
  // Late rows have any key, so each of their objects in a window is read for every series.
  const isRetiled = objects.some((object) => slotOf(object) !== UNSPLIT);
  let count = 0;
  let total = 0;
  for (const [at, weight] of smallest.map(weightOf).entries()) {
    const isSimilar = weight <= Math.max(total, objectRowsMax * TINY_SHARE);
    total += weight;
    if (total >= objectRowsMax / 2) return smallest.slice(0, at + 1);
    const isEnough =
      at + 1 >= SMALL_OBJECTS_MIN || (isRetiled && weight <= objectRowsMax * TINY_SHARE);
    if (isSimilar && isEnough) count = at + 1;
  }
  return smallest.slice(0, count);
}

/**
 * Returns objects that overlap in time, or none if there are few. A host-by-host backfill produces
 * them, and a query for any hour must then read them all. Small objects are ignored because they
 * are cheap to read. An object of twice the target size has too few distinct timestamps to be
 * split.
 */
function overlappingObjects(
  objects: readonly TileObject[],
  settings: TileSettings,
): readonly TileObject[] {
  const splittable = objects.filter(
    (object) =>
      isLargeObject(object, settings) &&
      objectWeight(object, settings) < 2 * settings.objectRowsMax,
  );
  for (const { minTime } of splittable) {
    const overlapping = splittable.filter(
      (one) => one.minTime <= minTime && minTime <= one.maxTime,
    );
    if (overlapping.length >= OVERLAPPING_MIN) return overlapping.slice(0, OVERLAPPING_MAX);
  }
  return [];
}

/** Returns cut times between non-overlapping objects that keep tiles within the object target. */
function divisionOf(tile: Tile, facts: TileFacts): readonly Nanos[] {
  const { objects } = tile;
  const { settings } = facts;
  if (isWindow(objects, facts)) return [];
  const cuts: Nanos[] = [];
  let rows = 0;
  let newest: bigint | undefined;
  for (const object of objects) {
    const weight = objectWeight(object, settings);
    if (newest !== undefined && newest < object.minTime && rows + weight > settings.objectRowsMax) {
      cuts.push(object.minTime);
      rows = 0;
    }
    rows += weight;
    if (newest === undefined || object.maxTime > newest) newest = object.maxTime;
  }
  return cuts;
}

/**
 * Whether two neighbouring tiles can be merged. Their objects are not rewritten until there are
 * enough small ones. A tile with a large object is complete, so later objects collect in another
 * tile, unless both form a window. The time span is limited so that newer rows do not delay the
 * expiry of older ones.
 *
 * Tiles within the memory retention are merged too, because each mutation and each flush under
 * memory pressure leaves one behind. No merged tile is heavy enough to be divided again.
 */
function canMerge(low: Tile, high: Tile, facts: TileFacts): boolean {
  const { settings, retention } = facts;
  // The tile for future rows never ends, and so would never expire.
  if (high.rectangle.timeHi === WHOLE_PLANE.timeHi) return false;
  const [below, above] = [storedIn(low), storedIn(high)];
  if (below.length === 0) return true;
  const oldest = below.map(({ minTime }): bigint => minTime).reduce(smaller);
  if (above.length === 0) return high.rectangle.timeHi - oldest <= spanMax(retention);
  if (oldest < facts.now && isFuture(newestOf(above, oldest), facts)) return false;
  if (formWindow(low, high, facts)) return true;
  const objects = [...low.objects, ...high.objects];
  return (
    !objects.some((object) => isLargeObject(object, settings)) &&
    totalWeight(objects, settings) <= settings.objectRowsMax &&
    below.length + above.length <= MERGED_OBJECTS_MAX &&
    newestOf(above, oldest) - oldest <= spanMax(retention)
  );
}
