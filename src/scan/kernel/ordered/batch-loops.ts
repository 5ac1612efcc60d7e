/**
 * Runs the loops of window functions and ASOF joins that need 64-bit integers, in WebAssembly
 * (batch-loops.wat): searching times, copying values by row number, and summing bigints. The other
 * files of this directory call them with whole columns of a batch (batch.ts).
 *
 * JavaScript holds each 64-bit value, or cell, as two elements of an Int32Array. Even with the
 * copies to and from WebAssembly memory, these loops are several times as fast as JavaScript on
 * such halves. Variables such as `timesAt` are offsets in 32-bit integers, and are multiplied by 4
 * to give the byte addresses that the loops take.
 */
import { instantiate, type WasmExports } from '../../../base/bytes/webassembly.ts';
import { WASM } from './batch-loops.generated.ts';

interface Loops extends WasmExports {
  shift(cell: number, end: number, nanos: bigint, least: bigint, most: bigint): void;
  search(row: number, last: number, times: number, at: number, end: number, found: number): void;
  gather(rows: number, end: number, to: number): number;
  accumulate(apart: number): void;
  sumFrames(apart: number, from: number, until: number, to: number, end: number): number;
}

/** The times of some rows, and the first row of each partition. Times ascend within a partition. */
interface Partitioned {
  readonly times: Int32Array;
  readonly starts: Int32Array;
}

const PAGE_INTS = 16_384;
/** WebAssembly memory never shrinks, so a thread does not keep more than this. */
const KEPT_INTS = 64 * PAGE_INTS;
const [LEAST, MOST] = [-(2n ** 63n), 2n ** 63n - 1n];

let kept: ReturnType<typeof newLoops> | undefined;

function newLoops(ints: number) {
  const loops = instantiate<Loops>(WASM);
  loops.memory.grow(Math.ceil(ints / PAGE_INTS));
  return { loops, memory: new Int32Array(loops.memory.buffer) };
}

/** Returns an instance with memory for this many integers. A large one is used only once. */
function loopsFor(ints: number) {
  if (ints > KEPT_INTS) return newLoops(ints);
  kept ??= newLoops(KEPT_INTS);
  return kept;
}

/**
 * Finds, for each row of `probes`, the first row in the same partition of `batch` whose time is at
 * least the probe's time plus `nanos`, which may be negative. If there is none, the result is the
 * row number at which the partition ends. Writes the row numbers to `found`, and returns it.
 */
export function findRowsFrom(
  probes: Partitioned,
  nanos: bigint,
  batch: Partitioned,
  found: Int32Array,
): Int32Array {
  const timesAt = probes.times.length;
  const foundAt = timesAt + batch.times.length;
  const { loops, memory } = loopsFor(foundAt + found.length);
  memory.set(probes.times);
  memory.set(batch.times, timesAt);
  // Adds `nanos` to the times of the probes. The last two arguments prevent an overflow.
  loops.shift(
    0,
    4 * timesAt,
    nanos,
    nanos < 0n ? LEAST - nanos : LEAST,
    nanos < 0n ? MOST : MOST - nanos,
  );
  const [own, { starts }] = [probes.starts, batch];
  for (let at = 1; at < own.length; at++)
    loops.search(own[at - 1]!, own[at]!, 4 * timesAt, starts[at - 1]!, starts[at]!, 4 * foundAt);
  found.set(memory.subarray(foundAt, foundAt + found.length));
  return found;
}

/**
 * Copies the 64-bit values of the given rows to `out`, and 0 for row -1 (NO_ROW). Returns false if
 * any row is -1.
 */
export function gatherCells(cells: Int32Array, rows: Int32Array, out: Int32Array): boolean {
  // The memory begins with a zero, which the loop reads as the value of row -1.
  const outAt = 2 + cells.length;
  const rowsAt = outAt + out.length;
  const { loops, memory } = loopsFor(rowsAt + rows.length);
  memory.fill(0, 0, 2).set(cells, 2);
  memory.set(rows, rowsAt);
  const all = loops.gather(4 * rowsAt, 4 * (rowsAt + rows.length), 4 * outAt);
  out.set(memory.subarray(outAt, rowsAt));
  return all >= 0;
}

/**
 * Writes the sum of the bigints in each range of rows to `out`, counting NULL as 0. Returns false
 * if a sum does not fit 64 bits.
 *
 * Each sum is the difference of two prefix sums. The low and the high halves of the values have
 * separate prefix sums, so that these cannot overflow.
 */
export function sumRanges(
  { ints, valid }: { readonly ints: Int32Array; readonly valid: Uint8Array | undefined },
  { from, until }: { readonly from: Int32Array; readonly until: Int32Array },
  out: Int32Array,
): boolean {
  // The distance between the two arrays of prefix sums, each of which begins with a zero.
  const apart = 2 + ints.length;
  const outAt = 2 * apart;
  const fromAt = outAt + out.length;
  const untilAt = fromAt + from.length;
  const { loops, memory } = loopsFor(untilAt + until.length);
  memory.set(ints, 2);
  for (let row = 0; valid && row < valid.length; row++) {
    if (valid[row] === 1) continue;
    memory[2 * row + 2] = 0;
    memory[2 * row + 3] = 0;
  }
  memory.set(from, fromAt);
  memory.set(until, untilAt);
  loops.accumulate(4 * apart);
  const isExact = loops.sumFrames(4 * apart, 4 * fromAt, 4 * untilAt, 4 * outAt, 4 * fromAt) === 1;
  out.set(memory.subarray(outAt, fromAt));
  return isExact;
}
