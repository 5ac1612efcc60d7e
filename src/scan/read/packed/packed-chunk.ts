/**
 * Reads one row group of a column in the column cache (a *chunk*), for row-group-reader.ts. The
 * chunk is stored in *vectors* of up to 1,024 rows, each as narrow distances from a base value
 * (packed-format.ts).
 *
 * When an operator asks for a vector, it is *widened*: unpacked into full-size values, in a small
 * buffer that stays in the processor's cache. A vector of plain values without NULLs is read in
 * place.
 */

import { instantiate, type WasmExports } from '../../../base/bytes/webassembly.ts';
import { CHUNK_ROWS_MAX } from '../../../base/limits/store.ts';
import { byteOf, type Slabs, slabOf } from '../../../memory/api.ts';
import type { CellKind } from '../../../operators/api.ts';
import type {
  ColumnChunk,
  ColumnDictionary,
  VectorCells,
  ZoneMap,
} from '../../kernel/rows/open-tile.ts';
import { NO_BYTES, NO_DOUBLES, NO_INTS } from '../../kernel/rows/vector.ts';
import { HEADER, HEADER_BYTES, PLAIN_WIDTH, VALIDITY_BYTES } from './packed-format.ts';
import { WASM } from './widen-loops.generated.ts';

type Loop = (from: number, to: number, end: number, ...frame: readonly number[]) => void;
type Loops = WasmExports &
  Record<`widen${1 | 2 | 4}` | 'toIntegers' | 'toWholeDoubles' | 'toDoubles', Loop>;

/**
 * The WebAssembly memory has three regions: NARROW for a vector's packed distances, WIDE for its
 * 32-bit values, and WIDEST for its 64-bit values.
 */
const REGION_BYTES = 8 * CHUNK_ROWS_MAX + 256;
const [NARROW, WIDE, WIDEST] = [0, REGION_BYTES, 2 * REGION_BYTES];

/** Unpacks vectors with the SIMD loops of widen-loops.wat. Each thread has one instance. */
class Widener {
  readonly #loops = instantiate<Loops>(WASM);
  readonly #ints = new Int32Array(this.#loops.memory.buffer);

  /**
   * Unpacks the values of a vector, without its NULLs. `header` and `first` are the indexes in
   * `slab` of its header and its first value. The result is valid until the next call.
   */
  widen(kind: CellKind, slab: Int32Array, header: number, first: number): Int32Array {
    const loops = this.#loops;
    const count = slab[header + HEADER.values]!;
    const width = slab[header + HEADER.width]!;
    const stored = slab.subarray(first, first + ((count * width + 3) >> 2));
    if (width === PLAIN_WIDTH) return stored;
    const low = slab[header + HEADER.baseLow]!;
    // The base of an integer has 64 bits, and is added by toIntegers() after scaling.
    const base = kind === 'integer' ? 0 : low;
    const end = WIDE + 4 * count;
    this.#ints.set(stored, NARROW);
    if (width === 0) this.#ints.fill(base, WIDE / 4, end / 4);
    else if (width === 1) loops.widen1(NARROW, WIDE, end, base);
    else if (width === 2) loops.widen2(NARROW, WIDE, end, base);
    else loops.widen4(NARROW, WIDE, end, base);
    if (kind === 'code' || kind === 'boolean') return this.#ints.subarray(WIDE / 4, end / 4);
    const scale = slab[header + HEADER.scale]!;
    const last = WIDEST + 8 * count;
    if (kind === 'double' && scale === 1) loops.toWholeDoubles(WIDE, WIDEST, last);
    else if (kind === 'double') loops.toDoubles(WIDE, WIDEST, last, scale);
    else loops.toIntegers(WIDE, WIDEST, last, scale, low, slab[header + HEADER.baseHigh]!);
    return this.#ints.subarray(WIDEST / 4, last / 4);
  }
}

let widener: Widener | undefined;

export class PackedChunk implements ColumnChunk {
  readonly dictionary: ColumnDictionary;
  readonly #kind: CellKind;
  /**
   * The slab (a piece of shared memory) that holds the chunk. `#start` is its byte offset there.
   */
  #slab = { ints: NO_INTS, doubles: NO_DOUBLES, bytes: NO_BYTES };
  #start = 0;
  #rows = 0;
  /** The cells of the vector that begins at row #widened. */
  readonly #doubles = new Float64Array(CHUNK_ROWS_MAX);
  readonly #ints = new Int32Array(this.#doubles.buffer);
  readonly #bytes: Uint8Array;
  #widened = -1;
  readonly #zone = { bounds: new Float64Array(2), nulls: 'some' as ZoneMap['nulls'] };

  constructor(kind: CellKind, dictionary: ColumnDictionary) {
    this.#kind = kind;
    this.#bytes = kind === 'boolean' ? new Uint8Array(CHUNK_ROWS_MAX) : NO_BYTES;
    this.dictionary = dictionary;
  }

  /** Moves to the chunk of another row group. */
  moveTo(slabs: Slabs, address: number, rows: number): void {
    const slab = slabOf(address);
    this.#slab = { ints: slabs.i32[slab]!, doubles: slabs.f64[slab]!, bytes: slabs.u8[slab]! };
    this.#start = byteOf(address);
    this.#rows = rows;
    this.#widened = -1;
  }

  /** Returns the minimum and maximum of the vector that begins at row `first`, from its header. */
  zoneOf(first: number): ZoneMap {
    const header = this.#headerOf(first);
    const zone = this.#zone;
    zone.bounds[0] = this.#slab.doubles[header >> 1]!;
    zone.bounds[1] = this.#slab.doubles[(header >> 1) + 1]!;
    zone.nulls = this.#nullsOf(first, header);
    return zone;
  }

  /** Points `cells` at the vector that begins at row `first`. Returns false if it is all NULL. */
  locate(first: number, cells: VectorCells): boolean {
    const header = this.#headerOf(first);
    const nulls = this.#nullsOf(first, header);
    if (nulls === 'all') return false;
    const { ints, doubles, bytes } = this.#slab;
    const offset = this.#start + ints[header + HEADER.offset]!;
    const width = ints[header + HEADER.width];
    const isBoolean = this.#kind === 'boolean';
    const isInPlace = nulls === 'none' && width === (isBoolean ? 1 : PLAIN_WIDTH);
    if (!isInPlace && first !== this.#widened) {
      this.#widen(header, offset >> 2, nulls === 'some');
      this.#widened = first;
    }
    cells.ints = isInPlace ? ints : this.#ints;
    cells.doubles = isInPlace ? doubles : this.#doubles;
    cells.bytes = isInPlace ? bytes : this.#bytes;
    cells.base = isInPlace ? offset >> (isBoolean ? 0 : 3) : 0;
    cells.bits = nulls === 'some' ? bytes : undefined;
    cells.firstBit = offset << 3;
    return true;
  }

  #headerOf(first: number): number {
    return (this.#start + (first / CHUNK_ROWS_MAX) * HEADER_BYTES) >> 2;
  }

  #nullsOf(first: number, header: number): ZoneMap['nulls'] {
    const values = this.#slab.ints[header + HEADER.values]!;
    if (values === 0) return 'all';
    return values < Math.min(CHUNK_ROWS_MAX, this.#rows - first) ? 'some' : 'none';
  }

  #widen(header: number, at: number, hasNulls: boolean): void {
    widener ??= new Widener();
    const { ints } = this.#slab;
    const values = widener.widen(this.#kind, ints, header, hasNulls ? at + VALIDITY_BYTES / 4 : at);
    if (hasNulls) this.#spread(values, at);
    else this.#ints.set(values);
    if (this.#kind === 'boolean') this.#bytes.set(this.#ints.subarray(0, CHUNK_ROWS_MAX));
  }

  /** Moves the values to the rows whose validity bits are set. Other rows keep an earlier value. */
  #spread(values: Int32Array, firstWord: number): void {
    const [slab, out] = [this.#slab.ints, this.#ints];
    const isWide = this.#kind === 'double' || this.#kind === 'integer';
    for (let word = 0, at = 0; at < values.length; word++) {
      for (let bits = slab[firstWord + word]!; bits !== 0 && at < values.length;) {
        // The row of the lowest bit that is set.
        const row = (word << 5) | (31 - Math.clz32(bits & -bits));
        if (isWide) {
          out[row << 1] = values[at++]!;
          out[(row << 1) | 1] = values[at++]!;
        } else out[row] = values[at++]!;
        bits &= bits - 1;
      }
    }
  }
}
