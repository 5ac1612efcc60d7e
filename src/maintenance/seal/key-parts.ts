/**
 * Divides the series of a seal job into ranges of their keys, one for each object that it writes.
 * The boundaries are quantiles of a sample of rows. Key columns are read one at a time, and the
 * sources may be in any order.
 */

import { assert } from '../../base/assert.ts';
import { lowerBound, sumOf } from '../../base/numbers/arithmetic.ts';
import type { KeyColumn } from '../../magnetic/api.ts';
import type { RowSource } from './row-source.ts';

/** The value of each key column. NULL is undefined, and sorts last. */
type SeriesKey = (string | undefined)[];

const ROWS_SAMPLED = 4096;
const PARTS_MAX = 256;

/** Returns the part of each run of each source. All runs of a series get the same one. */
export async function keyParts(
  sources: readonly RowSource[],
  keys: readonly KeyColumn[],
  count: number,
): Promise<readonly Uint8Array[]> {
  assert(count <= PARTS_MAX, 'the number of a part fits in a byte');
  const sample = count === 1 ? [] : (await sampledKeys(sources, keys)).sort(compareKeys);
  const bounds = Array.from(
    { length: count - 1 },
    (_, at) => sample[Math.floor(((at + 1) * sample.length) / count)] ?? [],
  );
  const parts = [];
  for (const source of sources) parts.push(await partsOf(source, keys, bounds));
  return parts;
}

async function sampledKeys(
  sources: readonly RowSource[],
  keys: readonly KeyColumn[],
): Promise<SeriesKey[]> {
  const step = Math.ceil(sumOf(sources, ({ runStarts }) => runStarts.at(-1)!) / ROWS_SAMPLED);
  const sample: SeriesKey[] = [];
  for (const [at, source] of sources.entries()) {
    const { runStarts } = source;
    // Sources with the same series would otherwise all contribute the same ones.
    const first = Math.floor((step * at) / sources.length);
    const runs = Int32Array.from(
      { length: Math.max(0, Math.ceil((runStarts.at(-1)! - first) / step)) },
      (_, row) => lowerBound(runStarts, first + row * step + 1) - 1,
    );
    const own = Array.from(runs, (): SeriesKey => []);
    for (const [column, key] of keys.entries()) {
      await source.readKey(key, runs, (row, text) => {
        own[row]![column] = text;
      });
    }
    sample.push(...own);
  }
  return sample;
}

/** Counts, for each run, the boundaries that are not above its key. */
async function partsOf(
  source: RowSource,
  keys: readonly KeyColumn[],
  bounds: readonly SeriesKey[],
): Promise<Uint8Array> {
  const runs = source.runStarts.length - 1;
  // The boundaries from `from` to before `until` equal the run in all columns so far.
  const from = new Uint8Array(runs);
  const until = new Uint8Array(runs).fill(bounds.length);
  let undecided = new Int32Array(runs).map((_, run) => run);
  for (const [column, key] of keys.entries()) {
    undecided = undecided.filter((run) => from[run]! < until[run]!);
    const values = bounds.map((bound) => bound[column]);
    const narrow = (run: number, text: string | undefined): void => {
      let at = from[run]!;
      while (at < until[run]! && compareValues(values[at], text) < 0) at++;
      from[run] = at;
      while (at < until[run]! && values[at] === text) at++;
      until[run] = at;
    };
    const hasValue = new Uint8Array(undecided.length);
    await source.readKey(key, undecided, (at, text) => {
      hasValue[at] = 1;
      narrow(undecided[at]!, text);
    });
    for (let at = 0; at < undecided.length; at++) {
      if (hasValue[at] === 0) narrow(undecided[at]!, undefined);
    }
  }
  return until;
}

function compareKeys(a: SeriesKey, b: SeriesKey): number {
  for (let column = 0; column < Math.max(a.length, b.length); column++) {
    if (a[column] !== b[column]) return compareValues(a[column], b[column]);
  }
  return 0;
}

function compareValues(a: string | undefined, b: string | undefined): number {
  if (a === b) return 0;
  return b === undefined || (a !== undefined && a < b) ? -1 : 1;
}
