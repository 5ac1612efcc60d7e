/**
 * Finds the restore points of a cluster. Once a second the backup leader asks all shard owners for
 * the ends of their logs, as a query does before it reads:
 *
 *   timer ─► ends of all logs, metadata last ─► restore point ─► the archiver copies up to there
 *
 * A restore point has everything that was acknowledged before the request, and possibly some writes
 * that were in flight. The points are held in memory. If they are lost with the process, the first
 * one of the next leader covers them.
 */

import { SerialQueue } from '../../base/concurrency/serial-queue.ts';
import {
  BACKUP_RESTORE_POINT_MS,
  BACKUP_RESTORE_POINTS_QUEUED_MAX,
} from '../../base/limits/backup.ts';
import { BackgroundTask } from '../../host/background-task.ts';
import type { Clock } from '../../host/clock.ts';
import { type Random, randomHex } from '../../host/random.ts';
import type { Timers } from '../../host/timers.ts';
import type { IndexedAdvance, IndexPosition, RestorePointIndex } from './restore-point-index.ts';

export interface ClusterIndexOptions {
  readonly logs: () => readonly string[];
  /** Returns a string that changes within a second after anything is stored. */
  readonly changeToken: () => string;
  /** Returns the index after the last entry of each log. Together they form one state. */
  readonly ends: () => Promise<ReadonlyMap<string, number>>;
  /** Returns the oldest entry that the log still has. */
  readonly firstOf: (log: string) => Promise<number>;
  /** Publishes the watermark to the shard owners. */
  readonly retain: (watermark: ReadonlyMap<string, number>) => void;
  readonly clock: Clock;
  readonly timers: Timers;
  readonly random: Random;
}

interface QueuedPoint {
  readonly number: number;
  readonly atMs: number;
  /** The ends of those logs that have advanced since the previous point. */
  readonly ends: ReadonlyMap<string, number>;
  /** The oldest entry that each log had, at that time or earlier. */
  readonly first: ReadonlyMap<string, number>;
}

const NAME_BYTES = 4;

export class ClusterIndex implements RestorePointIndex {
  /** In a cluster, reading the logs reveals when entries are missing. */
  readonly isComplete = true;
  readonly isTooFarBehind = false;
  readonly #options: ClusterIndexOptions;
  readonly #name: string;
  #queue: QueuedPoint[] = [];
  #count = 0;
  #ends: ReadonlyMap<string, number> = new Map();
  #first: ReadonlyMap<string, number> = new Map();
  #watermark: ReadonlyMap<string, number> = new Map();
  #token = '';
  /** Since when the shard owners have not answered. */
  #unknownSinceMs: number | undefined;
  readonly #polls = new SerialQueue();
  readonly #poller: BackgroundTask;

  constructor(options: ClusterIndexOptions) {
    this.#options = options;
    this.#name = randomHex(options.random, NAME_BYTES);
    this.#poller = new BackgroundTask({
      timers: options.timers,
      intervalMs: BACKUP_RESTORE_POINT_MS,
      run: async () => {
        if (this.#first.size > 0 && options.changeToken() !== this.#token) await this.#poll();
      },
      // After a failure, the next run or the archiver polls again.
      onError: () => {},
    }).start();
  }

  stop(): void {
    void this.#poller.stop();
  }

  get end(): IndexPosition {
    return { file: this.#name, offset: this.#count };
  }

  get behindSinceMs(): number | undefined {
    const { changeToken, clock } = this.#options;
    const sinceMs = this.#queue[0]?.atMs ?? this.#unknownSinceMs;
    return sinceMs ?? (changeToken() === this.#token ? undefined : clock.nowMs());
  }

  retain(watermark: ReadonlyMap<string, number>): void {
    this.#watermark = watermark;
    this.#options.retain(watermark);
  }

  async restart(firstEntries: ReadonlyMap<string, number>): Promise<IndexPosition> {
    this.#first = firstEntries;
    await this.#poll();
    this.#queue = [];
    const position = this.end;
    this.#add(this.#ends);
    return position;
  }

  async sync(): Promise<void> {
    const { logs, firstOf } = this.#options;
    const first = logs().map(async (log) => [log, await firstOf(log)] as const);
    this.#first = new Map(await Promise.all(first));
    await this.#poll();
  }

  async recordTruncation(firstEntries: ReadonlyMap<string, number>): Promise<void> {
    await this.#poll();
    this.#first = firstEntries;
    this.#add(this.#ends);
  }

  async *read(from: IndexPosition, until: IndexPosition): AsyncGenerator<IndexedAdvance> {
    const after = from.file === this.#name ? from.offset : 0;
    for (const { number, atMs, ends, first } of [...this.#queue]) {
      if (number <= after || number > until.offset) continue;
      // Another member may have archived more before this one noticed.
      const newer = [...ends].filter(([log, end]) => end >= (this.#watermark.get(log) ?? 0));
      for (const [at, [log, durable]] of newer.entries()) {
        const isPartial = at < newer.length - 1;
        const advance = { log, atMs, durable, first: first.get(log) ?? 0, isPartial };
        yield { advance, after: { file: this.#name, offset: isPartial ? number - 1 : number } };
      }
    }
  }

  has(): Promise<boolean> {
    return Promise.resolve(true);
  }

  async truncate({ file, offset }: IndexPosition): Promise<void> {
    if (file === this.#name) this.#queue = this.#queue.filter(({ number }) => number > offset);
  }

  /** Adds a restore point if anything has been stored since the last one. */
  #poll(): Promise<void> {
    const { ends, changeToken, clock } = this.#options;
    return this.#polls.run(async () => {
      const token = changeToken();
      const atMs = clock.nowMs();
      this.#unknownSinceMs ??= atMs;
      const found = await ends();
      this.#unknownSinceMs = undefined;
      this.#token = token;
      const changed = [...found].filter(([log, end]) => end !== this.#ends.get(log));
      this.#ends = found;
      if (changed.length > 0) this.#add(new Map(changed), atMs);
    });
  }

  #add(ends: ReadonlyMap<string, number>, atMs = this.#options.clock.nowMs()): void {
    // While the target is unreachable for a long time, new points are merged into the last one.
    const isFull = this.#queue.length >= BACKUP_RESTORE_POINTS_QUEUED_MAX;
    const last = isFull ? this.#queue.pop() : undefined;
    this.#count += 1;
    const merged = new Map([...(last?.ends ?? []), ...ends]);
    this.#queue.push({ number: this.#count, atMs, ends: merged, first: this.#first });
  }
}
