/** Estimates from the buckets of a classic histogram, whose observations are spread evenly in each. */
import { invalidQuantile } from './statistics.ts';

/** Counts that differ by less than this share are taken to differ only by rounding. */
const ROUNDING_SHARE = 1e-12;

export class Buckets {
  size = 0;
  /** Whether quantile() has ever raised a count that was below that of a lower bucket. */
  wasRepaired = false;
  readonly #bounds: number[] = [];
  /** The observations up to each bound. */
  readonly #counts: number[] = [];

  /** The bounds must not decrease. Equal ones, such as `1` and `1.0`, form one bucket. */
  add(bound: number, count: number): void {
    if (this.size > 0 && this.#bounds[this.size - 1] === bound)
      this.#counts[this.size - 1]! += count;
    else {
      this.#bounds[this.size] = bound;
      this.#counts[this.size++] = count;
    }
  }

  quantile(share: number): number {
    const [bounds, counts, last] = [this.#bounds, this.#counts, this.size - 1];
    const invalid = invalidQuantile(share);
    if (invalid !== undefined) return invalid;
    if (last === 0 || bounds[last] !== Infinity) return Number.NaN;
    this.#makeMonotonic();
    if (counts[last] === 0) return Number.NaN;
    const rank = share * counts[last]!;
    const at = this.#bucketOf(rank);
    if (at === last) return bounds[last - 1]!;
    if (at === 0) return bounds[0]! <= 0 ? bounds[0]! : bounds[0]! * (rank / counts[0]!);
    const within = (rank - counts[at - 1]!) / (counts[at]! - counts[at - 1]!);
    return bounds[at - 1]! + (bounds[at]! - bounds[at - 1]!) * within;
  }

  /** Returns the share of the observations between two values. */
  fraction(lower: number, upper: number): number {
    const total = this.#counts[this.size - 1]!;
    const isValid = this.#bounds[this.size - 1] === Infinity && total !== 0;
    if (!isValid || Number.isNaN(lower) || Number.isNaN(upper)) return Number.NaN;
    const upTo = (value: number) => Math.min(total, this.#countUpTo(value));
    return lower >= upper ? 0 : (upTo(upper) - upTo(lower)) / total;
  }

  #countUpTo(value: number): number {
    let start = this.#bounds[0]! > 0 ? 0 : -Infinity;
    let below = 0;
    for (let at = 0; at < this.size && start < value; at++) {
      const [end, count] = [this.#bounds[at]!, this.#counts[at]!];
      if (value < end && start === -Infinity) return count;
      if (value < end) return below + ((count - below) * (value - start)) / (end - start);
      [start, below] = [end, count];
    }
    return below;
  }

  #bucketOf(rank: number): number {
    let [low, high] = [0, this.size - 1];
    while (low < high) {
      const middle = (low + high) >> 1;
      if (this.#counts[middle]! >= rank) high = middle;
      else low = middle + 1;
    }
    return low;
  }

  #makeMonotonic(): void {
    const counts = this.#counts;
    for (let at = 1; at < this.size; at++) {
      const [below, count] = [counts[at - 1]!, counts[at]!];
      const tolerance = ROUNDING_SHARE * (Math.abs(count) + Math.abs(below));
      const isClose = Math.abs(count - below) < tolerance;
      if (isClose || count < below) counts[at] = below;
      this.wasRepaired ||= count < below && !isClose;
    }
  }
}
