/**
 * Finds the stored values of one column for a vector (up to 1,024 rows), so that filters and
 * aggregates need not know where rows are stored. The source can be a tile in shared memory, whose
 * vectors are slices of one series, or a row group from the column cache or a file.
 *
 * After locate(), the value of row r is at index `base + r` of the array for its type: `doubles`
 * for doubles, `bytes` for booleans, and `ints` for the dictionary codes of strings. A 64-bit
 * integer takes two elements of `ints`, from `2 * (base + r)` on. The arrays are those of the
 * source wherever possible. Most code reads them through column-view.ts, which also applies the
 * selection of rows.
 */

import { assert } from '../../../base/assert.ts';
import { CHUNK_ROWS_MAX } from '../../../base/limits/store.ts';
import type { TileReader } from '../../../memory/api.ts';
import type { KernelColumn } from '../../../operators/api.ts';
import type { ColumnDictionary, VectorCells, VectorSource } from './open-tile.ts';

export const TIME: KernelColumn = { kind: 'time' };

export const NO_DOUBLES: Float64Array = new Float64Array(0);
export const NO_INTS: Int32Array = new Int32Array(0);
export const NO_BYTES: Uint8Array = new Uint8Array(0);

function noText(): never {
  assert(false, 'only strings have a dictionary');
}

export const NO_DICTIONARY: ColumnDictionary = { size: 0, text: noText, utf8: noText };

export class Vector implements VectorCells {
  doubles = NO_DOUBLES;
  ints = NO_INTS;
  bytes = NO_BYTES;
  /** The index of row 0, counted in values of the column's type. */
  base = 0;
  dictionary = NO_DICTIONARY;
  /** Undefined if no row is NULL. Otherwise row r is NULL if bit `firstBit + r` is `nullBit`. */
  bits: Uint8Array | undefined;
  firstBit = 0;
  nullBit = 0;

  /** The code of a slice's dimension or measure name, repeated for all rows. */
  #repeated: Int32Array | undefined;
  /** The decoded times of a slice that stores them compressed. */
  #decoded: Int32Array | undefined;

  /**
   * Points this object to a column of a vector. `slice` is as in VectorRows. Returns false if the
   * column is found to be NULL in all rows, and the arrays must then not be read.
   */
  locate(source: VectorSource, slice: number, column: KernelColumn): boolean {
    if (source.reader !== undefined) return this.#inSlice(source.reader, slice, column);
    const chunk = source.chunkOf(column);
    if (chunk === undefined) return false;
    this.dictionary = chunk.dictionary;
    this.nullBit = 0;
    return chunk.locate(slice, this);
  }

  isNull(row: number): boolean {
    const bit = this.firstBit + row;
    return this.bits !== undefined && ((this.bits[bit >> 3]! >> (bit & 7)) & 1) === this.nullBit;
  }

  /** A tile stores dimensions and the measure name once, with each series. */
  #inSeries(reader: TileReader, slice: number, column: KernelColumn): boolean {
    const series = reader.seriesOf(slice);
    const code =
      column.kind === 'dimension'
        ? reader.dimensionCode(series, column.dimensionId)
        : reader.measureCode(series);
    this.#repeated ??= new Int32Array(CHUNK_ROWS_MAX);
    this.ints = this.#repeated.fill(code, reader.rowFrom(slice), reader.rowUntil(slice));
    this.dictionary = reader.dictionary;
    this.base = 0;
    return code >= 0;
  }

  #inTimes(reader: TileReader, slice: number): true {
    const times = reader.timesOf(slice);
    this.base = times.isPlain ? times.at >>> 1 : 0;
    if (times.isPlain) return true;
    this.#decoded ??= new Int32Array(2 * CHUNK_ROWS_MAX);
    this.ints = this.#decoded;
    const from = reader.rowFrom(slice);
    times.copy(from, reader.rowUntil(slice), this.ints, 2 * from);
    return true;
  }

  #inSlice(reader: TileReader, slice: number, column: KernelColumn): boolean {
    const { slabs } = reader;
    const slab = reader.slabOf(slice);
    this.ints = slabs.i32[slab]!;
    this.bits = undefined;
    if (column.kind === 'time') return this.#inTimes(reader, slice);
    if (column.kind !== 'measure') return this.#inSeries(reader, slice, column);
    const slot = reader.layoutOf(slice).slotOf(column.columnId);
    if (slot < 0) return false;
    const byte = reader.columnByte(slice, slot);
    if (column.type === 'varchar') {
      this.dictionary = reader.dictionary;
      this.base = byte >>> 2;
    } else if (column.type === 'boolean') {
      this.bytes = slabs.u8[slab]!;
      this.base = byte;
    } else {
      this.doubles = slabs.f64[slab]!;
      this.base = byte >>> 3;
    }
    if (reader.mayHaveNulls(slice, slot)) {
      this.bits = slabs.u8[slab]!;
      this.firstBit = reader.nullsByte(slice, slot) << 3;
      this.nullBit = 1;
    }
    return true;
  }
}
