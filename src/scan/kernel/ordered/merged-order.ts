/**
 * Merges the ascending runs of each partition, pair by pair. A partition has several runs if its
 * series alternate, or if rows have come late.
 */
import type { Batch } from './batch.ts';
import { type Cells, compareCells } from './cells.ts';

/**
 * Returns the rows in order, or undefined if they already are. Only at the ascending rows `firsts`
 * can a run begin.
 */
export function mergedOrder(
  batch: Batch,
  firsts: readonly number[],
  arrival: number | undefined,
): Int32Array | undefined {
  const { starts } = batch;
  let merger: RunMerger | undefined;
  for (let partition = 1, at = 0; partition < starts.length; partition++) {
    const [start, end] = [starts[partition - 1]!, starts[partition]!];
    const edges = [start];
    for (; at < firsts.length && firsts[at]! < end; at++) {
      const row = firsts[at]!;
      if (row > start && compareCells(batch.times, row - 1, batch.times, row) >= 0) edges.push(row);
    }
    if (edges.length === 1) continue;
    merger ??= new RunMerger(batch, arrival === undefined ? undefined : batch.find(arrival));
    edges.push(end);
    merger.merge(edges, 0, edges.length - 1);
  }
  return merger?.order;
}

class RunMerger {
  readonly order: Int32Array;
  readonly #spare: Int32Array;
  readonly #times: Int32Array;
  readonly #arrivals: Cells | undefined;

  constructor({ rows, times, space: { arena } }: Batch, arrivals: Cells | undefined) {
    this.order = arena.ints(rows);
    for (let row = 0; row < rows; row++) this.order[row] = row;
    this.#spare = arena.ints(rows);
    this.#times = times;
    this.#arrivals = arrivals;
  }

  /** Merges the runs between two of the edges. */
  merge(edges: readonly number[], first: number, last: number): void {
    if (last - first < 2) return;
    const middle = (first + last) >>> 1;
    this.merge(edges, first, middle);
    this.merge(edges, middle, last);
    this.#mergeTwo(edges[first]!, edges[middle]!, edges[last]!);
  }

  #mergeTwo(from: number, middle: number, until: number): void {
    const [order, left, times] = [this.order, this.#spare, this.#times];
    for (let at = from; at < middle; at++) left[at] = order[at]!;
    let [a, b, to] = [from, middle, from];
    while (a < middle && b < until) {
      const sign =
        compareCells(times, left[a]!, times, order[b]!) || this.#byArrival(left[a]!, order[b]!);
      order[to++] = sign <= 0 ? left[a++]! : order[b++]!;
    }
    while (a < middle) order[to++] = left[a++]!;
  }

  #byArrival(a: number, b: number): number {
    if (this.#arrivals === undefined) return 0;
    const { ints, valid } = this.#arrivals;
    return valid && !(valid[a] && valid[b])
      ? valid[a]! - valid[b]!
      : compareCells(ints, a, ints, b);
  }
}
