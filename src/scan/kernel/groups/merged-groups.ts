/**
 * Computes the final step of a GROUP BY that was done in parts, for scan/execute/aggregate/ and
 * scan/execute/by-series/. Each part is the output of a kernel (a filter and aggregation without
 * SQL) over some of the rows: keys and unfinished states (partial-groups.ts). Groups with equal
 * keys get the same slot, an index into the arrays of states, and their states are combined.
 *
 * The result equals that of one kernel over all rows, except that doubles are summed in a different
 * order.
 *
 *   PartialGroups (host a, bin 1: count 3) ──┐
 *   PartialGroups (host a, bin 1: count 2) ──┴─► slot 0: count 5 ──► a table of SQL
 */

import { assert, assertDefined } from '../../../base/assert.ts';
import { GroupTable, grownInts } from '../../../base/collections/group-table.ts';
import { type ScanDictionary, scanDictionary } from '../../../engine/api.ts';
import { type Edge, type KernelKey, keyType, type ScanKernel } from '../../../operators/api.ts';
import type { ResultColumn } from '../results/results.ts';
import { halvesColumn } from '../results/results.ts';
import { AggregateStates } from '../states/aggregate-states.ts';
import { compareArrivals } from '../states/edge-rows.ts';
import { KeyValues, type PartialColumn } from './key-values.ts';
import {
  type EdgeState,
  type GroupBlocks,
  type PartialGroups,
  partialGroups,
} from './partial-groups.ts';

export class MergedGroups implements GroupBlocks {
  readonly columns: readonly ResultColumn[];
  readonly slots: GroupTable;
  readonly isOnlyBlock = true;
  rowsRead = 0;
  readonly #kernel: ScanKernel;
  readonly #states: AggregateStates;
  /** The first and the last row of each group, if aggregates such as max_by(x, time) need them. */
  readonly #edges = new Map<Edge, MergedEdges>();
  /** The values of each key; undefined for the bin. */
  readonly #values: readonly (KeyValues | undefined)[];
  #reserved = 0;

  constructor(kernel: ScanKernel) {
    const { keys, aggregates } = kernel;
    this.#kernel = kernel;
    this.#values = keys.map((key) =>
      key.kind === 'bin' ? undefined : new KeyValues(keyType(key)),
    );
    this.slots = new GroupTable(keys.reduce((width, key) => width + cellsOf(key), 0));
    this.#states = new AggregateStates(aggregates, (edge, _, at) => this.#edge(edge).column(at));
    this.columns = [...this.#keyColumns(keys), ...this.#states.columns];
  }

  get groupsExpected(): number {
    return this.slots.count;
  }

  /** Merges groups. Their arrays are kept, so they must not change afterwards. */
  add({ groups, keys, states, edges, values }: PartialGroups): void {
    const slotOf = this.#slotsOf(groups, keys);
    this.#reserve();
    for (const [at, accumulator] of this.#states.accumulators.entries()) {
      accumulator.merge(assertDefined(states[at], 'a state'), slotOf);
    }
    for (const [edge, rows] of edges) this.#edge(edge).merge(rows, values, slotOf);
  }

  /** Returns the current groups, for a further merge. */
  partial(): PartialGroups {
    const groups = this.slots.count;
    const states = this.#states.accumulators.map((each) => each.shared(groups));
    const edges = new Map([...this.#edges].map(([edge, rows]) => [edge, rows.shared(groups)]));
    return partialGroups(this.#kernel, this.columns, { groups, states, edges });
  }

  /** Returns the slot of each incoming group. Keys that are new get new slots. */
  #slotsOf(groups: number, keys: readonly PartialColumn[]): Int32Array {
    const cells = keys.flatMap((key, at) => this.#cellsOf(key, at, groups));
    const combination = new Int32Array(cells.length);
    const slotOf = new Int32Array(groups);
    for (let group = 0; group < groups; group++) {
      for (let at = 0; at < cells.length; at++) {
        const { from, step, offset } = cells[at]!;
        combination[at] = from[group * step + offset]!;
      }
      slotOf[group] = this.slots.slotOf(combination);
    }
    return slotOf;
  }

  /**
   * Describes the integers that identify one key: the low and high halves of a bin's start, or the
   * number of a value. That of a group is `from[group * step + offset]`.
   */
  #cellsOf(column: PartialColumn, at: number, groups: number) {
    const values = this.#values[at];
    if (values === undefined) {
      assert(column.kind === 'cells', 'bins have cells');
      return [0, 1].map((offset) => ({ from: column.cells32, step: 2, offset }));
    }
    return [{ from: values.ofColumn(column, groups), step: 1, offset: 0 }];
  }

  #reserve(): void {
    const slots = this.slots.capacity;
    if (slots === this.#reserved) return;
    this.#reserved = slots;
    for (const accumulator of this.#states.accumulators) accumulator.reserve(slots);
    for (const edge of this.#edges.values()) edge.reserve(slots);
  }

  #edge(edge: Edge): MergedEdges {
    let rows = this.#edges.get(edge);
    if (rows === undefined) {
      rows = new MergedEdges(edge);
      this.#edges.set(edge, rows);
    }
    return rows;
  }

  #keyColumns(keys: readonly KernelKey[]): readonly ResultColumn[] {
    const { cells } = this.slots;
    let next = 0;
    return keys.map((key, at): ResultColumn => {
      const first = next;
      next += cellsOf(key);
      const values = this.#values[at];
      return values
        ? values.column((slot) => cells[first]![slot]!)
        : halvesColumn(() => ({ low: cells[first]!, high: cells[first + 1]! }));
    });
  }
}

/** The number of integers that a key occupies in a composite key. */
function cellsOf(key: KernelKey): number {
  return key.kind === 'bin' ? 2 : 1;
}

/** The values that one merged part has in its first or last rows, for each aggregate. */
interface EdgeInput {
  readonly values: PartialGroups['values'];
  /** The dictionaries of the string columns among `values`. */
  readonly dictionaries: readonly (ScanDictionary | undefined)[];
}

/**
 * Merges aggregates that take their value from the first or last row of a group by time, which is
 * called its edge. Each part offers one row for each group. Among rows with equal times, the time
 * of writing (arrival) decides if there is one. Otherwise the source that comes first in the scan
 * wins, as when one kernel reads all rows.
 */
export class MergedEdges {
  #timeLow: Int32Array = new Int32Array(0);
  #timeHigh: Int32Array = new Int32Array(0);
  /** The `place` of each row: the position of its tile or object among the sources of the scan. */
  #ordinal: Int32Array = new Int32Array(0);
  /** Empty unless the inputs have arrivals. */
  #arrivals: Int32Array = new Int32Array(0);
  /**
   * The 1-based index of the input that holds the row (0 if there is no row yet), and the index of
   * the group in that input.
   */
  #input: Int32Array = new Int32Array(0);
  #group: Int32Array = new Int32Array(0);
  readonly #inputs: EdgeInput[] = [];
  readonly #isLast: boolean;

  constructor(edge: Edge) {
    this.#isLast = edge === 'last';
  }

  reserve(slots: number): void {
    this.#timeLow = grownInts(this.#timeLow, slots);
    this.#timeHigh = grownInts(this.#timeHigh, slots);
    this.#ordinal = grownInts(this.#ordinal, slots);
    this.#input = grownInts(this.#input, slots);
    this.#group = grownInts(this.#group, slots);
  }

  merge(rows: EdgeState, values: PartialGroups['values'], slotOf: Int32Array): void {
    const { timeLow, timeHigh, place, arrivals } = rows;
    if (arrivals && this.#arrivals.length < 2 * this.#input.length)
      this.#arrivals = grownInts(this.#arrivals, 2 * this.#input.length);
    const dictionaries = values.map((column) =>
      column?.kind === 'texts' ? scanDictionary(column.texts) : undefined,
    );
    const input = this.#inputs.push({ values, dictionaries });
    for (let at = 0; at < place.length; at++) {
      const slot = slotOf[at]!;
      if (place[at]! < 0 || !this.#isNearer(slot, rows, at)) continue;
      if (arrivals) {
        this.#arrivals[2 * slot] = arrivals[2 * at]!;
        this.#arrivals[2 * slot + 1] = arrivals[2 * at + 1]!;
      }
      this.#timeLow[slot] = timeLow[at]!;
      this.#timeHigh[slot] = timeHigh[at]!;
      this.#ordinal[slot] = place[at]!;
      this.#input[slot] = input;
      this.#group[slot] = at;
    }
  }

  /** Whether the incoming row at `at` should replace the row that the slot has. */
  #isNearer(slot: number, { timeLow, timeHigh, place, arrivals }: EdgeState, at: number): boolean {
    if (this.#input[slot] === 0) return true;
    const sign =
      timeHigh[at]! - this.#timeHigh[slot]! ||
      (timeLow[at]! >>> 0) - (this.#timeLow[slot]! >>> 0) ||
      (arrivals ? compareArrivals(arrivals, at, this.#arrivals, slot) : 0);
    if (sign === 0) return place[at]! < this.#ordinal[slot]!;
    return this.#isLast ? sign > 0 : sign < 0;
  }

  /** Returns the times and places of the rows, for a further merge. */
  shared(slots: number): EdgeState {
    return {
      timeLow: this.#timeLow.subarray(0, slots),
      timeHigh: this.#timeHigh.subarray(0, slots),
      place: this.#ordinal.subarray(0, slots).map((place, slot) => {
        return this.#input[slot] === 0 ? -1 : place;
      }),
      ...(this.#arrivals.length > 0 && { arrivals: this.#arrivals.subarray(0, 2 * slots) }),
    };
  }

  /** Returns the result column of the aggregate with this index. */
  column(aggregate: number): ResultColumn {
    return {
      write: (out, from, until) => {
        const { cells32, bytes } = out;
        for (let slot = from; slot < until; slot++) {
          const input = this.#inputs[this.#input[slot]! - 1];
          const group = this.#group[slot]!;
          const column = input && assertDefined(input.values[aggregate], 'values of an edge');
          const row = slot - from;
          if (column?.kind === 'texts') {
            const dictionary = assertDefined(input?.dictionaries[aggregate], 'a dictionary');
            out.putCodes(dictionary, column.codes, { from: group, until: group + 1, row });
          } else if (column === undefined || column.isNull?.[group] === 1) out.setNull(row);
          else if (out.type === 'boolean') {
            // Booleans take one byte each, so four of them share an integer.
            bytes[row] = column.cells32[group >> 2]! >>> ((group & 3) * 8);
          } else {
            cells32[row * 2] = column.cells32[group * 2]!;
            cells32[row * 2 + 1] = column.cells32[group * 2 + 1]!;
          }
        }
      },
    };
  }
}
