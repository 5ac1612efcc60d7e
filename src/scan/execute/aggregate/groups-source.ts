/**
 * Exposes the result of an aggregate that was computed without SQL as a table with cursors. SQL
 * reads it, or the root of a plan that needs no SQL. aggregate.ts and by-series/by-series.ts create
 * it.
 */

import { assertDefined } from '../../../base/assert.ts';
import type { ScanColumn, ScanCursor, ScanSource } from '../../../engine/api.ts';
import type { Aggregate } from '../../../operators/api.ts';
import type { GroupBlocks } from '../../kernel/groups/partial-groups.ts';
import { resultColumns } from '../../kernel/states/aggregate-states.ts';

/**
 * The rows of the table are the groups, and its columns are the keys and aggregates.
 *
 * Groups are computed in *blocks*, in which each group has a number, its *slot*. There is usually
 * one block. If there are more, the first is ready and the others are computed on demand.
 */
export class GroupsSource implements ScanSource {
  readonly columns: ScanSource['columns'];
  readonly rowsOpened: number;
  readonly #first: GroupBlocks;
  readonly #again: () => GroupBlocks;
  #isFirstTaken = false;

  /**
   * `first` has its first block ready. If there are more blocks, reading consumes them, so `again`
   * restarts the aggregation for each further cursor.
   */
  constructor(
    aggregate: Pick<Aggregate, 'keys' | 'aggregates' | 'names'>,
    rowsOpened: number,
    first: GroupBlocks,
    again: () => GroupBlocks = () => first,
  ) {
    this.columns = resultColumns(aggregate, aggregate.names);
    this.rowsOpened = rowsOpened;
    this.#first = first;
    this.#again = again;
  }

  get rowsEstimated(): number {
    return this.#first.groupsExpected;
  }

  /** The number of groups, or undefined if it is not known yet. */
  get rowsKnown(): number | undefined {
    return this.#first.isOnlyBlock ? this.#first.slots.count : undefined;
  }

  /** Rows of blocks after the first one are not counted, as they are read with the result. */
  get rowsRead(): number {
    return this.#first.rowsRead;
  }

  open(projected: readonly number[]): ScanCursor {
    // A result that is one block can be read by any number of cursors.
    const blocks = this.#first.isOnlyBlock || !this.#isFirstTaken ? this.#first : this.#again();
    this.#isFirstTaken = true;
    let slot = 0;
    return {
      next(out: readonly ScanColumn[], rowsMax: number): number {
        while (slot === blocks.slots.count) {
          if (blocks.nextBlock?.() !== true) return 0;
          slot = 0;
        }
        const from = slot;
        // A column with large values may lower this end of the range, to limit the size of one
        // call.
        slot = Math.min(from + rowsMax, blocks.slots.count);
        for (const ordinal of projected)
          slot = blocks.columns[ordinal]?.writtenUntil?.(from, slot) ?? slot;
        for (const [at, ordinal] of projected.entries()) {
          const column = assertDefined(blocks.columns[ordinal], 'a column');
          column.write(assertDefined(out[at], 'a column to fill'), from, slot);
        }
        return slot - from;
      },
    };
  }
}
