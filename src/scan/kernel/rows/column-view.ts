/**
 * Gives filters, grouping keys and aggregates access to the values of one column or expression.
 * Rows are processed in vectors of up to 1,024, and a vector's selection lists the rows that have
 * passed the filters so far (open-tile.ts). A position is an index into that list: if rows 2, 5 and
 * 7 are selected, row 5 has position 1.
 *
 * After bind(), the caller reads the view's arrays directly. Numbers are indexed by position, so
 * they are gathered into a dense copy if rows were filtered out:
 *
 *   bind(rows) ──►  isAbsent        no row of the vector has a value
 *                   valid[pos]      0 where the row is NULL; undefined if none is
 *                   doubles[base + pos]                         double, and bigint as a double
 *                   ints[2 (base + pos)] low, [… + 1] high      bigint, timestamp, double
 *
 * Strings and booleans are not copied. They are indexed by row number:
 *
 *                   ints[base + row]                            varchar: codes in the dictionary
 *                   bytes[base + row]                           boolean
 *
 * Dimensions and the measure name are strings like others. A view of the time has values only if
 * its ReadMode requests them, because counting rows does not need them.
 */

import { CHUNK_ROWS_MAX } from '../../../base/limits/store.ts';
import type { StoredType } from '../../../base/types.ts';
import type { KernelColumn, Operand } from '../../../operators/api.ts';
import { IN_PLACE, type VectorRows } from './open-tile.ts';
import { selectLoops } from './select-loops.ts';
import { NO_BYTES, NO_DOUBLES, NO_INTS, Vector } from './vector.ts';

const HIGH = 2 ** 32;
/** Can replace a `valid` that is undefined, so that a loop needs no special case for it. */
export const ALL_VALID = new Uint8Array(CHUNK_ROWS_MAX).fill(1);

/** The values of a vector after bind(). The header of this file explains the members. */
export interface BoundValues {
  readonly isAbsent: boolean;
  readonly valid: Uint8Array | undefined;
  readonly base: number;
  readonly doubles: Float64Array;
  readonly ints: Int32Array;
}

export type RowRange = Pick<VectorRows, 'from' | 'until'>;

/** A column or expression. bind() makes its values for the selected rows available. */
export interface ComputedValues<R extends RowRange = VectorRows> extends BoundValues {
  bind(rows: R): void;
}

/** Holds its own memory for one value of 8 bytes (a cell) for each row of a vector. */
export class RowCells {
  isAbsent = false;
  valid: Uint8Array | undefined;
  base = 0;
  doubles: Float64Array = new Float64Array(CHUNK_ROWS_MAX);
  ints: Int32Array = new Int32Array(this.doubles.buffer);
}

/**
 * The base of views that own no values. It points to values that are stored elsewhere, and copies
 * them only to close the gaps between selected rows or to convert them.
 */
export class ShownValues implements BoundValues {
  isAbsent = true;
  valid: Uint8Array | undefined;
  base = 0;
  doubles: Float64Array = NO_DOUBLES;
  ints: Int32Array = NO_INTS;
  /** The memory for copies, which is allocated for the first one. */
  #copies: RowCells | undefined;

  /** Points this view to the arrays of other values, without copying them. */
  protected show({ isAbsent, valid, base, doubles, ints }: BoundValues): void {
    this.isAbsent = isAbsent;
    this.valid = valid;
    this.base = base;
    this.doubles = doubles;
    this.ints = ints;
  }

  /** Converts the exposed cells from indexing by row number to indexing by selection position. */
  protected gather(rows: VectorRows, as: 'double' | 'integer' | 'integer as double'): void {
    const { order, from, until } = rows;
    if (order === IN_PLACE && as !== 'integer as double') return;
    this.#copies ??= new RowCells();
    const { doubles: ownDoubles, ints: ownInts } = this.#copies;
    const { doubles, ints, base } = this;
    if (as === 'double') {
      for (let at = from; at < until; at++) ownDoubles[at] = doubles[(base + order[at]!) | 0]!;
    } else if (as === 'integer') {
      for (let at = from; at < until; at++) {
        const cell = (base + order[at]!) << 1;
        ownInts[at << 1] = ints[cell]!;
        ownInts[(at << 1) | 1] = ints[cell | 1]!;
      }
    } else {
      // The high half is exact, so only the sum rounds, to the nearest double.
      const isInPlace = order === IN_PLACE;
      for (let at = from; at < until; at++) {
        const cell = (base + (isInPlace ? at : order[at]!)) << 1;
        const low = ints[cell]!;
        const high = ints[cell | 1]!;
        ownDoubles[at] = high === low >> 31 ? low : high * HIGH + (low >>> 0);
      }
    }
    this.doubles = ownDoubles;
    this.ints = ownInts;
    this.base = 0;
  }
}

/**
 * How a view presents numbers. `stored` keeps their type, and gives the time no values. `integer`
 * is the same, except that the time has values. `double` converts integers to doubles.
 */
export type ReadMode = 'stored' | 'double' | 'integer';

export class ColumnView extends ShownValues implements ComputedValues {
  readonly column: Operand;
  bytes: Uint8Array = NO_BYTES;
  /** The column as it is stored, with its dictionary. */
  readonly stored = new Vector();
  readonly #mode: ReadMode;
  readonly #computed: ComputedValues | undefined;
  /** The memory of `valid`, which is allocated for the first slice with NULLs. */
  #valid: Uint8Array | undefined;

  /** `computed` has the values of a computed column. */
  constructor(column: Operand, as: ReadMode = 'stored', computed?: ComputedValues) {
    super();
    this.column = column;
    this.#mode = as;
    this.#computed = computed;
  }

  bind(rows: VectorRows): void {
    const { column } = this;
    if (this.#computed !== undefined) {
      this.#computed.bind(rows);
      this.show(this.#computed);
    } else if (column.kind === 'measure') this.#bindStored(rows, column, column.type);
    else if (column.kind === 'time' && this.#mode !== 'stored')
      this.#bindStored(rows, column, 'timestamp');
    else if (column.kind === 'time' || column.kind === 'computed') this.isAbsent = false;
    else this.#bindStored(rows, column, 'varchar');
  }

  #bindStored(rows: VectorRows, column: KernelColumn, type: StoredType): void {
    const { stored } = this;
    this.isAbsent = !stored.locate(rows.source, rows.slice, column);
    if (this.isAbsent) return;
    this.ints = stored.ints;
    this.base = stored.base;
    if (type === 'boolean') this.bytes = stored.bytes;
    else if (type !== 'varchar') {
      this.doubles = stored.doubles;
      this.gather(
        rows,
        type === 'double' ? type : this.#mode === 'double' ? 'integer as double' : 'integer',
      );
    }
    this.valid = stored.bits && this.#validIn(rows, stored.bits);
  }

  /** Converts the column's bitmap of NULLs into a byte for each position. */
  #validIn(rows: VectorRows, bits: Uint8Array): Uint8Array {
    const { order, from, until } = rows;
    const { firstBit, nullBit } = this.stored;
    this.#valid ??= new Uint8Array(CHUNK_ROWS_MAX);
    const valid = this.#valid;
    const loops = selectLoops(rows);
    if (loops) {
      // The bits of every vector begin with a whole byte.
      loops.expandBits(
        rows,
        bits.subarray(firstBit >> 3, (firstBit + CHUNK_ROWS_MAX) >> 3),
        nullBit,
        valid,
      );
      return valid;
    }
    for (let at = from; at < until; at++) {
      const bit = (firstBit + order[at]!) | 0;
      valid[at] = ((bits[bit >> 3]! >> (bit & 7)) & 1) ^ nullBit;
    }
    return valid;
  }
}
