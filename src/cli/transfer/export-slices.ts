/**
 * Splits a table into time slices with similar row counts, which are exported concurrently, one
 * file each.
 */
import type { TimestreamQueryClient } from '@aws-sdk/client-timestream-query';
import type { Nanos } from '../../base/brand.ts';
import { readNanos } from '../../import/api.ts';
import { nanosText } from '../inspect/text.ts';
import { rowsOf } from './target-table.ts';

/**
 * The target number of files, and the bounds on rows per file. The maximum is exceeded if more rows
 * have nearly the same time. An incomplete file is rewritten after an interruption.
 */
const FILES = 50;
const SLICE_ROWS_MIN = 50_000;
const SLICE_ROWS_MAX = 1_000_000;
/** Maximum number of histogram bins used to find the slices. */
const BINS_MAX = 3000n;
const SECOND = 1_000_000_000n;
const BINS = [
  ['1s', SECOND],
  ['1m', 60n * SECOND],
  ['1h', 3600n * SECOND],
  ['1d', 86_400n * SECOND],
  ['30d', 30n * 86_400n * SECOND],
] as const;

export interface Slice {
  /** In nanoseconds since 1970; `until` is exclusive. */
  readonly from: bigint;
  readonly until: bigint;
  readonly rows: number;
}

/** `source` is what follows FROM, with its conditions. */
export async function findSlices(
  client: TimestreamQueryClient,
  source: string,
): Promise<readonly Slice[]> {
  const [ends] = await rowsOf(client, `SELECT min(time), max(time) FROM ${source}`);
  const [first = '', last = ''] = ends ?? [];
  if (first === '') return [];
  const from = BigInt(readNanos(first));
  const until = BigInt(readNanos(last)) + 1n;
  const [name] = BINS.find(([, size]) => (until - from) / size <= BINS_MAX) ?? BINS.at(-1)!;
  const counts = await rowsOf(
    client,
    `SELECT bin(time, ${name}) AS t, count(*) FROM ${source} GROUP BY bin(time, ${name}) ORDER BY t`,
  );
  const total = counts.reduce((sum, [, count]) => sum + Number(count), 0);
  const most = Math.min(SLICE_ROWS_MAX, Math.max(SLICE_ROWS_MIN, total / FILES));
  const slices: Slice[] = [];
  let start = from;
  let rows = 0;
  for (const [at, [time = '', count]] of counts.entries()) {
    const begin = BigInt(readNanos(time));
    if (rows > 0 && rows + Number(count) > most && at > 0) {
      slices.push({ from: start, until: begin, rows });
      start = begin;
      rows = 0;
    }
    rows += Number(count);
  }
  return [...slices, { from: start, until, rows }];
}

/** The time as SQL writes it. */
export function timeLiteral(nanos: bigint): string {
  return `TIMESTAMP '${nanosText(nanos as Nanos)
    .replace('T', ' ')
    .replace('Z', '')}'`;
}
