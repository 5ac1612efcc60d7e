/**
 * Keeps the order of a writer's rows where it matters, while its batches are written concurrently.
 *
 * Such batches can overtake each other, for example while one waits for a new column to be added.
 * But of two rows with the same key (series and time), the order decides which one wins. So a batch
 * waits until the earlier batches of its table are finished if
 *
 *   - it may have a key in common with one of them,
 *   - the table does not exist yet, so that it is unknown which rows will have the same key, or
 *   - it has rows without a key, and the writer has set `mayDelay`.
 *
 * Any other batch starts as soon as the previous one of its table has started.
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
   * Whether a batch that has started may wait or be retried before it reaches Ingest.write(). That
   * call numbers the rows without a key, such as those of an append-only table. Queries use these
   * numbers to order rows of one time, so such batches have to reach it in their order.
   */
  readonly mayDelay?: boolean;
}

interface UnfinishedBatch {
  readonly batch: RecordBatch;
  /** Where its keys begin in KEYS. They are added only once its table has two unfinished batches. */
  firstKey: number | undefined;
  /** Resolves when the batch may start. It is undefined if the batch has started. */
  turn: Promise<unknown> | undefined;
  /** Resolves when the write has ended, whatever its outcome. */
  finished: Promise<void> | undefined;
}

/** The hashes of the latest keys. All writers share it, so that none has to allocate its own. */
const KEYS = new RecentHashes();

export class BatchOrder {
  readonly #options: BatchOrderOptions;
  #unfinished: readonly UnfinishedBatch[] = [];

  constructor(options: BatchOrderOptions) {
    this.#options = options;
  }

  /** Calls `write`, which must not reject, when it is the batch's turn. That may be immediately. */
  run(batch: RecordBatch, write: () => Promise<void>): Promise<void> {
    const earlier = this.#unfinished.filter((each) => each.batch.table === batch.table);
    const own: UnfinishedBatch = {
      batch,
      firstKey: undefined,
      turn: undefined,
      finished: undefined,
    };
    if (earlier.length > 0) {
      own.turn = this.#dependsOn(own, earlier)
        ? Promise.all(earlier.map(({ finished }) => finished))
        : earlier.at(-1)!.turn;
    }
    const start = async (): Promise<void> => {
      own.turn = undefined;
      await write();
      this.#unfinished = this.#unfinished.filter((each) => each !== own);
    };
    this.#unfinished = [...this.#unfinished, own];
    own.finished = own.turn?.then(start) ?? start();
    return own.finished;
  }

  #dependsOn(own: UnfinishedBatch, earlier: readonly UnfinishedBatch[]): boolean {
    const { schemaOf, mayDelay = false } = this.#options;
    const schema = schemaOf(own.batch.table);
    if (schema === undefined) return true;
    if (schema.kind.keepsEqualRows) return mayDelay;
    if (mayDelay && own.batch.hasKeyless) return true;
    let since = KEYS.position;
    for (const each of earlier) {
      if (each.firstKey === undefined) addKeys(each, schema);
      since = Math.min(since, each.firstKey!);
    }
    return addKeys(own, schema, since);
  }
}

/**
 * Adds the batch's keys to KEYS. Returns whether one of them may be among those that other batches
 * have added from position `since` on. Without `since`, it only adds them.
 */
function addKeys(entry: UnfinishedBatch, schema: TableSchema, since = KEYS.position): boolean {
  const { batch } = entry;
  const { storesRecordsAsGiven, fixedTime } = schema.kind;
  const { i32: times } = batch.time;
  const table = hash32(batch.table);
  const until = KEYS.position;
  entry.firstKey = until;
  let mayCollide = false;
  for (let row = 0; row < batch.records; row++) {
    const series = storesRecordsAsGiven ? batch.series[row]! : storedSeries(batch, row, schema);
    if (typeof series === 'string') continue;
    const time = fixedTime === undefined ? mix(times[2 * row]!, times[2 * row + 1]!) : 0;
    const key = mix(series.hash ^ table, time);
    mayCollide ||= KEYS.mayHave(key, since, until);
    KEYS.add(key);
  }
  return mayCollide;
}

function mix(a: number, b: number): number {
  const mixed = Math.imul(a, 0x9e3779b1) ^ Math.imul(b ^ (b >>> 15), 0x85ebca6b);
  return mixed ^ (mixed >>> 16);
}
