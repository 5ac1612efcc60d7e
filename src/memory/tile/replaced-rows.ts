/**
 * The rows of a generation that upserts have replaced in place. Each is kept as a chunk of one row
 * that belongs to no series' list, and links to the row that it has replaced in turn.
 *
 * A snapshot that hides an upsert shows the row before it, and a seal retains that row so that the
 * upsert can be undone. Like all hot rows, they follow from the WAL.
 */
import { REPLACED_KEYS_MAX, REPLACED_ROWS_PER_KEY_MAX } from '../../base/limits/store.ts';
import { type Chunks, PREVIOUS, STRIDE } from '../chunks/chunk.ts';
import { bigintOf } from '../chunks/halves.ts';
import type { TileMemory } from '../chunks/tile-memory.ts';
import type { StoredRow } from '../log/stored-value.ts';

/** Heap memory of an entry of the maps. */
const KEY_BYTES = 250;

export class ReplacedRows {
  readonly #chunks: Chunks;
  readonly #memory: TileMemory;
  /** The chunk of the row that was replaced last, by series and time. */
  readonly #last = new Map<number, Map<bigint, number>>();
  #keys = 0;
  #depth = 0;

  constructor(chunks: Chunks, memory: TileMemory) {
    this.#chunks = chunks;
    this.#memory = memory;
  }

  get isEmpty(): boolean {
    return this.#keys === 0;
  }

  /** The most rows that have been replaced at one key. */
  get depth(): number {
    return this.#depth;
  }

  hasRoomFor(rows: number): boolean {
    return this.#depth < REPLACED_ROWS_PER_KEY_MAX && this.#keys + rows <= REPLACED_KEYS_MAX;
  }

  /** Copies a row of the series, which is about to be replaced. */
  add(series: number, stored: StoredRow): void {
    const byTime = this.#last.get(series) ?? new Map<bigint, number>();
    const time = this.#timeOf(stored);
    const before = byTime.get(time);
    const chunk = this.#chunks.copyOut(stored);
    this.#chunks.records[chunk * STRIDE + PREVIOUS] = before ?? -1;
    this.#last.set(series, byTime.set(time, chunk));
    this.#depth = Math.max(this.#depth, [...this.#from(chunk)].length);
    if (before !== undefined) return;
    this.#keys++;
    this.#memory.charge(KEY_BYTES);
  }

  /** Yields the chunks of the rows that have preceded a stored one, the latest first. */
  *before(series: number, stored: StoredRow): Generator<number> {
    yield* this.#from(this.#last.get(series)?.get(this.#timeOf(stored)) ?? -1);
  }

  /** Yields the rows with this many successors, in the order of series and time. */
  *level(successors: number): Generator<{ readonly series: number; readonly chunk: number }> {
    for (const [series, byTime] of [...this.#last].sort(([a], [b]) => a - b)) {
      for (const [, last] of [...byTime].sort(([a], [b]) => (a < b ? -1 : 1))) {
        const chunk = [...this.#from(last)][successors - 1];
        if (chunk !== undefined) yield { series, chunk };
      }
    }
  }

  retireAll(): void {
    for (const byTime of this.#last.values()) {
      for (const last of byTime.values())
        for (const chunk of this.#from(last)) this.#chunks.retire(this.#chunks.block(chunk));
    }
    this.#last.clear();
    this.#keys = 0;
    this.#depth = 0;
  }

  *#from(last: number): Generator<number> {
    for (let chunk = last; chunk >= 0; chunk = this.#chunks.records[chunk * STRIDE + PREVIOUS]!)
      yield chunk;
  }

  #timeOf({ chunk, row }: StoredRow): bigint {
    const { lo, hi } = this.#chunks.timesOf(chunk).seek(row);
    return bigintOf(lo, hi);
  }
}
