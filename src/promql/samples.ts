/** The samples of a series, and the value that stands for a missing one. */

/**
 * Marks a step without a sample, and a staleness marker. NaN is an ordinary value, and JavaScript
 * may change the payload of one. This is an arbitrary tiny number instead, and a stored sample
 * that equals it is read as the next number.
 */
export const ABSENT = -7.391520846177313e-307;
export const NEXT_TO_ABSENT = ABSENT * (1 + Number.EPSILON);

/**
 * Samples in the order of time. The arrays are reused from series to series. Besides times and
 * values, downsampled series have further lanes: `samples`, and perhaps `resets`
 * (base/rows/downsampling.ts).
 */
export class Samples {
  times = new Float64Array(256);
  values = new Float64Array(256);
  lanes = [this.times, this.values];
  /** For an append-only table, the two arrays that order equal times (storage/arrivals.ts). */
  ranks: Float64Array[] = [];
  /** The lanes, followed by the ranks. */
  arrays = this.lanes;
  count = 0;
  /** The rows of a view that do not agree with the table's (storage/mixed-rows.ts), by their times. */
  readonly inexactSpans: (readonly [afterMs: number, lastMs: number])[] = [];
  /** A writer that adds no staleness markers may reset this, which spares a search for them. */
  mayHaveAbsent = true;
  /** The positions of the samples that are not later than their predecessors. */
  readonly #breaks: number[] = [];

  /** Removes all samples, and makes room for this many. */
  clear(capacity: number, lanes = 2, ranks = 0): void {
    this.count = 0;
    this.mayHaveAbsent = true;
    this.#breaks.length = 0;
    if (this.inexactSpans.length > 0) this.inexactSpans.length = 0;
    const { length } = this.times;
    if (capacity <= length && lanes === this.lanes.length && ranks === this.ranks.length) return;
    const grown = Math.max(capacity, Math.ceil(1.5 * length));
    this.arrays = Array.from({ length: lanes + ranks }, () => new Float64Array(grown));
    this.lanes = this.arrays.slice(0, lanes);
    this.ranks = this.arrays.slice(lanes);
    this.times = this.lanes[0]!;
    this.values = this.lanes[1]!;
  }

  /** Takes in the ascending samples that have been written from `count` up to `end`. */
  extend(end: number): void {
    const { times, count } = this;
    if (count > 0 && count < end && times[count - 1]! >= times[count]!) this.#breaks.push(count);
    this.count = end;
  }

  /** Orders all that has been added. A number takes precedence over a marker of the same time. */
  finish(): void {
    const breaks = this.#breaks;
    if (breaks.length === 0) return;
    for (const [at, from] of breaks.entries()) this.#merge(from, breaks[at + 1] ?? this.count);
    if (this.ranks.length > 0) this.#sortByRanks();
    const { times, values, count } = this;
    const isNumber = (at: number) => values[at] !== ABSENT && Number.isFinite(values[at]);
    let first = 0;
    while (first < count && isNumber(first)) first++;
    let [numberMs, next] = [times[first - 1], first];
    this.keep(first, (at) => {
      while (next < count && (next < at || !isNumber(next))) next++;
      if (next === at) numberMs = times[at];
      if (next === at || next === count) return next === at || times[at] !== numberMs;
      return times[at] !== numberMs && times[at] !== times[next];
    });
  }

  /** Leaves out staleness markers, as a range vector does. */
  removeAbsent(): void {
    const { values, count } = this;
    const first = this.mayHaveAbsent ? values.subarray(0, count).indexOf(ABSENT) : -1;
    if (first >= 0) this.keep(first, (at) => values[at] !== ABSENT);
  }

  /** Removes the samples from `first` on that fail the test, which may look at later ones. */
  keep(first: number, test: (at: number) => boolean): void {
    let kept = first;
    for (let at = first; at < this.count; at++) {
      if (!test(at)) continue;
      for (const lane of this.arrays) lane[kept] = lane[at]!;
      kept++;
    }
    this.count = kept;
  }

  /** Returns the position of the first sample after this time. */
  after(ms: number): number {
    let [low, high] = [0, this.count];
    while (low < high) {
      const middle = (low + high) >>> 1;
      if (this.times[middle]! > ms) high = middle;
      else low = middle + 1;
    }
    return low;
  }

  #sortByRanks(): void {
    const { times, count } = this;
    const [major, minor] = this.ranks as [Float64Array, Float64Array];
    for (let from = 0, until = 1; from < count; from = until++) {
      while (until < count && times[until] === times[from]) until++;
      if (until - from === 1) continue;
      const order = Array.from({ length: until - from }, (_, at) => from + at);
      order.sort((a, b) => major[a]! - major[b]! || minor[a]! - minor[b]!);
      for (const array of this.arrays)
        array.set(
          order.map((row) => array[row]!),
          from,
        );
    }
  }

  /** Merges a run into the samples before it. Those of the same time keep their order. */
  #merge(from: number, until: number): void {
    const { arrays: lanes, times } = this;
    let end = from;
    while (end < until && times[end]! < times[from - 1]!) end++;
    const run = lanes.map((lane) => lane.slice(from, end));
    for (let own = from - 1, other = end - from - 1; other >= 0;) {
      const to = own + other + 1;
      const isOwn = own >= 0 && times[own]! > run[0]![other]!;
      for (let lane = 0; lane < lanes.length; lane++)
        lanes[lane]![to] = isOwn ? lanes[lane]![own]! : run[lane]![other]!;
      if (isOwn) own--;
      else other--;
    }
  }
}
