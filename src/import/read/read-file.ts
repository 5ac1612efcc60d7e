/** Reads an import file as bytes, text or rows, decompressing it if necessary. */

import { joined } from '../../base/bytes/bytes.ts';
import { PACKED_PARQUET_BYTES_MAX, ROW_BATCH_CELLS } from '../../base/limits/formats.ts';
import type { TextDecoding } from '../../codecs/text/api.ts';
import { AmbiguousLines } from '../detect/ambiguous-lines.ts';
import type { CsvLayout } from '../detect/csv-layout.ts';
import { UnpivotedRows } from '../detect/csv-wide.ts';
import { locationOf, type SourceFile } from '../detect/source-file.ts';
import { unpackFile } from './archives/packed-file.ts';
import { withinUnpackedSize } from './archives/unpacked-size.ts';
import { type ColumnGroup, rowsOfGroups } from './column-groups.ts';
import { withSpellings } from './column-spellings.ts';
import { CsvRows } from './csv-rows.ts';
import { FileError, type FileStore, storedBytes } from './file-store.ts';
import { FixedColumns } from './fixed-columns.ts';
import { JsonRows } from './json-rows.ts';
import {
  type FileFacts,
  type IgnoredInput,
  type InnerFile,
  type RowReader,
  type SourceRow,
  type StoredFile,
  TooManyColumns,
} from './rows.ts';

type OnBytes = (bytes: number) => void;

interface Container {
  readonly tables: ReadonlyMap<string, InnerFile>;
  /** The entries that are no tables. */
  readonly ignored: readonly IgnoredInput[];
}

/** The container that each store has opened last, because an import reads each table many times. */
const lastOpened = new WeakMap<FileStore, Container & { readonly version: string }>();

/** Returns the tables of an archive, a workbook or a Zstandard file, by their names. */
export async function tablesIn(store: FileStore, path: string): Promise<Container> {
  const file = await store.open(path);
  const version = `${file.size} ${file.modifiedMs} ${path}`;
  const last = lastOpened.get(store);
  if (last?.version === version) return last;
  const tables = new Map<string, InnerFile>();
  const ignored: IgnoredInput[] = [];
  try {
    for (const table of await unpackFile(file, ignored)) {
      if (!tables.has(table.name)) tables.set(table.name, table);
      else
        ignored.push({ location: `${path}/${table.name}`, reason: 'a second entry of this name' });
    }
  } catch (error) {
    throw new FileError((error as Error).message);
  }
  lastOpened.set(store, { version, tables, ignored });
  return { tables, ignored };
}

/** The decompressed bytes. `onBytes` receives the number of stored bytes read. */
export async function* bytesOf(
  store: FileStore,
  file: Pick<SourceFile, 'path' | 'inner' | 'isCompressed'> & { readonly bytes?: number },
  onBytes?: OnBytes,
): AsyncGenerator<Uint8Array> {
  const { path, inner, isCompressed } = file;
  const stored =
    inner === undefined ? storedBytes(store, file, onBytes) : innerBytes(store, { path, inner });
  try {
    if (!isCompressed) return yield* stored;
    yield* withinUnpackedSize(store.gunzip(stored), (await store.open(path)).size);
  } catch (error) {
    if (error instanceof FileError) throw error;
    throw new FileError(`${path} cannot be read: ${(error as Error).message}.`);
  }
}

async function* innerBytes(
  store: FileStore,
  { path, inner }: { readonly path: string; readonly inner: string },
): AsyncGenerator<Uint8Array> {
  const table = (await tablesIn(store, path)).tables.get(inner);
  if (table === undefined) throw new FileError(`${path} has no table ${inner} any more.`);
  try {
    yield* table.chunks();
  } catch (error) {
    throw new FileError(`${(error as Error).message}.`);
  }
}

/** Yields the text of a file as UTF-8. */
export async function* textOf(
  store: FileStore,
  file: SourceFile,
  { decoding, onBytes, onText }: Pick<ReadOptions, 'decoding' | 'onBytes' | 'onText'>,
): AsyncGenerator<Uint8Array> {
  const seen = (text: Uint8Array): Uint8Array => {
    onText?.(text);
    return text;
  };
  for await (const chunk of bytesOf(store, file, onBytes)) yield seen(decoding.add(chunk));
  yield seen(decoding.end());
}

export interface ReadRows {
  /** The column names. For JSON, the list grows as rows are read. */
  readonly columns: readonly string[];
  /** The rows, streamed in batches. */
  readonly rows: AsyncIterable<readonly SourceRow[]>;
  readonly facts: FileFacts;
}

export interface ReadOptions {
  /** The expected columns, whose spelling is used if the file has them in another case. */
  readonly columns?: readonly string[];
  readonly decoding: TextDecoding;
  readonly onBytes?: OnBytes | undefined;
  /** Sees each chunk of a text file, in UTF-8. */
  readonly onText?: ((text: Uint8Array) => void) | undefined;
  /** Takes some of the input away from the reader, and deals with it by itself. */
  readonly skim?: Skim | undefined;
}

export interface Skim {
  /** The reader has returned all rows of a chunk before the next one is requested. */
  chunks(reader: CsvRows, chunks: AsyncIterable<Uint8Array>): AsyncIterable<Uint8Array>;
  groups(groups: Iterable<ColumnGroup>): AsyncIterable<ColumnGroup>;
}

/** Reads the rows of a file in any format except line protocol. */
export async function readRows(
  store: FileStore,
  file: SourceFile,
  options: ReadOptions,
): Promise<ReadRows> {
  const { rows, columns, facts } = withSpellings(
    await ownRows(store, file, options),
    options.columns,
  );
  if (Object.keys(file.fixed ?? {}).length === 0) return { rows, columns, facts };
  const fixed = new FixedColumns(columns, file.fixed ?? {});
  return { columns: fixed.columns, rows: fixed.addTo(rows), facts };
}

/** The reader for a CSV file. Its `columns` are those that a mapping refers to. */
export function csvRowsOf(layout: CsvLayout): RowReader {
  const rows = new CsvRows(layout);
  return layout.slots === undefined ? rows : new UnpivotedRows(rows, layout.slots);
}

async function ownRows(
  store: FileStore,
  file: SourceFile,
  options: ReadOptions,
): Promise<ReadRows> {
  if (file.kind === 'parquet') return await parquetRows(store, file, options);
  const { layout } = file;
  const reader: RowReader =
    layout === undefined ? new JsonRows(options.columns) : csvRowsOf(layout);
  const text = textOf(store, file, options);
  const chunks = reader instanceof CsvRows ? (options.skim?.chunks(reader, text) ?? text) : text;
  const rows = chunkRows(reader, chunks, locationOf(file));
  return { columns: reader.columns, rows, facts: reader };
}

async function parquetRows(
  store: FileStore,
  file: SourceFile,
  { onBytes, skim }: ReadOptions,
): Promise<ReadRows> {
  const { columns, declared, groups } = await readGroups(store, file, onBytes);
  return { columns, rows: rowsOfGroups(skim?.groups(groups) ?? groups), facts: { declared } };
}

/** Opens a Parquet file. The bytes of a group count as read when the next one is requested. */
export async function readGroups(
  store: FileStore,
  { path, inner, bytes }: SourceFile,
  onBytes?: OnBytes,
) {
  const { openParquet } = await import('./parquet-reader.ts');
  const file =
    inner === undefined ? await store.open(path) : await inMemory(store, { path, inner });
  const { groups: all, count, ...schema } = await openParquet(file);
  const groups = function* () {
    for (const group of all) {
      yield group;
      onBytes?.((bytes * group.rows) / count);
    }
  };
  return { ...schema, groups: groups() };
}

/** Buffers a packed Parquet file in memory, because reading the footer needs random access. */
async function inMemory(
  store: FileStore,
  { path, inner }: { readonly path: string; readonly inner: string },
): Promise<StoredFile> {
  const chunks: Uint8Array[] = [];
  let bytes = 0;
  for await (const chunk of innerBytes(store, { path, inner })) {
    chunks.push(chunk);
    bytes += chunk.length;
    if (bytes <= PACKED_PARQUET_BYTES_MAX) continue;
    const most = PACKED_PARQUET_BYTES_MAX / 1024 / 1024;
    throw new FileError(`${path}/${inner} is Parquet of more than ${most} MB; unpack it.`);
  }
  const all = joined(chunks);
  const slice = (from: number, until = bytes) => ({
    arrayBuffer: async () => all.slice(from, until).buffer,
  });
  return { name: `${path}/${inner}`, size: bytes, slice };
}

async function* chunkRows(
  reader: RowReader,
  chunks: AsyncIterable<Uint8Array>,
  location: string,
): AsyncGenerator<readonly SourceRow[]> {
  try {
    for await (const chunk of chunks) {
      reader.add(chunk);
      yield* batchesOf(reader);
    }
    reader.end();
    yield* batchesOf(reader);
  } catch (error) {
    if (error instanceof AmbiguousLines) throw error.in(location);
    if (!(error instanceof TooManyColumns)) throw error;
    throw new FileError(`${location} has more than ${error.columnsMax} columns.`);
  }
}

/** Yields the rows that are complete. Short lines can be wide rows, so their cells are counted. */
function* batchesOf(reader: RowReader): Generator<readonly SourceRow[]> {
  let rows: SourceRow[] = [];
  let cells = 0;
  for (let row = reader.next(); row !== undefined; row = reader.next()) {
    rows.push(row);
    cells += row.cells.length + 1;
    if (cells < ROW_BATCH_CELLS) continue;
    yield rows;
    rows = [];
    cells = 0;
  }
  yield rows;
}

export function allOf<T>(next: () => T | undefined): readonly T[] {
  const all: T[] = [];
  for (let one = next(); one !== undefined; one = next()) all.push(one);
  return all;
}
