/**
 * Merges groups that several kernels have made, each of some of the rows. The result is the same
 * that one kernel makes of all rows, except that doubles are added up in another order.
 *
 *   PartialGroups (host a, bin 1: count 3) ──┐
 *   PartialGroups (host a, bin 1: count 2) ──┴─► slot 0: count 5 ──► a table of SQL
 */

import { assert, assertDefined } from '../../../base/assert.ts';
import { GroupTable, grownInts } from '../../../base/group-table.ts';
import { type ScanDictionary, scanDictionary } from '../../../engine/api.ts';
import type { ResultColumn } from '../results/results.ts';
import { halvesColumn } from '../results/results.ts';
import type { KernelKey, ScanKernel } from '../scan-kernel.ts';
import { AggregateStates, type Edge, keyType } from '../states/aggregate-states.ts';
import {
  type EdgeState,
  type GroupBlocks,
  type PartialColumn,
  type PartialGroups,
  partialGroups,
} from './partial-groups.ts';
import { KeyValues } from './value-keys.ts';

export class MergedGroups implements GroupBlocks {
  readonly columns: readonly ResultColumn[];
  readonly slots: GroupTable;
  readonly isWhole = true;
  rowsRead = 0;
  readonly #kernel: ScanKernel;
  readonly #states: AggregateStates;
  readonly #edges = new Map<Edge, MergedEdges>();
  /** The values of each key but the bin. */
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

  /** Returns the groups as they are at present, to be merged with others. */
  partial(): PartialGroups {
    const groups = this.slots.count;
    const states = this.#states.accumulators.map((each) => each.shared(groups));
    const edges = new Map([...this.#edges].map(([edge, rows]) => [edge, rows.shared(groups)]));
    return partialGroups(this.#kernel, this.columns, { groups, states, edges });
  }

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

  /** Returns the integers that tell the keys apart: the halves of a bin, or a value's number. */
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

/** The number of integers that a key takes in a combination. */
function cellsOf(key: KernelKey): number {
  return key.kind === 'bin' ? 2 : 1;
}

interface Part {
  readonly values: PartialGroups['values'];
  /** The texts of those values that are texts. */
  readonly dictionaries: readonly (ScanDictionary | undefined)[];
}

/**
 * Finds the first or last row of each group among those that several kernels have found. Of rows
 * with the same time that of the first tile stays, as it does where one kernel reads all tiles.
 */
export class MergedEdges {
  #timeLow: Int32Array = new Int32Array(0);
  #timeHigh: Int32Array = new Int32Array(0);
  #place: Int32Array = new Int32Array(0);
  /**
   * The number of the part that has the row, counted from 1, and the number of the group in that
   * part. The part is 0 before a row has come.
   */
  #part: Int32Array = new Int32Array(0);
  #group: Int32Array = new Int32Array(0);
  readonly #parts: Part[] = [];
  readonly #isLast: boolean;

  constructor(edge: Edge) {
    this.#isLast = edge === 'last';
  }

  reserve(slots: number): void {
    this.#timeLow = grownInts(this.#timeLow, slots);
    this.#timeHigh = grownInts(this.#timeHigh, slots);
    this.#place = grownInts(this.#place, slots);
    this.#part = grownInts(this.#part, slots);
    this.#group = grownInts(this.#group, slots);
  }

  merge(
    { timeLow, timeHigh, place }: EdgeState,
    values: PartialGroups['values'],
    slotOf: Int32Array,
  ): void {
    const dictionaries = values.map((column) =>
      column?.kind === 'texts' ? scanDictionary(column.texts) : undefined,
    );
    const part = this.#parts.push({ values, dictionaries });
    for (let at = 0; at < place.length; at++) {
      const slot = slotOf[at]!;
      if (place[at]! < 0 || !this.#isNearer(slot, { timeLow, timeHigh, place }, at)) continue;
      this.#timeLow[slot] = timeLow[at]!;
      this.#timeHigh[slot] = timeHigh[at]!;
      this.#place[slot] = place[at]!;
      this.#part[slot] = part;
      this.#group[slot] = at;
    }
  }

  #isNearer(slot: number, { timeLow, timeHigh, place }: EdgeState, at: number): boolean {
    if (this.#part[slot] === 0) return true;
    const sign =
      timeHigh[at]! - this.#timeHigh[slot]! || (timeLow[at]! >>> 0) - (this.#timeLow[slot]! >>> 0);
    if (sign === 0) return place[at]! < this.#place[slot]!;
    return this.#isLast ? sign > 0 : sign < 0;
  }

  /** Returns where the rows were found, to be merged once more. */
  shared(slots: number): EdgeState {
    return {
      timeLow: this.#timeLow.subarray(0, slots),
      timeHigh: this.#timeHigh.subarray(0, slots),
      place: this.#place.subarray(0, slots).map((place, slot) => {
        return this.#part[slot] === 0 ? -1 : place;
      }),
    };
  }

  /** Returns the results of the aggregate with that number. */
  column(aggregate: number): ResultColumn {
    return {
      write: (out, from, until) => {
        const { cells32, bytes } = out;
        for (let slot = from; slot < until; slot++) {
          const part = this.#parts[this.#part[slot]! - 1];
          const group = this.#group[slot]!;
          const column = part && assertDefined(part.values[aggregate], 'values of an edge');
          const row = slot - from;
          if (column?.kind === 'texts') {
            const dictionary = assertDefined(part?.dictionaries[aggregate], 'a dictionary');
            out.putCodes(dictionary, column.codes, { from: group, until: group + 1, row });
          } else if (column === undefined || column.isNull?.[group] === 1) out.setNull(row);
          else if (out.type === 'boolean') {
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
