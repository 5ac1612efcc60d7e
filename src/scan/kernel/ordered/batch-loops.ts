/**
 * Loops over a whole batch that need integers of 64 bits (batch-loops.wat). Even with the copies to
 * and from WebAssembly memory, they are several times as fast as JavaScript on the halves.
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

/** Ascending times in each partition. */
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

function loopsFor(ints: number) {
  if (ints > KEPT_INTS) return newLoops(ints);
  kept ??= newLoops(KEPT_INTS);
  return kept;
}

/**
 * Finds, for each row of `probes`, the first row in the same partition of `batch` that is at least
 * `nanos` later. If there is none, that is the end of the partition.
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

/** Copies the cells of these rows, and 0 for row -1. Returns false if there is such a row. */
export function gatherCells(cells: Int32Array, rows: Int32Array, out: Int32Array): boolean {
  const outAt = 2 + cells.length;
  const rowsAt = outAt + out.length;
  const { loops, memory } = loopsFor(rowsAt + rows.length);
  memory.fill(0, 0, 2).set(cells, 2);
  memory.set(rows, rowsAt);
  const all = loops.gather(4 * rowsAt, 4 * (rowsAt + rows.length), 4 * outAt);
  out.set(memory.subarray(outAt, rowsAt));
  return all >= 0;
}

/** Adds up the integers in each range of rows. Returns false if a sum does not fit 64 bits. */
export function sumRanges(
  { ints, valid }: { readonly ints: Int32Array; readonly valid: Uint8Array | undefined },
  { from, until }: { readonly from: Int32Array; readonly until: Int32Array },
  out: Int32Array,
): boolean {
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
