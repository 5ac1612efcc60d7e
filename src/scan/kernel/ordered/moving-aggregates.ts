/**
 * Computes aggregates as window functions, such as a moving average, for window-functions.ts. Each
 * function takes a column (cells.ts) and the frame of each row, which is the range of rows to
 * aggregate (frames.ts), and returns one result for each row.
 *
 * Both ends of the frames only move forward. Each function uses that to take constant amortized
 * time for a row, however large the frames are.
 */
import {
  CentralMoments,
  MOMENT_CELLS,
  type Moment,
} from '../../../base/numbers/central-moments.ts';
import { RunFailure } from '../../../operators/api.ts';
import { sumRanges } from './batch-loops.ts';
import { type Arena, type Cells, compareCells, NO_ROW } from './cells.ts';
import type { Frames } from './frames.ts';

/**
 * Returns prefix counts: element n is the number of non-NULL rows before row n. A final element has
 * the total.
 */
export function valuesBefore(valid: Uint8Array, arena: Arena): Int32Array {
  const before = arena.ints(valid.length + 1);
  before[0] = 0;
  for (let row = 0; row < valid.length; row++) before[row + 1] = before[row]! + valid[row]!;
  return before;
}

/** Returns the number of non-NULL values in each frame. */
export function movingCounts({ valid }: Cells, { from, until }: Frames, arena: Arena): Int32Array {
  const counts = arena.ints(from.length);
  const before = valid && valuesBefore(valid, arena);
  for (let row = 0; row < counts.length; row++)
    counts[row] = before ? before[until[row]!]! - before[from[row]!]! : until[row]! - from[row]!;
  return counts;
}

/**
 * Returns the sum of the doubles in each frame, or 0 if it has none.
 *
 * A value that leaves the frame is not subtracted, because a large one would leave its rounding
 * error behind, and an infinite one would leave NaN. Instead, the frame is divided in two:
 *
 *     [start, middle)   the older part: `suffixes[n]` is the sum of the rows [n, middle)
 *     [middle, end)     the newer part: `newer` is its sum, to which entering rows are added
 *
 * When `start` passes `middle`, the rest of the newer part becomes the older one, and its suffix
 * sums are computed. That happens at most once to each row.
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

/**
 * Computes the variance, standard deviation, skewness or kurtosis of each frame. Like movingSums(),
 * it combines a suffix of an older part of the frame with a newer part.
 */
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

/** Returns the sum of the bigints in each frame. Throws RunFailure if one does not fit a bigint. */
export function movingIntegerSums(cells: Cells, frames: Frames, arena: Arena): Cells {
  const sums = arena.cells('bigint', frames.from.length);
  if (!sumRanges(cells, frames, sums.ints))
    throw new RunFailure('user', 'bigint addition overflow');
  return sums;
}

/**
 * Returns the row with the largest value of each frame, or with the smallest if `sign` is -1. The
 * result is NO_ROW for a frame without values.
 *
 * It uses a monotonic queue, which holds those rows of the frame that have no better row after
 * them. The head of the queue is therefore the best row of the frame.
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
    for (const start = from[row]!; head < tail && queue[head]! < start;) head++;
    found[row] = head < tail ? queue[head]! : NO_ROW;
  }
  return found;
}

/**
 * A faster extremeRows() for doubles in frames that start at UNBOUNDED PRECEDING. No row ever
 * leaves such a frame, so it is enough to remember the best row so far.
 */
export function runningExtremeRows(cells: Cells, frames: Frames, sign: 1 | -1, arena: Arena) {
  const { valid, doubles } = cells;
  const { from, until } = frames;
  const found = arena.ints(from.length);
  for (let row = 0, best = NO_ROW, bound = 0, next = 0; row < found.length; row++) {
    // A new partition begins. `bound` is the best value times `sign`, and no value is <= NaN.
    if (from[row] === row) {
      best = NO_ROW;
      bound = Number.NaN;
      next = row;
    }
    for (const end = until[row]!; next < end; next++) {
      const value = sign * doubles[next]!;
      if (value <= bound || (valid !== undefined && valid[next] === 0)) continue;
      // NaN sorts above all numbers: it stays the maximum, and never replaces a minimum.
      if (best !== NO_ROW && Number.isNaN(sign > 0 ? bound : value)) continue;
      best = next;
      bound = value;
    }
    found[row] = best;
  }
  return found;
}

/** Compares the values of two rows, and returns -1, 0 or 1. NaN is above all numbers. */
function compareValues({ type, doubles, ints }: Cells, a: number, b: number): number {
  if (type !== 'double') return compareCells(ints, a, ints, b);
  const x = doubles[a]!;
  const y = doubles[b]!;
  return x < y ? -1 : x > y ? 1 : Number(Number.isNaN(x)) - Number(Number.isNaN(y));
}
