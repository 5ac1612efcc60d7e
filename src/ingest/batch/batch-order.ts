/**
 * Makes the batches of one writer take effect as if they were written one after the other.
 *
 * Batches that are written at once can overtake each other, because one may wait for a new column,
 * for a tile or for another member. That matters only if they have rows with the same key (series
 * and time), of which the first or the last has to win. Such a batch therefore waits until the
 * earlier ones of its table are stored. All others start at once, but never before an earlier one.
 */
import { hash32 } from '../../base/bytes/hash.ts';
import type { TableSchema } from '../../catalog/api.ts';
import { RecentHashes } from './recent-hashes.ts';
import type { RecordBatch } from './record-batch.ts';
import { storedSeries } from './stored-series.ts';

export interface BatchOrderOptions {
  /** Returns undefined if the table does not exist yet. */
  readonly schemaOf: (table: string) => TableSchema | undefined;
  /**
   * Whether a batch may wait or be retried before ingest takes it. Appended rows get their order of
   * arrival at that moment, so batches with such rows are then written one at a time.
   */
  readonly mayDelay?: boolean;
}

interface UnfinishedBatch {
  readonly batch: RecordBatch;
  /** The position of its first key in KEYS. Keys are added only when two batches overlap in time. */
  firstKey: number | undefined;
  /** Resolves when the batch may start. It is undefined if the batch has started. */
  turn: Promise<unknown> | undefined;
  written: Promise<void>;
}

/** The hashes of the latest keys. All writers share it, so that a request allocates nothing. */
const KEYS = new RecentHashes();

export class BatchOrder {
  readonly #options: BatchOrderOptions;
  #unfinished: readonly UnfinishedBatch[] = [];

  constructor(options: BatchOrderOptions) {
    this.#options = options;
  }

  /** Calls `write` when it is the batch's turn, at once if possible. It must not reject. */
  run(batch: RecordBatch, write: () => Promise<void>): Promise<void> {
    const earlier = this.#unfinished.filter((each) => each.batch.table === batch.table);
    const own: UnfinishedBatch = { batch, firstKey: undefined, turn: undefined, written: DONE };
    if (earlier.length > 0) {
      own.turn = this.#dependsOn(own, earlier)
        ? Promise.all(earlier.map(({ written }) => written))
        : earlier.at(-1)!.turn;
    }
    const start = async (): Promise<void> => {
      own.turn = undefined;
      await write();
      this.#unfinished = this.#unfinished.filter((each) => each !== own);
    };
    this.#unfinished = [...this.#unfinished, own];
    own.written = own.turn?.then(start) ?? start();
    return own.written;
  }

  #dependsOn(own: UnfinishedBatch, earlier: readonly UnfinishedBatch[]): boolean {
    const { schemaOf, mayDelay = false } = this.#options;
    const schema = schemaOf(own.batch.table);
    if (schema === undefined) return true;
    if (schema.kind.keepsEqualRows) return mayDelay;
    if (mayDelay && own.batch.hasKeyless) return true;
    let since = KEYS.position;
    for (const each of earlier) {
      if (each.firstKey === undefined) addKeys(each, schema, KEYS.position);
      since = Math.min(since, each.firstKey!);
    }
    return addKeys(own, schema, since);
  }
}

const DONE = Promise.resolve();

/** Returns whether one of the keys may be among those of other batches from position `since` on. */
function addKeys(entry: UnfinishedBatch, schema: TableSchema, since: number): boolean {
  const { batch } = entry;
  const { storesRecordsAsGiven, fixedTime } = schema.kind;
  const { i32: times } = batch.time;
  const table = hash32(batch.table);
  const until = KEYS.position;
  entry.firstKey = until;
  let isKnown = false;
  for (let row = 0; row < batch.records; row++) {
    const series = storesRecordsAsGiven ? batch.series[row]! : storedSeries(batch, row, schema);
    if (typeof series === 'string') continue;
    const time = fixedTime === undefined ? mix(times[2 * row]!, times[2 * row + 1]!) : 0;
    const key = mix(series.hash ^ table, time);
    isKnown ||= KEYS.mayHave(key, since, until);
    KEYS.add(key);
  }
  return isKnown;
}

function mix(a: number, b: number): number {
  const mixed = Math.imul(a, 0x9e3779b1) ^ Math.imul(b ^ (b >>> 15), 0x85ebca6b);
  return mixed ^ (mixed >>> 16);
}
