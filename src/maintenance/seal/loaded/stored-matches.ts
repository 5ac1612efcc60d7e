/**
 * Finds the rows of a load whose keys an object has, and those among them that repeat the stored
 * row. Series are paired by a hash. Two that only share their hash count as a match, which costs
 * time. They never count as a repetition, because that is decided by comparing every column.
 */
import { lowerBound } from '../../../base/numbers/arithmetic.ts';
import { compareInt64 } from '../../../base/numbers/int64.ts';
import { isHiddenColumn } from '../../../base/rows/hidden-columns.ts';
import { type VectorView, viewOf } from '../../../engine/api.ts';
import type { ColumnContent, KeyColumn, ObjectLayout } from '../../../magnetic/api.ts';
import { halvesOf } from '../../../memory/api.ts';
import { hashRuns } from '../row-keys.ts';
import type { RowSource } from '../row-source.ts';
import type { SeriesHashes } from '../series-hashes.ts';
import type { LoadedSource } from './loaded-source.ts';

/** Pairs of rows with the same key, in the order of the stored rows. */
export interface Matches {
  readonly stored: number[];
  readonly loaded: number[];
}

export class StoredMatches {
  readonly #source: LoadedSource;
  readonly #keys: readonly KeyColumn[];
  readonly #times: Int32Array;
  /** The runs of the load by their hashes. Several that share one are chained by `#nextRun`. */
  readonly #runs = new Map<number, number>();
  readonly #nextRun: Int32Array;

  private constructor(source: LoadedSource, keys: readonly KeyColumn[], hashes: SeriesHashes) {
    this.#source = source;
    this.#keys = keys;
    this.#times = viewOf(source.vectorOf({ kind: 'time' }), 'bigint').cells32;
    this.#nextRun = hashes.low.map((_, run) => {
      const next = this.#runs.get(hashOf(hashes, run)) ?? -1;
      this.#runs.set(hashOf(hashes, run), run);
      return next;
    });
  }

  static async of(source: LoadedSource, keys: readonly KeyColumn[]): Promise<StoredMatches> {
    return new StoredMatches(source, keys, await hashRuns(source, keys));
  }

  /** Of several loaded rows with one key, it finds the first. It reads only keys and times. */
  async find(object: RowSource): Promise<Matches> {
    const hashes = await hashRuns(object, this.#keys);
    const paired = hashes.low.map((_, run) => this.#runs.get(hashOf(hashes, run)) ?? -1);
    const matches: Matches = { stored: [], loaded: [] };
    if (paired.every((run) => run < 0)) return matches;
    const { runStarts } = object;
    let run = 0;
    await object.read({ kind: 'time' }, (from, values) => {
      const times = viewOf(values, 'bigint').cells32;
      const until = from + values.rows;
      for (let start = from; start < until; start = Math.min(until, runStarts[run + 1]!)) {
        while (runStarts[run + 1]! <= start) run++;
        const stored = { object, times, from, start, end: Math.min(until, runStarts[run + 1]!) };
        for (let own = paired[run]!; own >= 0; own = this.#nextRun[own]!)
          this.#matchTimes(stored, own, matches);
      }
    });
    return matches;
  }

  /** Merges the times of some stored rows of one series with those of a run of the load. */
  #matchTimes(
    stored: { object: RowSource; times: Int32Array; from: number; start: number; end: number },
    run: number,
    matches: Matches,
  ): void {
    const { object, times, from, end } = stored;
    const own = this.#times;
    const until = this.#source.runStarts[run + 1]!;
    for (let at = stored.start, row = this.#source.runStarts[run]!; at < end && row < until;) {
      const cell = 2 * (at - from);
      const order = compareInt64(times[cell]!, times[cell + 1]!, own[2 * row]!, own[2 * row + 1]!);
      if (order === 0 && object.isExcluded?.[at] !== 1) {
        matches.stored.push(at);
        matches.loaded.push(row);
      }
      if (order <= 0) at++;
      else row++;
    }
  }

  /**
   * Returns for each match 1 if the rows have the same series, version and values. `layout` must
   * have all columns of the load and of the object.
   */
  async repeats(object: RowSource, matches: Matches, layout: ObjectLayout): Promise<Uint8Array> {
    const isRepeat = new Uint8Array(matches.stored.length).fill(1);
    for (const key of this.#keys) {
      const stored = await keysAt(object, key, matches.stored);
      const loaded = await keysAt(this.#source, key, matches.loaded);
      for (let at = 0; at < isRepeat.length; at++) if (stored(at) !== loaded(at)) isRepeat[at] = 0;
    }
    for (const { holds } of layout) {
      const isValue = holds.kind === 'measure' && !isHiddenColumn(holds.columnId);
      if ((isValue || holds.kind === 'version') && isRepeat.includes(1))
        await this.#compare(object, holds, matches, isRepeat);
    }
    return isRepeat;
  }

  async #compare(
    object: RowSource,
    column: ColumnContent,
    { stored, loaded }: Matches,
    isRepeat: Uint8Array,
  ): Promise<void> {
    const own = this.#source.vectorOf(column);
    let at = 0;
    // The object skips blocks in which all values are NULL.
    const passNulls = (until: number): void => {
      for (; at < stored.length && stored[at]! < until; at++)
        if (own?.isNull(loaded[at]!) === false) isRepeat[at] = 0;
    };
    await object.read(column, (from, values) => {
      passNulls(from);
      const areSame = own && sameValueTest(values, own);
      for (; at < stored.length && stored[at]! < from + values.rows; at++) {
        const isNull = values.isNull(stored[at]! - from);
        if (isNull !== (own?.isNull(loaded[at]!) ?? true)) isRepeat[at] = 0;
        else if (!isNull && !areSame!(stored[at]! - from, loaded[at]!)) isRepeat[at] = 0;
      }
    });
    passNulls(Number.POSITIVE_INFINITY);
  }
}

function hashOf({ low, high }: SeriesHashes, run: number): number {
  return (high[run]! >>> 11) * 2 ** 32 + (low[run]! >>> 0);
}

/** Returns a function that returns the key column's value in the row with an index in `positions`. */
async function keysAt(source: RowSource, key: KeyColumn, positions: readonly number[]) {
  const { runStarts } = source;
  const runOf = new Int32Array(positions.length);
  const isNeeded = new Uint8Array(runStarts.length - 1);
  for (let at = 0, run = 0; at < positions.length; at++) {
    const position = positions[at]!;
    if (position < runStarts[run]! || position >= runStarts[run + 1]!)
      run = lowerBound(runStarts, position + 1) - 1;
    runOf[at] = run;
    isNeeded[run] = 1;
  }
  const runs = new Int32Array(isNeeded.length).map((_, run) => run).filter((run) => isNeeded[run]);
  const texts = new Array<string | undefined>(isNeeded.length);
  await source.readKey(key, runs, (at, text) => {
    texts[runs[at]!] = text;
  });
  return (at: number) => texts[runOf[at]!];
}

/** Numbers are compared by their bits. Others that the version rule takes for equal are left to it. */
function sameValueTest(one: VectorView, other: VectorView): (a: number, b: number) => boolean {
  if (one.kind === 'varchar' && other.kind === 'varchar')
    return (a, b) => one.text(a) === other.text(b);
  if (one.kind === 'boolean' && other.kind === 'boolean')
    return (a, b) => one.bytes[a] === other.bytes[b];
  const [cells, others] = [halvesOf(one), halvesOf(other)];
  return (a, b) => cells[2 * a] === others[2 * b] && cells[2 * a + 1] === others[2 * b + 1];
}
