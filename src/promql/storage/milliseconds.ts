/** Rounds stored times down to milliseconds. A time is given as the two halves of its nanoseconds. */
import { instantiate, type WasmExports } from '../../base/bytes/webassembly.ts';
import { WASM } from './time-loops.generated.ts';

interface Loops extends WasmExports {
  toMilliseconds(end: number): void;
}

/** 2^32 nanoseconds are this many milliseconds, and this many more nanoseconds. */
const LIMB_MS = 4294;
const LIMB_NANOS = 967_296;
/** Fewer times are not worth copying to WebAssembly and back. */
const COPIED_ROWS_MIN = 32;

const loops = instantiate<Loops>(WASM);
const HALVES = new Int32Array(loops.memory.buffer);
const DOUBLES = new Float64Array(loops.memory.buffer);

export function msAt(halves: Int32Array, row: number): number {
  return msOf(halves[2 * row]!, halves[2 * row + 1]!);
}

export function msOf(low: number, high: number): number {
  return high * LIMB_MS + Math.floor((high * LIMB_NANOS + (low >>> 0)) / 1e6);
}

export function nanosWithinMs(halves: Int32Array, row: number): number {
  const nanos = halves[2 * row + 1]! * LIMB_NANOS + (halves[2 * row]! >>> 0);
  return nanos - Math.floor(nanos / 1e6) * 1e6;
}

/** Writes the times of a range of rows after the `count` that `times` has. */
export function copyTimes(
  halves: Int32Array,
  from: number,
  until: number,
  { times, count }: { readonly times: Float64Array; readonly count: number },
): void {
  let row = from;
  while (until - row >= COPIED_ROWS_MIN) {
    const rows = Math.min(until - row, DOUBLES.length);
    HALVES.set(halves.subarray(2 * row, 2 * (row + rows)));
    loops.toMilliseconds(8 * rows);
    times.set(DOUBLES.subarray(0, rows), count + row - from);
    row += rows;
  }
  for (; row < until; row++) times[count + row - from] = msAt(halves, row);
}
