/**
 * Cuts a CSV file into blocks at line breaks, so that several threads can read it. A line break may
 * be inside a quoted value, so a block is known to begin with a row only if the one before ends
 * with one.
 */
import { joined } from '../../base/bytes/bytes.ts';
import { CsvReader } from '../../codecs/csv/api.ts';
import { type CsvLayout, plainCell } from '../detect/csv-layout.ts';
import type { SourceFile } from '../detect/source-file.ts';
import type { Cells } from './csv-columns.ts';

export interface Block {
  /** Whole lines, in UTF-8. */
  readonly bytes: Uint8Array;
  readonly isFirst: boolean;
  /** Present if it begins or ends within a line, because no line feed has come in time. */
  readonly isRagged?: true;
}

/** What the blocks of one file share. It can be sent to another thread. */
export interface BlockLayout {
  readonly layout: CsvLayout;
  readonly fixed: SourceFile['fixed'];
}

/** A block has at least this size. */
const BLOCK_BYTES = 256 * 1024;
/** Files with longer lines, or with lines that end in CR alone, are read sequentially. */
const BLOCK_BYTES_MAX = 4 * BLOCK_BYTES;
const LINE_FEED = 0x0a;
/** The properties of a layout that blocks implement. Any other one needs the sequential reader. */
const SUPPORTED: ReadonlySet<string> = new Set([
  ...['separator', 'quote', 'escape', 'isExact'],
  ...['columns', 'headerLine', 'firstLine', 'kinds', 'timeAt', 'zone', 'hasShortRows'],
  ...['missing', 'offset'],
]);

const COMMENT = 0x23;

/** Returns undefined unless the rows of the file are simply the fields of its lines. */
export function blockLayout({ layout, fixed }: SourceFile): BlockLayout | undefined {
  if (layout === undefined || layout.separator === ' ') return undefined;
  const { columns } = layout;
  const isSupported = Object.entries(layout).every(
    ([key, value]) => SUPPORTED.has(key) || !value || (Array.isArray(value) && value.length === 0),
  );
  const isInflux = columns[1] === 'result' && columns[2] === 'table';
  const hasDefaults = Object.keys(fixed ?? {}).some((name) => columns.includes(name));
  return isSupported && !isInflux && !hasDefaults ? { layout, fixed } : undefined;
}

export async function* blocksOf(text: AsyncIterable<Uint8Array>): AsyncGenerator<Block> {
  let chunks: Uint8Array[] = [];
  let size = 0;
  let isFirst = true;
  let ragged: Pick<Block, 'isRagged'> = {};
  for await (const chunk of text) {
    size += chunk.length;
    const lineEnd = size < BLOCK_BYTES ? 0 : chunk.lastIndexOf(LINE_FEED) + 1;
    if (lineEnd === 0 && size <= BLOCK_BYTES_MAX) {
      chunks.push(chunk);
      continue;
    }
    const end = lineEnd || chunk.length;
    const next = lineEnd === 0 ? ({ isRagged: true } as const) : {};
    yield { bytes: joined([...chunks, chunk.subarray(0, end)]), isFirst, ...ragged, ...next };
    chunks = [chunk.subarray(end)];
    size = chunk.length - end;
    isFirst = false;
    ragged = next;
  }
  if (size > 0) yield { bytes: joined(chunks), isFirst, ...ragged };
}

/** Starts the work on several blocks at once, and yields them in order. A ragged one has no result. */
export async function* workAhead<Result>(
  blocks: AsyncIterable<Block>,
  concurrency: number,
  start: (block: Block) => Promise<Result | undefined> | undefined,
): AsyncGenerator<{
  readonly block: Block;
  readonly result: Promise<Result | undefined> | undefined;
}> {
  const pending = [];
  for await (const block of blocks) {
    const result = block.isRagged ? undefined : start(block);
    // A failure is reported when the block's turn comes, which it may never do.
    result?.catch(() => undefined);
    pending.push({ block, result });
    if (result === undefined) yield* pending.splice(0);
    else if (pending.length >= concurrency) yield pending.shift()!;
  }
  yield* pending;
}

/** Iterates over the rows of a block below the file's header. */
export class BlockRows {
  readonly reader: CsvReader;
  readonly #layout: CsvLayout;
  readonly #fixed: Cells;
  /** The reader counts one more line before a later block, so that it keeps a leading U+FEFF. */
  readonly #linesBefore: number;
  readonly #topLines: number;
  readonly #bytes: number;

  /** It takes over the memory of `earlier`, which must not be used afterwards. */
  constructor({ layout, fixed = {} }: BlockLayout, { bytes, isFirst }: Block, earlier?: BlockRows) {
    const { separator, quote, headerLine, firstLine = 0 } = layout;
    const format = { separator, quote, escape: layout.escape ?? '', trims: !layout.isExact };
    this.#layout = layout;
    this.#bytes = bytes.length;
    this.#fixed = Object.values(fixed);
    this.#linesBefore = isFirst ? 0 : 1;
    this.#topLines = isFirst ? Math.max(headerLine, firstLine - 1) : 0;
    this.reader = new CsvReader(format, this.#linesBefore, earlier?.reader.bytes);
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

  /** Whether the row is well-formed and complete, and has the width of the header. */
  get isRegular(): boolean {
    const { reader } = this;
    if (reader.fields !== this.#layout.columns.length) return false;
    if (reader.bytes[reader.starts[0]!] === COMMENT) return false;
    // The line break that ends the block may be an escaped one.
    return reader.lastLine === reader.line || reader.position < this.#bytes;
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
