/** Aggregates the frames of all rows, in a time that does not depend on the size of the frames. */
import {
  CentralMoments,
  MOMENT_CELLS,
  type Moment,
} from '../../../base/numbers/central-moments.ts';
import { RunFailure } from '../../../operators/api.ts';
import { sumRanges } from './batch-loops.ts';
import { type Arena, type Cells, compareCells, NO_ROW } from './cells.ts';
import type { Frames } from './frames.ts';

/** Returns how many rows before each have a value, and then how many do in all. */
export function valuesBefore(valid: Uint8Array, arena: Arena): Int32Array {
  const before = arena.ints(valid.length + 1);
  before[0] = 0;
  for (let row = 0; row < valid.length; row++) before[row + 1] = before[row]! + valid[row]!;
  return before;
}

export function movingCounts({ valid }: Cells, { from, until }: Frames, arena: Arena): Int32Array {
  const counts = arena.ints(from.length);
  const before = valid && valuesBefore(valid, arena);
  for (let row = 0; row < counts.length; row++)
    counts[row] = before ? before[until[row]!]! - before[from[row]!]! : until[row]! - from[row]!;
  return counts;
}

/**
 * A value that leaves the frame is not subtracted, because a large one would leave its rounding
 * error behind, and an infinite one NaN. Instead, the frame has an older part, with the sums of all
 * its suffixes, and a newer one with a single sum. The newer part replaces the older when that
 * ends.
 */
export function movingSums(
  { doubles, valid }: Cells,
  { from, until }: Frames,
  arena: Arena,
): Cells {
  const sums = arena.cells('double', from.length);
  const [out, suffixes] = [sums.doubles, arena.cells('double', from.length).doubles];
  for (let row = 0, middle = 0, end = 0, newer = 0; row < out.length; row++) {
    const start = from[row]!;
    if (start > middle) {
      end = Math.max(start, end);
      for (let at = end - 1, sum = 0; at >= start; suffixes[at--] = sum)
        if (valid === undefined || valid[at] === 1) sum += doubles[at]!;
      middle = end;
      newer = 0;
    }
    for (const last = until[row]!; end < last; end++)
      if (valid === undefined || valid[end] === 1) newer += doubles[end]!;
    out[row] = start < middle ? suffixes[start]! + newer : newer;
  }
  return sums;
}

/** Computes a moment of each frame from an older and a newer part, as movingSums() does. */
export function movingMoments(
  kind: Moment,
  { doubles, valid }: Cells,
  { from, until }: Frames,
  arena: Arena,
): Cells {
  const results = arena.cells('double', from.length);
  const [out, hasResult] = [results.doubles, arena.validOf(results)];
  const [newer, frame] = [new CentralMoments(), new CentralMoments()];
  let suffixes: Float64Array | undefined;
  for (let row = 0, first = 0, middle = 0, end = 0; row < out.length; row++) {
    const start = from[row]!;
    // All rows have the same frame in a window without ORDER BY.
    if (row > 0 && start === from[row - 1] && until[row] === until[row - 1]) {
      out[row] = out[row - 1]!;
      hasResult[row] = hasResult[row - 1]!;
      continue;
    }
    if (start > middle) {
      end = Math.max(start, end);
      suffixes ??= arena.cells('double', MOMENT_CELLS * from.length).doubles;
      frame.clear();
      for (let at = end - 1; at >= start; at--) {
        if (valid === undefined || valid[at] === 1) frame.add(doubles[at]!);
        frame.save(suffixes, at - start);
      }
      first = start;
      middle = end;
      newer.clear();
    }
    for (const last = until[row]!; end < last; end++)
      if (valid === undefined || valid[end] === 1) newer.add(doubles[end]!);
    if (start < middle) {
      frame.load(suffixes!, start - first);
      frame.merge(newer);
    }
    const result = (start < middle ? frame : newer).statistic(kind);
    if (result === undefined) hasResult[row] = 0;
    else out[row] = result;
  }
  return results;
}

/** Throws RunFailure if a sum does not fit a bigint. */
export function movingIntegerSums(cells: Cells, frames: Frames, arena: Arena): Cells {
  const sums = arena.cells('bigint', frames.from.length);
  if (!sumRanges(cells, frames, sums.ints))
    throw new RunFailure('user', 'bigint addition overflow');
  return sums;
}

/**
 * Returns the row with the largest value of each frame, or with the smallest if `sign` is -1. A
 * queue has the rows of the frame that no later one beats.
 */
export function extremeRows(cells: Cells, frames: Frames, sign: 1 | -1, arena: Arena): Int32Array {
  const { valid } = cells;
  const { from, until } = frames;
  const [found, queue] = [arena.ints(from.length), arena.ints(from.length)];
  for (let row = 0, head = 0, tail = 0, next = 0; row < found.length; row++) {
    for (const end = until[row]!; next < end; next++) {
      if (valid !== undefined && valid[next] === 0) continue;
      while (tail > head && compareValues(cells, next, queue[tail - 1]!) === sign) tail--;
      queue[tail++] = next;
    }
    for (const start = from[row]!; head < tail && queue[head]! < start; ) head++;
    found[row] = head < tail ? queue[head]! : NO_ROW;
  }
  return found;
}

/** The same for doubles in frames that start with their partitions, and so never lose a row. */
export function runningExtremeRows(cells: Cells, frames: Frames, sign: 1 | -1, arena: Arena) {
  const { valid, doubles } = cells;
  const { from, until } = frames;
  const found = arena.ints(from.length);
  for (let row = 0, best = NO_ROW, bound = 0, next = 0; row < found.length; row++) {
    if (from[row] === row) {
      best = NO_ROW;
      bound = Number.NaN;
      next = row;
    }
    for (const end = until[row]!; next < end; next++) {
      const value = sign * doubles[next]!;
      if (value <= bound || (valid !== undefined && valid[next] === 0)) continue;
      // Nothing is above NaN.
      if (best !== NO_ROW && Number.isNaN(sign > 0 ? bound : value)) continue;
      best = next;
      bound = value;
    }
    found[row] = best;
  }
  return found;
}

/** NaN is above all numbers. */
function compareValues({ type, doubles, ints }: Cells, a: number, b: number): number {
  if (type !== 'double') return compareCells(ints, a, ints, b);
  const x = doubles[a]!;
  const y = doubles[b]!;
  return x < y ? -1 : x > y ? 1 : Number(Number.isNaN(x)) - Number(Number.isNaN(y));
}
