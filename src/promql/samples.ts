/** The samples of a series, and the value that stands for a missing one. */

/**
 * Marks a step without a sample, and a staleness marker. NaN is an ordinary value, and JavaScript
 * may change the payload of one. This is an arbitrary tiny number instead, and a stored sample
 * that equals it is read as the next number.
 */
export const ABSENT = -7.391520846177313e-307;
export const NEXT_TO_ABSENT = ABSENT * (1 + Number.EPSILON);

/** Samples in the order of time. The arrays are reused from series to series. */
export class Samples {
  times = new Float64Array(256);
  values = new Float64Array(256);
  count = 0;

  /** Removes all samples, and makes room for this many. */
  clear(capacity: number): void {
    this.count = 0;
    if (capacity <= this.times.length) return;
    this.times = new Float64Array(Math.max(capacity, 2 * this.times.length));
    this.values = new Float64Array(this.times.length);
  }

  /** Leaves out staleness markers, as a range vector does. */
  removeAbsent(): void {
    const { times, values, count } = this;
    let kept = 0;
    while (kept < count && values[kept] !== ABSENT) kept++;
    for (let at = kept; at < count; at++) {
      if (values[at] === ABSENT) continue;
      times[kept] = times[at]!;
      values[kept++] = values[at]!;
    }
    this.count = kept;
  }

  /** Samples of the same time keep their order. */
  sort(): void {
    const [times, values] = [this.times.slice(0, this.count), this.values.slice(0, this.count)];
    const order = Array.from(times.keys()).sort((a, b) => times[a]! - times[b]!);
    for (let at = 0; at < order.length; at++) {
      this.times[at] = times[order[at]!]!;
      this.values[at] = values[order[at]!]!;
    }
  }
}
