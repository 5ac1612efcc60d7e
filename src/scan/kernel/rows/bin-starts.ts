/** Computes the start of each row's time bin, for rows in any order. */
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
