/**
 * Evaluates numeric expressions over the columns of a finished result, such as the `round(…, 2)` in
 * `round(avg(cpu), 2)`. query/execute/run/direct-stream.ts calls it, so that such a query needs no
 * SQL. The arithmetic is that of rows/calculations.ts, on 1,024 rows at a time.
 */

import { assert, assertDefined } from '../../../base/assert.ts';
import { CHUNK_ROWS_MAX } from '../../../base/limits/store.ts';
import type { VectorView } from '../../../engine/api.ts';
import type { Computed, ResultRef } from '../../../operators/api.ts';
import { calculated } from '../rows/calculations.ts';
import { type ComputedValues, RowCells, type RowRange } from '../rows/column-view.ts';
import { FilledColumn } from './filled-column.ts';

const LIMB = 2 ** 32;

/** Computes a double column from the first `rows` rows of the other columns. */
export function computedColumn(
  { value }: Computed<ResultRef>,
  columns: readonly VectorView[],
  rows: number,
): FilledColumn {
  const sources: ResultCells[] = [];
  const values = calculated<ResultRef, RowRange>(value, 'double', (source, type) => {
    assert(source.kind === 'column', 'results are computed without conditions');
    const cells = new ResultCells(
      assertDefined(columns[source.column.column], 'a column of the result'),
      type === 'double',
    );
    sources.push(cells);
    return cells;
  });
  const filled = new FilledColumn('double', Math.min(rows, CHUNK_ROWS_MAX));
  for (let first = 0; first < rows; first += CHUNK_ROWS_MAX) {
    const until = Math.min(CHUNK_ROWS_MAX, rows - first);
    for (const source of sources) source.first = first;
    values.bind({ from: 0, until });
    const { isAbsent, valid, doubles, base } = values;
    if (isAbsent) filled.setNulls(0, until);
    else {
      filled.doubles.set(doubles.subarray(base, base + until));
      for (let row = 0; valid !== undefined && row < until; row++) {
        if (valid[row] === 0) filled.setNull(row);
      }
    }
    filled.keep(until);
  }
  return filled;
}

/**
 * Presents a result column as an operand. bind() copies its rows from `first` on, as doubles or as
 * 64-bit integers.
 */
class ResultCells extends RowCells implements ComputedValues<RowRange> {
  first = 0;
  readonly #column: VectorView;
  readonly #asDoubles: boolean;
  readonly #valid = new Uint8Array(CHUNK_ROWS_MAX);

  constructor(column: VectorView, asDoubles: boolean) {
    super();
    this.#column = column;
    this.#asDoubles = asDoubles;
  }

  bind({ from, until }: RowRange): void {
    const { first, doubles, ints } = this;
    const column = this.#column;
    assert(column.kind === 'double' || column.kind === 'bigint', 'a column of numbers');
    for (let row = from; row < until; row++) {
      const at = first + row;
      if (column.kind === 'double') doubles[row] = column.doubles[at]!;
      else if (this.#asDoubles)
        doubles[row] = column.cells32[at * 2 + 1]! * LIMB + (column.cells32[at * 2]! >>> 0);
      else {
        ints[row * 2] = column.cells32[at * 2]!;
        ints[row * 2 + 1] = column.cells32[at * 2 + 1]!;
      }
    }
    this.valid = column.allValid ? undefined : this.#valid;
    if (column.allValid) return;
    for (let row = from; row < until; row++) this.#valid[row] = column.isNull(first + row) ? 0 : 1;
  }
}
