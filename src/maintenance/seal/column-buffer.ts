/** The values of one column for a range of output rows, and the reusable memory that holds them. */

import { assert } from '../../base/assert.ts';
import type { TextRuns } from '../../codecs/parquet/api.ts';
import type {
  ColumnType,
  ScanColumn,
  ScanDictionary,
  VectorValue,
  VectorView,
} from '../../engine/api.ts';
import type { BloomFilter, ColumnContent } from '../../magnetic/api.ts';
import { halvesOf } from '../../memory/api.ts';
import { StringPool } from './string-pool.ts';

/** The size of the direct-mapped table of the strings that have been copied; a power of two. */
const COPIED_SLOTS = 1024;
const COPIED_INDEXES = new Int32Array(COPIED_SLOTS);
const COPIED_CELLS = new Int32Array(COPIED_SLOTS);

/** Thrown when the strings of a column need too much memory. The caller retries with fewer rows. */
export class SliceTooLarge extends Error {
  override readonly name = 'SliceTooLarge';
}

/** Memory for column buffers, all of which are freed together. */
export class Workspace {
  readonly strings = new StringPool();
  #memory = new ArrayBuffer(0);
  #offset = 0;
  #takenBytes = 0;

  get usedBytes(): number {
    return this.#takenBytes + this.strings.usedBytes;
  }

  clear(): void {
    this.#offset = 0;
    this.#takenBytes = 0;
    this.strings.clear();
  }

  /** Frees the cells of the newest buffer. */
  giveBack({ hasValue, cells }: ColumnBuffer): void {
    for (const { buffer, byteOffset, byteLength } of [cells, hasValue]) {
      this.#takenBytes -= alignedLength(byteLength);
      if (buffer === this.#memory) this.#offset = byteOffset;
    }
  }

  takeIntegers(length: number): Int32Array {
    const { buffer, byteOffset } = this.take(4 * length);
    return new Int32Array(buffer, byteOffset, length);
  }

  /** Returns bytes with arbitrary contents, aligned for any type. */
  take(length: number): Uint8Array {
    const aligned = alignedLength(length);
    this.#takenBytes += aligned;
    if (this.#offset + aligned > this.#memory.byteLength) {
      // Earlier buffers keep the old memory. The new one can hold them too after clear().
      this.#memory = new ArrayBuffer(Math.max(this.#takenBytes, 2 * this.#memory.byteLength));
      this.#offset = 0;
    }
    this.#offset += aligned;
    return new Uint8Array(this.#memory, this.#offset - aligned, length);
  }
}

/** The large arrays of a job. A thread that runs many jobs in a row reuses them. */
export interface JobMemory {
  /** Holds the columns that are being encoded. */
  readonly columns: Workspace;
  /** Holds the sorted rows of a load. */
  readonly rows: Workspace;
}

export function newJobMemory(): JobMemory {
  return { columns: new Workspace(), rows: new Workspace() };
}

function alignedLength(bytes: number): number {
  return Math.ceil(bytes / 8) * 8;
}

/** Row `positions[i] - firstPosition` of some values goes to row `targets[i] - firstTarget` of a buffer. */
export interface RowMoves {
  readonly positions: Int32Array;
  readonly firstPosition: number;
  readonly targets: Int32Array;
  readonly firstTarget: number;
}

export class ColumnBuffer {
  readonly type: ColumnType;
  readonly rows: number;
  /** For each row, 1 if it is not NULL. */
  readonly hasValue: Uint8Array;
  /** Numbers take two cells each. A boolean is 0 or 1, and a string is its code. */
  readonly cells: Int32Array;
  readonly #strings: StringPool;
  /** Codes in `cells` count from this code of the pool. */
  readonly #firstCode: number;
  readonly #poolBytesMax: number;
  readonly #dictionary: ScanDictionary = {
    text: (code) => this.#strings.text(this.#firstCode + code),
    utf8: (code) => this.#strings.utf8(this.#firstCode + code),
  };

  /** Only the newest buffer of a workspace may be filled. All its rows are NULL at first. */
  constructor(
    workspace: Workspace,
    column: ColumnContent,
    { rows, stringBytesMax }: { readonly rows: number; readonly stringBytesMax: number },
  ) {
    this.type = physicalType(column);
    this.rows = rows;
    this.hasValue = workspace.take(rows).fill(0);
    this.cells = workspace.takeIntegers(this.isNumeric ? 2 * rows : rows);
    this.#strings = workspace.strings;
    this.#strings.forgetRecent();
    this.#firstCode = this.#strings.size;
    this.#poolBytesMax = this.#strings.usedBytes + stringBytesMax;
  }

  get isNumeric(): boolean {
    return this.type === 'double' || this.type === 'bigint';
  }

  /** Returns the cell for a string. Throws SliceTooLarge. */
  codeOf(text: string): number {
    return this.#cellOf(this.#strings.add(text));
  }

  #cellOf(code: number): number {
    if (this.#strings.usedBytes > this.#poolBytesMax) throw new SliceTooLarge();
    return code - this.#firstCode;
  }

  /** Returns the cell for a row of the vector that is being copied. */
  #copyString(values: Extract<VectorView, { kind: 'varchar' }>, row: number): number {
    const { encoded } = values;
    if (encoded === undefined) return this.codeOf(values.text(row));
    const index = encoded.indexes[row]!;
    const slot = index & (COPIED_SLOTS - 1);
    if (COPIED_INDEXES[slot] !== index) {
      COPIED_INDEXES[slot] = index;
      COPIED_CELLS[slot] = this.#cellOf(this.#strings.addUtf8(encoded.utf8(index)));
    }
    return COPIED_CELLS[slot]!;
  }

  /** Copies the values that are not NULL to their rows. Throws SliceTooLarge. */
  scatter(values: VectorView, moves: RowMoves): void {
    assert(values.kind === this.type, `a column of ${this.type} came as ${values.kind}`);
    const { cells, hasValue, rows } = this;
    const { positions, firstPosition, targets, firstTarget } = moves;
    const { allValid } = values;
    const halves = this.isNumeric ? halvesOf(values) : undefined;
    if (values.kind === 'varchar') COPIED_INDEXES.fill(-1);
    for (let move = 0; move < targets.length; move++) {
      const target = targets[move]! - firstTarget;
      const row = positions[move]! - firstPosition;
      if (target < 0 || target >= rows || (!allValid && values.isNull(row))) continue;
      hasValue[target] = 1;
      if (halves !== undefined) {
        cells[2 * target] = halves[2 * row]!;
        cells[2 * target + 1] = halves[2 * row + 1]!;
      } else if (values.kind === 'varchar') cells[target] = this.#copyString(values, row);
      else if (values.kind === 'boolean') cells[target] = values.bytes[row]!;
    }
  }

  /** Copies `count` values from row `first` on to consecutive rows. Throws SliceTooLarge. */
  copy(values: VectorView, first: number, target: number, count: number): void {
    assert(values.kind === this.type && values.allValid, 'whole values of the same type');
    const { cells } = this;
    this.hasValue.fill(1, target, target + count);
    if (values.kind === 'boolean') cells.set(values.bytes.subarray(first, first + count), target);
    else if (values.kind !== 'varchar')
      cells.set(halvesOf(values).subarray(2 * first, 2 * (first + count)), 2 * target);
    else {
      COPIED_INDEXES.fill(-1);
      if (values.encoded?.count === 1)
        cells.fill(this.#copyString(values, first), target, target + count);
      else
        for (let at = 0; at < count; at++)
          cells[target + at] = this.#copyString(values, first + at);
    }
  }

  /** Sets these rows to NULL. Targets outside of the buffer are ignored. */
  clear({ targets, firstTarget }: Pick<RowMoves, 'targets' | 'firstTarget'>): void {
    for (const target of targets) {
      if (target >= firstTarget && target - firstTarget < this.rows)
        this.hasValue[target - firstTarget] = 0;
    }
  }

  /** Returns a function that returns the value of a row. */
  reader(): (row: number) => VectorValue {
    const { buffer, byteOffset } = this.cells;
    const numbers = this.isNumeric
      ? new (this.type === 'double' ? Float64Array : BigInt64Array)(
          buffer as ArrayBuffer,
          byteOffset,
          this.rows,
        )
      : undefined;
    return (row) => {
      if (this.hasValue[row] === 0) return null;
      if (numbers !== undefined) return numbers[row]!;
      return this.type === 'boolean'
        ? this.cells[row] !== 0
        : this.#dictionary.text(this.cells[row]!);
    };
  }

  /** Returns the total length of the strings in these rows, however many of them are equal. */
  stringBytes(from: number, until: number): number {
    if (this.type !== 'varchar') return 0;
    let bytes = 0;
    for (let row = from, end = row; row < until; row = end) {
      end = this.#runEnd(row, until);
      if (this.hasValue[row] === 1)
        bytes += (end - row) * this.#strings.byteLength(this.#firstCode + this.cells[row]!);
    }
    return bytes;
  }

  /** Returns the number of runs of equal strings in these rows, ignoring NULLs. */
  stringRuns(from: number, until: number): number {
    const { cells, hasValue } = this;
    let runs = 0;
    for (let row = from, code = -1; row < until; row++) {
      if (hasValue[row] === 0 || cells[row] === code) continue;
      code = cells[row]!;
      runs++;
    }
    return runs;
  }

  /** Returns these rows as runs of a string or of NULL, unless there are more than `runsMax`. */
  textRuns(from: number, until: number, runsMax: number): TextRuns | undefined {
    const lengths: number[] = [];
    const codes: number[] = [];
    for (let row = from, end = row; row < until; row = end) {
      end = this.#runEnd(row, until);
      if (lengths.push(end - row) > runsMax) return undefined;
      codes.push(this.hasValue[row] === 1 ? this.cells[row]! : -1);
    }
    return { lengths, codes, text: this.#dictionary.text };
  }

  #runEnd(row: number, until: number): number {
    const { cells, hasValue } = this;
    const code = cells[row]!;
    let end = row + 1;
    if (hasValue[row] === 0) while (end < until && hasValue[end] === 0) end++;
    else while (end < until && cells[end] === code && hasValue[end] === 1) end++;
    return end;
  }

  /** Adds the strings or numbers of these rows to a filter. */
  addTo(filter: BloomFilter, from: number, until: number): void {
    const { cells, hasValue, isNumeric } = this;
    const strings = this.#strings;
    const bytes = isNumeric
      ? new DataView(cells.buffer, cells.byteOffset, cells.byteLength)
      : strings.view();
    for (let row = from; row < until; row++) {
      if (hasValue[row] === 0) continue;
      if (isNumeric) filter.add(bytes, 8 * row, 8 * row + 8);
      else {
        const code = this.#firstCode + cells[row]!;
        filter.add(bytes, strings.offsetOf(code), strings.offsetOf(code + 1));
      }
    }
  }

  /** Passes rows to the engine. */
  fill(out: ScanColumn, from: number, until: number): void {
    const { cells, hasValue } = this;
    if (this.type === 'varchar') {
      this.#fillStrings(out, from, until);
      return;
    }
    if (this.isNumeric) out.cells32.set(cells.subarray(2 * from, 2 * until));
    else out.bytes.set(cells.subarray(from, until));
    if (!hasValue.subarray(from, until).includes(0)) return;
    for (let row = from; row < until; row++) if (hasValue[row] === 0) out.setNull(row - from);
  }

  #fillStrings(out: ScanColumn, from: number, until: number): void {
    const { cells, hasValue } = this;
    // Dimensions are long runs of one string, or of NULL.
    for (let row = from, end = row; row < until; row = end) {
      end = this.#runEnd(row, until);
      out.fillText(
        this.#dictionary,
        hasValue[row] === 1 ? cells[row]! : -1,
        row - from,
        end - from,
      );
    }
  }
}

/** The type that the column has in relations, where timestamps are nanoseconds. */
export function physicalType(column: ColumnContent): ColumnType {
  if (column.kind === 'measure') return column.type === 'timestamp' ? 'bigint' : column.type;
  return column.kind === 'time' || column.kind === 'version' ? 'bigint' : 'varchar';
}
