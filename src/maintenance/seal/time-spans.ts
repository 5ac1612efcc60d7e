/** Divides the rows of a seal job into time spans, one for each object that it writes. */
import { lowerBound, sumOf } from '../../base/numbers/arithmetic.ts';
import { ALL_TIMES } from '../../base/types.ts';
import { viewOf } from '../../engine/api.ts';
import type { RowSource } from './row-source.ts';

export interface TimeSpan {
  readonly fromTime: bigint;
  /** The exclusive end of the span. */
  readonly untilTime: bigint;
}

/** The rows of one source in a span. They are numbered 0, 1, 2 … in the order of the source. */
export interface SpanRows {
  readonly source: RowSource;
  /** The position of each row in the source. */
  readonly positions: Int32Array;
  /** The runs of the source that have rows in the span. */
  readonly runs: Int32Array;
  /** The number of the first row of each of these runs, followed by the number of rows. */
  readonly runStarts: Int32Array;
}

/** Approximate number of timestamps that are sampled to choose the boundaries between spans. */
const TIMES_SAMPLED = 100_000;
const TIME = { kind: 'time' } as const;

/** Returns `count` spans with similar row counts, or fewer if there are few distinct timestamps. */
export async function timeSpans(
  sources: readonly RowSource[],
  count: number,
): Promise<readonly TimeSpan[]> {
  if (count <= 1) return [ALL_TIMES];
  const times = (await sampledTimes(sources)).sort();
  const quantiles = Array.from(
    { length: count - 1 },
    (_, at) => times[Math.floor(((at + 1) * times.length) / count)],
  );
  const bounds = [...new Set(quantiles)].flatMap((time) => (time === times[0] ? [] : (time ?? [])));
  return [ALL_TIMES.fromTime, ...bounds].map((fromTime, at) => ({
    fromTime,
    untilTime: bounds[at] ?? ALL_TIMES.untilTime,
  }));
}

/** Divides the span that has the boundary, if it has rows on both sides of it. */
export async function dividedAt(
  boundary: bigint | undefined,
  sources: readonly RowSource[],
  spans: readonly TimeSpan[],
): Promise<readonly TimeSpan[]> {
  if (boundary === undefined) return spans;
  const at = spans.findIndex(({ untilTime }) => boundary < untilTime);
  const { fromTime, untilTime } = spans[at]!;
  const parts = [
    { fromTime, untilTime: boundary },
    { fromTime: boundary, untilTime },
  ];
  for (const part of parts) {
    let rows = 0;
    for (const source of sources) rows ||= (await rowsInSpan(source, part)).positions.length;
    if (rows === 0) return spans;
  }
  return spans.toSpliced(at, 1, ...parts);
}

async function sampledTimes(sources: readonly RowSource[]): Promise<BigInt64Array> {
  const share = TIMES_SAMPLED / sumOf(sources, ({ runStarts }) => runStarts.at(-1)!);
  const times: bigint[] = [];
  for (const source of sources) {
    await source.read(TIME, (from, values) => {
      const { bigints } = viewOf(values, 'bigint');
      for (let row = 0; row < values.rows; row++) {
        // Multiples of the golden ratio never fall into step with series of equal length.
        const fraction = (Math.imul(from + row, 0x9e3779b1) >>> 0) / 2 ** 32;
        if (fraction < share && source.isExcluded?.[from + row] !== 1) times.push(bigints[row]!);
      }
    });
  }
  return BigInt64Array.from(times);
}

/** Returns the rows of the source that are in the span and not excluded. */
export async function rowsInSpan(
  source: RowSource,
  { fromTime, untilTime }: TimeSpan,
): Promise<SpanRows> {
  const { isExcluded } = source;
  const bounds = BigInt64Array.of(fromTime, untilTime - 1n);
  const isInSpan = new Uint8Array(source.runStarts.at(-1)!);
  let rows = 0;
  await source.read(TIME, (from, values) => {
    const { bigints: times } = viewOf(values, 'bigint');
    for (let row = 0; row < values.rows; row++) {
      if (times[row]! < bounds[0]! || times[row]! > bounds[1]!) continue;
      if (isExcluded !== undefined && isExcluded[from + row] === 1) continue;
      isInSpan[from + row] = 1;
      rows++;
    }
  });
  return flaggedRows(source, isInSpan, rows);
}

/** Returns the rows that are not excluded, of the runs that key-parts.ts has put in this part. */
export function rowsInPart(source: RowSource, parts: Uint8Array, part: number): SpanRows {
  const { runStarts, isExcluded } = source;
  const isInPart = new Uint8Array(runStarts.at(-1)!);
  let rows = 0;
  for (let run = 0; run < parts.length; run++) {
    if (parts[run] !== part) continue;
    for (let at = runStarts[run]!; at < runStarts[run + 1]!; at++) {
      if (isExcluded?.[at] === 1) continue;
      isInPart[at] = 1;
      rows++;
    }
  }
  return flaggedRows(source, isInPart, rows);
}

export function allRows(source: RowSource): SpanRows {
  const { runStarts, isExcluded } = source;
  const runs = runStarts.length - 1;
  if (isExcluded?.includes(1) || runStarts.some((start, run) => start === runStarts[run + 1]))
    return rowsInPart(source, new Uint8Array(runs), 0);
  return { source, positions: countTo(runStarts[runs]!), runs: countTo(runs), runStarts };
}

function countTo(end: number): Int32Array {
  const numbers = new Int32Array(end);
  for (let at = 0; at < end; at++) numbers[at] = at;
  return numbers;
}

function flaggedRows(source: RowSource, flags: Uint8Array, rows: number): SpanRows {
  const positions = new Int32Array(rows);
  const runs = new Int32Array(Math.min(rows, source.runStarts.length - 1));
  const runStarts = new Int32Array(runs.length + 1);
  let runCount = 0;
  for (let run = 0, row = 0; row < rows; run++) {
    const first = row;
    for (let at = source.runStarts[run]!, until = source.runStarts[run + 1]!; at < until; at++) {
      if (flags[at] === 1) positions[row++] = at;
    }
    if (row === first) continue;
    runs[runCount] = run;
    runStarts[++runCount] = row;
  }
  return {
    source,
    positions,
    runs: runs.subarray(0, runCount),
    runStarts: runStarts.subarray(0, runCount + 1),
  };
}

/** Returns the number of the first row whose position is not below this one. */
export function rowAt({ positions }: SpanRows, position: number): number {
  return lowerBound(positions, position);
}

/** Returns the time or the version of each row. */
export async function readInt64(rows: SpanRows, kind: 'time' | 'version'): Promise<BigInt64Array> {
  const { source, positions } = rows;
  const read = new BigInt64Array(positions.length);
  const hasRows = (from: number, until: number): boolean => rowAt(rows, from) < rowAt(rows, until);
  const copy = (from: number, { bigints }: { readonly bigints: BigInt64Array }): void => {
    const until = rowAt(rows, from + bigints.length);
    for (let row = rowAt(rows, from); row < until; row++)
      read[row] = bigints[positions[row]! - from]!;
  };
  await source.read({ kind }, (from, values) => copy(from, viewOf(values, 'bigint')), hasRows);
  return read;
}
