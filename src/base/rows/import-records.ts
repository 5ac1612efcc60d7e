/**
 * What a table remembers of the files whose rows it has appended. Such rows have no key by which
 * they could be recognized, so an import skips only those that a record proves to be imported
 * (docs/decisions/0068-imports-are-recorded.md).
 *
 * There is one record for each import of a file. A file that grows therefore has several. Its rows
 * are counted from 0, and include those that cannot be read, but no other lines.
 */
import { IMPORT_RANGES_MAX } from '../limits/batch-load.ts';
import { type Interval, unionOf } from '../numbers/intervals.ts';

/** Identifies the first rows of a file. */
export interface RowPrefix {
  readonly rows: number;
  readonly hash: string;
}

/** Its `rows` and `hash` cover all rows that the file had. */
export interface ImportRecord extends RowPrefix {
  /** What the hidden column `ts:source` begins with in all rows of the file. */
  readonly file: string;
  /** The path under which it was imported. */
  readonly name: string;
  /** The id of the import. */
  readonly load: string;
  /** Present if the last line may have been unfinished: the rows before that line. */
  readonly complete?: RowPrefix | undefined;
  /** The hashes of a few rows, by which other files with these rows are noticed. */
  readonly samples: string;
  /** The rows that this import has stored. It does not include skipped and rejected ones. */
  readonly stored: readonly Interval[];
  /** The values of `file` whose rows it has replaced. */
  readonly replaces?: readonly string[] | undefined;
}

/** Returns the files whose rows other imports have replaced. */
export function replacedFiles(records: readonly ImportRecord[]): ReadonlySet<string> {
  return new Set(records.flatMap(({ replaces = [] }) => replaces));
}

/** Returns the record with the most rows for each file, and of several such records the last. */
export function latestRecords(records: readonly ImportRecord[]): ReadonlyMap<string, ImportRecord> {
  const latest = new Map<string, ImportRecord>();
  for (const record of records)
    if (record.rows >= (latest.get(record.file)?.rows ?? 0)) latest.set(record.file, record);
  return latest;
}

/**
 * Unites ranges of stored rows, and leaves out the shortest if there are too many. Their rows are
 * sent again by the next import, and the server recognizes those that are still unchanged.
 */
export function storedRanges(ranges: readonly Interval[]): readonly Interval[] {
  const all = unionOf(ranges);
  if (all.length <= IMPORT_RANGES_MAX) return all;
  const byLength = all.toSorted((a, b) => b[1] - b[0] - (a[1] - a[0]));
  return unionOf(byLength.slice(0, IMPORT_RANGES_MAX));
}
