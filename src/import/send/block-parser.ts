/**
 * Converts a block of CSV lines to column batches without knowing the rest of the file, so that
 * blocks can be parsed in parallel. Plain numbers and times go from bytes to columns without
 * becoming strings; other cells are converted by the RecordBuilder.
 *
 * A block is declined if any row could depend on its context, or change the meaning of later rows:
 *
 *   a malformed row, or one of another width      a quoted value may continue in the next block
 *   a row without a valid time                    it may be a header, a footer or another table
 *   a time in the repeated DST hour               the preceding rows decide which one it is
 */
import { BytesCache } from '../../base/bytes/bytes-cache.ts';
import { CacheBudget } from '../../base/collections/cache-budget.ts';
import { LABEL_BYTES_MAX } from '../../base/limits/write.ts';
import { parseDouble, readShortDouble } from '../../base/numbers/double-text.ts';
import { parseInt64 } from '../../base/numbers/int64.ts';
import type { ColumnBatch, EncodedSeries } from '../../codecs/columns/api.ts';
import { CsvReader } from '../../codecs/csv/api.ts';
import { type CsvLayout, plainCell } from '../detect/csv-layout.ts';
import type { SourceFile } from '../detect/source-file.ts';
import type { Mapping } from '../infer/mapping.ts';
import { type Cells, type MeasureField, RecordBuilder } from './record-builder.ts';

/** What the blocks of one file share. It can be sent to another thread. */
export interface BlockFormat {
  readonly layout: CsvLayout;
  readonly fixed: SourceFile['fixed'];
  readonly mapping: Mapping;
}

export interface Block {
  /** Whole lines, in UTF-8. */
  readonly bytes: Uint8Array;
  readonly isFirst: boolean;
}

/** Rows are identified by their line within the block, counted from 1. */
export interface ParsedBlock {
  readonly columns: readonly ColumnBatch[];
  readonly rejected: readonly { readonly line: number; readonly reason: string }[];
  readonly empty: number;
  readonly rows: number;
  readonly lines: number;
}

const SERIES_CACHE_BYTES = 48 * 1024 * 1024;
/** The heap memory of an EncodedSeries without its bytes. */
const SERIES_OBJECT_BYTES = 300;
const COMMENT = 0x23;

/** Iterates over the rows of a block below the file's header. */
export class BlockRows {
  readonly reader: CsvReader;
  readonly #layout: CsvLayout;
  readonly #fixed: Cells;
  /** The reader counts one more line before a later block, so that it keeps a leading U+FEFF. */
  readonly #linesBefore: number;
  readonly #topLines: number;

  constructor({ layout, fixed = {} }: BlockFormat, { bytes, isFirst }: Block) {
    const { separator, quote, headerLine, firstLine = 0 } = layout;
    const format = { separator, quote, escape: layout.escape ?? '', trims: !layout.isExact };
    this.#layout = layout;
    this.#fixed = Object.values(fixed);
    this.#linesBefore = isFirst ? 0 : 1;
    this.#topLines = isFirst ? Math.max(headerLine, firstLine - 1) : 0;
    this.reader = new CsvReader(format, this.#linesBefore);
    this.reader.add(bytes);
    this.reader.end();
  }

  get line(): number {
    return this.reader.line - this.#linesBefore;
  }

  get lastLine(): number {
    return this.reader.lastLine - this.#linesBefore;
  }

  next(): boolean {
    while (this.reader.next()) {
      if (this.line > this.#topLines || this.reader.fault !== undefined) return true;
    }
    return false;
  }

  cell(field: number): string | null {
    const { reader } = this;
    if (field >= reader.fields) return this.#fixed[field - reader.fields] ?? null;
    const text = reader.text(field);
    if (!this.#layout.isExact) return plainCell(text) || null;
    return text !== '' || this.isQuoted(field) ? text : null;
  }

  isQuoted(field: number): boolean {
    const { bytes, starts } = this.reader;
    return bytes[starts[field]! - 1] === this.#layout.quote.charCodeAt(0);
  }

  cells(): Cells {
    const cells = new Array<string | null>(this.reader.fields + this.#fixed.length);
    for (let field = 0; field < cells.length; field++) cells[field] = this.cell(field);
    return cells;
  }
}

export class BlockParser {
  readonly #format: BlockFormat;
  readonly #builder: RecordBuilder;
  readonly #timeAt: number;
  readonly #seriesColumns: readonly number[];
  readonly #series = new BytesCache<EncodedSeries>(
    new CacheBudget(SERIES_CACHE_BYTES),
    ({ bytes }, account) => account.charge(SERIES_OBJECT_BYTES + (bytes?.buffer.byteLength ?? 0)),
  );
  readonly #key = new Uint8Array(2 * LABEL_BYTES_MAX);
  readonly #keyView = new DataView(this.#key.buffer);

  constructor(format: BlockFormat) {
    const { layout, fixed = {}, mapping } = format;
    const builder = new RecordBuilder(mapping, [...layout.columns, ...Object.keys(fixed)]);
    this.#format = format;
    this.#builder = builder;
    this.#timeAt = layout.columns.indexOf(mapping.time?.column ?? '');
    this.#seriesColumns = builder.seriesColumns.filter((at) => at < layout.columns.length);
  }

  /** Returns undefined if the block is declined. */
  parse(block: Block): ParsedBlock | undefined {
    const builder = this.#builder;
    const source = new BlockRows(this.#format, block);
    const rejected: ParsedBlock['rejected'][number][] = [];
    let rows = 0;
    let empty = 0;
    let isDeclined = false;
    builder.hasUnusualTimes = false;
    while (!isDeclined && source.next()) {
      rows++;
      isDeclined = !this.#isRegular(source.reader, block);
      if (isDeclined || this.#appendPlain(source)) continue;
      const { line } = source;
      const reason = builder.append(source.cells(), line);
      if (reason === null) empty++;
      else if (reason !== undefined) rejected.push({ line, reason });
      isDeclined = builder.hasUnusualTimes;
    }
    const columns = builder.writer.take();
    // If the first block has no rows, the text above them may continue in the next one.
    if (isDeclined || (block.isFirst && rows === 0)) return undefined;
    return { columns, rejected, empty, rows, lines: source.lastLine };
  }

  #isRegular(reader: CsvReader, { bytes }: Block): boolean {
    if (reader.fields !== this.#format.layout.columns.length) return false;
    if (reader.bytes[reader.starts[0]!] === COMMENT) return false;
    // The line break that ends the block may be an escaped one.
    return reader.lastLine === reader.line || reader.position < bytes.length;
  }

  /** Returns false if the row has no values, or anything that the builder may reject. */
  #appendPlain(source: BlockRows): boolean {
    const { bytes, starts, ends } = source.reader;
    const { writer, singles, measures } = this.#builder;
    const at = this.#timeAt;
    if (!this.#builder.readPlainTime?.(bytes, starts[at]!, ends[at]!)) return false;
    writer.beginRow();
    for (let i = 0; i < singles.length && writer.isRowEmpty; i++) {
      if (!this.#readValue(source, singles[i]!)) return false;
    }
    if (writer.isRowEmpty) {
      for (const field of measures) if (!this.#readValue(source, field)) return false;
    }
    const series = writer.isRowEmpty ? undefined : this.#seriesOf(source);
    return series !== undefined && writer.endRow(series, source.line) === undefined;
  }

  /** Adds the value to the row unless it is missing. Returns false if it is invalid. */
  #readValue(source: BlockRows, field: MeasureField): boolean {
    const { at, values } = field;
    if (at < 0) return true;
    if (!field.hasPlainNumbers || !readNumber(source.reader, field)) {
      const text = source.cell(at);
      const value = text === null ? null : field.read(text);
      if (value === null) return true;
      if (typeof value !== 'string' || values.set(value) !== undefined) return false;
    }
    this.#builder.writer.include(values);
    return true;
  }

  #seriesOf(source: BlockRows): EncodedSeries | undefined {
    const end = this.#writeKey(source);
    if (end < 0) return undefined;
    const view = this.#keyView;
    const cached = this.#series.follower(view, 0) ?? this.#series.lookUp(view, 0, end);
    if (cached !== undefined) return cached;
    const series = this.#builder.seriesOf(source.cells());
    if (series !== undefined) this.#series.remember(series, view, 0, end);
    return series;
  }

  /** Writes each field with a length prefix, and returns the key's length or -1 if too long. */
  #writeKey(source: BlockRows): number {
    const { bytes, starts, ends } = source.reader;
    const key = this.#key;
    let to = 0;
    for (const column of this.#seriesColumns) {
      const start = starts[column]!;
      const end = ends[column]!;
      if (to + 2 + end - start > key.length) return -1;
      const length = end === start && source.isQuoted(column) ? 0xffff : end - start;
      key[to++] = length & 0xff;
      key[to++] = length >>> 8;
      for (let at = start; at < end; at++) key[to++] = bytes[at]!;
    }
    return to;
  }
}

/** Longer numbers and those with exponents are left to the cell readers. */
const NUMBER_BYTES_MAX = 24;
const EXPONENT = 0x65;
const LOWER_CASE = 0x20;

function readNumber({ bytes, starts, ends, fields }: CsvReader, field: MeasureField): boolean {
  const { at, values } = field;
  if (at >= fields) return false;
  const start = starts[at]!;
  const end = ends[at]!;
  if (end === start || end - start > NUMBER_BYTES_MAX) return false;
  if (field.type === 'BIGINT') return parseInt64(bytes, start, end, values.i32, values.count);
  if (readShortDouble(bytes, start, values.f64, values.count) === end) return true;
  for (let i = start; i < end; i++) if ((bytes[i]! | LOWER_CASE) === EXPONENT) return false;
  return parseDouble(bytes, start, end, values.f64, values.count);
}
