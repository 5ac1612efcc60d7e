/**
 * Writes vectors as Arrow record batches, directly into the memory of a page. Numbers and times
 * have the same layout in both, so they are copied in bulk.
 *
 *     header │ validity, values │ validity, offsets, bytes │ …       buffers are padded to 8 bytes
 *
 * Invariant: every byte of a batch is written. Neither reused memory nor the arbitrary cells of
 * NULL rows reach the client.
 */
import { type VectorView, type ViewOf, viewOf } from '../../../../engine/api.ts';
import type { SqlType } from '../../../analyse/types.ts';
import { itemType } from '../encoder.ts';
import { batchHeader } from './messages.ts';

/** Rows of a vector: each range is a start and an exclusive end. */
interface Selection {
  readonly ranges: readonly number[];
  readonly rows: number;
}

/** Abandons a batch that exceeds its limit. */
const OVERFLOW = new RangeError('the record batch is too large');
/** Up to this length, a loop copies a string faster than a call into Node.js. */
const SHORT_TEXT_MAX = 32;
const ASCII_MAX = 0x7f;
const UTF8_BYTES_PER_CHAR_MAX = 3;

export class BatchWriter {
  bytes: Buffer<ArrayBuffer>;
  at = 0;
  readonly #types: readonly SqlType[];
  readonly #headerBytes: number;
  #limit = 0;
  #body = 0;
  #nodes: number[] = [];
  #buffers: number[] = [];

  /** `memory` must begin at the start of its ArrayBuffer. It is replaced if it is too small. */
  constructor(types: readonly SqlType[], memory: Buffer<ArrayBuffer>) {
    this.#types = types;
    this.bytes = memory;
    const counts = types.flatMap(bufferCounts);
    const nodes = counts.flatMap(() => [0, 0]);
    const buffers = counts.flatMap((count) => Array<number>(2 * count).fill(0));
    this.#headerBytes = batchHeader({ rows: 0, nodes, buffers, bodyBytes: 0 }).length;
  }

  /** Appends one batch. Returns false, and appends nothing, if it might end beyond `limit`. */
  write(vectors: readonly VectorView[], from: number, until: number, limit: number): boolean {
    const start = this.at;
    const rows = until - from;
    this.#limit = limit;
    this.#nodes = [];
    this.#buffers = [];
    try {
      this.#reserve(this.#headerBytes);
      this.at += this.#headerBytes;
      this.#body = this.at;
      const selection = { ranges: [from, until], rows };
      for (const [at, type] of this.#types.entries()) this.#column(vectors[at]!, type, selection);
    } catch (error) {
      if (error !== OVERFLOW) throw error;
      this.at = start;
      return false;
    }
    const bodyBytes = this.at - this.#body;
    const header = batchHeader({ rows, nodes: this.#nodes, buffers: this.#buffers, bodyBytes });
    this.bytes.set(header, start);
    return true;
  }

  #column(view: VectorView, type: SqlType, selection: Selection): void {
    if (type.kind === 'unknown') {
      this.#nodes.push(selection.rows, selection.rows);
      return;
    }
    const hasNulls = this.#validity(view, selection);
    switch (view.kind) {
      case 'boolean': {
        const start = this.at;
        this.#bitmap(selection, (row) => view.bytes[row] !== 0 && !view.isNull(row));
        this.#endBuffer(start);
        return;
      }
      case 'varchar':
        this.#texts(view, selection);
        return;
      case 'list':
        this.#column(view.child, itemType(type, 0), this.#listOffsets(view, selection));
        return;
      case 'struct':
        for (const [at, field] of view.fields.entries()) {
          this.#column(field, itemType(type, at), selection);
        }
        return;
      default:
        this.#cells(cellsOf(view, type), selection, hasNulls ? view : undefined);
    }
  }

  /** Returns whether any row is NULL. If none is, the buffer is empty. */
  #validity(view: VectorView, selection: Selection): boolean {
    const start = this.at;
    const { rows } = selection;
    const valid = view.allValid ? rows : this.#bitmap(selection, (row) => !view.isNull(row));
    if (valid === rows) this.at = start;
    this.#endBuffer(start);
    this.#nodes.push(rows, rows - valid);
    return valid < rows;
  }

  /** Returns the number of bits that are set. */
  #bitmap({ ranges, rows }: Selection, isSet: (row: number) => boolean): number {
    const length = Math.ceil(rows / 8);
    this.#reserve(length);
    const { bytes, at } = this;
    bytes.fill(0, at, at + length);
    let bit = 0;
    let count = 0;
    for (let i = 0; i < ranges.length; i += 2) {
      for (let row = ranges[i]!, until = ranges[i + 1]!; row < until; row++, bit++) {
        if (!isSet(row)) continue;
        bytes[at + (bit >> 3)]! |= 1 << (bit & 7);
        count += 1;
      }
    }
    this.at += length;
    return count;
  }

  #cells(cells: Cells, { ranges, rows }: Selection, nulls: VectorView | undefined): void {
    const width = cells.BYTES_PER_ELEMENT / 4;
    const source = new Int32Array(cells.buffer, cells.byteOffset, cells.length * width);
    const start = this.at;
    this.#reserve(rows * width * 4);
    const target = new Int32Array(this.bytes.buffer, start, rows * width);
    let at = 0;
    for (let i = 0; i < ranges.length; i += 2) {
      const from = ranges[i]!;
      const until = ranges[i + 1]!;
      target.set(source.subarray(from * width, until * width), at);
      for (let row = from; nulls !== undefined && row < until; row++) {
        if (!nulls.isNull(row)) continue;
        const cell = at + (row - from) * width;
        target[cell] = 0;
        target[cell + width - 1] = 0;
      }
      at += (until - from) * width;
    }
    this.at += at * 4;
    this.#endBuffer(start);
  }

  /** Writes the offsets of lists, and returns the rows of the child that they contain. */
  #listOffsets(list: ViewOf<'list'>, { ranges, rows }: Selection): Selection {
    const offsets = this.#offsets(rows);
    const elements: number[] = [];
    let at = 0;
    let total = 0;
    for (let i = 0; i < ranges.length; i += 2) {
      for (let row = ranges[i]!; row < ranges[i + 1]!; row++) {
        const length = list.isNull(row) ? 0 : list.length(row);
        total += length;
        offsets[++at] = total;
        if (length === 0) continue;
        const first = list.offset(row);
        if (elements.at(-1) === first) elements[elements.length - 1] = first + length;
        else elements.push(first, first + length);
      }
    }
    // Elements of the type unknown take no memory, but their number must fit in an offset.
    if (total > this.#limit) throw OVERFLOW;
    return { ranges: elements, rows: total };
  }

  /** The rows of a series are adjacent, so each run of equal strings is encoded only once. */
  #texts(view: ViewOf<'varchar'>, { ranges, rows }: Selection): void {
    const offsetsAt = this.at;
    let offsets = this.#offsets(rows);
    const start = this.at;
    const { allValid } = view;
    let memory = this.bytes;
    let at = 0;
    for (let i = 0; i < ranges.length; i += 2) {
      const until = ranges[i + 1]!;
      for (let row = ranges[i]!; row < until;) {
        const first = row;
        const text = allValid || !view.isNull(row) ? view.text(row) : '';
        do row += 1;
        while (row < until && (allValid || !view.isNull(row) ? view.text(row) : '') === text);
        let end = this.at - start;
        const length = this.#repeat(text, row - first);
        if (memory !== this.bytes) {
          memory = this.bytes;
          offsets = new Int32Array(memory.buffer, offsetsAt, rows + 1);
        }
        for (let each = first; each < row; each++) {
          end += length;
          offsets[++at] = end;
        }
      }
    }
    this.#endBuffer(start);
  }

  /** Writes a string `count` times, and returns its length in bytes. */
  #repeat(text: string, count: number): number {
    const start = this.at;
    const length = this.#text(text);
    const total = length * count;
    if (count > 1) this.#reserve(total);
    const { bytes } = this;
    if (total <= 2 * SHORT_TEXT_MAX) {
      for (let i = length; i < total; i++) bytes[start + i] = bytes[start + i - length]!;
    } else {
      for (let done = length; done < total; done *= 2) {
        bytes.copyWithin(start + done, start, start + Math.min(done, total - done));
      }
    }
    this.at = start + total;
    return length;
  }

  /** Encodes a string at the current position without advancing it, and returns its length. */
  #text(text: string): number {
    const isShort = text.length <= SHORT_TEXT_MAX;
    this.#reserve(isShort ? text.length * UTF8_BYTES_PER_CHAR_MAX : Buffer.byteLength(text));
    const { bytes, at } = this;
    if (!isShort) return bytes.write(text, at);
    for (let i = 0; i < text.length; i++) {
      const code = text.charCodeAt(i);
      if (code > ASCII_MAX) return bytes.write(text, at);
      bytes[at + i] = code;
    }
    return text.length;
  }

  /** Adds a buffer of offsets, of which the caller writes all but the first. */
  #offsets(rows: number): Int32Array {
    const start = this.at;
    this.#reserve((rows + 1) * 4);
    this.at += (rows + 1) * 4;
    this.#endBuffer(start);
    const offsets = new Int32Array(this.bytes.buffer, start, rows + 1);
    offsets[0] = 0;
    return offsets;
  }

  #endBuffer(start: number): void {
    this.#buffers.push(start - this.#body, this.at - start);
    while (this.at % 8 !== 0) this.bytes[this.at++] = 0;
  }

  /** Makes space for this many bytes and the padding after them. */
  #reserve(count: number): void {
    const end = this.at + count + 8;
    if (end > this.#limit) throw OVERFLOW;
    if (end <= this.bytes.length) return;
    const grown = Buffer.allocUnsafeSlow(Math.max(end, this.bytes.length * 2));
    grown.set(this.bytes);
    this.bytes = grown;
  }
}

type Cells = Int32Array | BigInt64Array | Float64Array;

/** Throws if the vector does not have the width that the schema declares for the type. */
function cellsOf(view: VectorView, { kind }: SqlType): Cells {
  if (kind === 'double') return viewOf(view, 'double').doubles;
  const isNarrow = kind === 'integer' || kind === 'date' || kind === 'interval-year-month';
  return isNarrow ? viewOf(view, 'integer').ints : viewOf(view, 'bigint').bigints;
}

/** Returns the number of buffers of a column, and of each column that is nested in it. */
function bufferCounts(type: SqlType): readonly number[] {
  switch (type.kind) {
    case 'unknown':
      return [0];
    case 'varchar':
      return [3];
    case 'array':
    case 'timeseries':
      return [2, ...bufferCounts(itemType(type, 0))];
    case 'row':
      return [1, ...type.fields.flatMap((field) => bufferCounts(field.type))];
    default:
      return [2];
  }
}
