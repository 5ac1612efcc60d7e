/**
 * Sorts the rows of each partition of a batch (batch.ts) by time, for partition-reader.ts. A
 * partition has the rows with the same PARTITION BY or join keys.
 *
 * The reader concatenates pieces that are each sorted already, and usually they follow each other
 * in time. They do not if the partition has several series with interleaved times, or rows that
 * were written late. The partition then consists of several ascending runs, which a merge sort
 * combines:
 *
 *     times   10 30 | 20 40   ─►   order 0 2 1 3
 */
import type { Batch } from './batch.ts';
import { type Cells, compareCells } from './cells.ts';

/**
 * Returns the row numbers in sorted order, or undefined if the rows are sorted already. `firsts`
 * has the first row of each piece, ascending; only there can a run begin. `arrival` is the id of
 * the column that orders rows with equal times, if the table has one.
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
    // The boundaries of the runs. Equal times also begin a run, as their arrivals may be reversed.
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

  /** Merges all runs from `edges[first]` up to `edges[last]` into one. */
  merge(edges: readonly number[], first: number, last: number): void {
    if (last - first < 2) return;
    const middle = (first + last) >>> 1;
    this.merge(edges, first, middle);
    this.merge(edges, middle, last);
    this.#mergeTwo(edges[first]!, edges[middle]!, edges[last]!);
  }

  /** Merges two adjacent runs in place, after copying the first one aside. The merge is stable. */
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

  /** Compares two rows by the time at which they were written. NULL comes first. */
  #byArrival(a: number, b: number): number {
    if (this.#arrivals === undefined) return 0;
    const { ints, valid } = this.#arrivals;
    return valid && !(valid[a] && valid[b])
      ? valid[a]! - valid[b]!
      : compareCells(ints, a, ints, b);
  }
}
