/**
 * Locates the values of one column for the selected rows of a vector. Values are indexed by
 * position in the selection: if rows were filtered out, numbers are gathered into a dense copy.
 *
 *   bind(rows) ──►  isAbsent        no row of the vector has a value
 *                   valid[pos]      0 where the row is NULL; undefined if none is
 *                   doubles[base + pos]                         double, and bigint as a double
 *                   ints[2 (base + pos)] low, [… + 1] high      bigint, timestamp, double
 *
 * Strings and booleans are not copied. They are indexed by row number:
 *
 *                   ints[base + row]                            varchar: codes
 *                   bytes[base + row]                           boolean
 *
 * Dimensions and the measure name are strings like others. A view of the time has values only if
 * they are requested, because counting rows does not need them.
 */

import { CHUNK_ROWS_MAX } from '../../../base/limits/store.ts';
import type { StoredType } from '../../../base/types.ts';
import type { KernelColumn, Operand } from '../../../operators/api.ts';
import { IN_PLACE, type VectorRows } from './open-tile.ts';
import { selectLoops } from './select-loops.ts';
import { NO_BYTES, NO_DOUBLES, NO_INTS, Vector } from './vector.ts';

const HIGH = 2 ** 32;
/** Stands for `valid` where that is undefined. */
export const ALL_VALID = new Uint8Array(CHUNK_ROWS_MAX).fill(1);

/** Values of the rows of a vector. The members are those of ColumnView. */
export interface BoundValues {
  readonly isAbsent: boolean;
  readonly valid: Uint8Array | undefined;
  readonly base: number;
  readonly doubles: Float64Array;
  readonly ints: Int32Array;
}

export type RowRange = Pick<VectorRows, 'from' | 'until'>;

/** Computes a column from others. */
export interface ComputedValues<R extends RowRange = VectorRows> extends BoundValues {
  bind(rows: R): void;
}

/** Cells of 8 bytes for the rows of a vector. */
export class RowCells {
  isAbsent = false;
  valid: Uint8Array | undefined;
  base = 0;
  doubles: Float64Array = new Float64Array(CHUNK_ROWS_MAX);
  ints: Int32Array = new Int32Array(this.doubles.buffer);
}

/** Exposes cells stored elsewhere, or a dense copy of those of the selected rows. */
export class ShownValues implements BoundValues {
  isAbsent = true;
  valid: Uint8Array | undefined;
  base = 0;
  doubles: Float64Array = NO_DOUBLES;
  ints: Int32Array = NO_INTS;
  /** The memory for copies, which is allocated for the first one. */
  #copies: RowCells | undefined;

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

/** `integer` is the same as `stored`, except that the time then has values too. */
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
