/**
 * Opens a file for import and detects its format from the first bytes.
 *
 *   file ─► unpack ─► UTF-8 (text-encoding.ts) ─► rows of CSV, JSON    or points of line protocol
 *   Parquet ────────────────────────────────────► rows
 *
 * Archives and workbooks hold several tables, each treated as a file. `archive.zip/may.csv` selects
 * one of them.
 */

import { joined } from '../bytes.ts';
import { type CsvHints, findCsvLayout } from '../csv-layout.ts';
import { type FileKind, isParquet, otherFile, textKind } from '../file-kind.ts';
import { isPacked } from '../packed-file.ts';
import { TextDecoding } from '../text-encoding.ts';
import type { TimeFormat } from '../time-mapping.ts';
import { FileError, type FileStore } from './file-store.ts';
import { bytesOf, tablesIn } from './read-file.ts';
import { locationOf, type SourceFile } from './source-file.ts';

export interface SourceHints extends CsvHints {
  readonly kind?: FileKind | undefined;
  readonly encoding?: string | undefined;
  readonly unit?: TimeFormat | undefined;
}

type FileLocation = Pick<SourceFile, 'path' | 'inner'>;

const SAMPLE_BYTES = 256 * 1024;

/** Opens the tables of a file. Only containers have several; `inner` selects one of them. */
export async function openSources(
  store: FileStore,
  { path, inner }: FileLocation,
  hints: SourceHints,
): Promise<readonly SourceFile[]> {
  const head = await firstBytes(store, { path, isCompressed: false }, 1);
  if (!isPacked(head)) return [await openTable(store, { path }, hints)];
  const all = [...(await tablesIn(store, path)).values()];
  const selected = all.filter(({ name }) => inner === undefined || name === inner);
  const names = all.map(({ name }) => name).join(', ');
  if (selected.length === 0)
    throw new FileError(`${path} has no table ${inner ?? ''}, but ${names}.`);
  const files: SourceFile[] = [];
  for (const { name } of selected) files.push(await openTable(store, { path, inner: name }, hints));
  const columns = new Set(files.map(({ layout }) => layout?.columns.join('\n')));
  if (columns.size === 1) return files;
  throw new FileError(
    `${path} holds different tables: ${names}. Name one, as in ${path}/${all[0]!.name}`,
  );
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
  const layout = findCsvLayout(sample, isWhole, hints);
  if (layout === undefined) throw new FileError(`${name} has no rows.`);
  if (layout.columns.length === 0) {
    throw new FileError(
      `${name} has values in its first row, and no names: give these with --columns.`,
    );
  }
  return { ...file, kind, layout, ...encodingOf(decoding) };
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
