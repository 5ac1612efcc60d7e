/**
 * Ensures that only one process uses a data directory.
 *
 * Each process creates a file `lock-<token>` in the directory, and then reads all lock files. If
 * another one belongs to a live process, it backs off; files of dead processes are removed. Because
 * each process writes before it reads, at least one of two concurrent processes sees the other:
 * both may back off, but they never both proceed. The file of a killed process blocks nobody.
 *
 *   Liveness of a holder:
 *   same machine, same PID namespace   the process exists, with exactly the recorded start time
 *   otherwise (containers, network     its heartbeat advanced within HEARTBEAT_TIMEOUT_MS; holders
 *   disks), or if that is unknown      write one every HEARTBEAT_PERIOD_MS, durably, because other
 *                                      machines only see synced writes on a network disk
 *   the file names another directory   also by heartbeat: the directory of a running server was
 *                                      copied, and the heartbeat of the copy never advances
 *
 * A lock file is one JSON line, padded to LOCK_FILE_BYTES so that a heartbeat is one in-place
 * write.
 *
 * A holder that was suspended (a paused container, a sleeping machine) may have timed out. Before
 * it writes anything, it checks that it still holds the lock, and exits if another process has
 * taken over. The protocol is correct however long either side is delayed:
 *
 *   contender   lock-x ─rename─► lock-x.claimed ─► heartbeat advanced?  yes: renames it back
 *                                                                       no: removes it, takes over
 *   holder      writes a heartbeat ─► lock-x exists?  yes: held; a later claim sees the heartbeat
 *                                                     no: renames it back; if it is gone: lost
 */

import { SerialQueue } from '../../base/concurrency/serial-queue.ts';
import {
  LOCK_ENDING_MS_MAX,
  LOCK_HEARTBEATS_FAILED_MAX,
  LOCK_POLL_MS,
} from '../../base/limits/time.ts';
import type { Clock } from '../clock.ts';
import type { Logger } from '../logger.ts';
import type { ProcessIdentity, ProcessTable } from '../process/process-table.ts';
import { type Random, randomHex } from '../random.ts';
import type { Timers } from '../timers.ts';
import { type Disk, type DiskFile, ifMissing, isMissing, readWhole } from './disk.ts';

/** A heartbeat is one small write, so one every two seconds has no measurable cost. */
const HEARTBEAT_PERIOD_MS = 2_000;
/**
 * Five heartbeats, as a busy machine may miss one or two. A restarted container waits this long.
 */
const HEARTBEAT_TIMEOUT_MS = 10_000;
/** The holder's lease expires before others may take over, by a margin that exceeds clock drift. */
const LEASE_MS = 8_000;
/** Processes that see each other back off, and retry after random delays. */
const TRIES_MAX = 5;
const RETRY_DELAY_MS_MAX = 100;
const LOCK_FILE_BYTES = 512;
const LOCK_PREFIX = 'lock-';
const CLAIMED_SUFFIX = '.claimed';

/**
 * Reports whether this process may still write. Returns a promise if the lock must be verified
 * first.
 */
export interface WriterLease {
  stillHeld(): boolean | Promise<boolean>;
}

export class DirectoryLocked extends Error {
  override readonly name = 'DirectoryLocked';
}

export interface DirectoryLockOptions {
  readonly disk: Disk;
  readonly directory: string;
  readonly processes: Pick<ProcessTable, 'self' | 'verdict'>;
  readonly clock: Clock;
  readonly timers: Timers;
  readonly random: Random;
  readonly logger?: Pick<Logger, 'info' | 'warn'>;
  /** Called when the lock is lost. The process must stop writing and exit. */
  onLost(cause: Error): void;
}

interface LockFile extends ProcessIdentity {
  readonly beat: number;
  /** Disk.directoryId() of the locked directory. Lock files of version 0.2.0 lack it. */
  readonly directoryId: string | undefined;
}

export async function lockDirectory(options: DirectoryLockOptions): Promise<DirectoryLock> {
  const { timers, random, clock, directory, logger } = options;
  const endingUntilMs = clock.elapsedMs() + LOCK_ENDING_MS_MAX;
  let isWaiting = false;
  for (let attempt = 1; ;) {
    const lock = await DirectoryLock.place(options);
    const other = await findLiveHolder(options, lock.name);
    if (other === undefined) return lock;
    await lock.release();
    const { pid, space } = other;
    if (other.isEnding && clock.elapsedMs() < endingUntilMs) {
      if (!isWaiting) logger?.info({ directory, pid }, 'waiting for a killed process to exit');
      isWaiting = true;
      await timers.sleep(LOCK_POLL_MS);
      continue;
    }
    if (attempt++ === TRIES_MAX) {
      throw new DirectoryLocked(
        `the data directory ${directory} is in use by process ${pid} (${space}); ` +
          'stop that process, or use another directory',
      );
    }
    await timers.sleep(1 + random.integer(RETRY_DELAY_MS_MAX));
  }
}

export class DirectoryLock implements WriterLease {
  readonly name: string;
  readonly #options: DirectoryLockOptions;
  readonly #file: DiskFile;
  readonly #directoryId: string;
  #beat = 0;
  /**
   * Checked against both clocks: the monotonic one stops during sleep, and the wall clock can be
   * set.
   */
  #trustedUntil: ClockReading;
  #beatsFailed = 0;
  #stopBeating: () => void = () => {};
  readonly #beats = new SerialQueue();
  #lost: boolean = false;

  private constructor(
    options: DirectoryLockOptions,
    { name, file, directoryId }: { name: string; file: DiskFile; directoryId: string },
  ) {
    this.#options = options;
    this.name = name;
    this.#file = file;
    this.#directoryId = directoryId;
    this.#trustedUntil = readClocks(options.clock, LEASE_MS);
  }

  /** The file is written under another name first, so that no other process reads half of it. */
  static async place(options: DirectoryLockOptions): Promise<DirectoryLock> {
    const { disk, directory, processes, random } = options;
    const token = randomHex(random, 8);
    const directoryId = await disk.directoryId(directory);
    const stagingPath = `${directory}/new-${LOCK_PREFIX}${token}`;
    const file = await disk.open(stagingPath, 'journal');
    const name = `${LOCK_PREFIX}${token}`;
    const lock = new DirectoryLock(options, { name, file, directoryId });
    await file.write([lockBytes({ ...processes.self(), beat: 0, directoryId })], 0);
    await disk.rename(stagingPath, `${directory}/${name}`);
    lock.#stopBeating = options.timers.every(HEARTBEAT_PERIOD_MS, () => lock.#advance());
    return lock;
  }

  stillHeld(): boolean | Promise<boolean> {
    if (this.#lost) return false;
    return this.#isTrusted() || this.#verify();
  }

  async release(): Promise<void> {
    this.#stopBeating();
    await this.#beats.drained();
    await this.#file.close();
    this.#lost = true;
    await didFind(this.#options.disk.remove(this.#path()));
  }

  #isTrusted(): boolean {
    const now = readClocks(this.#options.clock, 0);
    const { elapsedMs, clockMs } = this.#trustedUntil;
    return now.elapsedMs < elapsedMs && now.clockMs < clockMs;
  }

  /**
   * Checks the lock after a silence in which others may have taken it over. Returns only when the
   * answer is certain.
   */
  async #verify(): Promise<boolean> {
    for (;;) {
      await this.#advance();
      if (this.#lost) return false;
      if (this.#isTrusted()) return true;
      await this.#options.timers.sleep(LOCK_POLL_MS);
    }
  }

  #advance(): Promise<void> {
    return this.#beats.run(() => this.#beatOnce().catch((error) => this.#miss(error)));
  }

  async #beatOnce(): Promise<void> {
    if (this.#lost) return;
    const { directory, processes, clock } = this.#options;
    const trustedUntil = readClocks(clock, LEASE_MS);
    this.#beat += 1;
    const directoryId = this.#directoryId;
    const bytes = lockBytes({ ...processes.self(), beat: this.#beat, directoryId });
    const failure = await this.#file.write([bytes], 0).catch((error: unknown) => ({ error }));
    // An open file outlives its name, so only a listing shows whether another process removed it.
    if (!(await this.#isNamed()) && !(await this.#takeBack()) && !(await this.#isNamed())) {
      throw new DirectoryLocked(`another process took over ${directory}`);
    }
    if (failure !== undefined) throw failure.error;
    this.#beatsFailed = 0;
    this.#trustedUntil = trustedUntil;
  }

  async #isNamed(): Promise<boolean> {
    const entries = await this.#options.disk.list(this.#options.directory);
    return entries.some(({ name }) => name === this.name);
  }

  /** Takes the lock back from a process that has not finished taking over. */
  async #takeBack(): Promise<boolean> {
    const path = this.#path();
    return await didFind(this.#options.disk.rename(`${path}${CLAIMED_SUFFIX}`, path));
  }

  /**
   * A heartbeat that fails for another reason, such as a full disk, does not lose the lock at once.
   */
  #miss(cause: unknown): void {
    this.#beatsFailed++;
    if (cause instanceof DirectoryLocked || this.#beatsFailed >= LOCK_HEARTBEATS_FAILED_MAX) {
      this.#lose(cause);
    }
  }

  #lose(cause: unknown): void {
    if (this.#lost) return;
    this.#lost = true;
    this.#stopBeating();
    this.#options.onLost(cause instanceof Error ? cause : new Error(String(cause)));
  }

  #path(): string {
    return `${this.#options.directory}/${this.name}`;
  }
}

interface ClockReading {
  readonly elapsedMs: number;
  readonly clockMs: number;
}

function readClocks(clock: Clock, afterMs: number): ClockReading {
  return { elapsedMs: clock.elapsedMs() + afterMs, clockMs: clock.nowMs() + afterMs };
}

/**
 * Finds a process that holds the directory, without changing anything; undefined if there is none.
 * `certain` is false for a lock from another machine or container, which may be stale.
 */
export async function directoryHolder(
  options: Pick<DirectoryLockOptions, 'disk' | 'directory' | 'processes'>,
): Promise<{ readonly pid: number; readonly certain: boolean } | undefined> {
  const { disk, directory, processes } = options;
  const directoryId = await disk.directoryId(directory);
  for (const { name } of await disk.list(directory)) {
    if (!name.startsWith(LOCK_PREFIX)) continue;
    const holder = await readLock(disk, `${directory}/${name}`);
    if (holder === undefined || isCopied(holder, directoryId)) continue;
    const verdict = processes.verdict(holder);
    if (verdict === 'dead') continue;
    return { pid: holder.pid, certain: verdict !== 'unknown' };
  }
  return undefined;
}

/** Whether the lock file was copied along with its directory. */
function isCopied(lock: LockFile, directoryId: string): boolean {
  return lock.directoryId !== undefined && lock.directoryId !== directoryId;
}

interface LiveHolder extends LockFile {
  readonly isEnding: boolean;
}

/**
 * Reads all other lock files, removes those of dead processes, and returns a live holder. It lists
 * the directory twice, because a listing can miss a file that is being renamed.
 */
async function findLiveHolder(
  options: DirectoryLockOptions,
  ownName: string,
): Promise<LiveHolder | undefined> {
  const { disk, directory } = options;
  const directoryId = await disk.directoryId(directory);
  for (let pass = 0; pass < 2; pass++) {
    for (const { name } of await disk.list(directory)) {
      if (!name.startsWith(LOCK_PREFIX) || name === ownName) continue;
      const path = `${directory}/${name}`;
      const other = await readLock(disk, path);
      if (other === undefined) continue;
      const liveness = options.processes.verdict(other);
      // Some network disks report several ids for one directory. A lock that looks copied may
      // therefore still have a live owner, which its heartbeat will show.
      const verdict = liveness !== 'dead' && isCopied(other, directoryId) ? 'unknown' : liveness;
      const isEnding = verdict === 'ending';
      if (isEnding || verdict === 'alive') return { ...other, isEnding };
      if (verdict === 'dead') await didFind(disk.remove(path));
      else if (!(await breakStaleLock(options, path, other))) return { ...other, isEnding };
    }
  }
  return undefined;
}

/**
 * Removes a lock whose heartbeat has stopped, and returns false if it advances. It counts polls
 * rather than time, which also passes while this process is suspended.
 */
async function breakStaleLock(
  options: DirectoryLockOptions,
  path: string,
  other: LockFile,
): Promise<boolean> {
  const { disk, timers, directory, logger } = options;
  const seconds = HEARTBEAT_TIMEOUT_MS / 1000;
  logger?.info({ directory, pid: other.pid, seconds }, 'checking whether another process is alive');
  for (let silentMs = 0; silentMs < HEARTBEAT_TIMEOUT_MS; silentMs += LOCK_POLL_MS) {
    await timers.sleep(LOCK_POLL_MS);
    const now = await readLock(disk, path);
    if (now === undefined) return true;
    if (now.beat !== other.beat) return false;
  }
  const claimed = path.endsWith(CLAIMED_SUFFIX) ? path : `${path}${CLAIMED_SUFFIX}`;
  if (claimed !== path && !(await didFind(disk.rename(path, claimed)))) return true;
  const last = await readLock(disk, claimed);
  if (last?.beat === other.beat) return await didFind(disk.remove(claimed));
  if (claimed !== path) await didFind(disk.rename(claimed, path));
  return false;
}

/** Undefined when the file no longer exists. */
async function readLock(disk: Disk, path: string): Promise<LockFile | undefined> {
  const bytes = await readWhole(disk, path).catch(ifMissing);
  if (bytes === undefined) return undefined;
  try {
    const lock = JSON.parse(new TextDecoder().decode(bytes)) as Partial<LockFile>;
    const { pid, startedAt, space, beat, directoryId } = lock;
    return { pid: pid ?? 0, startedAt, space: space ?? '', beat: beat ?? 0, directoryId };
  } catch {
    // A power failure can leave the name without its bytes. No living holder has such a file.
    return { pid: 0, startedAt: undefined, space: '', beat: 0, directoryId: undefined };
  }
}

function lockBytes(lock: LockFile): Uint8Array {
  return new TextEncoder().encode(`${JSON.stringify(lock).padEnd(LOCK_FILE_BYTES - 1)}\n`);
}

/** Whether the step found its file. */
async function didFind(step: Promise<void>): Promise<boolean> {
  try {
    await step;
    return true;
  } catch (error) {
    if (isMissing(error)) return false;
    throw error;
  }
}
