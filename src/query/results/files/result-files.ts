/**
 * Writes a result to files on the local disk, and returns the finished files page by page.
 * unload-pages.ts uploads them to the bucket.
 *
 *     chunk ─► runs of rows by partition ─► one open file each ─┬─ large enough ─┐
 *                                                               ├─ disk budget ──┼─► ResultFile
 *                                                               └─ last row ─────┘
 *
 *     page 1: files a, b    page 2: file c          page n: isComplete    page n + 1: last
 *                           page 3 removes a, b
 *
 * A page's files therefore exist until the page after the next one is requested, and files being
 * written may use at most half of the disk budget. Memory is limited similarly: when all files
 * together buffer too much, the one with the largest buffer is flushed.
 */

import { assert } from '../../../base/assert.ts';
import { UNLOAD_MEMORY_BYTES_MAX, UNLOAD_PARTITIONS_MAX } from '../../../base/limits/unload.ts';
import { sumOf } from '../../../base/numbers/arithmetic.ts';
import type { ResultChunk, ResultStream } from '../../../engine/api.ts';
import { type DiskFile, removeIfThere } from '../../../host/files/disk.ts';
import { RunFailure } from '../../../operators/api.ts';
import type { ResultColumn, SqlType } from '../../analyse/api.ts';
import type { EncodedPage } from '../pages.ts';
import { CsvFormat } from './csv-file.ts';
import type {
  FileEncoder,
  FileFormat,
  FilesLocation,
  FilesTask,
  ResultFile,
} from './files-task.ts';
import { ParquetFormat } from './parquet-file.ts';
import { valueText } from './value-text.ts';

interface OpenFile {
  readonly file: DiskFile;
  readonly directory: string;
  readonly encoder: FileEncoder<unknown>;
  rows: number;
  bytes: number;
}

/** Rows after which a page is returned without files, so that the client learns of the progress. */
const ROWS_PER_PAGE = 256 * 1024;
/** A smaller disk budget would produce too many files. */
const DISK_BYTES_MIN = 16 * 1024 * 1024;
const NO_ROWS = new Uint8Array();

/** Makes file names unique in the directory, which all statements of a thread share. */
let lastFile = 0;

export class ResultFiles {
  readonly #stream: ResultStream;
  readonly #format: FileFormat<unknown>;
  readonly #partitionColumns: Parameters<typeof partitionRuns>[1];
  readonly #fileBytesMax: number;
  readonly #location: FilesLocation;
  readonly #turn: () => Promise<void>;
  readonly #open = new Map<string, OpenFile>();
  readonly #directories = new Set<string>();
  /** The files of the last page, and of the one before. */
  #handedOut: readonly (readonly ResultFile[])[] = [[], []];
  #finished: ResultFile[] = [];
  #isComplete = false;

  constructor(
    stream: ResultStream,
    { unload, names }: FilesTask,
    deps: {
      readonly types: readonly SqlType[];
      readonly location: FilesLocation;
      /** Lets the thread handle its messages. Rejects if the statement was cancelled. */
      readonly turn: () => Promise<void>;
    },
  ) {
    const columns = deps.types.map((type, at) => ({ name: names[at] ?? '', type }));
    const stored = columns.slice(0, columns.length - unload.partitionColumns);
    this.#stream = stream;
    this.#format =
      unload.format === 'CSV'
        ? new CsvFormat(stored, unload)
        : new ParquetFormat(stored, unload.isCompressed);
    this.#partitionColumns = columns.map((column, at) => ({ at, column })).slice(stored.length);
    this.#fileBytesMax = unload.fileBytesMax;
    this.#location = deps.location;
    this.#turn = deps.turn;
  }

  async next(): Promise<Omit<EncodedPage, 'progress'>> {
    await this.#removeHandedOut(1);
    const page = { rows: NO_ROWS, rowCount: 0 };
    if (this.#isComplete) return { ...page, last: true };
    for (let rows = 0; rows < ROWS_PER_PAGE && this.#finished.length === 0;) {
      const chunk = await this.#stream.next();
      await this.#turn();
      if (chunk === null) {
        await this.#complete();
        break;
      }
      if (chunk.rows === 0) continue;
      rows += chunk.rows;
      const bound = this.#format.bind(chunk);
      const whole = { directory: '', from: 0, until: chunk.rows };
      const hasPartitions = this.#partitionColumns.length > 0;
      const runs = hasPartitions ? partitionRuns(chunk, this.#partitionColumns) : [whole];
      await this.#add(bound, runs);
    }
    const files = this.#finished;
    this.#finished = [];
    this.#handedOut = [...this.#handedOut, files];
    return { ...page, last: false, files: { finished: files, isComplete: this.#isComplete } };
  }

  /** Removes all files. To be called once, after the last call of next() has ended. */
  async close(): Promise<void> {
    for (const { file, bytes } of this.#open.values()) {
      await file.close();
      await this.#remove({ path: file.path, bytes });
    }
    this.#open.clear();
    for (const file of this.#finished) await this.#remove(file);
    await this.#removeHandedOut(0);
  }

  async #removeHandedOut(pagesKept: number): Promise<void> {
    const pages = this.#handedOut;
    this.#handedOut = pages.slice(pages.length - pagesKept);
    const old = pages.slice(0, pages.length - pagesKept).flat();
    for (const file of old) await this.#remove(file);
  }

  async #remove({ path, bytes }: Pick<ResultFile, 'path' | 'bytes'>): Promise<void> {
    await removeIfThere(this.#location.disk, path);
    this.#location.takenBytes -= bytes;
  }

  async #add(bound: unknown, runs: readonly PartitionRun[]): Promise<void> {
    const changed = new Set<OpenFile>();
    for (const { directory, from, until } of runs) {
      const open = this.#open.get(directory) ?? (await this.#begin(directory));
      open.encoder.add(bound, from, until);
      open.rows += until - from;
      changed.add(open);
    }
    for (const open of changed) {
      await this.#write(open);
      if (open.bytes + open.encoder.heldBytes >= this.#fileBytesMax) await this.#end(open);
    }
    await this.#keepWithin(
      UNLOAD_MEMORY_BYTES_MAX,
      ({ encoder }) => encoder.heldBytes,
      async (most) => {
        most.encoder.flush();
        await this.#write(most);
      },
    );
    const diskBudget = this.#location.bytesMax();
    if (diskBudget < DISK_BYTES_MIN)
      throw new RunFailure('out-of-disk', 'no room for files of UNLOAD');
    await this.#keepWithin(
      diskBudget / 2,
      ({ bytes }) => bytes,
      (most) => this.#end(most),
    );
  }

  /** Makes the largest files smaller until all together have no more than `most`. */
  async #keepWithin(
    most: number,
    sizeOf: (file: OpenFile) => number,
    reduce: (largest: OpenFile) => Promise<void>,
  ): Promise<void> {
    const files = [...this.#open.values()].map((file) => ({ file, size: sizeOf(file) }));
    let sum = sumOf(files, ({ size }) => size);
    if (sum <= most) return;
    files.sort((a, b) => b.size - a.size);
    for (const { file, size } of files) {
      if (sum <= most) return;
      await reduce(file);
      sum -= size;
    }
  }

  async #begin(directory: string): Promise<OpenFile> {
    this.#directories.add(directory);
    checkPartitions(this.#directories);
    const { disk, directory: place } = this.#location;
    await disk.makeDirectory(place);
    const file = await disk.open(`${place}/unload-${++lastFile}`, 'create');
    const open = { file, directory, encoder: this.#format.open(), rows: 0, bytes: 0 };
    this.#open.set(directory, open);
    return open;
  }

  async #write(open: OpenFile): Promise<void> {
    const bytes = open.encoder.take();
    if (bytes.length === 0) return;
    try {
      await open.file.write(bytes, open.bytes);
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code !== 'ENOSPC') throw error;
      throw new RunFailure('out-of-disk', String(error));
    }
    const written = sumOf(bytes, ({ length }) => length);
    open.bytes += written;
    this.#location.takenBytes += written;
  }

  async #end(open: OpenFile): Promise<void> {
    assert(this.#open.get(open.directory) === open, 'a file ends once');
    open.encoder.end();
    await this.#write(open);
    this.#open.delete(open.directory);
    const { directory, rows, bytes, file } = open;
    this.#finished.push({ path: file.path, directory, rows, bytes });
    await file.close();
  }

  /**
   * An empty, unpartitioned result still gets one file, with its columns if the format has them.
   */
  async #complete(): Promise<void> {
    const isEmpty = this.#directories.size === 0 && this.#partitionColumns.length === 0;
    if (isEmpty) await this.#begin('');
    for (const open of [...this.#open.values()]) await this.#end(open);
    this.#isComplete = true;
  }
}

export function checkPartitions(directories: ReadonlySet<string>): void {
  if (directories.size <= UNLOAD_PARTITIONS_MAX) return;
  const text = `Exceeded limit of ${UNLOAD_PARTITIONS_MAX} open writers for partitions`;
  throw new RunFailure('user', text);
}

/**
 * Divides the rows of a chunk by the values of the partition columns, into runs of neighbours that
 * belong to the same partition. A partition is named by its directory, as in Hive:
 *
 *     region=eu%2Fwest/host=a/        NULL and the empty text: region=__HIVE_DEFAULT_PARTITION__/
 */
export interface PartitionRun {
  readonly directory: string;
  readonly from: number;
  /** Exclusive. */
  readonly until: number;
}

const NO_VALUE = '__HIVE_DEFAULT_PARTITION__';
/** Characters that Hive, Spark and Presto escape in directory names. */
const ESCAPED = /["#%'*/:=?\\{[\]^\p{Cc}]/gu;
const OTHER_THAN_ASCII = /\P{ASCII}/u;

export function partitionRuns(
  chunk: ResultChunk,
  columns: readonly { readonly at: number; readonly column: ResultColumn }[],
): readonly PartitionRun[] {
  const keys = columns.map(({ at, column: { name, type } }) => {
    const view = chunk.column(at);
    const text = valueText(view, type);
    return { name, textOf: (row: number) => (view.isNull(row) ? null : text(row)) };
  });
  const runs: PartitionRun[] = [];
  let from = 0;
  let values = keys.map(({ textOf }) => textOf(0));
  for (let row = 1; row <= chunk.rows; row++) {
    if (row < chunk.rows && keys.every(({ textOf }, i) => textOf(row) === values[i])) continue;
    const directory = keys.map(({ name }, i) => directoryName(name, values[i] ?? null)).join('');
    runs.push({ directory, from, until: row });
    from = row;
    if (row < chunk.rows) values = keys.map(({ textOf }) => textOf(row));
  }
  return runs;
}

function directoryName(name: string, value: string | null): string {
  if (value !== null && OTHER_THAN_ASCII.test(value)) {
    const text = `The column ${name} partitions the result, so its values may only contain ASCII`;
    throw new RunFailure('user', `${text} characters: '${value}'`);
  }
  return `${escaped(name)}=${value === null || value === '' ? NO_VALUE : escaped(value)}/`;
}

function escaped(text: string): string {
  return text.replace(ESCAPED, (each) => {
    return `%${each.charCodeAt(0).toString(16).toUpperCase().padStart(2, '0')}`;
  });
}
