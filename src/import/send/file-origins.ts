/**
 * Chooses the origin of each file. A table that appends rows stores a row only once for an origin,
 * a line and its values, so a file must get the origin under which it was imported before.
 *
 * Appended rows carry a record of their file in the hidden column `ts:source`:
 *
 *   <origin>:<hashes of the first two rows>:<number of leading rows>:<hash of those rows>
 *
 * A file that begins with the rows of a record is that file, even if it has been moved, renamed or
 * extended. Any other one is known by its name and a count, as in all rows without a record. It may
 * be a corrected file, so it skips only the counts of files whose first two rows both differ.
 */

import { hash32 } from '../../base/bytes/hash.ts';
import { larger, smaller } from '../../base/numbers/arithmetic.ts';
import { SOURCE_COLUMN_NAME } from '../../base/rows/hidden-columns.ts';
import { quotedName } from '../../base/text/sql-quotes.ts';
import { ColumnReader, type FileOrigin } from '../../codecs/columns/api.ts';
import { locationOf, type SourceFile } from '../detect/source-file.ts';
import type { Mapping } from '../infer/mapping.ts';
import type { Batch } from './batch.ts';

/** The table into which the files are imported. */
export interface StoredFiles {
  readonly database: string;
  readonly table: string;
  /** Resolves with the rows of a result as text. NULL may be an empty string. */
  readonly query: (sql: string) => Promise<readonly (readonly (string | null)[])[]>;
}

interface FileRecord {
  readonly origin: string;
  readonly first: readonly string[];
  readonly rows: number;
  readonly hash: string;
}

interface Head {
  readonly first: readonly string[];
  /** The hash of the first row, that of the first two, and so on. */
  readonly hashes: readonly string[];
  readonly times: readonly bigint[];
}

/** Files that agree in this many leading rows are the same file. */
const HEAD_ROWS_MAX = 1000;
const SOURCE = quotedName(SOURCE_COLUMN_NAME);

/** `firstBatch` reads the beginning of a file. Without a table, files are known by their names. */
export async function originsOf(
  {
    files,
    mapping,
  }: { readonly files: readonly SourceFile[]; readonly mapping: Mapping | undefined },
  table: StoredFiles | undefined,
  firstBatch: (file: number) => Promise<Batch>,
): Promise<readonly FileOrigin[]> {
  const isKeyless = mapping !== undefined && Object.keys(mapping.dimensions).length === 0;
  if (table === undefined || !(isKeyless || (await sourcesIn(table, 'LIMIT 0')))) {
    const taken = new Set<string>();
    return files.map((file) => ({ Origin: freeOrigin(file, taken, () => true) }));
  }
  const heads: Head[] = [];
  for (const index of files.keys()) heads.push(await headOf(await firstBatch(index)));
  const sources = (await sourcesIn(table, timeFilter(heads, mapping))) ?? [];
  const records = sources.flatMap((source) => recordOf(source) ?? []);
  const hasUnrecorded = records.length < sources.length;
  const matches = heads.map(({ hashes }) => longestMatch(records, hashes));
  const taken = new Set(matches.flatMap((match) => match?.origin ?? []));
  const recordsByOrigin = groupedBy(records);
  return files.map((file, at) => {
    const { first, hashes } = heads[at]!;
    const fits = (origin: string) =>
      recordsByOrigin
        .get(origin)
        ?.some((record) => record.first.some((row) => first.includes(row))) ?? true;
    const Origin = matches[at]?.origin ?? freeOrigin(file, taken, fits);
    const Source = `${Origin}:${first}:${hashes.length}:${hashes.at(-1) ?? ''}`;
    return { Origin, Source, IsKnown: hasUnrecorded || recordsByOrigin.has(Origin) };
  });
}

function freeOrigin(file: SourceFile, taken: Set<string>, fits: (origin: string) => boolean) {
  const name = locationOf(file).split(/[/\\]/).at(-1)!.replace(/\.gz$/, '');
  for (let count = 1; ; count++) {
    const origin = `${name} ${count}`;
    if (taken.has(origin) || !fits(origin)) continue;
    taken.add(origin);
    return origin;
  }
}

async function headOf({ columns, sourceOf }: Batch): Promise<Head> {
  const ids = columns.flatMap((each) => [...each.ids]).sort((a, b) => a - b);
  let [high, low] = [0, 1];
  const hashes = ids.slice(0, HEAD_ROWS_MAX).map((id) => {
    const { content } = sourceOf(id);
    [high, low] = [hash32(content, high), hash32(content, low)];
    return `${high.toString(36)}.${low.toString(36)}`;
  });
  const times: bigint[] = [];
  for (const { bytes } of columns) {
    const { view, timesAt, rows } = await ColumnReader.open(bytes);
    for (let row = 0; row < rows; row++) times.push(view.getBigInt64(timesAt + 8 * row, true));
  }
  const first = ids.slice(0, 2).map((id) => hash32(sourceOf(id).content).toString(36));
  return {
    first,
    hashes,
    times: times.length ? [times.reduce(smaller), times.reduce(larger)] : [],
  };
}

function timeFilter(heads: readonly Head[], mapping: Mapping | undefined): string {
  const times = heads.flatMap((head) => head.times);
  if (times.length === 0) return 'LIMIT 0';
  if (mapping !== undefined && mapping.time === undefined) return '';
  const [from, to] = [times.reduce(smaller), times.reduce(larger)];
  return `WHERE time BETWEEN from_nanoseconds(${from}) AND from_nanoseconds(${to})`;
}

/** Returns undefined if the table appends no rows, or if its server is older than the column. */
async function sourcesIn(
  { database, table, query }: StoredFiles,
  clause: string,
): Promise<readonly string[] | undefined> {
  const from = `${quotedName(database)}.${quotedName(table)}`;
  try {
    const rows = await query(`SELECT DISTINCT ${SOURCE} FROM ${from} ${clause}`);
    return rows.map(([source]) => source ?? '');
  } catch (error) {
    const { name, message } = error as Error;
    // Someone who may only write cannot ask.
    if (name === 'AccessDeniedException' || message.includes(SOURCE_COLUMN_NAME)) return undefined;
    throw error;
  }
}

function recordOf(source: string): FileRecord | undefined {
  const [, origin, first = '', rows, hash = ''] = /^(.+):(.*):(\d+):(.*)$/s.exec(source) ?? [];
  return origin === undefined
    ? undefined
    : { origin, first: first.split(','), rows: Number(rows), hash };
}

function longestMatch(records: readonly FileRecord[], hashes: Head['hashes']) {
  const matches = records.filter(({ rows, hash }) => hashes[rows - 1] === hash);
  return matches.sort((a, b) => b.rows - a.rows || (a.origin < b.origin ? -1 : 1))[0];
}

function groupedBy(records: readonly FileRecord[]): ReadonlyMap<string, readonly FileRecord[]> {
  const groups = new Map<string, FileRecord[]>();
  for (const record of records)
    groups.set(record.origin, [...(groups.get(record.origin) ?? []), record]);
  return groups;
}
