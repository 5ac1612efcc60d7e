/**
 * Cuts a CSV file into blocks at line breaks, has several of them parsed at once, and yields their
 * batches in file order.
 *
 * A line break may be inside a quoted value, but then the block that ends with it is declined
 * (block-parser.ts). A block is used only if all earlier ones were accepted, so it starts with a
 * row. At the first declined block, the caller continues with the sequential reader.
 */
import { assertDefined } from '../../base/assert.ts';
import { joined } from '../../base/bytes/bytes.ts';
import { TextDecoding } from '../../codecs/text/api.ts';
import { locationOf, type SourceFile } from '../detect/source-file.ts';
import type { Mapping } from '../infer/mapping.ts';
import type { FileStore } from '../read/file-store.ts';
import { textOf } from '../read/read-file.ts';
import type { Batch } from './batch.ts';
import {
  type Block,
  type BlockFormat,
  BlockParser,
  BlockRows,
  type ParsedBlock,
} from './block-parser.ts';
import { RowSource } from './found-rows.ts';
import type { Cells } from './record-builder.ts';

/** Where blocks are parsed. */
export interface BlockParsers {
  /** The number of blocks that should be in progress at once. */
  readonly concurrency: number;
  /** The blocks of a file share one `format` object. */
  parse(format: BlockFormat, block: Block): Promise<ParsedBlock | undefined>;
}

export interface FileReading {
  readonly store: FileStore;
  readonly file: SourceFile;
  readonly index: number;
  readonly mapping: Mapping | undefined;
  /** The number of leading rows to skip. */
  readonly done: number;
  readonly onBytes: ((bytes: number) => void) | undefined;
  readonly parsers: BlockParsers;
}

/** Parses blocks in the calling thread. */
export function localParsers(): BlockParsers {
  const parsers = new WeakMap<BlockFormat, BlockParser>();
  return {
    concurrency: 1,
    async parse(format, block) {
      const parser = parsers.get(format) ?? new BlockParser(format);
      parsers.set(format, parser);
      return parser.parse(block);
    },
  };
}

/** A block has at least this size, and is sent as one request. */
const BLOCK_BYTES = 256 * 1024;
/** Files with longer lines, or with lines that end in CR alone, are read sequentially. */
const BLOCK_BYTES_MAX = 4 * BLOCK_BYTES;
const LINE_FEED = 0x0a;
/** The properties of a layout that blocks implement. Any other one needs the sequential reader. */
const SUPPORTED: ReadonlySet<string> = new Set([
  ...['separator', 'quote', 'escape', 'isExact'],
  ...['columns', 'headerLine', 'firstLine', 'kinds', 'timeAt', 'zone', 'hasShortRows'],
]);

/** Returns undefined unless the rows of the file are simply the fields of its lines. */
export function blockFormat(
  { layout, fixed }: SourceFile,
  mapping: Mapping | undefined,
): BlockFormat | undefined {
  if (layout === undefined || mapping?.time === undefined || layout.separator === ' ')
    return undefined;
  const { columns } = layout;
  const isSupported = Object.entries(layout).every(
    ([key, value]) => SUPPORTED.has(key) || !value || (Array.isArray(value) && value.length === 0),
  );
  const { column, clock = column } = mapping.time;
  const isInflux = columns[1] === 'result' && columns[2] === 'table';
  const hasTime = columns.includes(column) && columns.includes(clock);
  const hasDefaults = Object.keys(fixed ?? {}).some((name) => columns.includes(name));
  if (!isSupported || !hasTime || isInflux || hasDefaults) return undefined;
  return { layout, fixed, mapping };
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
  for await (const { block, parsing } of parseAhead(blocksOf(text), format, parsers)) {
    const parsed = await parsing;
    if (parsed === undefined) return Math.max(rows, done);
    const end = rows + parsed.rows;
    if (rows < done && done < end) return done;
    if (end > done) {
      const linesBefore = lines;
      const sourceOf = sourcesOf(format, block, { path, linesBefore });
      const { columns, rejected, empty } = parsed;
      yield {
        columns,
        records: parsed.rows - rejected.length - empty,
        sourceOf,
        positionOf: (line) => linesBefore + line,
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

/** Yields undefined instead of a block, and ends, if no line feed comes in time. */
async function* blocksOf(text: AsyncIterable<Uint8Array>): AsyncGenerator<Block | undefined> {
  let chunks: Uint8Array[] = [];
  let size = 0;
  let isFirst = true;
  for await (const chunk of text) {
    size += chunk.length;
    const end = size < BLOCK_BYTES ? 0 : chunk.lastIndexOf(LINE_FEED) + 1;
    if (end === 0) {
      if (size > BLOCK_BYTES_MAX) return yield undefined;
      chunks.push(chunk);
      continue;
    }
    yield { bytes: joined([...chunks, chunk.subarray(0, end)]), isFirst };
    chunks = [chunk.subarray(end)];
    size = chunk.length - end;
    isFirst = false;
  }
  if (size > 0) yield { bytes: joined(chunks), isFirst };
}

interface PendingBlock {
  readonly block: Block;
  readonly parsing: Promise<ParsedBlock | undefined>;
}

const DECLINED: PendingBlock = {
  block: { bytes: new Uint8Array(0), isFirst: false },
  parsing: Promise.resolve(undefined),
};

async function* parseAhead(
  blocks: AsyncIterable<Block | undefined>,
  format: BlockFormat,
  parsers: BlockParsers,
): AsyncGenerator<PendingBlock> {
  const pending: PendingBlock[] = [];
  for await (const block of blocks) {
    const next = block === undefined ? DECLINED : { block, parsing: parsers.parse(format, block) };
    // A failure is reported when the block's turn comes, which it may never do.
    next.parsing.catch(() => undefined);
    pending.push(next);
    if (pending.length >= parsers.concurrency) yield pending.shift()!;
  }
  yield* pending;
}

/** Returns a function that finds a row by its line. The block is parsed again on demand. */
function sourcesOf(
  format: BlockFormat,
  block: Block,
  { path, linesBefore }: { readonly path: string; readonly linesBefore: number },
): (line: number) => RowSource {
  const cellsByLine = new Map<number, Cells>();
  let rows: BlockRows | undefined;
  return (line) => {
    rows ??= new BlockRows(format, block);
    while (rows.line < line && rows.next()) cellsByLine.set(rows.line, rows.cells());
    const cells = assertDefined(cellsByLine.get(line), 'a row of the block');
    return new RowSource(path, linesBefore + line, cells);
  };
}
