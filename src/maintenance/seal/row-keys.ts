/**
 * Finds out whether an object has a row with the key of a row in the generations. Keys are compared
 * by a hash of 53 bits; two keys with the same hash only cause a needless merge.
 */
import { lowerBound, sumOf } from '../../base/arithmetic.ts';
import { viewOf } from '../../engine/api.ts';
import { type KeyColumn, objectColumn } from '../../magnetic/api.ts';
import type { RowSource } from './row-source.ts';

export class RowKeys {
  readonly #keys: readonly KeyColumn[];
  /** The hash of each row, in ascending order. */
  readonly #hashes: Float64Array;

  private constructor(keys: readonly KeyColumn[], hashes: Float64Array) {
    this.#keys = keys;
    this.#hashes = hashes;
  }

  static async of(sources: readonly RowSource[], keys: readonly KeyColumn[]): Promise<RowKeys> {
    const hashes = new Float64Array(sumOf(sources, ({ runStarts }) => runStarts.at(-1)!));
    let rows = 0;
    for (const source of sources) {
      await hashRows(source, keys, (hash) => {
        hashes[rows++] = hash;
      });
    }
    return new RowKeys(keys, hashes.subarray(0, rows).sort());
  }

  async sharesKeyWith(source: RowSource): Promise<boolean> {
    let isShared = false;
    await hashRows(source, this.#keys, (hash) => {
      isShared ||= this.#hashes[lowerBound(this.#hashes, hash)] === hash;
    });
    return isShared;
  }
}

async function hashRows(
  source: RowSource,
  keys: readonly KeyColumn[],
  visit: (hash: number) => void,
): Promise<void> {
  const { runStarts, isExcluded } = source;
  const ofRuns = await hashRuns(source, keys);
  let run = 0;
  await source.read({ kind: 'time' }, (from, values) => {
    const { cells32: times } = viewOf(values, 'bigint');
    for (let row = 0; row < values.rows; row++) {
      while (runStarts[run + 1]! <= from + row) run++;
      if (isExcluded !== undefined && isExcluded[from + row] === 1) continue;
      const low = mixed(mixed(ofRuns[2 * run]! ^ times[2 * row]!) ^ times[2 * row + 1]!);
      const high = mixed(mixed(ofRuns[2 * run + 1]! ^ times[2 * row + 1]!) ^ times[2 * row]!);
      visit((high >>> 11) * 2 ** 32 + (low >>> 0));
    }
  });
}

/** Returns two independent hashes of each run's series. Each is a sum over the key columns. */
async function hashRuns(source: RowSource, keys: readonly KeyColumn[]): Promise<Int32Array> {
  const runs = new Int32Array(source.runStarts.length - 1).map((_, run) => run);
  const hashes = new Int32Array(2 * runs.length);
  for (const key of keys) {
    const seed = mixed(objectColumn(key).fieldId);
    await source.readKey(key, runs, (run, text) => {
      let low = seed;
      let high = ~seed;
      for (let at = 0; at < text.length; at++) {
        low = Math.imul(low ^ text.charCodeAt(at), 0x01000193);
        high = Math.imul((high ^ (high >>> 15)) + text.charCodeAt(at), 0x9e3779b1);
      }
      hashes[2 * run]! += mixed(low);
      hashes[2 * run + 1]! += mixed(high);
    });
  }
  return hashes;
}

/** The finalizer of MurmurHash3, a bijection in which each bit affects all others. */
function mixed(value: number): number {
  let hash = Math.imul(value ^ (value >>> 16), 0x85ebca6b);
  hash = Math.imul(hash ^ (hash >>> 13), 0xc2b2ae35);
  return hash ^ (hash >>> 16);
}
