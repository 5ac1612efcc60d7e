/**
 * Converts one block of a CSV file to column batches. It declines a block whose rows depend on
 * earlier ones, or are irregular. The rest of that file is then read sequentially.
 */
import { type ColumnBatch, CsvColumns, type EncodedSeries } from '../../codecs/columns/api.ts';
import type { Mapping } from '../infer/mapping.ts';
import { type Block, type BlockLayout, BlockRows } from '../read/csv-blocks.ts';
import { type MeasureField, RecordBuilder } from './record-builder.ts';
import { newSeriesCache } from './series-cache.ts';

export interface BlockFormat extends BlockLayout {
  readonly mapping: Mapping;
}

/** Rows are identified by their line within the block, counted from 1. */
export interface ParsedBlock {
  readonly columns: readonly ColumnBatch[];
  readonly rejected: readonly { readonly line: number; readonly reason: string }[];
  readonly empty: number;
  readonly rows: number;
  readonly lines: number;
}

export class BlockParser {
  readonly #format: BlockFormat;
  readonly #builder: RecordBuilder;
  readonly #columns: CsvColumns<MeasureField, EncodedSeries>;
  /** The rows of the block that is being parsed. */
  #rows!: BlockRows;

  constructor(format: BlockFormat, seriesCache = newSeriesCache()) {
    const { layout, fixed = {}, mapping } = format;
    const builder = new RecordBuilder(mapping, [...layout.columns, ...Object.keys(fixed)]);
    this.#format = format;
    this.#builder = builder;
    this.#columns = new CsvColumns(builder.writer, {
      timeAt: layout.columns.indexOf(mapping.time?.column ?? ''),
      seriesFields: builder.seriesColumns.filter((at) => at < layout.columns.length),
      quote: layout.quote,
      seriesCache,
      readTime: builder.readPlainTime ?? (() => false),
      readValue: (_, field) => readValue(this.#rows, field),
      readSeries: () => builder.seriesOf(this.#rows.cells()),
    });
  }

  /** Returns undefined if the block is declined. */
  parse(block: Block): ParsedBlock | undefined {
    const builder = this.#builder;
    const source = new BlockRows(this.#format, block, this.#rows);
    const rejected: ParsedBlock['rejected'][number][] = [];
    let rows = 0;
    let empty = 0;
    let isDeclined = false;
    builder.hasUnusualTimes = false;
    this.#rows = source;
    this.#columns.forgetRows();
    while (!isDeclined && source.next()) {
      rows++;
      isDeclined = !source.isRegular;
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

  /** Returns false if the row has no values, or anything that the builder may reject. */
  #appendPlain({ reader, line }: BlockRows): boolean {
    const columns = this.#columns;
    const { writer, singles, measures } = this.#builder;
    if (!columns.beginRow(reader)) return false;
    for (let i = 0; i < singles.length && writer.isRowEmpty; i++) {
      if (!columns.addValue(reader, singles[i]!)) return false;
    }
    if (writer.isRowEmpty) {
      for (const field of measures) if (!columns.addValue(reader, field)) return false;
    }
    const series = writer.isRowEmpty ? undefined : columns.seriesOf(reader);
    return series !== undefined && writer.endRow(series, line) === undefined;
  }
}

function readValue(rows: BlockRows, { at, values, read }: MeasureField) {
  const text = at < 0 ? null : rows.cell(at);
  const value = text === null ? null : read(text);
  if (value === null) return 'missing';
  return typeof value === 'string' && values.set(value) === undefined ? 'set' : 'invalid';
}
