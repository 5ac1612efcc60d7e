/** Holds the states of a kernel's aggregates, and adds rows to them. */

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

  /** Whether the states should be read and cleared, although few slots are in use. */
  get areLarge(): boolean {
    return this.accumulators.some(({ isLarge }) => isLarge === true);
  }

  /** Whether rows may come with a slot each. */
  get takeRows(): boolean {
    return this.accumulators.every(({ addRows }) => addRows !== undefined);
  }

  reserve(slots: number): void {
    for (const accumulator of this.accumulators) accumulator.reserve(slots);
  }

  clear(slots: number): void {
    for (const accumulator of this.accumulators) accumulator.clear(slots);
  }

  /** With `slots`, which has one for each position, the runs are ignored. */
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
