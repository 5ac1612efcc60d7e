/**
 * Sets of half-open intervals, such as times or the bytes of a file. A set is sorted, and its
 * intervals do not touch.
 */

export type Interval = readonly [from: number, until: number];

/**
 * Returns the union as a set. If it has more than `countMax` ranges, the smallest gaps are filled.
 */
export function unionOf(ranges: readonly Interval[], countMax = Infinity): readonly Interval[] {
  const sorted = ranges.filter(([from, until]) => from < until).sort(([a], [b]) => a - b);
  const union = joined(sorted, (gap) => gap <= 0);
  if (union.length <= countMax) return union;
  const gaps = union.slice(1).map(([from], at) => ({ at: at + 1, size: from - union[at]![1] }));
  const smallest = gaps.sort((a, b) => a.size - b.size).slice(0, union.length - countMax);
  const filled = new Set(smallest.map(({ at }) => at));
  return joined(union, (_, at) => filled.has(at));
}

function joined(
  sorted: readonly Interval[],
  joinsPrevious: (gap: number, at: number) => boolean,
): readonly Interval[] {
  const result: Interval[] = [];
  for (const [at, range] of sorted.entries()) {
    const last = result.at(-1);
    if (last === undefined || !joinsPrevious(range[0] - last[1], at)) result.push(range);
    else result[result.length - 1] = [last[0], Math.max(last[1], range[1])];
  }
  return result;
}

export function without(set: readonly Interval[], [from, until]: Interval): readonly Interval[] {
  return unionOf(
    set.flatMap(([start, end]): Interval[] => [
      [start, Math.min(end, from)],
      [Math.max(start, until), end],
    ]),
  );
}

/** Whether every number of `inner` is in the set `outer`. */
export function covers(outer: readonly Interval[], inner: readonly Interval[]): boolean {
  return inner.every(([from, until]) =>
    outer.some(([start, end]) => start <= from && until <= end),
  );
}

export function withoutAll(
  set: readonly Interval[],
  others: readonly Interval[],
): readonly Interval[] {
  const holes = unionOf(others);
  const left: Interval[] = [];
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

export function intersectionOf(
  a: readonly Interval[],
  b: readonly Interval[],
): readonly Interval[] {
  return withoutAll(a, withoutAll(a, b));
}

export function overlaps(set: readonly Interval[], [from, until]: Interval): boolean {
  return set.some(([start, end]) => Math.max(start, from) < Math.min(end, until));
}
