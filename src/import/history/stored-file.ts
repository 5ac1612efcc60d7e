/**
 * Compares all rows of an input with the rows that a table has from one earlier import. This proves
 * that the input continues an import made by release 0.6.0, which stored no hash of all its rows.
 */
import { hash53 } from '../../base/bytes/hash.ts';
import { type BuiltRecord, recordsOf } from '../../codecs/columns/api.ts';
import type { Batch } from '../send/batch.ts';
import type { RowValues } from './row-values.ts';
import type { StoredRows, TimeSpan } from './stored-rows.ts';

export interface StoredFile {
  readonly stored: StoredRows;
  readonly file: string;
  /** The times of its stored rows. */
  readonly span: TimeSpan;
}

/** One query fetches about this many rows. */
const QUERY_ROWS = 50_000;

/**
 * Resolves with whether the input begins with the stored rows of the file. Input rows whose times
 * lie outside `span` are ignored, because their stored copies may have expired.
 */
export async function hasStoredRows(
  batches: AsyncIterable<Batch>,
  { stored, file, span }: StoredFile,
): Promise<boolean> {
  const [first, last] = span;
  /** The times at which the queries begin. They are a sample of the input's times. */
  const starts = new Set([first]);
  // The hashes of the input's rows are added, and those of the table's subtracted.
  let [balance, left] = [0n, await stored.countOf(file, span)];
  for await (const record of recordsInOrder(batches)) {
    const row = stored.comparable(record);
    if (row.time < first || row.time > last) continue;
    balance += BigInt(hashOf(row));
    if (--left <= 0) break;
    if (left % QUERY_ROWS === 0) starts.add(row.time);
  }
  const bounds = [...starts, last + 1n].sort((a, b) => Number(a - b));
  for (const [at, until] of bounds.slice(1).entries()) {
    for (const row of await stored.rowsOf(file, [bounds[at]!, until - 1n]))
      balance -= BigInt(hashOf(row));
  }
  return balance === 0n;
}

async function* recordsInOrder(batches: AsyncIterable<Batch>): AsyncGenerator<BuiltRecord> {
  for await (const { columns } of batches) {
    const rows: { readonly id: number; readonly record: BuiltRecord }[] = [];
    for (const { bytes, ids } of columns)
      for (const [at, record] of (await recordsOf(bytes)).entries())
        rows.push({ id: ids[at]!, record });
    yield* rows.sort((a, b) => a.id - b.id).map(({ record }) => record);
  }
}

function hashOf({ time, measureName, values }: RowValues): number {
  return hash53(JSON.stringify([`${time}`, measureName, ...[...values].map(String).sort()]));
}
