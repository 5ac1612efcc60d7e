/**
 * Unpacks container files (packed-file.ts). Archives are streamed, but a workbook must fit in
 * memory.
 */
import {
  type Entry,
  type FileEntry,
  Reader,
  ZipReader,
} from '@zip.js/zip.js/lib/zip-core-custom.js';
import { Decompress } from 'fzstd';
import readWorkbook from 'read-excel-file/universal';
import { WORKBOOK_BYTES_MAX } from '../base/limits/formats.ts';
import { csvLine } from './row-text.ts';
import type { InnerFile, StoredFile } from './rows.ts';

const CHUNK_BYTES = 256 * 1024;
const ZIP_BEGIN = 0x50;
/** Archive entries that are not tables: operating system metadata, directories and documents. */
const NO_TABLE =
  /(?:^|\/)(?:__MACOSX\/|\.)|\/$|\.(?:pdf|html?|docx?|md|png|jpe?g|gif|xml|xsd|prj)$/i;
const WORKBOOK = 'xl/workbook.xml';

export async function tablesOf(file: StoredFile): Promise<readonly InnerFile[]> {
  const [first] = await bytesOf(file, 0, 1);
  if (first !== ZIP_BEGIN) {
    return [{ name: file.name.replace(/\.zst$/i, ''), chunks: () => withoutZstandard(file) }];
  }
  try {
    const entries = await entriesOf(file);
    if (entries.some(({ filename }) => filename === WORKBOOK)) return await sheetsOf(file);
    const tables = entries.filter(({ filename }) => !NO_TABLE.test(filename));
    return tables.map((entry) => ({ name: entry.filename, chunks: () => unzipped(file, entry) }));
  } catch (error) {
    throw unreadable(file, error);
  }
}

async function bytesOf(file: StoredFile, from: number, until: number): Promise<Uint8Array> {
  return new Uint8Array(await file.slice(from, until).arrayBuffer());
}

async function entriesOf(file: StoredFile): Promise<readonly Entry[]> {
  return await new ZipReader(new ArchiveReader(file)).getEntries();
}

class ArchiveReader extends Reader<StoredFile> {
  readonly #file: StoredFile;

  constructor(file: StoredFile) {
    super(file);
    this.#file = file;
    this.size = file.size;
  }

  override readUint8Array(from: number, length: number): Promise<Uint8Array> {
    return bytesOf(this.#file, from, from + length);
  }
}

/** Streams a decompressed entry, with backpressure from the consumer. */
async function* unzipped(file: StoredFile, entry: Entry): AsyncGenerator<Uint8Array> {
  const { readable, writable } = new TransformStream<Uint8Array, Uint8Array>();
  const done = (entry as FileEntry).getData(writable, {
    checkSignature: true,
    useWebWorkers: false,
    useCompressionStream: true,
  });
  // The stream's reader receives the same error.
  done.catch(() => {});
  const reader = readable.getReader();
  try {
    for (;;) {
      const { done: hasEnded, value } = await reader.read();
      if (hasEnded) break;
      yield value;
    }
    await done;
  } catch (error) {
    throw unreadable(file, error);
  } finally {
    void reader.cancel().catch(() => {});
  }
}

async function* withoutZstandard(file: StoredFile): AsyncGenerator<Uint8Array> {
  const unpacked: Uint8Array[] = [];
  const stream = new Decompress((chunk) => unpacked.push(chunk));
  for (let from = 0; from < file.size; from += CHUNK_BYTES) {
    const until = Math.min(from + CHUNK_BYTES, file.size);
    const chunk = await bytesOf(file, from, until);
    try {
      stream.push(chunk, until === file.size);
    } catch (error) {
      throw unreadable(file, error);
    }
    yield* unpacked.splice(0);
  }
}

async function sheetsOf(file: StoredFile): Promise<readonly InnerFile[]> {
  if (file.size > WORKBOOK_BYTES_MAX) {
    const size = WORKBOOK_BYTES_MAX / 1024 / 1024;
    throw new Error(`a workbook can have ${size} MB; save its sheet as CSV`);
  }
  const buffer = await file.slice(0, file.size).arrayBuffer();
  // Workbooks store numbers with excess digits, so convert each to its shortest form.
  const parseNumber = (text: string) => String(Number(text));
  const sheets = await readWorkbook<string>(buffer, { parseNumber });
  return sheets
    .filter(({ data }) => data.length > 0)
    .map(({ sheet, data }) => ({
      name: `${sheet}.csv`,
      chunks: () => sheetText(data as readonly Row[]),
    }));
}

type Row = readonly (string | boolean | Date | null)[];

async function* sheetText(rows: readonly Row[]): AsyncGenerator<Uint8Array> {
  const encoder = new TextEncoder();
  for (let at = 0; at < rows.length; at += 1000) {
    const lines = rows.slice(at, at + 1000).map((row) => csvLine(row.map(cellText)));
    yield encoder.encode(lines.join(''));
  }
}

function cellText(value: string | boolean | Date | null): string | null {
  if (!(value instanceof Date)) return value === null ? null : String(value);
  // Fractions of a day are inexact, so a time can be one millisecond short.
  const ms = value.getTime() + (Math.abs(value.getTime() % 10) === 9 ? 1 : 0);
  const [day = '', clock = ''] = new Date(ms).toISOString().slice(0, -1).split('T');
  const time = clock.replace(/\.000$/, '');
  // A time of day without a date is stored on the day before the spreadsheet epoch.
  if (ms < Date.UTC(1900, 0, 1)) return time;
  return time === '00:00:00' ? day : `${day} ${time}`;
}

function unreadable({ name }: StoredFile, error: unknown): Error {
  return new Error(`${name} cannot be read: ${(error as Error).message}`);
}
