/**
 * Cuts a CSV file into blocks at line breaks, has several of them parsed at once, and yields their
 * batches in file order.
 *
 * A line break may be inside a quoted value, but then the block that ends with it is declined
 * (block-parser.ts). A block is used only if all earlier ones were accepted, so it starts with a
 * row. At the first declined block, the caller continues with the sequential reader.
 */
import { assertDefined } from '../../base/assert.ts';
import { TextDecoding } from '../../codecs/text/api.ts';
import { locationOf, type SourceFile } from '../detect/source-file.ts';
import type { Mapping } from '../infer/mapping.ts';
import { type Block, BlockRows, blockLayout, blocksOf, workAhead } from '../read/csv-blocks.ts';
import type { FileStore } from '../read/file-store.ts';
import { textOf } from '../read/read-file.ts';
import type { Batch } from './batch.ts';
import type { BlockFormat } from './block-parser.ts';
import type { BlockParsers } from './block-parsers.ts';
import { RowSource } from './found-rows.ts';
import type { SeriesCaches } from './series-cache.ts';

export interface FileReading {
  readonly store: FileStore;
  readonly file: SourceFile;
  readonly index: number;
  readonly mapping: Mapping | undefined;
  /** The number of leading rows to skip. */
  readonly done: number;
  readonly onBytes: ((bytes: number) => void) | undefined;
  readonly parsers: BlockParsers;
  readonly seriesCaches: SeriesCaches;
}

/** Returns undefined unless the file can be converted in blocks. */
export function blockFormat(
  file: SourceFile,
  mapping: Mapping | undefined,
): BlockFormat | undefined {
  const blocks = blockLayout(file);
  if (blocks === undefined || mapping?.time === undefined) return undefined;
  const { column, clock = column } = mapping.time;
  const hasTime = [column, clock].every((name) => blocks.layout.columns.includes(name));
  return hasTime ? { ...blocks, mapping } : undefined;
}

/** Returns the number of rows that are done if a block was declined, and otherwise undefined. */
export async function* blockBatches(
  { store, file, index, done, onBytes, parsers }: FileReading,
  format: BlockFormat,
): AsyncGenerator<Batch, number | undefined> {
  const text = textOf(store, file, { decoding: new TextDecoding(file.encoding), onBytes });
  const path = locationOf(file);
  let rows = 0;
  let lines = 0;
  const parse = (block: Block) => parsers.parse(format, block);
  for await (const { block, result } of workAhead(blocksOf(text), parsers.concurrency, parse)) {
    const parsed = await result;
    if (parsed === undefined) return Math.max(rows, done);
    const end = rows + parsed.rows;
    if (rows < done && done < end) return done;
    if (end > done) {
      const [linesBefore, rowsBefore] = [lines, rows];
      const sourceOf = sourcesOf(format, block, { path, linesBefore, rowsBefore });
      const { columns, rejected, empty } = parsed;
      yield {
        columns,
        records: parsed.rows - rejected.length - empty,
        sourceOf,
        positionOf: (line) => linesBefore + line,
        rowOf: (line) =>
          parsed.lines === parsed.rows ? rowsBefore + line - 1 : sourceOf(line).row,
        faults: rejected.map(({ line, reason }) => ({ source: sourceOf(line), reason })),
        empty,
        place: { file: index, rows: end },
      };
    }
    rows = end;
    lines += parsed.lines;
  }
  return undefined;
}

/** Returns a function that finds a row by its line. The block is parsed again on demand. */
function sourcesOf(
  format: BlockFormat,
  block: Block,
  {
    path,
    linesBefore,
    rowsBefore,
  }: { readonly path: string; readonly linesBefore: number; readonly rowsBefore: number },
): (line: number) => RowSource {
  const sources = new Map<number, RowSource>();
  let rows: BlockRows | undefined;
  return (line) => {
    rows ??= new BlockRows(format, block);
    while (rows.line < line && rows.next()) {
      const place = { line: linesBefore + rows.line, row: rowsBefore + sources.size };
      sources.set(rows.line, new RowSource(path, place, rows.cells()));
    }
    return assertDefined(sources.get(line), 'a row of the block');
  };
}
