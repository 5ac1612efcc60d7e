/** The files and directories that an import reads: on the local disk, or in a bucket. */
import { join } from 'node:path';
import type { FileStore } from '../../import/send/api.ts';

export type InputKind = 'file' | 'directory' | 'other';

export interface InputEntry {
  readonly name: string;
  readonly path: string;
  readonly kind: InputKind;
  readonly bytes: number;
}

export interface InputFiles extends FileStore {
  /** Returns undefined if there is nothing at the path. */
  kindOf(path: string): InputKind | undefined;
  /** Returns what is directly in a directory, ordered by name. */
  entriesOf(directory: string): readonly InputEntry[];
  /** Returns the content of an export's manifest, or undefined if there is no such file. */
  manifestText(path: string): string | undefined;
}

export const BUCKET_SCHEME = 's3://';

export function isInBucket(path: string): boolean {
  return path.startsWith(BUCKET_SCHEME);
}

export function childOf(directory: string, name: string): string {
  return isInBucket(directory) ? `${directory}/${name}` : join(directory, name);
}

export function byName(a: InputEntry, b: InputEntry): number {
  return a.name < b.name ? -1 : 1;
}
