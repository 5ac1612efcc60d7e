/**
 * Distinguishes the series of files that have no identifying column, such as those of data loggers.
 */
import { hash32 } from '../../base/hash.ts';
import type { BuiltRecord } from '../record-builder.ts';
import { locationOf, type SourceFile } from './source-file.ts';

/**
 * Finds records of different files that are for one series and time, and have other values. Only
 * one of them could be stored. Files that overlap with the same values have none.
 */
export class FileClashes {
  readonly #seen = new Map<string, { readonly file: number; readonly value: number }>();

  /** Returns the number of the other file. */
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

/** What tells files apart: their own names without endings, or those of their folders. */
export function fileNames(paths: readonly string[]): readonly string[] {
  const parts = paths.map((path) => path.split(/[/\\]/));
  const names = parts.map((path) => path.at(-1)?.replace(/(.)(?:\.[a-z]\w{1,7})+$/i, '$1') ?? '');
  const folders = parts.map((path) => path.at(-2) ?? '');
  const isUnique = new Set(names).size === paths.length;
  return isUnique || new Set(folders).size < paths.length ? names : folders;
}

/** Gives the rows of each file a column with its name. */
export function withFileNames(files: readonly SourceFile[], column: string): readonly SourceFile[] {
  const names = fileNames(files.map(locationOf));
  return files.map((file, at) => ({
    ...file,
    fixed: { ...file.fixed, [column]: names[at] ?? null },
  }));
}
