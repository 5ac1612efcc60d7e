/** Reads the sorted rows of a load as an input of a seal job, and adds their hidden columns. */
import {
  ARRIVAL_COLUMN_ID,
  LOAD_COLUMN_ID,
  SOURCE_COLUMN_ID,
} from '../../../base/rows/hidden-columns.ts';
import type { StoredType } from '../../../base/types.ts';
import { bitmapOf } from '../../../codecs/columns/api.ts';
import { Validity, type VectorView } from '../../../engine/api.ts';
import type { ColumnContent, KeyColumn, SortKey } from '../../../magnetic/api.ts';
import type { RowSource, VisitBlock } from '../row-source.ts';
import type { AppendedRows, LoadInput } from './load-protocol.ts';
import { areSameValues, forEachEntry, placeOf, valueAt } from './series-keys.ts';
import type { SortedColumn, SortedRows } from './sorted-rows.ts';

/** The runs that have a value in one key column, in ascending order, and where these values are. */
interface KeyEntries {
  readonly runs: number[];
  readonly offsets: number[];
}

const NO_TEXTS = { texts: 0, utf8Of: () => new Uint8Array(0) };

/** A run may have several rows of one time. All but the first of them have to be excluded. */
export class LoadedSource implements RowSource {
  readonly runStarts: Int32Array;
  readonly isExcluded: Uint8Array;
  readonly #rows: SortedRows;
  readonly #input: LoadInput;
  readonly #sortFirst: SortKey;
  readonly #entries = new Map<number, KeyEntries>();

  constructor(rows: SortedRows, input: LoadInput, sortFirst: SortKey) {
    this.runStarts = rows.runStarts;
    this.isExcluded = new Uint8Array(rows.rows);
    this.#rows = rows;
    this.#input = input;
    this.#sortFirst = sortFirst;
    for (const [run, id] of rows.runSeries.entries()) {
      forEachEntry(input.series, id, (place, offset) => {
        const entries = this.#entries.get(place) ?? { runs: [], offsets: [] };
        if (entries.runs.push(run) === 1) this.#entries.set(place, entries);
        entries.offsets.push(offset);
      });
    }
  }

  /** Visits all rows as one block. */
  async read(column: ColumnContent, visit: VisitBlock): Promise<void> {
    const values = this.vectorOf(column);
    if (values !== undefined) visit(0, values);
  }

  /** Returns undefined if all values are NULL. The result is valid until the next call. */
  vectorOf(column: ColumnContent): VectorView | undefined {
    const sorted = this.#columnOf(column);
    return sorted && vectorOf(sorted, column.kind === 'measure' ? column.type : 'bigint');
  }

  async readKey(
    key: KeyColumn,
    runs: Int32Array,
    visit: (at: number, text: string) => void,
  ): Promise<void> {
    const { series } = this.#input;
    const own = this.#entries.get(placeOf(key, this.#sortFirst));
    let [entry, decodedAt, text] = [0, -1, ''];
    for (let at = 0; own !== undefined && at < runs.length && entry < own.runs.length; at++) {
      while (own.runs[entry]! < runs[at]!) entry++;
      if (own.runs[entry] !== runs[at]) continue;
      const offset = own.offsets[entry]!;
      if (decodedAt < 0 || !areSameValues(series, decodedAt, offset))
        text = valueAt(series, offset);
      decodedAt = offset;
      visit(at, text);
    }
  }

  #columnOf(column: ColumnContent): SortedColumn | undefined {
    const rows = this.#rows;
    if (column.kind === 'time') return { ...NO_TEXTS, cells: rows.times, hasValue: undefined };
    if (column.kind !== 'measure') return this.#versions();
    const { load } = this.#input;
    switch (column.columnId) {
      case LOAD_COLUMN_ID:
        return load === '' ? undefined : this.#texts([load]);
      case SOURCE_COLUMN_ID:
        return this.#sources();
      case ARRIVAL_COLUMN_ID:
        return this.#numbered(({ firstId, arrivalOffset, hasArrival }) =>
          hasArrival ? (position) => arrivalOffset + firstId + position : undefined,
        );
      default:
        return rows.column(column.columnId);
    }
  }

  /** An appended row has the complement of its id in place of a version. */
  #versions(): SortedColumn | undefined {
    if (this.#input.blocks[0]?.appended)
      return this.#numbered(
        ({ firstId }) =>
          (position) =>
            ~(firstId + position),
      );
    const cells = this.#rows.scratch;
    new BigInt64Array(cells.buffer, cells.byteOffset, cells.length / 2).fill(this.#input.version);
    return { ...NO_TEXTS, cells, hasValue: undefined };
  }

  /** Computes a number for each appended row from its position in its origin. */
  #numbered(
    formulaOf: (appended: AppendedRows) => ((position: bigint) => bigint) | undefined,
  ): SortedColumn {
    const cells = this.#rows.scratch;
    const numbers = new BigInt64Array(cells.buffer, cells.byteOffset, cells.length / 2);
    const hasValue = new Uint8Array(this.#rows.rows);
    for (const { block, positions } of this.#rows.blocks) {
      const formula = block.appended && formulaOf(block.appended);
      for (let row = 0; formula !== undefined && row < positions.length; row++) {
        if (positions[row]! < 0) continue;
        numbers[positions[row]!] = formula(BigInt(block.appended!.positions[row]!));
        hasValue[positions[row]!] = 1;
      }
    }
    return { ...NO_TEXTS, cells, hasValue };
  }

  #sources(): SortedColumn {
    const { blocks, rows } = this.#rows;
    const column = this.#texts(blocks.map(({ block }) => block.appended?.source ?? ''));
    const hasValue = new Uint8Array(rows);
    for (const [code, { block, positions }] of blocks.entries()) {
      for (const position of block.appended?.source ? positions : []) {
        if (position < 0) continue;
        column.cells[2 * position] = code;
        hasValue[position] = 1;
      }
    }
    return { ...column, hasValue };
  }

  /** Returns a column with this dictionary. Its codes have to be set if there are several strings. */
  #texts(texts: readonly string[]): SortedColumn {
    const encoded = texts.map((text) => Buffer.from(text));
    const cells = this.#rows.scratch;
    return { cells, hasValue: undefined, texts: texts.length, utf8Of: (code) => encoded[code]! };
  }
}

function vectorOf({ cells, hasValue, texts, utf8Of }: SortedColumn, type: StoredType): VectorView {
  const rows = cells.length / 2;
  const base = new Validity(rows, hasValue?.includes(0) ? bitmapOf(hasValue) : null);
  if (type === 'double')
    return Object.assign(base, {
      kind: type,
      doubles: new Float64Array(cells.buffer, cells.byteOffset, rows),
    });
  if (type === 'bigint' || type === 'timestamp') {
    const bigints = new BigInt64Array(cells.buffer, cells.byteOffset, cells.length / 2);
    return Object.assign(base, { kind: 'bigint' as const, bigints, cells32: cells });
  }
  const indexes = new Int32Array(rows);
  for (let row = 0; row < rows && texts !== 1; row++) indexes[row] = cells[2 * row]!;
  if (type === 'boolean')
    return Object.assign(base, { kind: type, bytes: new Uint8Array(indexes) });
  const utf8 = (code: number) => {
    const bytes = utf8Of(code);
    return { bytes, from: 0, length: bytes.length };
  };
  const text = (row: number): string => {
    const { buffer, byteOffset, length } = utf8Of(indexes[row]!);
    return Buffer.from(buffer, byteOffset, length).toString();
  };
  return Object.assign(base, { kind: type, text, encoded: { indexes, count: texts, utf8 } });
}
