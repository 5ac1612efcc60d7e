/**
 * Detects files that have different values for the same series and time, as happens with data
 * loggers that write no ID column. Only one such row could be stored, so the user is asked whether
 * to add the file name as a dimension.
 *
 * Files that overlap with identical rows do not conflict. Only the first rows of each file are
 * compared.
 */

import { ColumnReader } from '../../codecs/columns/api.ts';
import type { SourceFile } from '../detect/source-file.ts';
import type { Mapping } from '../infer/mapping.ts';
import type { FileStore } from '../read/file-store.ts';
import { FileClashes } from '../read/several-files.ts';
import { importBatches } from './batches.ts';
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
  const times: (readonly bigint[])[] = [];
  for (const file of files) times.push(await firstTimes(store, { file, mapping }, rowsMax));
  for (const [at, file] of files.entries()) {
    const [from = 1n, to = 0n] = times[at]!;
    const meets = ([first = 1n, last = 0n]: readonly bigint[], other: number) =>
      other !== at && first <= last && first <= to && from <= last;
    if (from > to || !times.some(meets)) continue;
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

/** Returns the earliest and the latest time of at least the first rows, which is quicker than to compare them. */
async function firstTimes(
  store: FileStore,
  { file, mapping }: { readonly file: SourceFile; readonly mapping: Mapping },
  rowsMin: number,
): Promise<readonly bigint[]> {
  let [times, rows]: [bigint[], number] = [[], 0];
  if (file.kind === 'lines') return times;
  const onlyTimes = {
    ...mapping,
    dimensions: {},
    measureName: { value: 'time' },
    measures: {},
    keepsEmpty: true,
  };
  for await (const batch of importBatches(store, { files: [file], mapping: onlyTimes })) {
    for (const { bytes } of batch.columns) times = timeRangeOf(bytes, times);
    rows += batch.records;
    if (rows >= rowsMin) break;
  }
  return times;
}

function timeRangeOf(batch: Uint8Array, [first, last]: readonly bigint[]): bigint[] {
  const { view, timesAt, rows } = ColumnReader.ofChecked(batch);
  let [from, to] = [
    first ?? view.getBigInt64(timesAt, true),
    last ?? view.getBigInt64(timesAt, true),
  ];
  for (let row = 0; row < rows; row++) {
    const time = view.getBigInt64(timesAt + 8 * row, true);
    if (time < from) from = time;
    if (time > to) to = time;
  }
  return [from, to];
}
