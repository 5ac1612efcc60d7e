/**
 * Computes `bin(time, …)`, the start of each row's time bin, as a column of 64-bit integers.
 * groups/value-groups.ts uses it as a GROUP BY key when the rows of a vector (up to 1,024 rows) can
 * be in any order. For rows in order of time, groups/time-bins.ts is used instead.
 */
import { type ComputedValues, ShownValues } from './column-view.ts';
import type { VectorRows } from './open-tile.ts';
import { TIME, Vector } from './vector.ts';
import { vectorLoops } from './vector-loops.ts';

export class BinStarts extends ShownValues implements ComputedValues {
  readonly #nanos: bigint;
  readonly #times = new Vector();

  constructor(nanos: bigint) {
    super();
    this.#nanos = nanos;
    this.isAbsent = false;
  }

  bind(rows: VectorRows): void {
    const loops = vectorLoops();
    this.#times.locate(rows.source, rows.slice, TIME);
    this.ints = this.#times.ints;
    this.base = this.#times.base;
    this.gather(rows, 'integer');
    loops.floorTo(rows, this, this.#nanos);
    this.ints = loops.floors;
    this.base = 0;
  }
}
