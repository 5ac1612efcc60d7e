/**
 * Monitors the free space on the disk that holds the data directory, and budgets it:
 *
 *     used │ queries spill here, up to their limit │ reserve: WAL, objects │ last of it: sealing │
 *                                                  ▲                       ▲
 *                             spilling queries fail                       writes are throttled
 *
 * The disk cache gives way to all of these. Its files count as free space for spilling, and it is
 * shrunk so that twice the reserve stays free.
 *
 * It polls several times a second, so that a write only has to read a field. The spill limit is
 * published in shared memory, and each engine gets an equal share of the total.
 */

import { readdir, stat, statfs } from 'node:fs/promises';
import { join } from 'node:path';
import {
  DISK_POLL_MS,
  DISK_RESERVE_BYTES,
  DISK_RESERVE_SHARE_MAX,
  DISK_WRITES_SHARE_MIN,
  SPILL_STEP_BYTES,
} from '../../base/limits/store.ts';
import { BackgroundTask } from '../background-task.ts';
import type { Logger } from '../logger.ts';
import type { Timers } from '../timers.ts';
import { blockBytesOf } from './block-size.ts';

export interface DiskMetrics {
  readonly size: { set(bytes: number): void };
  readonly free: { set(bytes: number): void };
  readonly spilled: { set(bytes: number): void };
  readonly short: { inc(): void };
  readonly full: { set(is: 0 | 1): void };
}

export interface DiskSpaceOptions {
  readonly spillDir: string;
  /** Bytes that all spilling queries of the process may take together. */
  readonly spillBytesMax: number;
  /** Number of engines that may spill at the same time. */
  readonly engines: number;
  readonly timers: Timers;
  readonly logger: Logger;
  readonly metrics: DiskMetrics;
}

/** Files that can be deleted at any time, unless they are being read. */
export interface EvictableFiles {
  readonly bytes: number;
  /** The part that is not being read. */
  readonly idleBytes: number;
  /** Evicts files down to this size, and stays within it from now on. */
  limitTo(bytes: number): void;
}

/** The cache leaves this many reserves free, so that other files can grow between two polls. */
const RESERVES_BESIDE_CACHE = 2;

export class DiskSpace {
  /** The size of the file system. It is 0 if that cannot be read. */
  totalBytes = 0;
  /** Bytes that each engine may spill, as one double. */
  readonly spillLimit = new SharedArrayBuffer(Float64Array.BYTES_PER_ELEMENT);
  /**
   * The same for the sealing thread, which may use the reserve because it frees log segments. Half
   * of the free space stays for the objects that it writes.
   */
  readonly sealingLimit = new SharedArrayBuffer(Float64Array.BYTES_PER_ELEMENT);
  readonly #options: DiskSpaceOptions;
  #cache: EvictableFiles | undefined;
  #isShort = false;
  #isLow = false;
  /** Whether the last check failed. The failure is logged once, not at every check. */
  #isUnread = false;
  readonly #poller: BackgroundTask;

  private constructor(options: DiskSpaceOptions) {
    this.#options = options;
    const { timers } = options;
    this.#poller = new BackgroundTask({
      timers,
      intervalMs: DISK_POLL_MS,
      run: () => this.#poll(),
    });
  }

  static async watch(options: DiskSpaceOptions): Promise<DiskSpace> {
    const space = new DiskSpace(options);
    await space.#poll();
    space.#poller.start();
    return space;
  }

  /** Whether space is so low that new writes are throttled. */
  get isShort(): boolean {
    return this.#isShort;
  }

  /** Whether only the reserve is left, so that everything dispensable should be deleted. */
  get isLow(): boolean {
    return this.#isLow;
  }

  /** Resolves when the cache has been limited for the first time. */
  async shareWith(cache: EvictableFiles): Promise<void> {
    this.#cache = cache;
    await this.#poll();
  }

  async stop(): Promise<void> {
    await this.#poller.stop();
  }

  async #poll(): Promise<void> {
    const { spillDir, spillBytesMax, engines, logger, metrics } = this.#options;
    const cache = this.#cache;
    const cachedBefore = cache?.bytes ?? 0;
    try {
      const [disk, spilled] = await Promise.all([freeSpace(spillDir), bytesWithin(spillDir)]);
      const free = disk.freeBytes;
      const reserve = Math.min(DISK_RESERVE_BYTES, disk.totalBytes * DISK_RESERVE_SHARE_MAX);
      const spare = Math.max(0, free + (cache?.idleBytes ?? 0) - reserve);
      const most = Math.min(spillBytesMax, spilled + spare) / engines;
      // The cache may have grown or shrunk while the disk was measured.
      const cached = Math.min(cachedBefore, cache?.bytes ?? 0);
      cache?.limitTo(Math.max(0, cached + free - RESERVES_BESIDE_CACHE * reserve));
      this.totalBytes = disk.totalBytes;
      setLimit(this.spillLimit, most);
      setLimit(this.sealingLimit, Math.max(most, free / 2));
      metrics.size.set(disk.totalBytes);
      metrics.free.set(free);
      metrics.spilled.set(spilled);
      this.#updateState(free, reserve);
      this.#isUnread = false;
    } catch (err) {
      // The last known values stay valid, because a failed check is no reason to stop.
      if (!this.#isUnread) logger.warn({ err }, 'the free space of the disk cannot be read');
      this.#isUnread = true;
    }
  }

  /**
   * Hysteresis: writes resume only at 25 % above the threshold, so that the state does not flap.
   */
  #updateState(free: number, reserve: number): void {
    this.#isLow = free < reserve;
    const least = reserve * DISK_WRITES_SHARE_MIN * (this.#isShort ? 1.25 : 1);
    if (free < least === this.#isShort) return;
    this.#isShort = !this.#isShort;
    const { logger, metrics } = this.#options;
    metrics.full.set(this.#isShort ? 1 : 0);
    if (this.#isShort) {
      metrics.short.inc();
      logger.error({ free }, 'the disk is almost full; throttling writes until space is freed');
    } else logger.warn({ free }, 'the disk has free space again; accepting writes');
  }
}

function setLimit(limit: SharedArrayBuffer, bytes: number): void {
  new Float64Array(limit)[0] = Math.floor(bytes / SPILL_STEP_BYTES) * SPILL_STEP_BYTES;
}

async function bytesWithin(directory: string): Promise<number> {
  let bytes = 0;
  for (const entry of await readdir(directory, { withFileTypes: true })) {
    const path = join(directory, entry.name);
    try {
      bytes += entry.isDirectory() ? await bytesWithin(path) : (await stat(path)).blocks * 512;
    } catch (error) {
      // The query has ended, and its file was removed.
      if ((error as NodeJS.ErrnoException).code !== 'ENOENT') throw error;
    }
  }
  return bytes;
}

export interface FreeSpace {
  /** Bytes that processes without root privileges can use. */
  readonly freeBytes: number;
  readonly totalBytes: number;
}

/** Free space in the file system that holds a directory. */
export async function freeSpace(directory: string): Promise<FreeSpace> {
  const counts = await statfs(directory);
  const blockBytes = await blockBytesOf(directory, counts);
  return { freeBytes: counts.bavail * blockBytes, totalBytes: counts.blocks * blockBytes };
}
