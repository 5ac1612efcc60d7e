/** Writes the data set as CSV files for the databases that do not support line protocol. */
import { closeSync, openSync, writeSync } from 'node:fs';
import type { CpuRow } from '../tsbs/cpu-data.ts';
import { batches, csvOf } from '../tsbs/formats.ts';

const ROWS_PER_BATCH = 10_000;

/** Distributes batches of rows across the files round-robin. */
export function writeCsv(files: readonly string[], rows: Iterable<CpuRow>): void {
  const opened = files.map((file) => openSync(file, 'w'));
  let at = 0;
  for (const text of batches(rows, { count: ROWS_PER_BATCH, write: csvOf, separator: '' })) {
    writeSync(opened[at++ % opened.length] ?? 0, text);
  }
  for (const fd of opened) closeSync(fd);
}
