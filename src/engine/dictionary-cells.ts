/**
 * Converts the strings of dictionaries to DuckDB's 16-byte cells (text-view.ts), for one column.
 *
 *     up to 12 bytes ─► inlined in the cell
 *     longer ─────────► appended to one buffer; the cell has the offset in place of a pointer
 *
 * moveTo() passes that buffer to the vector as a single string, and adds its address to the
 * offsets. The vector therefore owns all its strings, at the cost of two calls into the binding.
 *
 * A hash table has the cells of recent codes, so a repeated string is copied only once.
 */
import duckdb from '@duckdb/node-bindings';
import { assert } from '../base/assert.ts';
import type { Utf8Span } from '../base/bytes/utf8-span.ts';
import type { ScanDictionary } from './scan-source.ts';
import { INLINE_BYTES_MAX, TEXT_CELL_BYTES } from './text-view.ts';

/** A slot of the hash table has the four integers of a cell, its code, and its epoch. */
const SLOT_INTS = 6;
const CODE = 4;
const EPOCH = 5;
const SLOTS_MIN = 32;
/** Copying fewer bytes than this is faster in a loop than through a view. */
const LOOP_BYTES_MAX = 64;
const NO_BYTES = Buffer.alloc(0);

export class DictionaryCells {
  /** The hash table. find() may replace the array. */
  slots = new Int32Array(0);
  #slotBytes = new Uint8Array(0);
  #slotCount = 0;
  #slotsMax = SLOTS_MIN;
  #shift = 0;
  /** Slots of other epochs are free, so the table is emptied in constant time. */
  #epoch = 1;
  #used = 0;
  #dictionary: ScanDictionary | undefined;
  /** The long strings of the current vector, without gaps. */
  #heap: Buffer = NO_BYTES;
  #heapBytes = 0;

  constructor() {
    this.#allocate(SLOTS_MIN);
  }

  /** Starts a vector of at most `rows` rows. Cells with offsets into the last one are dropped. */
  begin(rows: number): void {
    // The table is at most half full, so it can grow to hold a string for each row.
    this.#slotsMax = 2 * rows;
    if (this.#heapBytes > 0) this.#clear();
    this.#heapBytes = 0;
  }

  /** Selects the dictionary that the codes of find() refer to. */
  use(dictionary: ScanDictionary): void {
    if (dictionary === this.#dictionary) return;
    this.#dictionary = dictionary;
    this.#clear();
  }

  /** Returns the index of the code's cell in `slots`, which is valid until the next call. */
  find(code: number): number {
    const { slots } = this;
    let at = (Math.imul(code, 0x9e3779b1) >>> this.#shift) * SLOT_INTS;
    while (slots[at + EPOCH] === this.#epoch) {
      if (slots[at + CODE] === code) return at;
      at += SLOT_INTS;
      if (at === slots.length) at = 0;
    }
    return this.#add(code, at);
  }

  /** Passes the long strings to the vector, and turns the offsets in `cells` into pointers. */
  moveTo(vector: duckdb.Vector, cells: Int32Array, rows: number): void {
    const bytes = this.#heapBytes;
    if (bytes === 0 || rows === 0) return;
    // The caller overwrites the first cell, but the vector keeps the memory until it is reset.
    duckdb.vector_assign_string_element_len(vector, 0, this.#heap.subarray(0, bytes));
    const written = duckdb.vector_get_data(vector, TEXT_CELL_BYTES);
    const cell = new DataView(written.buffer, written.byteOffset, TEXT_CELL_BYTES);
    // DuckDB stores NULL instead of invalid UTF-8.
    assert(cell.getUint32(0, true) === bytes, 'the strings of a dictionary are valid UTF-8');
    const low = cell.getUint32(8, true);
    const high = cell.getInt32(12, true);
    for (let at = 0; at < 4 * rows; at += 4) {
      if (cells[at]! <= INLINE_BYTES_MAX) continue;
      const sum = low + cells[at + 2]!;
      cells[at + 2] = sum;
      cells[at + 3] = sum > 0xffff_ffff ? high + 1 : high;
    }
  }

  #add(code: number, at: number): number {
    if (2 * this.#used >= this.#slotCount) {
      if (this.#slotCount < this.#slotsMax) this.#allocate(2 * this.#slotCount);
      this.#clear();
      return this.find(code);
    }
    const dictionary = this.#dictionary!;
    this.#write(at, dictionary.utf8?.(code) ?? encode(dictionary.text(code)));
    this.slots[at + CODE] = code;
    this.slots[at + EPOCH] = this.#epoch;
    this.#used += 1;
    return at;
  }

  #write(at: number, { bytes, from, length }: Utf8Span): void {
    const { slots } = this;
    const slotBytes = this.#slotBytes;
    slots[at] = length;
    slots[at + 1] = 0;
    slots[at + 2] = 0;
    slots[at + 3] = 0;
    const inlined = length <= INLINE_BYTES_MAX ? length : 4;
    for (let i = 0; i < inlined; i++) slotBytes[4 * at + 4 + i] = bytes[from + i]!;
    if (length <= INLINE_BYTES_MAX) return;
    const offset = this.#heapBytes;
    if (offset + length > this.#heap.length) {
      const larger = Buffer.allocUnsafeSlow(Math.ceil(1.5 * (offset + length)));
      this.#heap.copy(larger, 0, 0, offset);
      this.#heap = larger;
    }
    const heap = this.#heap;
    if (length > LOOP_BYTES_MAX) heap.set(bytes.subarray(from, from + length), offset);
    else for (let i = 0; i < length; i++) heap[offset + i] = bytes[from + i]!;
    slots[at + 2] = offset;
    this.#heapBytes = offset + length;
  }

  #clear(): void {
    this.#epoch += 1;
    this.#used = 0;
  }

  /** `slotCount` is a power of two. */
  #allocate(slotCount: number): void {
    this.slots = new Int32Array(slotCount * SLOT_INTS);
    this.#slotBytes = new Uint8Array(this.slots.buffer);
    this.#slotCount = slotCount;
    this.#shift = Math.clz32(slotCount) + 1;
  }
}

const SCRATCH_CHARS = 2048;
const encoder = new TextEncoder();
const scratch = { bytes: new Uint8Array(3 * SCRATCH_CHARS), from: 0, length: 0 };

/** Returns the UTF-8 of a string, which is valid until the next call. */
function encode(text: string): Utf8Span {
  if (text.length > SCRATCH_CHARS) {
    const bytes = encoder.encode(text);
    return { bytes, from: 0, length: bytes.length };
  }
  const { bytes } = scratch;
  let ascii = 0;
  if (text.length <= LOOP_BYTES_MAX) {
    for (; ascii < text.length && text.charCodeAt(ascii) < 0x80; ascii++) {
      bytes[ascii] = text.charCodeAt(ascii);
    }
  }
  scratch.length = ascii === text.length ? ascii : encoder.encodeInto(text, bytes).written;
  return scratch;
}
