/**
 * The progress file of an import: how the files are parsed, and the position up to which rows are
 * stored. A later run resumes from there. Rows stored after the last save are sent again, which is
 * idempotent.
 *
 * The file is valid only for the same files, table and flags. A recreated table has a different
 * creation time, so its import starts over.
 */
import { readFileSync, rmSync } from 'node:fs';
import { replaceFile } from '../../host/files/replace-file.ts';
import type { Mapping } from '../../import/api.ts';
import type { ImportPosition, SourceFile } from '../../import/send/api.ts';
import type { TableName } from '../demo/write.ts';

/** The properties that must match for an import to resume. */
export interface ImportJob {
  readonly table: string;
  readonly createdAt: string;
  readonly files: readonly Pick<SourceFile, 'path' | 'bytes' | 'modifiedMs'>[];
  readonly flags: unknown;
  /** The user-supplied mapping, whose file may have been edited since. */
  readonly mapping: Mapping | undefined;
}

/** What is imported, and how it is read. */
export interface ImportPlan {
  readonly files: readonly SourceFile[];
  /** Absent if all files are line protocol. */
  readonly mapping: Mapping | undefined;
}

export interface ImportState extends ImportPlan {
  readonly version: 1;
  /** The id of the import; absent where an earlier version has begun, or the service has none. */
  readonly load?: string;
  readonly job: ImportJob;
  /** Whether the import has made the table. */
  readonly isNewTable: boolean;
  readonly place: ImportPosition;
  readonly stored: number;
  /** Rows that are equal to stored ones; absent where an earlier version has begun. */
  readonly repeated?: number;
  readonly rejected: number;
  /** Rows without any measured value; absent where an earlier version has begun. */
  readonly empty?: number;
  /** The size of the file of rejected rows at this place. */
  readonly rejectedBytes: number;
}

export const NOTHING_DONE = {
  place: { file: 0, rows: 0 },
  stored: 0,
  repeated: 0,
  rejected: 0,
  empty: 0,
  rejectedBytes: 0,
} as const;

const FILE_MODE = 0o644;

/** The name of the file unless a flag gives another. */
export function progressFileOf({ database, table }: TableName): string {
  return `${database}.${table}.import.json`;
}

export function readImportState(path: string, job: ImportJob): ImportState | undefined {
  const state = stateIn(path);
  const isSame = state?.version === 1 && JSON.stringify(state.job) === JSON.stringify(job);
  return isSame ? state : undefined;
}

/** Removes the file if it belongs to this import, so that the next run begins with the first row. */
export function forgetImport(path: string, load: string): void {
  if (stateIn(path)?.load === load) removeImportState(path);
}

function stateIn(path: string): ImportState | undefined {
  try {
    return JSON.parse(readFileSync(path, 'utf8')) as ImportState;
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'ENOENT') return undefined;
    throw error;
  }
}

export function saveImportState(path: string, state: ImportState): void {
  replaceFile(path, JSON.stringify(state), FILE_MODE);
}

export function removeImportState(path: string): void {
  rmSync(path, { force: true });
}
