/**
 * Opens a file for import and detects its format from the first bytes.
 *
 *   file ─► unpack ─► UTF-8 (text-encoding.ts) ─► rows of CSV, JSON    or points of line protocol
 *   Parquet ────────────────────────────────────► rows
 *
 * Archives and workbooks hold several tables, each treated as a file. `archive.zip/may.csv` selects
 * one of them.
 */

import { joined } from '../../base/bytes/bytes.ts';
import { TextDecoding } from '../../codecs/text/api.ts';
import { isPacked } from '../read/archives/packed-file.ts';
import { FileError, type FileStore } from '../read/file-store.ts';
import { bytesOf, tablesIn, textOf } from '../read/read-file.ts';
import type { IgnoredInput } from '../read/rows.ts';
import type { TimeFormat } from '../time/time-mapping.ts';
import { AmbiguousLines } from './ambiguous-lines.ts';
import type { CsvHints } from './csv-layout.ts';
import { findCsvLayout } from './detect-csv.ts';
import { type FileKind, isParquet, otherFile, textKind } from './file-kind.ts';
import { hasDataExtension } from './file-names.ts';
import { withPartitions } from './partitions.ts';
import { locationOf, type SourceFile } from './source-file.ts';

export interface SourceHints extends CsvHints {
  readonly kind?: FileKind | undefined;
  readonly encoding?: string | undefined;
  readonly unit?: TimeFormat | undefined;
}

type FileLocation = Pick<SourceFile, 'path' | 'inner'>;

const SAMPLE_BYTES = 256 * 1024;
/** If the user specifies a header further down, the lines above it are left out of the sample. */
const PREAMBLE_LINES_MAX = 100;
const [NEWLINE, RETURN] = [0x0a, 0x0d];

/**
 * Opens the tables of a file. Only containers have several; `inner` selects one of them. Entries of
 * a container that are not read are appended to `ignored`.
 */
export async function openSources(
  store: FileStore,
  { path, inner }: FileLocation,
  hints: SourceHints,
  ignored: IgnoredInput[] = [],
): Promise<readonly SourceFile[]> {
  const head = await firstBytes(store, { path, isCompressed: false }, 1);
  if (!isPacked(head)) return [withPartitions(await openTable(store, { path }, hints), ignored)];
  const container = await tablesIn(store, path);
  const all = [...container.tables.values()];
  const selected = all.filter(({ name }) => inner === undefined || name === inner);
  const names = all.map(({ name }) => name).join(', ');
  if (inner === undefined) ignored.push(...container.ignored);
  if (all.length === 0) throw new FileError(`${path} has no tables.`);
  if (selected.length === 0) throw new FileError(`${path} has no table ${inner}, but ${names}.`);
  const files: SourceFile[] = [];
  for (const { name } of selected) {
    const location = { path, inner: name };
    const reason = selected.length > 1 ? await whyNoTable(store, location, hints) : undefined;
    if (reason === undefined)
      files.push(withPartitions(await openTable(store, location, hints), ignored));
    else ignored.push({ location: locationOf(location), reason });
  }
  if (files.length === 0) {
    throw new FileError(`${path} has no known tables. Name one, as in ${path}/${all[0]!.name}`);
  }
  const columns = new Set(files.map(({ layout }) => layout?.columns.join('\n')));
  if (columns.size === 1) return files;
  throw new FileError(
    `${path} holds different tables: ${names}. Name one, as in ${path}/${all[0]!.name}`,
  );
}

/** Judges a file without a known extension by its content. Returns undefined if it has rows. */
export async function whyNoTable(
  store: FileStore,
  location: FileLocation,
  hints: SourceHints,
): Promise<string | undefined> {
  if (hasDataExtension(location.inner ?? location.path)) return undefined;
  const reason = 'not recognised as a table with timestamps';
  try {
    const head = await firstBytes(store, { ...location, isCompressed: false }, 1);
    if (isPacked(head) && location.inner === undefined) return undefined;
    const { kind, layout } = await openTable(store, location, { ...hints, kind: undefined });
    if (layout === undefined) return (hints.kind ?? kind) === kind ? undefined : reason;
    const hasTimes =
      layout.timeAt !== undefined || layout.isAnnotated || hints.columns !== undefined;
    return hasTimes && layout.columns.length > 1 && (hints.kind ?? kind) === kind
      ? undefined
      : reason;
  } catch (error) {
    if (error instanceof FileError) return reason;
    throw error;
  }
}

export async function openTable(
  store: FileStore,
  location: FileLocation,
  hints: SourceHints,
): Promise<SourceFile> {
  const name = locationOf(location);
  const { size: bytes, modifiedMs } = await store.open(location.path);
  const head = await firstBytes(store, { ...location, isCompressed: false }, 1);
  const isCompressed = head[0] === 0x1f && head[1] === 0x8b;
  const other = otherFile(head);
  if (other !== undefined) throw new FileError(`${name} is ${other}.`);
  const file = { ...location, bytes, modifiedMs, isCompressed };
  if (isParquet(head)) return { ...file, kind: 'parquet' };
  const decoding = new TextDecoding(hints.encoding);
  const begin = await firstBytes(store, file, SAMPLE_BYTES);
  const isWhole = begin.length < SAMPLE_BYTES;
  const decoded = decoding.add(begin);
  const sample = isWhole ? joined([decoded, decoding.end()]) : decoded;
  const kind = hints.kind ?? textKind(name.replace(/^.*[/\\]/, ''), sample);
  if (kind !== 'csv') return { ...file, kind, unit: hints.unit, ...encodingOf(decoding) };
  const [headerLine = 0] = hints.headerLines ?? [];
  const start =
    headerLine > PREAMBLE_LINES_MAX
      ? await sampleFrom(
          textOf(store, { ...file, kind }, { decoding: new TextDecoding(decoding.found?.name) }),
          headerLine,
        )
      : { sample, isWhole };
  const layout = layoutOf(name, start, hints);
  if (layout === undefined) throw new FileError(`${name} has no rows.`);
  if (layout.columns.length === 0 && headerLine > 0) {
    throw new FileError(`${name} has no header on line ${headerLine}.`);
  }
  if (layout.columns.length === 0) {
    throw new FileError(
      `${name} has values in its first row, and no names: give these with --columns, ` +
        'or use --header-line 1 if that row is the header.',
    );
  }
  return { ...file, kind, layout, ...encodingOf(decoding) };
}

function layoutOf(
  name: string,
  { sample, isWhole }: { readonly sample: Uint8Array; readonly isWhole: boolean },
  hints: SourceHints,
) {
  try {
    return findCsvLayout(sample, isWhole, hints);
  } catch (error) {
    throw error instanceof AmbiguousLines ? error.in(name) : error;
  }
}

/** Samples the text from a line onwards. Earlier lines are emptied to keep the numbering. */
async function sampleFrom(text: AsyncIterable<Uint8Array>, line: number) {
  const chunks: Uint8Array[] = [];
  let [breaks, previous, bytes] = [0, 0, 0];
  for await (const chunk of text) {
    let at = 0;
    for (; at < chunk.length && bytes === 0; previous = chunk[at++]!) {
      if (chunk[at] === NEWLINE && previous === RETURN) continue;
      if (breaks === line - 1) break;
      if (chunk[at] === NEWLINE || chunk[at] === RETURN) breaks++;
    }
    chunks.push(chunk.slice(at));
    bytes += chunk.length - at;
    if (bytes >= SAMPLE_BYTES) break;
  }
  const sample = joined([new Uint8Array(breaks).fill(NEWLINE), ...chunks]);
  return { sample, isWhole: bytes < SAMPLE_BYTES };
}

export function encodingOf({ found }: TextDecoding) {
  return { encoding: found?.name, isEncodingGuessed: found?.isGuessed };
}

async function firstBytes(
  store: FileStore,
  file: FileLocation & Pick<SourceFile, 'isCompressed'>,
  bytesMin: number,
): Promise<Uint8Array> {
  const chunks: Uint8Array[] = [];
  let bytes = 0;
  for await (const chunk of bytesOf(store, file)) {
    chunks.push(chunk);
    bytes += chunk.length;
    if (bytes >= bytesMin) break;
  }
  return joined(chunks);
}
