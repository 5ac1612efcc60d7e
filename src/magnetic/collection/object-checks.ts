/**
 * Verifies the checksums of object files. Neither the engine nor most disks detect a corrupted byte
 * in a Parquet file.
 *
 *   isTrusted()   compares size, times and inode: was it verified, and is it unchanged since?
 *   check()       reads the whole file and compares its size and CRC-32 with the tile index
 *
 * A file is therefore read once, and again only after it changes. Concurrent callers share one
 * check. The list of verified files is persisted; otherwise the next process would read in full
 * every object that its first queries need:
 *
 *   <directory>/trusted.json    { "v": 1, "files": [[relative path, stamp, time in ms], …] }
 *
 * If this file is missing or corrupt, all objects are verified again.
 */

import { join, normalize, relative } from 'node:path';
import { Semaphore } from '../../base/concurrency/semaphore.ts';
import { SerialQueue } from '../../base/concurrency/serial-queue.ts';
import { ServiceError } from '../../base/errors.ts';
import { OBJECT_CHECKS_AT_ONCE_MAX } from '../../base/limits/store.ts';
import type { Clock } from '../../host/clock.ts';
import { type Disk, isMissing, readWhole, replaceWhole } from '../../host/files/disk.ts';
import { type FileStamp, fileStamp } from '../../host/files/file-stamp.ts';
import type { Logger } from '../../host/logger.ts';
import type { ObjectTail } from '../../tiles/api.ts';
import { fileChecksum } from '../format/file-checksum.ts';
import type { MagneticMetrics } from '../metrics.ts';

/** What the tile index records about an object's file. */
export interface StoredFile {
  readonly key: string;
  readonly bytes: number;
  readonly crc32: number;
  readonly tail?: ObjectTail | undefined;
  /** If the file is a deletion list, the one with the rows. */
  readonly base?: StoredFile | undefined;
}

export type ObjectState = 'whole' | 'damaged' | 'missing' | 'unreadable';

export interface ObjectChecksOptions {
  /** The directory in which the list of verified files is persisted. */
  readonly directory: string;
  readonly disk: Disk;
  readonly clock: Clock;
  readonly metrics: MagneticMetrics;
  readonly logger: Pick<Logger, 'warn'>;
  /** Returns the name of the table that the object belongs to, for messages to people. */
  readonly tableOf?: (key: string) => string | undefined;
}

const TRUSTED = 'trusted.json';

interface TrustedJson {
  readonly v: 1;
  readonly files: readonly (readonly [path: string, stamp: string, checkedMs: number])[];
}

interface Trust {
  /** The size, times and inode that the file had when it was checked. */
  readonly stamp: string;
  readonly checkedMs: number;
}

export class ObjectChecks {
  readonly #options: ObjectChecksOptions;
  /** Verified files, by normalized path. */
  readonly #trusted = new Map<string, Trust>();
  readonly #checking = new Map<string, Promise<ObjectState>>();
  readonly #permits = new Semaphore(OBJECT_CHECKS_AT_ONCE_MAX);
  /** Keys of objects that failed verification when they were last needed. */
  readonly #lost = new Set<string>();

  #isSaved = true;
  readonly #saves = new SerialQueue();

  private constructor(options: ObjectChecksOptions) {
    this.#options = options;
  }

  static async open(options: ObjectChecksOptions): Promise<ObjectChecks> {
    const checks = new ObjectChecks(options);
    const { disk, directory, logger } = options;
    try {
      const bytes = await readWhole(disk, `${directory}/${TRUSTED}`);
      const { files } = JSON.parse(new TextDecoder().decode(bytes)) as TrustedJson;
      for (const [path, stamp, checkedMs] of files) {
        checks.#trusted.set(join(directory, path), { stamp, checkedMs });
      }
    } catch (err) {
      if (!isMissing(err))
        logger.warn({ err }, 'cannot read trusted.json; verifying all objects again');
    }
    return checks;
  }

  /**
   * Persists the list of verified files. Never fails: without the list, the next process only
   * verifies more files.
   */
  save(): Promise<void> {
    return this.#saves.run(async () => {
      if (this.#isSaved) return;
      this.#isSaved = true;
      try {
        await this.#write();
      } catch (err) {
        this.#options.logger.warn({ err }, 'failed to save the list of verified objects');
      }
    });
  }

  async #write(): Promise<void> {
    const { disk, directory } = this.#options;
    const files = [...this.#trusted].map(([path, { stamp, checkedMs }]) => {
      return [relative(directory, path), stamp, checkedMs] as const;
    });
    const json: TrustedJson = { v: 1, files };
    await replaceWhole(disk, `${directory}/${TRUSTED}`, Buffer.from(JSON.stringify(json)));
  }

  /** Whether the file was verified and has not changed since. */
  isTrusted(path: string): boolean {
    const trusted = this.#trusted.get(normalize(path));
    return trusted !== undefined && trusted.stamp === fileStamp(path)?.text;
  }

  /** Marks a file as verified, because its checksum was computed while it was written. */
  trust(path: string): void {
    const stamp = fileStamp(path);
    if (stamp !== undefined) this.#remember(path, stamp);
  }

  /** Returns when the file was last verified, or -Infinity if it never was. */
  checkedMs(path: string): number {
    return this.#trusted.get(normalize(path))?.checkedMs ?? Number.NEGATIVE_INFINITY;
  }

  /** Forgets a file that is not needed any more, and the object too when its key is given. */
  forget(path: string, key?: string): void {
    this.#trusted.delete(normalize(path));
    if (key !== undefined && this.#lost.delete(key)) this.#count();
  }

  /** Reads the whole file to check it, or waits for a check that is under way. */
  check(path: string, object: StoredFile): Promise<ObjectState> {
    let checking = this.#checking.get(path);
    if (checking === undefined) {
      checking = this.#permits
        .run(() => this.#read(path, object))
        .finally(() => this.#checking.delete(path));
      this.#checking.set(path, checking);
    }
    return checking;
  }

  /** Records the state, and throws ServiceError unless the object is intact. */
  settle(object: StoredFile, state: ObjectState): void {
    this.note(object, state);
    if (state === 'whole') return;
    const table = this.#options.tableOf?.(object.key);
    const whose = table === undefined ? '' : ` of ${table}`;
    throw new ServiceError(
      'QueryExecutionException',
      `Stored rows${whose} are ${state}, and without them the result would be wrong. Queries that ` +
        'do not need them are unaffected. The server log names the object to restore.',
    );
  }

  /** Counts and logs an object's state when it has changed. */
  note({ key }: Pick<StoredFile, 'key'>, state: ObjectState): void {
    const { logger, tableOf } = this.#options;
    const isNew = state === 'whole' ? this.#lost.delete(key) : !this.#lost.has(key);
    if (state !== 'whole') this.#lost.add(key);
    this.#count();
    if (isNew) logger.warn({ key, table: tableOf?.(key), state }, NOTES[state]);
  }

  #count(): void {
    this.#options.metrics.objectsLost.set(this.#lost.size);
  }

  #remember(path: string, { text: stamp }: FileStamp): void {
    this.#trusted.set(normalize(path), { stamp, checkedMs: this.#options.clock.nowMs() });
    this.#isSaved = false;
  }

  async #read(path: string, { bytes, crc32 }: StoredFile): Promise<ObjectState> {
    const stamp = fileStamp(path);
    let state: ObjectState = 'damaged';
    try {
      // A file of another size is damaged, and need not be read.
      const isSameSize = stamp === undefined || stamp.bytes === bytes;
      const found = isSameSize && (await fileChecksum(this.#options.disk, path));
      if (found && found.bytes === bytes && found.crc32 === crc32) state = 'whole';
    } catch (error) {
      state = isMissing(error) ? 'missing' : 'unreadable';
      if (state === 'unreadable') this.#options.logger.warn({ err: error }, 'a read failed');
    }
    if (state !== 'whole') this.#trusted.delete(normalize(path));
    else if (stamp?.isSettled) this.#remember(path, stamp);
    return state;
  }
}

const LOST =
  'an object of the magnetic store is not what was stored; it is kept, and queries that need it fail';
const NOTES: Readonly<Record<ObjectState, string>> = {
  whole: 'an object of the magnetic store is whole again',
  damaged: LOST,
  missing: LOST,
  unreadable: LOST,
};
