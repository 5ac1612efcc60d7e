/**
 * Time bins with an origin, a time zone, or a width in months.
 *
 * The grid consists of the wall-clock times `origin + k × width`, for all integers k. A bin starts
 * at the instant at which the zone's clocks show a time of the grid:
 *
 *   - If the clocks skip that time, the bin starts when they are set forward.
 *   - If they show it twice, the bin starts at the first occurrence. The second one starts another
 *     bin only if the width is no longer than the repeated period, as with hourly bins.
 *
 * A time belongs to the latest bin that starts at or before it, so bins never overlap.
 */
import { floorDiv, floorTo } from '../numbers/arithmetic.ts';
import {
  addMonthsToDays,
  checkedNanos,
  civilFromDays,
  NANOS_PER_DAY,
  UNIT_NANOS,
} from './calendar.ts';
import type { TimeZone } from './time-zone.ts';
import { zoneOf } from './zones.ts';

const SECOND = 1_000_000_000n;
const QUARTER_HOUR = 900n * SECOND;
export const MONTH_MAX = 31n * NANOS_PER_DAY;

/** Since 1980, the UTC offsets of all named zones have been multiples of a quarter of an hour. */
export const ALIGNED_OFFSETS_FROM = 315_532_800n * SECOND;

export interface BinGrid {
  /** The width is either `nanos` or `months`, and the other one is zero. */
  readonly nanos: bigint;
  readonly months: number;
  readonly zone: string;
  /** A wall-clock time in the zone. */
  readonly origin: bigint;
}

/** Returns the start of the bin that contains the time. Throws if the grid is invalid. */
export function binStart(time: bigint, grid: BinGrid): bigint {
  checkWidth(grid);
  const zone = zoneOf(grid.zone);
  const offset = offsetAt(time, zone);
  const local = time + offset;
  const point = gridPoint(local, grid);
  const [first = time] = instantsOf(local, zone);
  if (first === time) return checkedNanos(startAt(point, time, grid, zone));
  // The clocks have been set back, and show this time for the second time.
  const change = changeBetween(first, time, zone);
  const repeated = time - first;
  if (isShort(grid, repeated) && point - offset >= change) return point - offset;
  // Otherwise the bin that was current before the change continues.
  return binStart(change - 1n, grid);
}

/** Returns the first start of a bin that is not before the time. */
export function binCeiling(time: bigint, grid: BinGrid): bigint {
  const width = grid.nanos + BigInt(grid.months) * MONTH_MAX;
  let start = binStart(time, grid);
  for (let step = width; start < time; step *= 2n) start = binStart(time + step, grid);
  while (start > time) {
    const earlier = binStart(start - 1n, grid);
    if (earlier < time) break;
    start = earlier;
  }
  return start;
}

const UNIT_MONTHS: ReadonlyMap<string, number> = new Map([
  ['month', 1],
  ['quarter', 3],
  ['year', 12],
]);
/** 5 January 1970. */
const A_MONDAY = 4n * NANOS_PER_DAY;

/** Returns the bins of date_trunc(). They have no width if the unit is unknown. */
export function gridOfUnit(unit: string, zone: string): BinGrid {
  const name = unit.toLowerCase();
  const [nanos = 0n, months = 0] = [UNIT_NANOS.get(name), UNIT_MONTHS.get(name)];
  return { nanos, months, zone, origin: name === 'week' ? A_MONDAY : 0n };
}

/**
 * Returns durations whose greatest common divisor divides the start of every bin. In a zone other
 * than UTC, that holds only for bins that start after ALIGNED_OFFSETS_FROM.
 */
export function binAlignments({ nanos, months, zone, origin }: BinGrid): readonly bigint[] {
  const ofZone = zone === 'UTC' ? [] : [QUARTER_HOUR, offsetAt(ALIGNED_OFFSETS_FROM, zoneOf(zone))];
  return [months === 0 ? nanos : NANOS_PER_DAY, origin, ...ofZone];
}

export function checkWidth({ nanos, months }: BinGrid): void {
  if (nanos <= 0n && months <= 0) throw new Error('bin interval must be positive');
}

function isShort({ nanos, months }: BinGrid, repeated: bigint): boolean {
  return months === 0 && nanos <= repeated;
}

/** The latest time of the grid that is not after a wall-clock time. */
function gridPoint(local: bigint, { nanos, months, origin }: BinGrid): bigint {
  if (months === 0) return origin + floorTo(local - origin, nanos);
  const day = floorDiv(origin, NANOS_PER_DAY);
  const pointAt = (index: number): bigint =>
    origin + (BigInt(addMonthsToDays(Number(day), index * months)) - day) * NANOS_PER_DAY;
  const index = Math.floor((monthOf(local) - monthOf(origin)) / months);
  const point = pointAt(index);
  return point <= local ? point : pointAt(index - 1);
}

function monthOf(nanos: bigint): number {
  const { year, month } = civilFromDays(Number(floorDiv(nanos, NANOS_PER_DAY)));
  return year * 12 + month;
}

/** The last instant up to `time` at which a time of the grid starts a bin. */
function startAt(point: bigint, time: bigint, grid: BinGrid, zone: TimeZone): bigint {
  const [first, second] = instantsOf(checkedNanos(point), zone);
  if (first === undefined) return changeBetween(point - NANOS_PER_DAY, point + NANOS_PER_DAY, zone);
  return second !== undefined && second <= time && isShort(grid, second - first) ? second : first;
}

function offsetAt(time: bigint, zone: TimeZone): bigint {
  const seconds = Number(floorDiv(time, SECOND));
  return BigInt(zone.toLocal(seconds) - seconds) * SECOND;
}

/** The instants at which the clocks show a time, in order: none, one or two. */
export function instantsOf(local: bigint, zone: TimeZone): readonly bigint[] {
  const before = offsetAt(local - NANOS_PER_DAY, zone);
  const after = offsetAt(local + NANOS_PER_DAY, zone);
  if (before === after) return [local - before];
  return [before, after].flatMap((offset) =>
    offsetAt(local - offset, zone) === offset ? [local - offset] : [],
  );
}

/** Finds the instant at which the offset changes, given two times with different offsets. */
function changeBetween(from: bigint, to: bigint, zone: TimeZone): bigint {
  const before = offsetAt(from, zone);
  let [low, high] = [floorDiv(from, SECOND), floorDiv(to, SECOND)];
  while (high - low > 1n) {
    const middle = (low + high) >> 1n;
    if (offsetAt(middle * SECOND, zone) === before) low = middle;
    else high = middle;
  }
  return high * SECOND;
}
