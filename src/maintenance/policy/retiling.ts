/**
 * The policy for re-tiling, which turns objects that are short in time and hold every series into
 * objects that are long in time and hold few. Pure.
 *
 *     as sealed            after one split              after two
 *     ├───────────────┤    ┌───┬───┬───┬───┐            ┌┬┬┬┬┬┬┬┬┬┬┬┬┬┬┬┐
 *     ├───────────────┤ ─► ├───┼───┼───┼───┤         ─► │││││││││││││││││
 *     ├───────────────┤    └───┴───┴───┴───┘            └┴┴┴┴┴┴┴┴┴┴┴┴┴┴┴┘
 *     slot ""              slots "0" to "7"             slots "00" to "77"
 *
 * Tiles with such objects are merged into a window. When a slot has the rows of eight objects, they
 * are split by series key into its eight child slots. An object is settled as soon as its series
 * are long, and by its third rewrite. When the window has stopped growing, what is left in each
 * slot is passed down and settled.
 *
 * A large generation with short series takes the first step when it is sealed.
 *
 * Every step is an ordinary compaction of bounded size. Slots only guide this policy: queries prune
 * by the keys that an object really has, so an uneven split costs time and never a row.
 */
import { sumOf } from '../../base/numbers/arithmetic.ts';
import { SUMMARY_ROWS_PER_CELL_MIN } from '../../magnetic/api.ts';
import { SERIES_SAMPLED, SETTLED, type Slot, type TileObject, UNSPLIT } from '../../tiles/api.ts';
import { type ObjectTarget, objectsFor, objectWeight, totalWeight } from './object-size.ts';

export interface Retiling {
  readonly keys: readonly string[];
  /** The slot of each object to write, in the order of their series keys. */
  readonly slots: readonly Slot[];
}

const FAN_OUT = 8;
const SPLITS_MAX = 2;
const INPUTS_MAX = 4 * FAN_OUT;
/** Events whose dimensions never repeat gain nothing, so a series must be in this many objects. */
const OBJECTS_PER_SERIES_MIN = 1.5;

/** Returns the length at which a series is long. With objects of the default size, it is 200. */
export function longSeriesRows(objectRowsMax: number): number {
  return Math.min(SUMMARY_ROWS_PER_CELL_MIN, Math.sqrt(objectRowsMax));
}

/** Whether an object of this size lacks facts about its series only if it predates them. */
export function mustBeDescribed(
  { rows }: Pick<TileObject, 'rows'>,
  objectRowsMax: number,
): boolean {
  return rows >= objectRowsMax / 4;
}

/** Returns an object that may have short series, and has to be rewritten to find out. */
export function undescribed(
  objects: readonly TileObject[],
  { objectRowsMax }: ObjectTarget,
): TileObject | undefined {
  return objects.find(
    (object) =>
      !object.series && !object.summarySpanNanos && mustBeDescribed(object, objectRowsMax),
  );
}

export function slotOf({ series }: TileObject): Slot {
  return series?.slot ?? UNSPLIT;
}

/** Whether re-tiling has begun on the object, or it has too many series ever to make them long. */
export function awaitsRetiling(object: TileObject, { objectRowsMax }: ObjectTarget): boolean {
  const { series, rows } = object;
  if (series === undefined || series.slot === SETTLED) return false;
  const longRows = series.count * longSeriesRows(objectRowsMax);
  return series.slot !== UNSPLIT || longRows > Math.max(rows, objectRowsMax);
}

/** Returns the next step for the objects of a window, which are in time order. */
export function nextRetiling(
  objects: readonly TileObject[],
  target: ObjectTarget,
  isComplete: boolean,
): Retiling | undefined {
  const waiting = objects.filter((object) => awaitsRetiling(object, target));
  // A slot sorts before its descendants, so it has passed its rows down before they are settled.
  const slots = [...new Set(waiting.map(slotOf))].sort();
  const inSlot = (slot: Slot) => waiting.filter((object) => slotOf(object) === slot);
  const full = slots.filter((slot) => batchOf(inSlot(slot), target).isFull);
  // The last rows of a backfill join the step that all slots are about to take.
  const joinsStep = full.filter((slot) => slot.length === 1).length === FAN_OUT;
  for (const [at, slot] of slots.entries()) {
    const own = inSlot(slot);
    const { inputs, isFull } = batchOf(own, target);
    if (!(isFull || isComplete || (slot === UNSPLIT && joinsStep))) continue;
    if (slot === UNSPLIT && !haveRecurringSeries(own) && (isFull || slots.length === 1)) continue;
    const keys = inputs.map(({ key }) => key);
    const weight = totalWeight(inputs, target);
    const hasDescendants = slots[at + 1]?.startsWith(slot) === true;
    // A few late rows would be split at other keys than the rest, and are cheap to read.
    if (slot === UNSPLIT && weight < target.objectRowsMax / (hasDescendants ? FAN_OUT : 1))
      continue;
    if (hasDescendants || (isFull && slot.length < SPLITS_MAX)) {
      return { keys, slots: Array.from({ length: FAN_OUT }, (_, part) => `${slot}${part}`) };
    }
    if (inputs.length > 1) {
      return { keys, slots: Array<Slot>(objectsFor(weight, target.objectRowsMax)).fill(SETTLED) };
    }
  }
  return undefined;
}

/** Whether a generation has series that recur, and so many that objects by time would be re-tiled. */
export function isWide(
  { rows, series }: { readonly rows: number; readonly series: number },
  objectRowsMax: number,
): boolean {
  return (
    series * longSeriesRows(objectRowsMax) > objectRowsMax &&
    rows >= series * OBJECTS_PER_SERIES_MIN
  );
}

/** Returns the slots of the objects for a wide generation, unless it is too small to be split. */
export function sealedSlots(
  { rows, series }: { readonly rows: number; readonly series: number },
  objectRowsMax: number,
): readonly Slot[] | undefined {
  const objects = objectsFor(rows, objectRowsMax);
  if (objects < 2 || objects > FAN_OUT * INPUTS_MAX) return undefined;
  if (rows >= series * longSeriesRows(objectRowsMax)) return Array<Slot>(objects).fill(SETTLED);
  if (objects < FAN_OUT / 2) return undefined;
  const each = Math.ceil(objects / FAN_OUT);
  return Array.from({ length: each * FAN_OUT }, (_, part) => `${Math.floor(part / each)}`);
}

/** Returns the oldest objects, up to the size of one step. It leaves no small rest behind. */
function batchOf(objects: readonly TileObject[], target: ObjectTarget) {
  let weight = 0;
  for (const [at, object] of objects.entries()) {
    weight += objectWeight(object, target);
    if (weight >= (FAN_OUT - 0.5) * target.objectRowsMax || at + 1 === INPUTS_MAX) {
      const rest = objects.slice(at + 1);
      const takesRest =
        objects.length <= INPUTS_MAX && totalWeight(rest, target) < target.objectRowsMax / 2;
      return { inputs: takesRest ? objects : objects.slice(0, at + 1), isFull: true };
    }
  }
  return { inputs: objects, isFull: false };
}

/** The lowest hashes of all objects are in the sample of every object that has their series. */
function haveRecurringSeries(objects: readonly TileObject[]): boolean {
  const counts = new Map<number, number>();
  for (const { series } of objects) {
    for (const hash of series?.sample ?? []) counts.set(hash, (counts.get(hash) ?? 0) + 1);
  }
  const lowest = [...counts].sort(([a], [b]) => a - b).slice(0, SERIES_SAMPLED);
  return sumOf(lowest, ([, count]) => count) >= lowest.length * OBJECTS_PER_SERIES_MIN;
}
