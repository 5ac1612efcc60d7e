/**
 * Lazily decodes the strings of a varchar vector. Each string has a 16-byte cell:
 *
 *   0..4 length │ 4..16 bytes of the text, zero padded           length ≤ 12
 *   0..4 length │ 4..8 first bytes │ 8..16 pointer to all bytes  longer
 *
 * Following a pointer requires a call into the binding. DuckDB usually stores a chunk's long
 * strings contiguously, so all are fetched on first use, with one call per contiguous run. Recently
 * decoded strings are cached, which helps with repeated dimension values.
 *
 * This file also writes inline strings. Longer ones need memory that DuckDB owns.
 */
import duckdb from '@duckdb/node-bindings';
import { type TextAccess, Validity } from '../base/rows/vector-view.ts';

/**
 * DuckDB aligns strings to 8 bytes. Strings with a smaller gap are in the same allocation, because
 * separate allocations are further apart, so the gap is safe to read.
 */
const GAP_MAX = 7;
/** Size of the direct-mapped cache of decoded strings, which is indexed by a hash of the cell. */
const SLOTS = 256;
/** A slot stores a 16-bit row number. Higher rows, which occur in lists, are not cached. */
const ROWS_MAX = 0xffff;

export class TextView extends Validity implements TextAccess {
  readonly kind = 'varchar';
  /** Never read. It keeps the memory of long strings alive. */
  readonly owner: object;
  readonly #data: ArrayBuffer;
  readonly #cells: Int32Array;
  readonly #inline: Buffer;
  #long: LongTexts | undefined;
  /** For each slot, the row whose text it has, counted from 1. */
  readonly #slotRows = new Uint16Array(SLOTS);
  readonly #slotTexts: string[] = [];

  constructor(base: Validity, data: ArrayBuffer, owner: object) {
    super(base.rows, base.bits);
    this.owner = owner;
    this.#data = data;
    this.#cells = new Int32Array(data);
    this.#inline = Buffer.from(data);
  }

  text(row: number): string {
    if (this.isNull(row)) return '';
    const slot = this.#slotOf(row);
    const cachedRow = this.#slotRows[slot]! - 1;
    if (cachedRow >= 0 && this.#same(row, cachedRow)) return this.#slotTexts[slot]!;
    const length = this.#cells[4 * row]!;
    const isInline = length <= INLINE_BYTES_MAX;
    const bytes = isInline ? this.#inline : this.#longTexts().bytes;
    const start = isInline ? row * TEXT_CELL_BYTES + 4 : this.#longTexts().starts[row]!;
    const text = bytes.toString('utf8', start, start + length);
    if (row < ROWS_MAX) {
      this.#slotRows[slot] = row + 1;
      this.#slotTexts[slot] = text;
    }
    return text;
  }

  /** Equal strings map to the same slot if they are inline or have the same address. */
  #slotOf(row: number): number {
    const cells = this.#cells;
    const i = 4 * row;
    const mixed = cells[i + 1]! ^ Math.imul(cells[i + 2]!, 31) ^ Math.imul(cells[i + 3]!, 961);
    return ((Math.imul(mixed, 0x9e3779b1) >>> 24) + cells[i]!) % SLOTS;
  }

  #same(a: number, b: number): boolean {
    const cells = this.#cells;
    const i = 4 * a;
    const j = 4 * b;
    if (cells[i] !== cells[j] || cells[i + 1] !== cells[j + 1]) return false;
    if (cells[i + 2] === cells[j + 2] && cells[i + 3] === cells[j + 3]) return true;
    const length = cells[i]!;
    if (length <= INLINE_BYTES_MAX) return false;
    const { bytes, starts } = this.#longTexts();
    const from = starts[a]!;
    const other = starts[b]!;
    // Host names usually differ at the end, so compare backwards.
    for (let k = length - 1; k >= 0; k--) if (bytes[from + k] !== bytes[other + k]) return false;
    return true;
  }

  #longTexts(): LongTexts {
    this.#long ??= fetchLongTexts(this, this.#data, this.#cells);
    return this.#long;
  }
}

interface LongTexts {
  readonly bytes: Buffer;
  /**
   * Where the text of each row begins in `bytes`. Rows without a long text have no valid number.
   */
  readonly starts: Int32Array;
}

/** Reads all long strings, with one call per contiguous run. */
function fetchLongTexts(validity: Validity, data: ArrayBuffer, cells: Int32Array): LongTexts {
  const starts = new Int32Array(validity.rows);
  const byAddress = new Map<number, number>();
  const runs: Uint8Array[] = [];
  let total = 0;
  let runRow = -1;
  let runAddress = 0;
  let runBytes = 0;
  const endRun = (): void => {
    if (runRow < 0) return;
    runs.push(duckdb.get_data_from_pointer(data, TEXT_CELL_BYTES * runRow + 8, runBytes));
    total += runBytes;
  };
  for (let row = 0; row < validity.rows; row++) {
    const length = cells[4 * row]!;
    if (length <= INLINE_BYTES_MAX || validity.isNull(row)) continue;
    // Pointers have 48 bits, which a number holds exactly.
    const address = (cells[4 * row + 2]! >>> 0) + cells[4 * row + 3]! * 2 ** 32;
    const gap = address - (runAddress + runBytes);
    if (runRow >= 0 && gap >= 0 && gap <= GAP_MAX) {
      starts[row] = total + runBytes + gap;
      runBytes += gap + length;
      byAddress.set(address, row);
      continue;
    }
    const before = byAddress.get(address);
    if (before !== undefined && cells[4 * before]! >= length) {
      starts[row] = starts[before]!;
      continue;
    }
    endRun();
    runRow = row;
    runAddress = address;
    runBytes = length;
    starts[row] = total;
    byAddress.set(address, row);
  }
  endRun();
  return { bytes: toBuffer(runs), starts };
}

function toBuffer(runs: readonly Uint8Array[]): Buffer {
  const [only] = runs;
  if (only === undefined || runs.length > 1) return Buffer.concat(runs);
  return Buffer.from(only.buffer, only.byteOffset, only.byteLength);
}

/** Maximum length of an inline string, in UTF-8 bytes. */
export const INLINE_BYTES_MAX = 12;
export const TEXT_CELL_BYTES = 16;

const encoder = new TextEncoder();
const scratch = new Uint8Array(3 * (INLINE_BYTES_MAX + 1));

/** String cells, viewed as bytes and as 32-bit integers. */
export interface TextCells {
  readonly bytes: Uint8Array;
  readonly cells32: Int32Array;
}

/**
 * Writes `text` into the cell of `row`. If it does not fit, leaves the cell empty and returns
 * false.
 */
export function writeInline(cells: TextCells, row: number, text: string): boolean {
  clearCell(cells.cells32, row);
  const length = text.length;
  if (length > INLINE_BYTES_MAX) return false;
  const start = row * TEXT_CELL_BYTES + 4;
  for (let i = 0; i < length; i++) {
    const code = text.charCodeAt(i);
    if (code > 0x7f) return writeEncoded(cells, row, text);
    cells.bytes[start + i] = code;
  }
  cells.cells32[4 * row] = length;
  return true;
}

function clearCell(cells32: Int32Array, row: number): void {
  const cell = 4 * row;
  cells32[cell] = 0;
  cells32[cell + 1] = 0;
  cells32[cell + 2] = 0;
  cells32[cell + 3] = 0;
}

function writeEncoded(cells: TextCells, row: number, text: string): boolean {
  clearCell(cells.cells32, row);
  const { written } = encoder.encodeInto(text, scratch);
  if (written > INLINE_BYTES_MAX) return false;
  const start = row * TEXT_CELL_BYTES + 4;
  for (let i = 0; i < written; i++) cells.bytes[start + i] = scratch[i]!;
  cells.cells32[4 * row] = written;
  return true;
}
