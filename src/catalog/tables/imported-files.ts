/** Keeps the records of a table's imports (base/rows/import-records.ts), within their limits. */
import { ServiceError } from '../../base/errors.ts';
import {
  IMPORT_RECORDS_BYTES_MAX,
  IMPORT_RECORDS_PER_FILE_MAX,
} from '../../base/limits/batch-load.ts';
import { sumOf } from '../../base/numbers/arithmetic.ts';
import { intersectionOf } from '../../base/numbers/intervals.ts';
import {
  type ImportRecord,
  latestRecords,
  replacedFiles,
  storedRanges,
} from '../../base/rows/import-records.ts';
import type { ImportsRecorded } from '../operations.ts';
import type { TableEntry } from './entries.ts';

/** A new record, with the hash of the file's latest record when the import was planned. */
export type BegunImport = ImportRecord & { readonly follows?: string | undefined };

/** The sizes in JSON of a record without its strings, and of a range of rows. */
const RECORD_BYTES = 130;
const RANGE_BYTES = 20;

/**
 * Returns the records to be added. Throws ConflictException if another import has continued or
 * replaced one of the files since this one was planned.
 */
export function decideImports(
  { imports = [] }: TableEntry,
  begun: readonly BegunImport[],
): readonly ImportRecord[] {
  const [latest, replaced] = [latestRecords(imports), replacedFiles(imports)];
  const recorded = new Set(imports.map(keyOf));
  return begun.flatMap(({ follows, ...record }) => {
    if (recorded.has(keyOf(record))) return [];
    const { hash = record.hash } = latest.get(record.file) ?? {};
    const isGone = [record.file, ...(record.replaces ?? [])].some((file) => replaced.has(file));
    if (!isGone && (hash === record.hash || hash === follows)) return record;
    throw new ServiceError(
      'ConflictException',
      `Another import has meanwhile stored rows of ${record.name}. Run this import again.`,
    );
  });
}

export function withImports(table: TableEntry, { begun, progress }: ImportsRecorded): TableEntry {
  const storedBy = new Map(progress.map((each) => [keyOf(each), each.stored]));
  // Progress adds no record, so that an import that was undone while it ran stays forgotten.
  const all = [...(table.imports ?? []), ...begun].map((record) => {
    const stored = storedBy.get(keyOf(record));
    return stored ? { ...record, stored: storedRanges([...record.stored, ...stored]) } : record;
  });
  const files = [...groupedByFile(all).values()].map(withinCount);
  let bytes = 0;
  const lastForgotten = files.findLastIndex((records) => {
    bytes += sumOf(records, bytesOf);
    return bytes > IMPORT_RECORDS_BYTES_MAX;
  });
  return { ...table, imports: files.slice(lastForgotten + 1).flat() };
}

/** The files that the import had replaced count as imported again. */
export function withoutImport({ imports = [], ...table }: TableEntry, load: string): TableEntry {
  const left = imports.filter((record) => record.load !== load);
  return left.length === 0 ? table : { ...table, imports: left };
}

function keyOf({ load, file }: Pick<ImportRecord, 'load' | 'file'>): string {
  return `${load} ${file}`;
}

/** The files are in the order of their last records. */
function groupedByFile(records: readonly ImportRecord[]): ReadonlyMap<string, ImportRecord[]> {
  const files = new Map<string, ImportRecord[]>();
  for (const record of records) {
    const own = files.get(record.file) ?? [];
    files.delete(record.file);
    files.set(record.file, [...own, record]);
  }
  return files;
}

/** The first record is never merged, because it names the files that this one has replaced. */
function withinCount(records: readonly ImportRecord[]): readonly ImportRecord[] {
  if (records.length <= IMPORT_RECORDS_PER_FILE_MAX) return records;
  const [first, earlier, later, ...others] = records as [
    ImportRecord,
    ImportRecord,
    ImportRecord,
    ...ImportRecord[],
  ];
  const sharedRows =
    earlier.hash === later.hash ? earlier.rows : (earlier.complete ?? earlier).rows;
  const inherited = intersectionOf(earlier.stored, [[0, Math.min(sharedRows, later.rows)]]);
  const replaces = [...replacedFiles([earlier, later])];
  const merged = {
    ...later,
    stored: storedRanges([...inherited, ...later.stored]),
    ...(replaces.length > 0 && { replaces }),
  };
  return withinCount([first, merged, ...others]);
}

function bytesOf({ file, name, load, samples, stored, replaces = [] }: ImportRecord): number {
  const strings = [file, name, load, samples, ...replaces];
  return RECORD_BYTES + sumOf(strings, ({ length }) => length) + RANGE_BYTES * stored.length;
}
