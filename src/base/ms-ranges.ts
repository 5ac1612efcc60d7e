/** Sets of half-open time ranges in milliseconds. A set is sorted, and its ranges do not touch. */

export type MsRange = readonly [from: number, until: number];

/** A time in 1681: before every row, and still a valid timestamp when it is rounded to a bin. */
export const EARLIEST_MS = -9.1e12;

/** Returns the smallest range that contains these times, which are in nanoseconds. */
export function msRangeOf(first: bigint, last: bigint): MsRange {
  return [floorMs(first), floorMs(last) + 1];
}

export function floorMs(nanos: bigint): number {
  const rest = ((nanos % 1_000_000n) + 1_000_000n) % 1_000_000n;
  return Number((nanos - rest) / 1_000_000n);
}

/** Widens a range to whole bins, which are aligned to the epoch. */
export function wholeBins([from, until]: MsRange, binMs: number): MsRange {
  return [Math.floor(from / binMs) * binMs, Math.ceil(until / binMs) * binMs];
}

/**
 * Returns the union as a set. If it has more than `countMax` ranges, the smallest gaps are filled.
 */
export function unionOf(ranges: readonly MsRange[], countMax = Infinity): readonly MsRange[] {
  const sorted = ranges.filter(([from, until]) => from < until).sort(([a], [b]) => a - b);
  const union = joined(sorted, (gap) => gap <= 0);
  if (union.length <= countMax) return union;
  const gaps = union.slice(1).map(([from], at) => ({ at: at + 1, size: from - union[at]![1] }));
  const smallest = gaps.sort((a, b) => a.size - b.size).slice(0, union.length - countMax);
  const filled = new Set(smallest.map(({ at }) => at));
  return joined(union, (_, at) => filled.has(at));
}

function joined(
  sorted: readonly MsRange[],
  joinsPrevious: (gap: number, at: number) => boolean,
): readonly MsRange[] {
  const result: MsRange[] = [];
  for (const [at, range] of sorted.entries()) {
    const last = result.at(-1);
    if (last === undefined || !joinsPrevious(range[0] - last[1], at)) result.push(range);
    else result[result.length - 1] = [last[0], Math.max(last[1], range[1])];
  }
  return result;
}

export function without(set: readonly MsRange[], [from, until]: MsRange): readonly MsRange[] {
  return unionOf(
    set.flatMap(([start, end]): MsRange[] => [
      [start, Math.min(end, from)],
      [Math.max(start, until), end],
    ]),
  );
}

/** Whether every time of `inner` is in the set `outer`. */
export function covers(outer: readonly MsRange[], inner: readonly MsRange[]): boolean {
  return inner.every(([from, until]) =>
    outer.some(([start, end]) => start <= from && until <= end),
  );
}

export function withoutAll(
  set: readonly MsRange[],
  others: readonly MsRange[],
): readonly MsRange[] {
  const holes = unionOf(others);
  const left: MsRange[] = [];
  let at = 0;
  for (const [start, end] of unionOf(set)) {
    let from = start;
    for (; at < holes.length && holes[at]![0] < end; at++) {
      const [holeFrom, holeUntil] = holes[at]!;
      if (from < holeFrom) left.push([from, holeFrom]);
      from = Math.max(from, holeUntil);
      if (holeUntil > end) break;
    }
    if (from < end) left.push([from, end]);
  }
  return left;
}

export function intersectionOf(a: readonly MsRange[], b: readonly MsRange[]): readonly MsRange[] {
  return withoutAll(a, withoutAll(a, b));
}

export function overlaps(set: readonly MsRange[], [from, until]: MsRange): boolean {
  return set.some(([start, end]) => Math.max(start, from) < Math.min(end, until));
}
