/**
 * Types shared by the two stages of UNLOAD: a worker writes the result to files instead of pages
 * (result-files.ts), and the main thread uploads them to a bucket (unload-pages.ts).
 */

import type { ResultChunk } from '../../../engine/api.ts';
import type { Disk } from '../../../host/files/disk.ts';
import type { ResultColumn, Unload } from '../../analyse/api.ts';

/** The columns of UNLOAD's result. Programs look them up by these names. */
export const UNLOAD_COLUMNS: readonly ResultColumn[] = [
  { name: 'rows', type: { kind: 'bigint' } },
  { name: 'metadataFile', type: { kind: 'varchar' } },
  { name: 'manifestFile', type: { kind: 'varchar' } },
];

/** What an UNLOAD has written into its bucket. */
export interface UnloadedSize {
  readonly partitions: number;
  readonly rows: number;
  readonly bytes: number;
}

export interface FilesTask {
  readonly unload: Unload;
  /** The names of all columns; their types are those of the statement. */
  readonly names: readonly string[];
}

/** A finished file on the local disk, which the thread removes after the next page but one. */
export interface ResultFile {
  readonly path: string;
  /** The partition's directory, with a trailing slash; empty if there are no partitions. */
  readonly directory: string;
  readonly rows: number;
  readonly bytes: number;
}

/** Where a thread stores temporary files. */
export interface FilesLocation {
  readonly disk: Disk;
  /** A directory that is created on demand. */
  readonly directory: string;
  /** Bytes that one statement may have in it at present. */
  readonly bytesMax: () => number;
  /** Bytes that the files of all statements have at present. */
  takenBytes: number;
}

/** `Bound` is a chunk that is prepared for being written, which is done once for all files. */
/**
 * How result files are encoded. CSV (csv-file.ts) and Parquet (parquet-file.ts) implement this, and
 * result-files.ts decides which rows go into which file and when a file ends.
 *
 *     bind(chunk) ──► Bound ──► encoder.add(bound, from, until) … take() … end(), take()
 */
export interface FileFormat<Bound> {
  bind(chunk: ResultChunk): Bound;
  open(): FileEncoder<Bound>;
}

/** Encodes one file. */
export interface FileEncoder<Bound> {
  /** Memory used by the rows that take() has not returned yet. */
  readonly heldBytes: number;
  /** Adds the rows from `from` up to, not including, `until`. */
  add(bound: Bound, from: number, until: number): void;
  /** Encodes all rows that are held, so that take() returns them. */
  flush(): void;
  /** Returns the bytes encoded since the previous call. */
  take(): readonly Uint8Array[];
  /** To be called once, after the last row. take() then returns the rest of the file. */
  end(): void;
}
