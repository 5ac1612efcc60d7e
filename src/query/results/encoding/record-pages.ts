/**
 * Encodes the rows of an INSERT as column batches (codecs/columns/column-format.ts), which is how
 * loads receive all rows. NULL means that the record lacks the dimension or measure.
 *
 * A page ends at a row that cannot be a record, and has the reason after its batch:
 *
 *   column batch │ reason in UTF-8, or nothing │ u8 length of the reason
 */
import { assert } from '../../../base/assert.ts';
import { joined } from '../../../base/bytes/bytes.ts';
import { grownInts } from '../../../base/collections/group-table.ts';
import {
  COLUMN_BATCH_ROWS_MAX,
  COLUMN_BATCH_SERIES_BYTES_MAX,
} from '../../../base/limits/batch-load.ts';
import { DIMENSIONS_PER_RECORD_MAX, LABEL_BYTES_MAX } from '../../../base/limits/write.ts';
import type { VectorView } from '../../../base/rows/vector-view.ts';
import {
  batchPieces,
  type DenseColumn,
  encodeColumn,
  SeriesList,
  type ValueType,
} from '../../../codecs/columns/api.ts';
import { readerOf } from '../../../engine/api.ts';
import { formatTimestamp } from '../../../query/functions/api.ts';
import { columnarEncoder } from './columnar-encoder.ts';
import type { Encoder, PageBuilder } from './encoder.ts';

/** What the columns of a result are in its records. `at` is the index of a column. */
export interface RecordLayout {
  /** The column with the time, or the time of all rows. */
  readonly time: { readonly at: number } | bigint;
  /** The column with the measure name, or -1. */
  readonly measureNameAt: number;
  /** The measure name of rows that have none. Without it, such rows are rejected. */
  readonly measureName: string | undefined;
  readonly dimensions: readonly {
    readonly at: number;
    readonly name: string;
    readonly isTimestamp: boolean;
  }[];
  readonly measures: readonly {
    readonly at: number;
    readonly name: string;
    readonly type: ValueType;
  }[];
}

export function recordEncoder(layout: RecordLayout): Encoder {
  return columnarEncoder((_, { bytesMax }) => new RecordPage(layout, bytesMax));
}

/** Returns the batch of a page, and why the row after it cannot be stored, if there is such a row. */
export function recordPageOf(page: Uint8Array): { batch: Uint8Array; fault: string | undefined } {
  const end = page.length - 1 - page.at(-1)!;
  const fault = Buffer.from(page.subarray(end, -1)).toString();
  return { batch: page.subarray(0, end), fault: fault || undefined };
}

type TextOf = (row: number) => string | null;

const CELL_BYTES = 8;

class RecordPage implements PageBuilder {
  readonly #layout: RecordLayout;
  readonly #series = new SeriesList();
  readonly #seriesIndexes: number[] = [];
  readonly #times = new PageColumn();
  readonly #measures: readonly PageColumn[];
  /** The measure name and the dimensions of the last row. */
  readonly #key: (string | null | undefined)[] = [];
  #bytesLeft: number;
  #fault = '';

  constructor(layout: RecordLayout, bytesMax: number) {
    this.#layout = layout;
    this.#measures = layout.measures.map(() => new PageColumn());
    this.#bytesLeft = bytesMax;
  }

  append(vectors: readonly VectorView[], from: number, until: number): number {
    if (this.#fault !== '') return 0;
    const { time, measures } = this.#layout;
    const room = COLUMN_BATCH_ROWS_MAX - this.#seriesIndexes.length;
    const end = this.#addSeries(vectors, from, Math.min(until, from + room));
    if (typeof time !== 'bigint') this.#times.append(vectors[time.at]!, from, end);
    for (const [index, { at }] of measures.entries())
      this.#measures[index]!.append(vectors[at]!, from, end);
    return end - from + Number(this.#fault !== '');
  }

  finish(): Uint8Array {
    const { time, measures } = this.#layout;
    const columns = measures.map(({ name, type }, index) =>
      encodeColumn({ name, type, ...this.#measures[index]!.values() }),
    );
    const seriesIndexes = new Uint16Array(this.#seriesIndexes);
    const times =
      typeof time === 'bigint'
        ? new Int32Array(new BigInt64Array(seriesIndexes.length).fill(time).buffer)
        : this.#times.values().cells;
    const batch = batchPieces({ series: this.#series, seriesIndexes, times, columns });
    const fault = Buffer.from(this.#fault);
    return joined([...batch, fault, Uint8Array.of(fault.length)]);
  }

  /** Adds the series of the rows for as long as these fit and are valid. Returns the row after them. */
  #addSeries(vectors: readonly VectorView[], from: number, until: number): number {
    const { time, measureNameAt, dimensions, measures } = this.#layout;
    const times = typeof time === 'bigint' ? undefined : vectors[time.at]!;
    const readers = [
      measureNameAt < 0 ? () => null : textReader(vectors[measureNameAt]!, false),
      ...dimensions.map(({ at, isTimestamp }) => textReader(vectors[at]!, isTimestamp)),
    ];
    const texts = measures.map(({ at }) => vectors[at]!).filter((view) => view.kind === 'varchar');
    const key = this.#key;
    for (let row = from; row < until; row++) {
      this.#bytesLeft -= CELL_BYTES * (1 + measures.length);
      for (const view of texts) this.#bytesLeft -= view.text(row).length;
      // A first row is taken whatever its size.
      if (this.#bytesLeft < 0 && this.#seriesIndexes.length > 0) return row;
      let isSame = true;
      for (let at = 0; at < readers.length; at++) {
        const text = readers[at]!(row);
        if (text === key[at]) continue;
        key[at] = text;
        isSame = false;
      }
      if (times?.allValid === false && times.isNull(row)) this.#fault = 'Its time is NULL.';
      else if (!isSame) this.#fault = this.#addKey();
      if (this.#fault !== '') return row;
      this.#seriesIndexes.push(this.#series.count - 1);
    }
    return until;
  }

  /** Adds the series of the last row. Returns why it cannot be stored, or an empty string. */
  #addKey(): string {
    const { dimensions, measureName } = this.#layout;
    const series = this.#series;
    const name = this.#key[0] ?? measureName;
    if (name === undefined) return 'It needs a measure_name, because the table has several.';
    series.addText(name);
    let count = 0;
    for (let at = 0; at < dimensions.length; at++) {
      const value = this.#key[at + 1];
      if (typeof value !== 'string') continue;
      series.addText(dimensions[at]!.name);
      series.addText(value);
      count++;
    }
    if (count > DIMENSIONS_PER_RECORD_MAX)
      return `A record can have at most ${DIMENSIONS_PER_RECORD_MAX} dimensions.`;
    if (series.openBytes > COLUMN_BATCH_SERIES_BYTES_MAX)
      return `The dimensions and the measure name take more than ${LABEL_BYTES_MAX} bytes.`;
    this.#bytesLeft -= series.openBytes;
    series.close();
    return '';
  }
}

/** Returns a function that formats a row's value as a dimension holds it. */
function textReader(view: VectorView, isTimestamp: boolean): TextOf {
  const read = readerOf(view);
  const format = (row: number): string => {
    if (view.kind === 'varchar') return view.text(row);
    return isTimestamp ? formatTimestamp(read(row) as bigint) : String(read(row));
  };
  return view.allValid ? format : (row) => (view.isNull(row) ? null : format(row));
}

/** Collects the values of one column in the cells of a DenseColumn. */
class PageColumn {
  #cells: Int32Array = new Int32Array(0);
  #rows = 0;
  #hasValue: Uint8Array | undefined;
  readonly #codes = new Map<string, number>();

  append(view: VectorView, from: number, until: number): void {
    const first = this.#rows;
    this.#rows += until - from;
    // Most pages have either one vector or all the rows that they can hold.
    if (2 * this.#rows > this.#cells.length)
      this.#cells = grownInts(this.#cells, 2 * (first === 0 ? this.#rows : COLUMN_BATCH_ROWS_MAX));
    const cells = this.#cells.subarray(2 * first);
    if (view.kind === 'bigint') cells.set(view.cells32.subarray(2 * from, 2 * until));
    else if (view.kind === 'double')
      new Float64Array(cells.buffer).set(view.doubles.subarray(from, until), first);
    else {
      for (let row = from; row < until; row++)
        if (!view.isNull(row)) cells[2 * (row - from)] = this.#codeOf(view, row);
    }
    for (let row = from; row < until && !view.allValid; row++) {
      if (!view.isNull(row)) continue;
      this.#hasValue ??= new Uint8Array(COLUMN_BATCH_ROWS_MAX).fill(1);
      this.#hasValue[first + row - from] = 0;
    }
  }

  values(): Pick<DenseColumn, 'cells' | 'hasValue' | 'textOf'> {
    const texts = [...this.#codes.keys()];
    return {
      cells: this.#cells.subarray(0, 2 * this.#rows),
      hasValue: this.#hasValue?.subarray(0, this.#rows),
      textOf: (code) => texts[code]!,
    };
  }

  #codeOf(view: VectorView, row: number): number {
    if (view.kind === 'boolean') return Number(view.bytes[row] !== 0);
    assert(view.kind === 'varchar', `a measure came as ${view.kind}`);
    const [codes, text] = [this.#codes, view.text(row)];
    if (!codes.has(text)) codes.set(text, codes.size);
    return codes.get(text)!;
  }
}
