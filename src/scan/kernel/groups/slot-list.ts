/**
 * Stores the keys of GROUP BY groups, and gives each key the next slot, which is the group's index
 * in the arrays of the aggregates' states. It has the interface of a GroupTable but no hash table,
 * so requesting a key twice would create two groups. kernel-run.ts and vector-run.ts use it where
 * value-groups.ts already remembers the slot of every key that can occur again.
 */
import { grownInts } from '../../../base/collections/group-table.ts';

export class SlotList {
  count = 0;
  capacity: number;
  /** The keys, with one array for each of their integers, which is indexed by slot. */
  readonly cells: Int32Array[];

  constructor(width: number, expected = 0) {
    this.capacity = Math.max(16, expected);
    this.cells = Array.from({ length: width }, () => new Int32Array(this.capacity));
  }

  clear(): void {
    this.count = 0;
  }

  slotOf(key: Int32Array): number {
    const { cells } = this;
    if (this.count === this.capacity) {
      this.capacity *= 2;
      for (const [at, old] of cells.entries()) cells[at] = grownInts(old, this.capacity);
    }
    for (let at = 0; at < key.length; at++) cells[at]![this.count] = key[at]!;
    return this.count++;
  }
}
