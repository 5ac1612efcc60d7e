/**
 * Decides what a tile needs next, if anything: the policy of background work. Pure; tile-work.ts
 * does the work.
 *
 *     now − M − G             now − M                        now
 *         │    magnetic store    │      memory store          │
 *   ──────┼──────────────────────┼──────────────┬─────────────┼───► time
 *   expire│  merge, compact,     │ seal         │ cut above the newest row
 *         │  late rows: seal     │              └ by rows, bytes or age
 *
 * M and G are the retentions of the memory store and the magnetic store that the table has now. The
 * most urgent need comes first: rows that are to expire, then rows that hold memory and the log,
 * then work that only makes queries faster.
 */

import type { GenerationId, Nanos, TileId } from '../base/brand.ts';
import type { Retention } from '../catalog/api.ts';
import type { GenerationUsage, TimeExtent } from '../memory/api.ts';
import { generationsOf, storedIn, type Tile, type TileObject } from '../tiles/api.ts';
import { hasMisplacedRows } from './misplaced-rows.ts';
import type { TileSettings } from './tile-settings.ts';

export type TileNeed =
  /** All rows are older than the table keeps them. */
  | { readonly kind: 'expire' }
  /** These objects have deleted rows that cannot be had back any more. */
  | { readonly kind: 'forget'; readonly keys: readonly string[] }
  | { readonly kind: 'seal'; readonly why: 'frozen' | 'retention' | 'late' | 'misplaced' }
  | { readonly kind: 'cut'; readonly parts: number }
  | { readonly kind: 'divide'; readonly cuts: readonly Nanos[] }
  /** The objects with these keys are written anew, one after the other in time. */
  | { readonly kind: 'compact'; readonly keys: readonly string[] }
  | { readonly kind: 'merge'; readonly above: TileId };

export interface TileFacts {
  readonly now: Nanos;
  /** The time by which rows expire: earlier than `now` while the clock is doubted. */
  readonly expiryNow: Nanos;
  readonly retention: Retention;
  readonly settings: TileSettings;
  usageOf(generation: GenerationId): GenerationUsage;
  extentOf(generation: GenerationId): TimeExtent | undefined;
  /**
   * Returns how long the generation has been taking writes, in nanoseconds of the table's clock.
   */
  ageOf(generation: GenerationId): bigint;
  /** Returns how many rows a second have come into the generation. */
  rateOf(generation: GenerationId): number;
  /** Returns the tile above in time that could be merged with this one. */
  neighbourOf(tile: TileId): Tile | undefined;
}

const HOUR = 3_600_000_000_000n;
const DAY = 24n * HOUR;
/**
 * While the hot rows of a tile take a smaller share of what they may take, the tile is not cut for
 * its length. So a small fleet writes an object a day instead of one an hour.
 */
const SMALL_HOT_SHARE = 1 / 8;
/**
 * An object with this share of the usual rows is not written anew to have a larger one: each row is
 * then written once or twice.
 */
const LARGE_SHARE = 1 / 4;
/** So many small objects, or half the rows of a usual one, are written anew as one object. */
const SMALL_OBJECTS_MAX = 16;
/** Sizes are alike when the one is less than so many times the other. */
const LIKE_SIZE_MAX = 8;
/**
 * So many objects with a common time, or more, are written anew one after the other in time; at
 * most so many at once.
 */
const LAYERS_MIN = 4;
const LAYERS_MAX = 8;

export function tileNeed(tile: Tile, facts: TileFacts): TileNeed | undefined {
  const { rectangle, objects, frozen } = tile;
  const { memory, kept } = horizons(facts);
  const isEmpty = generationsOf(tile).length === 0 && storedIn(tile).length === 0;
  if (rectangle.timeHi <= kept && !isEmpty) return { kind: 'expire' };
  const forgotten = forgottenIn(tile, facts);
  if (forgotten.length > 0) return { kind: 'forget', keys: forgotten };
  if (frozen.length > 0) return { kind: 'seal', why: 'frozen' };
  const { active } = tile;
  if (active !== undefined) {
    if (hasMisplacedRows(tile, facts.extentOf(active))) return { kind: 'seal', why: 'misplaced' };
    const need = rectangle.timeHi <= memory ? lateNeed : hotNeed;
    return (
      need(tile, active, facts) ??
      listNeed(tile) ??
      compactNeed(smallObjects(objects, facts.settings))
    );
  }
  return listNeed(tile) ?? coldNeed(tile, facts);
}

/** An object with a deletion list takes room for deleted rows, and no summary answers for it. */
function listNeed({ objects }: Tile): TileNeed | undefined {
  const listed = objects.find(({ base }) => base !== undefined);
  return listed && { kind: 'compact', keys: [listed.key] };
}

function forgottenIn(
  { deleted = [] }: Tile,
  { expiryNow, settings }: TileFacts,
): readonly string[] {
  const forgottenMs = Number(expiryNow / 1_000_000n) - settings.keepDeletedMs;
  return deleted.flatMap(({ atMs, object }) => (atMs <= forgottenMs ? object.key : []));
}

/** Returns the times before which rows have left the memory store, and the table. */
export function horizons({
  now,
  expiryNow,
  retention,
}: Pick<TileFacts, 'now' | 'expiryNow' | 'retention'>): {
  readonly memory: bigint;
  readonly kept: bigint;
} {
  const memoryNanos = BigInt(retention.memoryHours) * HOUR;
  const magneticNanos = BigInt(retention.magneticDays) * 24n * HOUR;
  return { memory: now - memoryNanos, kept: expiryNow - memoryNanos - magneticNanos };
}

/** The need of a tile whose times have all left the memory store. */
function lateNeed(tile: Tile, active: GenerationId, facts: TileFacts): TileNeed | undefined {
  const { rows, bytes } = facts.usageOf(active);
  const { settings } = facts;
  // The first seal moves the tile; after it, the generation holds late rows that can gather.
  if (tile.objects.length === 0 && rows > 0) return { kind: 'seal', why: 'retention' };
  const isDue =
    rows >= settings.objectRowsMax || bytes >= settings.hotBytesMax || isOld(active, facts);
  return isDue ? { kind: 'seal', why: 'late' } : undefined;
}

/** Whether the generation has gathered rows for as long as rows may gather. */
function isOld(generation: GenerationId, { ageOf, settings }: TileFacts): boolean {
  return ageOf(generation) >= BigInt(settings.lateAgeMs) * 1_000_000n;
}

function hotNeed(tile: Tile, active: GenerationId, facts: TileFacts): TileNeed | undefined {
  const { settings } = facts;
  const { rows, bytes } = facts.usageOf(active);
  if (rows === 0) return undefined;
  const isLarge = rows >= settings.hotRowsMax || bytes >= settings.hotBytesMax;
  const extent = facts.extentOf(active);
  if (extent === undefined) return undefined;
  const { memory } = horizons(facts);
  const newest = newestOf(storedIn(tile), extent.newest);
  const isCuttable = newest + 1n < tile.rectangle.timeHi;
  // History that is being loaded has left the memory store too, and more of it is on its way.
  const isIdle = newest < memory && isOld(active, facts);
  if (isCuttable && (isLarge || isIdle || isLong(extent, bytes, facts))) {
    return { kind: 'cut', parts: partsFor(facts.rateOf(active), settings) };
  }
  // Rows that keep coming below the newest one can only be sealed.
  const isOverfull = rows >= settings.hotRowsMax * 2 || bytes >= settings.hotBytesMax * 2;
  const isLate = tile.objects.length > 0 && extent.oldest < memory && isOld(active, facts);
  return isOverfull || isLate ? { kind: 'seal', why: 'late' } : undefined;
}

/** Whether the hot rows reach over so long a time that a new tile should begin. */
function isLong({ oldest, newest }: TimeExtent, bytes: number, facts: TileFacts): boolean {
  const { memory } = horizons(facts);
  const slice = sliceOf(facts.retention.memoryHours);
  if (bytes < facts.settings.hotBytesMax * SMALL_HOT_SHARE) {
    return newest >= memory && newest - oldest >= (slice > DAY ? slice : DAY);
  }
  return newest - (oldest > memory ? oldest : memory) >= slice;
}

/**
 * Returns the newest time in a tile. Its sealed rows may be newer than the hot ones that came
 * after.
 */
function newestOf(objects: readonly TileObject[], hot: bigint): bigint {
  return objects.reduce((newest, { maxTime }) => (maxTime > newest ? maxTime : newest), hot);
}

/**
 * The longest time within the memory retention that a tile has rows for. It is an eighth of the
 * retention, so that the store holds little more than that, and at least an hour, as tiles cost
 * something too.
 */
function sliceOf(memoryHours: number): bigint {
  const eighth = (BigInt(memoryHours) * HOUR) / 8n;
  return eighth > HOUR ? eighth : HOUR;
}

/** Returns how many tiles share the writes, so that each takes half of what a tile may take. */
function partsFor(
  rowsPerSecond: number,
  { rowsPerSecondMax, splitPartsMax }: TileSettings,
): number {
  if (rowsPerSecond < rowsPerSecondMax) return 1;
  return Math.min(splitPartsMax, Math.ceil((rowsPerSecond * 2) / rowsPerSecondMax));
}

/** The need of a tile that has only objects. */
function coldNeed(tile: Tile, facts: TileFacts): TileNeed | undefined {
  const { settings } = facts;
  // Deleted rows stay in the rectangle of their tile, which is therefore not divided.
  const cuts = tile.deleted ? [] : divisionOf(tile.objects, settings.objectRowsMax);
  if (cuts.length > 0) return { kind: 'divide', cuts };
  const compact =
    compactNeed(smallObjects(tile.objects, settings)) ??
    compactNeed(layersOf(tile.objects, settings));
  if (compact !== undefined) return compact;
  const above = facts.neighbourOf(tile.id);
  if (above !== undefined && canMerge(tile, above, facts))
    return { kind: 'merge', above: above.id };
  return undefined;
}

function compactNeed(objects: readonly TileObject[]): TileNeed | undefined {
  return objects.length < 2 ? undefined : { kind: 'compact', keys: objects.map(({ key }) => key) };
}

/**
 * Returns small objects of like size, if there are enough of them to make a larger one. A row is
 * therefore rewritten once for each step in size, and not for a few late rows beside it.
 */
function smallObjects(
  objects: readonly TileObject[],
  settings: TileSettings,
): readonly TileObject[] {
  let found: TileObject[] = [];
  for (const object of objects.toSorted((a, b) => a.rows - b.rows)) {
    if (isLargeObject(object, settings) || areEnough(found, settings)) break;
    const isLike = found[0] === undefined || object.rows < LIKE_SIZE_MAX * found[0].rows;
    if (isLike) found.push(object);
    else found = [object];
  }
  return areEnough(found, settings) ? found : [];
}

function areEnough(
  objects: readonly TileObject[],
  { objectRowsMax }: Pick<TileSettings, 'objectRowsMax'>,
): boolean {
  return objects.length >= SMALL_OBJECTS_MAX || rowsOf(objects) >= objectRowsMax / 2;
}

function isLargeObject({ rows }: TileObject, { objectRowsMax }: TileSettings): boolean {
  return rows >= objectRowsMax * LARGE_SHARE;
}

/**
 * Returns objects that have a time in common, as a history leaves them that came host by host: a
 * question about any hour would read all of them. Returns none where they are few. Small objects do
 * not count, as they cost little to read. An object of twice the usual size has too few times to be
 * parted.
 */
function layersOf(objects: readonly TileObject[], settings: TileSettings): readonly TileObject[] {
  const partable = objects.filter(
    (object) => isLargeObject(object, settings) && object.rows < 2 * settings.objectRowsMax,
  );
  for (const { minTime } of partable) {
    const layers = partable.filter((one) => one.minTime <= minTime && minTime <= one.maxTime);
    if (layers.length >= LAYERS_MIN) return layers.slice(0, LAYERS_MAX);
  }
  return [];
}

/**
 * Returns cuts between objects that follow each other, so that the tiles between them are not too
 * large.
 */
function divisionOf(objects: readonly TileObject[], rowsMax: number): readonly Nanos[] {
  const cuts: Nanos[] = [];
  let rows = 0;
  let newest: bigint | undefined;
  for (const object of objects) {
    if (newest !== undefined && newest < object.minTime && rows + object.rows > rowsMax) {
      cuts.push(object.minTime);
      rows = 0;
    }
    rows += object.rows;
    if (newest === undefined || object.maxTime > newest) newest = object.maxTime;
  }
  return cuts;
}

/**
 * Whether two neighbours can be merged. Their objects stay as they are until there are enough small
 * ones. A tile with a large object is complete, so that later ones gather in a tile of their own.
 * Nor is a tile so long that expired rows would stay because of others.
 */
function canMerge(low: Tile, high: Tile, facts: TileFacts): boolean {
  const { memory } = horizons(facts);
  if (high.rectangle.timeHi > memory) return false;
  if (low.objects.length === 0 || high.objects.length === 0) return true;
  const objects = [...low.objects, ...high.objects];
  const { settings, retention } = facts;
  if (objects.some((object) => isLargeObject(object, settings))) return false;
  return rowsOf(objects) <= settings.objectRowsMax && spanOf(objects) <= spanMax(retention);
}

function spanMax({ magneticDays }: Retention): bigint {
  const sixteenth = (BigInt(magneticDays) * DAY) / 16n;
  return sixteenth > DAY ? sixteenth : DAY;
}

function spanOf(objects: readonly TileObject[]): bigint {
  const first = objects.reduce(
    (t, { minTime }) => (minTime < t ? minTime : t),
    objects[0]!.minTime,
  );
  const last = objects.reduce((t, { maxTime }) => (maxTime > t ? maxTime : t), objects[0]!.maxTime);
  return last - first;
}

function rowsOf(objects: readonly TileObject[]): number {
  return objects.reduce((sum, { rows }) => sum + rows, 0);
}
