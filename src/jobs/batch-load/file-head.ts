/**
 * Detects a file's format from its first bytes and the required columns:
 *
 *   compression   gzip or none
 *   encoding      UTF-8, or UTF-16 (detected by its byte-order mark or zero bytes)
 *   separator     the configured one, else the first that yields the required columns
 *
 * Files written by UNLOAD need no header, because their columns are known (unloaded-file.ts).
 *
 * Other common file formats are reported by name instead of being parsed as text.
 */
import type { CsvConfiguration } from '../../catalog/api.ts';
import { type CsvFormat, CsvReader } from '../../codecs/csv/api.ts';
import { TextDecoding } from '../../codecs/text/api.ts';
import { isParquet, otherFile } from '../../import/api.ts';
import type { ByteRange } from '../../substrate/buckets/api.ts';
import { isGzip, unpacked } from './unpacked.ts';

export const UTF_8 = 'utf-8';

export interface FileHead {
  readonly isPacked: boolean;
  readonly encoding: string;
  readonly format: CsvFormat;
  readonly columns: readonly string[];
  /** The position after the header, in UTF-8 bytes and in lines. */
  readonly bytes: number;
  readonly lines: number;
}

const SEPARATORS = [',', ';', '\t', '|', ' '];
/** Bytes by which formats and encodings are recognised. */
const BEGIN_BYTES = 1024;

export type ReadFile = (range?: ByteRange) => AsyncIterable<Uint8Array>;

export interface HeadOptions {
  /** Columns that the file has to have. */
  readonly needed: readonly string[];
  /** All columns of the file, if they are known without a header. */
  readonly known?: readonly string[] | undefined;
}

/** Returns the file's head, or an error message for the client. */
export async function readHead(
  read: ReadFile,
  configuration: CsvConfiguration,
  { needed, known }: HeadOptions,
): Promise<FileHead | string> {
  const stored = await beginOf(read({ from: 0, until: BEGIN_BYTES }));
  const isPacked = isGzip(stored);
  const begin = isPacked ? await beginOf(unpacked(read())) : stored;
  const other = otherKind(begin);
  if (other !== undefined) return `The file is ${other}.`;
  const encoding = encodingOf(begin);
  const { columnSeparator } = configuration;
  const separators = columnSeparator === undefined ? SEPARATORS : [columnSeparator];
  const formats = separators.map((separator) => formatOf(separator, configuration));
  const readers = formats.map((format) => new CsvReader(format));
  await readHeaders(asUtf8(isPacked ? unpacked(read()) : read(), encoding), readers);
  const file = { isPacked, encoding };
  if (known !== undefined && !readers.some((reader) => hasHeader(reader, known))) {
    const at = readers.findIndex(({ fields }) => fields === known.length);
    const format = formats[Math.max(at, 0)]!;
    return missingIn(known, needed) ?? { ...file, format, columns: known, bytes: 0, lines: 0 };
  }
  return chosen(readers, formats, { file, needed });
}

function hasHeader(reader: CsvReader, known: readonly string[]): boolean {
  return reader.fields === known.length && known.every((name, at) => reader.text(at) === name);
}

async function beginOf(content: AsyncIterable<Uint8Array>): Promise<Uint8Array> {
  const chunks: Uint8Array[] = [];
  let bytes = 0;
  for await (const chunk of content) {
    chunks.push(chunk);
    bytes += chunk.length;
    if (bytes >= BEGIN_BYTES) break;
  }
  return Buffer.concat(chunks).subarray(0, BEGIN_BYTES);
}

function otherKind(begin: Uint8Array): string | undefined {
  // A column may have this name, but it ends with the fourth letter.
  if (isParquet(begin) && begin[4]! < 0x20) return 'a Parquet file; write it as CSV';
  return otherFile(begin);
}

/**
 * A guessed code page is not trusted: the file is read as UTF-8, which rejects the affected rows.
 */
function encodingOf(begin: Uint8Array): string {
  const decoding = new TextDecoding();
  decoding.add(begin);
  const { name = UTF_8, isGuessed = false } = decoding.found ?? {};
  return isGuessed ? UTF_8 : name;
}

export function formatOf(separator: string, configuration: CsvConfiguration): CsvFormat {
  const { quoteChar: quote = '"', escapeChar, nullValue: nullMarker } = configuration;
  return {
    separator,
    quote,
    trims: configuration.trimWhiteSpace ?? false,
    ...(escapeChar !== undefined && { escape: escapeChar }),
    ...(nullMarker !== undefined && { nullMarker }),
  };
}

/** Reads the first row with all readers. */
async function readHeaders(
  content: AsyncIterable<Uint8Array>,
  readers: readonly CsvReader[],
): Promise<void> {
  const open = new Set(readers);
  for await (const chunk of content) {
    for (const reader of open) {
      reader.add(chunk);
      if (readHeader(reader)) open.delete(reader);
    }
    if (open.size === 0) return;
  }
  for (const reader of open) {
    reader.end();
    readHeader(reader);
  }
}

/** Returns false when the header is not complete yet. */
function readHeader(reader: CsvReader): boolean {
  const has = reader.next();
  // Excel takes the separator from a line before the header, and does not show it.
  const isSeparatorLine =
    has && reader.line === 1 && reader.fields <= 2 && /^sep=.?$/i.test(reader.text(0));
  return isSeparatorLine ? reader.next() : has;
}

function chosen(
  readers: readonly CsvReader[],
  formats: readonly CsvFormat[],
  {
    file,
    needed,
  }: {
    readonly file: Pick<FileHead, 'isPacked' | 'encoding'>;
    readonly needed: readonly string[];
  },
): FileHead | string {
  const headers = readers.map((reader) =>
    Array.from({ length: reader.fields }, (_, field) => reader.text(field)),
  );
  const found = headers.findIndex((columns) => needed.every((name) => columns.includes(name)));
  const at = Math.max(found, 0);
  const [reader, format, columns] = [readers[at]!, formats[at]!, headers[at]!];
  if (reader.fault !== undefined) return `The header cannot be read. ${reader.fault}`;
  const missing = missingIn(columns, needed);
  if (missing !== undefined) return missing;
  const twice = needed.find((name) => columns.indexOf(name) !== columns.lastIndexOf(name));
  if (twice !== undefined) return `The file has more than one column '${twice}'.`;
  return { ...file, format, columns, bytes: reader.position, lines: reader.lastLine };
}

function missingIn(columns: readonly string[], needed: readonly string[]): string | undefined {
  const missing = needed.find((name) => !columns.includes(name));
  if (missing === undefined) return undefined;
  const own = columns.join("', '").slice(0, 1000);
  const isSpaced = columns.some((column) => column.trim() === missing);
  const hint = isSpaced ? ' TrimWhiteSpace leaves out the spaces.' : '';
  return `The file has no column '${missing}'. Its columns are '${own}'.${hint}`;
}

export async function* asUtf8(
  content: AsyncIterable<Uint8Array>,
  encoding: string,
): AsyncGenerator<Uint8Array> {
  const decoding = new TextDecoding(encoding);
  for await (const chunk of content) yield decoding.add(chunk);
  yield decoding.end();
}
