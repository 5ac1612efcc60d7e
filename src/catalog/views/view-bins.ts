/** The bins of a materialized view, in milliseconds. */

import { binCeiling, binStart } from '../../base/time/bins.ts';
import { EARLIEST_MS, type MsRange, wholeBins } from '../../base/time/ms-ranges.ts';

export interface ViewBins {
  /** The width, which is an average if there is a calendar. */
  readonly binMs: number;
  /** Absent if bins start at the multiples of the width. `months` is 0 for a width of `binMs`. */
  readonly calendar?: { readonly months: number; readonly zone: string; readonly originMs: number };
}

const MS = 1_000_000n;
const YEAR_MS = 366 * 86_400_000;

/** Widens a range to whole bins. */
export function binsAround(range: MsRange, { binMs, calendar }: ViewBins): MsRange {
  if (calendar === undefined) return wholeBins(range, binMs);
  const { months, zone, originMs } = calendar;
  const nanos = months === 0 ? BigInt(binMs) * MS : 0n;
  const grid = { nanos, months, zone, origin: BigInt(originMs) * MS };
  // The bins at the ends of all time have no rows, and their bounds may be no timestamps.
  const rounded = (ms: number, round: typeof binStart): number =>
    Math.abs(ms) > YEAR_MS - EARLIEST_MS ? ms : Number(round(BigInt(ms) * MS, grid) / MS);
  return [rounded(Math.floor(range[0]), binStart), rounded(Math.ceil(range[1]), binCeiling)];
}

/** Returns the start of the bin that has this time. */
export function binAt(ms: number, bins: ViewBins): number {
  return binsAround([ms, Infinity], bins)[0];
}

/** The range consists of whole bins. */
export function binCount([from, until]: MsRange, { binMs }: ViewBins): number {
  return Math.round((until - from) / binMs);
}

/** Returns a width that no bin exceeds: months differ, and clocks are set back. */
export function longestBinMs({ binMs, calendar }: ViewBins): number {
  return calendar === undefined ? binMs : 1.05 * binMs + 3 * 3_600_000;
}
