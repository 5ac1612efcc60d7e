/**
 * Keeps the progress of a cluster's backup in the repository, so that any member can continue it.
 * It is saved at intervals, and when a leader resigns. The next leader reads the newest record, and
 * then the segments after it.
 */
import { BACKUP_PROGRESS_SEGMENTS } from '../../base/limits/backup.ts';
import type { Objects } from '../../substrate/objects/api.ts';
import type { LogEntry } from '../../substrate/wal/api.ts';
import { ifDamaged } from '../errors.ts';
import { listKeys, readSegments } from '../repository/chains.ts';
import { progressKey, progressOf } from '../repository/layout.ts';
import type { Segment } from '../repository/segment.ts';
import { decodeProgress, encodeProgress, type Progress, type ProgressStore } from './progress.ts';

export interface ClusterProgressOptions {
  readonly timeline: string;
  /** Reads one entry of a log. Resolves with undefined if it has been truncated. */
  readonly entryAt: (log: string, index: number) => Promise<LogEntry | undefined>;
  /** Returns the index after the last entry of each log. */
  readonly ends: () => Promise<ReadonlyMap<string, number>>;
}

export class ClusterProgress implements ProgressStore {
  readonly isShared = true;
  readonly #options: ClusterProgressOptions;
  #objects: Objects | undefined;
  #latest: Progress | undefined;
  #saved: { readonly key: string; readonly segment: number } | undefined;

  constructor(options: ClusterProgressOptions) {
    this.#options = options;
  }

  read(objects: Objects): Promise<Progress | undefined> {
    this.#objects = objects;
    return this.#read(objects).catch(ifDamaged);
  }

  async write(objects: Objects, progress: Progress, isCheckpoint: boolean): Promise<void> {
    this.#objects = objects;
    this.#latest = progress;
    const isDue = progress.segment >= (this.#saved?.segment ?? 0) + BACKUP_PROGRESS_SEGMENTS;
    if (isDue || isCheckpoint) await this.flush();
  }

  async flush(): Promise<void> {
    const [objects, progress, saved] = [this.#objects, this.#latest, this.#saved];
    if (objects === undefined || progress === undefined) return;
    const key = progressKey(progress.chain, progress.segment);
    if (key === saved?.key) return;
    await objects.putIfAbsent(key, encodeProgress(progress));
    this.#saved = { key, segment: progress.segment };
    if (saved !== undefined) await objects.delete(saved.key);
  }

  async forget(): Promise<void> {
    const saved = this.#saved;
    this.#latest = undefined;
    this.#saved = undefined;
    if (saved !== undefined) await this.#objects?.delete(saved.key);
  }

  async #read(objects: Objects): Promise<Progress | undefined> {
    for (;;) {
      const keys = await listKeys(objects, progressOf(this.#options.timeline));
      const newest = keys.pop();
      if (newest === undefined) return undefined;
      const bytes = await objects.get(newest);
      // The record is gone if another member has just saved a newer one.
      if (bytes === undefined) continue;
      for (const key of keys) await objects.delete(key);
      const progress = decodeProgress(bytes);
      if (progress === undefined) return undefined;
      this.#saved = { key: newest, segment: progress.segment };
      return (await this.#matchesLogs(objects, progress)) ? progress : undefined;
    }
  }

  /** Whether the logs are the ones that were archived, and not new ones with the same names. */
  async #matchesLogs(objects: Objects, { chain, segment, watermark }: Progress): Promise<boolean> {
    const ends = await this.#options.ends();
    for (const [log, next] of watermark) if (next > (ends.get(log) ?? 0)) return false;
    for (let number = segment - 1; number >= 0; number--) {
      const value = (await readSegments(objects, chain, number).next().catch(ifDamaged))?.value;
      // Any segment but the last may have expired.
      if (value === undefined) return number < segment - 1;
      // A segment may consist of advances only.
      if (value.logs.size > 0) return await this.#hasEntriesOf(value);
    }
    return true;
  }

  async #hasEntriesOf({ logs }: Segment): Promise<boolean> {
    for (const [log, entries] of logs) {
      const last = entries.at(-1);
      const entry = last && (await this.#options.entryAt(log, last.index));
      if (entry !== undefined && Buffer.compare(entry.payload, last!.payload) !== 0) return false;
    }
    return true;
  }
}
