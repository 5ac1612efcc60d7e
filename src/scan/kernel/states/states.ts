/**
 * Updates all aggregates of a GROUP BY that runs without SQL, for kernel-run.ts and vector-run.ts.
 * They find the slot of each row, which is the index of its group, and pass the rows here one
 * vector (up to 1,024 rows) at a time.
 *
 * This class forwards each call to the accumulators that hold the aggregates' states: those of
 * aggregate-states.ts, and those that find the first or last row of each group (edge-rows.ts).
 */

import {
  arrivalIn,
  type Edge,
  type KernelAggregate,
  type KernelColumn,
} from '../../../operators/api.ts';
import type { GroupStates } from '../groups/partial-groups.ts';
import { edgeColumn, type ResultColumn } from '../results/results.ts';
import type { VectorRows, VectorSource } from '../rows/open-tile.ts';
import type { ScanOrdinals } from '../texts/text-ordinals.ts';
import type { Accumulator, Runs } from './accumulator.ts';
import { AggregateStates } from './aggregate-states.ts';
import { EdgeRows } from './edge-rows.ts';

export class States {
  readonly columns: readonly ResultColumn[];
  readonly accumulators: readonly Accumulator[];
  readonly #states: AggregateStates;
  readonly #edges = new Map<Edge, EdgeRows>();

  constructor(
    aggregates: readonly KernelAggregate[],
    sources: readonly VectorSource[],
    ordinals: ScanOrdinals,
  ) {
    this.#states = new AggregateStates(
      aggregates,
      (edge, column) => edgeColumn(this.#edge(edge, sources, arrivalIn(aggregates)), column),
      ordinals,
    );
    this.columns = this.#states.columns;
    this.accumulators = [...this.#states.accumulators, ...this.#edges.values()];
  }

  /**
   * Whether the states hold so much memory that their results should be taken, even if few slots
   * are in use.
   */
  get areLarge(): boolean {
    return this.accumulators.some(({ isLarge }) => isLarge === true);
  }

  /** Whether all accumulators accept a slot for each row, instead of runs of rows with one slot. */
  get takeRows(): boolean {
    return this.accumulators.every(({ addRows }) => addRows !== undefined);
  }

  reserve(slots: number): void {
    for (const accumulator of this.accumulators) accumulator.reserve(slots);
  }

  clear(slots: number): void {
    for (const accumulator of this.accumulators) accumulator.clear(slots);
  }

  /**
   * Adds the selected rows of a vector. Their groups are given by `slots`, with an element for each
   * position in the selection, or else by `runs`.
   */
  add(rows: VectorRows, runs: Runs, slots?: Int32Array): void {
    for (const view of this.#states.views.values()) view.bind(rows);
    for (const accumulator of this.accumulators) {
      accumulator.bind?.(rows);
      if (slots === undefined) accumulator.add(runs);
      else accumulator.addRows!(slots, rows);
    }
  }

  /** Returns the states of the first `slots` slots. They are valid until rows are added. */
  shared(slots: number): GroupStates {
    return {
      states: this.#states.accumulators.map((each) => each.shared(slots)),
      edges: new Map([...this.#edges].map(([edge, rows]) => [edge, rows.shared(slots)])),
    };
  }

  #edge(edge: Edge, sources: readonly VectorSource[], arrival: KernelColumn | undefined): EdgeRows {
    let rows = this.#edges.get(edge);
    if (rows === undefined) {
      rows = new EdgeRows(sources, edge, arrival);
      this.#edges.set(edge, rows);
    }
    return rows;
  }
}
