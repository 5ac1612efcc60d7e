/**
 * Finds out whether an object has a row with the key of a row in the generations. Keys are compared
 * by a hash of 53 bits; two keys with the same hash only cause a needless merge.
 */
import { lowerBound, sumOf } from '../../base/numbers/arithmetic.ts';
import { viewOf } from '../../engine/api.ts';
import type { KeyColumn } from '../../magnetic/api.ts';
import type { RowSource } from './row-source.ts';
import { mixed, SeriesHashes } from './series-hashes.ts';

export class RowKeys {
  readonly #keys: readonly KeyColumn[];
  /** The hash of each row, in ascending order. */
  readonly #hashes: Float64Array;
  /** For each source, a hash of each of its series, in ascending order. */
  readonly #series: readonly Int32Array[];

  private constructor(keys: readonly KeyColumn[], hashes: Float64Array, series: Int32Array[]) {
    this.#keys = keys;
    this.#hashes = hashes;
    this.#series = series;
  }

  static async of(sources: readonly RowSource[], keys: readonly KeyColumn[]): Promise<RowKeys> {
    const hashes = new Float64Array(sumOf(sources, ({ runStarts }) => runStarts.at(-1)!));
    const series = [];
    let rows = 0;
    for (const source of sources) {
      const runs = await hashRuns(source, keys);
      await hashRows(source, { runs }, (hash) => {
        hashes[rows++] = hash;
      });
      series.push(runs.low.sort());
    }
    return new RowKeys(keys, hashes.subarray(0, rows).sort(), series);
  }

  async sharesKeyWith(source: RowSource): Promise<boolean> {
    const runs = await hashRuns(source, this.#keys);
    const isNeeded = runs.low.map((hash) => Number(this.#series.some((all) => has(all, hash))));
    if (!isNeeded.includes(1)) return false;
    let isShared = false;
    await hashRows(source, { runs, isNeeded }, (hash) => {
      isShared ||= has(this.#hashes, hash);
    });
    return isShared;
  }
}

function has(sorted: ArrayLike<number>, value: number): boolean {
  return sorted[lowerBound(sorted, value)] === value;
}

/** Skips the runs for which `isNeeded` has 0. */
async function hashRows(
  source: RowSource,
  { runs, isNeeded }: { readonly runs: SeriesHashes; readonly isNeeded?: Int32Array },
  visit: (hash: number) => void,
): Promise<void> {
  const { runStarts, isExcluded } = source;
  let run = 0;
  await source.read({ kind: 'time' }, (from, values) => {
    const { cells32: times } = viewOf(values, 'bigint');
    for (let row = 0; row < values.rows; row++) {
      while (runStarts[run + 1]! <= from + row) run++;
      if (isNeeded?.[run] === 0 || isExcluded?.[from + row] === 1) continue;
      const low = mixed(mixed(runs.low[run]! ^ times[2 * row]!) ^ times[2 * row + 1]!);
      const high = mixed(mixed(runs.high[run]! ^ times[2 * row + 1]!) ^ times[2 * row]!);
      visit((high >>> 11) * 2 ** 32 + (low >>> 0));
    }
  });
}

export async function hashRuns(
  source: RowSource,
  keys: readonly KeyColumn[],
): Promise<SeriesHashes> {
  const runs = new Int32Array(source.runStarts.length - 1).map((_, run) => run);
  const hashes = new SeriesHashes(runs.length);
  for (const key of keys) await source.readKey(key, runs, hashes.adderOf(key));
  return hashes;
}
