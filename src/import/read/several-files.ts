/**
 * Distinguishes the series of files that have no identifying column, such as those of data loggers.
 */
import { hash32 } from '../../base/bytes/hash.ts';
import type { BuiltRecord } from '../../codecs/columns/api.ts';
import { locationOf, type SourceFile } from '../detect/source-file.ts';

/**
 * Detects records from different files with the same series and time but different values, of which
 * only one could be stored. Overlapping files with identical values do not conflict.
 */
export class FileClashes {
  readonly #seen = new Map<string, { readonly file: number; readonly value: number }>();

  /** Adds a record. Returns the index of the file that it conflicts with, if any. */
  add(file: number, record: BuiltRecord): number | undefined {
    const { Dimensions, MeasureName, Time, ...measured } = record;
    const key = JSON.stringify([Dimensions, MeasureName, Time]);
    const value = hash32(JSON.stringify(measured));
    const other = this.#seen.get(key);
    if (other === undefined) this.#seen.set(key, { file, value });
    return other !== undefined && other.file !== file && other.value !== value
      ? other.file
      : undefined;
  }
}

/** Returns names that distinguish the files: their base names, or else their directory names. */
export function fileNames(paths: readonly string[]): readonly string[] {
  const parts = paths.map((path) => path.split(/[/\\]/));
  const names = parts.map((path) => path.at(-1)?.replace(/(.)(?:\.[a-z]\w{1,7})+$/i, '$1') ?? '');
  const directories = parts.map((path) => path.at(-2) ?? '');
  const isUnique = new Set(names).size === paths.length;
  return isUnique || new Set(directories).size < paths.length ? names : directories;
}

/** Adds a column with the file's name to the rows of each file. */
export function withFileNames(files: readonly SourceFile[], column: string): readonly SourceFile[] {
  const names = fileNames(files.map(locationOf));
  return files.map((file, at) => ({
    ...file,
    fixed: { ...file.fixed, [column]: names[at] ?? null },
  }));
}
