/**
 * Detects files that have different values for the same series and time, as happens with data
 * loggers that write no ID column. Only one such row could be stored, so the user is asked whether
 * to add the file name as a dimension.
 *
 * Files that overlap with identical rows do not conflict. Only the first rows of each file are
 * compared.
 */

import type { SourceFile } from '../detect/source-file.ts';
import type { Mapping } from '../infer/mapping.ts';
import type { FileStore } from '../read/file-store.ts';
import { FileClashes } from '../read/several-files.ts';
import { mappedRows } from './found-rows.ts';

/** The total number of rows compared across all files, and the minimum per file. */
const ROWS_MAX = 1_000_000;
const ROWS_MIN = 100;

/** Returns two conflicting files, or undefined if there are none. */
export async function findClash(
  store: FileStore,
  files: readonly SourceFile[],
  mapping: Mapping,
): Promise<readonly [SourceFile, SourceFile] | undefined> {
  if (files.length < 2) return undefined;
  const clashes = new FileClashes();
  const rowsMax = Math.max(ROWS_MIN, Math.floor(ROWS_MAX / files.length));
  for (const [at, file] of files.entries()) {
    if (file.kind === 'lines') continue;
    let rows = 0;
    const { builder, rows: batches } = await mappedRows(store, file, { mapping });
    for await (const some of batches) {
      for (const { cells, fault } of some) {
        const record = fault ?? builder.build(cells);
        if (record === null || typeof record === 'string') continue;
        const other = clashes.add(at, record);
        if (other !== undefined) return [files[other]!, file];
      }
      rows += some.length;
      if (rows >= rowsMax) break;
    }
  }
  return undefined;
}
