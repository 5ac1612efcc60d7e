/**
 * Implements the filter `column IN (SELECT …)` for strings, as a RowTest that row-conditions.ts
 * creates. The sub-query has already run, and its result is a set of strings. Each row's string is
 * translated to its ordinal, an integer that identifies it throughout the scan
 * (texts/text-ordinals.ts), and an array by ordinal says whether it is in the set.
 */
import { ValueKey } from '../groups/value-keys.ts';
import type { TextOrdinals, TextSet } from '../texts/text-ordinals.ts';
import type { ColumnView } from './column-view.ts';
import { IN_PLACE, type Passing, type VectorRows } from './open-tile.ts';
import type { RowTest } from './row-test.ts';

export class SemiJoin implements RowTest {
  readonly #key: ValueKey;
  readonly #isMember: Uint8Array;

  constructor(view: ColumnView, ordinals: TextOrdinals, set: TextSet) {
    this.#key = new ValueKey(view, 'varchar', ordinals);
    this.#isMember = ordinals.membersOf(set);
  }

  passing(): Passing {
    return 'some';
  }

  narrow(rows: VectorRows, out: Int32Array): void {
    const { order, from, until } = rows;
    this.#key.bind(rows);
    this.#key.number(rows, { positions: IN_PLACE, from, until });
    const [{ numbers }, isMember] = [this.#key, this.#isMember];
    let count = 0;
    for (let at = from; at < until; at++) {
      const ordinal = numbers[at]!;
      out[count] = order[at]!;
      if (ordinal < isMember.length) count += isMember[ordinal]!;
    }
    rows.select(out, 0, count);
  }
}
