/**
 * Ensures that only one process uses a data folder.
 *
 * Each process puts a file `lock-<token>` into the folder, and then reads all lock files. If
 * another one belongs to a living process, it withdraws; files of dead processes are removed.
 * Because each process writes before it reads, at least one of two simultaneous processes sees the
 * other: both may withdraw, but never do both stay. The file of a killed process no longer blocks
 * anyone.
 *
 * A process counts as alive:
 *   same machine, same process space   the process exists and started when the file says, exactly
 *   otherwise (containers, network     the beat in the file moved within BEAT_SILENCE_MS; holders
 *   disks), or if that is unknown      advance theirs every BEAT_PERIOD_MS, durably, as other
 *                                      machines see only then what is written to a network disk
 *   the file names another folder      the same: the folder of a running server was copied, and the
 *                                      beat of the copied lock never moves
 *
 * File: one JSON line, padded to LOCK_FILE_BYTES so that a beat is one write in place.
 *
 * A holder that was suspended (a paused container, a sleeping machine) may have been silent for too
 * long. Before it writes anything, it checks whether the folder is still its own, and ends if
 * another process has taken over. Both decide correctly, however late they are:
 *
 *   contender   lock-x ─rename─► lock-x.claimed ─► has the beat moved?  yes: renames it back
 *                                                                       no: removes it, has taken
 *   holder      moves its beat ─► is lock-x there?  yes: held; a later claim sees the beat
 *                                                   no: renames it back, or it is gone: lost
 */

import {
  LOCK_BEATS_FAILED_MAX,
  LOCK_ENDING_MS_MAX,
  LOCK_LOOK_EVERY_MS,
} from '../base/limits/time.ts';
import type { Clock } from './clock.ts';
import { type Disk, type DiskFile, ifMissing, isMissing, readWhole } from './disk.ts';
import type { Logger } from './logger.ts';
import type { ProcessIdentity, ProcessTable } from './process-table.ts';
import { type Random, randomHex } from './random.ts';
import type { Timers } from './timers.ts';

/** A beat is one small write, so one every two seconds has no measurable cost. */
const BEAT_PERIOD_MS = 2_000;
/**
 * Five beats, because a busy machine may miss one or two. A restarted container has to wait this
 * long.
 */
const BEAT_SILENCE_MS = 10_000;
/**
 * The holder stops trusting its lock earlier than others do, by more than clocks drift in this
 * time.
 */
const BEAT_TRUST_MS = 8_000;
/** Processes that see each other withdraw, and try again after different delays. */
const TRIES_MAX = 5;
const RETRY_DELAY_MS_MAX = 100;
const LOCK_FILE_BYTES = 512;
const LOCK_PREFIX = 'lock-';
const CLAIMED_SUFFIX = '.claimed';

/**
 * Tells whether this process may still write. It returns a promise when the lock has to be checked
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
  readonly folder: string;
  readonly processes: Pick<ProcessTable, 'self' | 'verdict'>;
  readonly clock: Clock;
  readonly timers: Timers;
  readonly random: Random;
  readonly logger?: Pick<Logger, 'info' | 'warn'>;
  /** Called when the lock is lost. The process must stop writing and end. */
  onLost(cause: Error): void;
}

interface LockFile extends ProcessIdentity {
  readonly beat: number;
  /** Disk.directoryId() of the folder that is locked. Files of version 0.2.0 lack it. */
  readonly directoryId: string | undefined;
}

export async function lockDirectory(options: DirectoryLockOptions): Promise<DirectoryLock> {
  const { timers, random, clock, folder, logger } = options;
  const endingUntilMs = clock.elapsedMs() + LOCK_ENDING_MS_MAX;
  let isWaiting = false;
  for (let attempt = 1; ; ) {
    const lock = await DirectoryLock.place(options);
    const rival = await livingRival(options, lock.name);
    if (rival === undefined) return lock;
    await lock.release();
    const { pid, space } = rival;
    if (rival.isEnding && clock.elapsedMs() < endingUntilMs) {
      if (!isWaiting) logger?.info({ folder, pid }, 'waiting for a killed process to be gone');
      isWaiting = true;
      await timers.sleep(LOCK_LOOK_EVERY_MS);
      continue;
    }
    if (attempt++ === TRIES_MAX) {
      throw new DirectoryLocked(
        `the data folder ${folder} is in use by process ${pid} (${space}); ` +
          'stop that process, or use another folder',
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
   * The time is compared with both clocks, because one stops while a machine sleeps, and the other
   * can be set.
   */
  #trustedUntil: Moment;
  #beatsFailed = 0;
  #stopBeating: () => void = () => {};
  #beating: Promise<void> = Promise.resolve();
  #lost: boolean = false;

  private constructor(
    options: DirectoryLockOptions,
    { name, file, directoryId }: { name: string; file: DiskFile; directoryId: string },
  ) {
    this.#options = options;
    this.name = name;
    this.#file = file;
    this.#directoryId = directoryId;
    this.#trustedUntil = momentOf(options.clock, BEAT_TRUST_MS);
  }

  /** The file is written under another name first, so that no other process reads half of it. */
  static async place(options: DirectoryLockOptions): Promise<DirectoryLock> {
    const { disk, folder, processes, random } = options;
    const token = randomHex(random, 8);
    const directoryId = await disk.directoryId(folder);
    const draft = `${folder}/new-${LOCK_PREFIX}${token}`;
    const file = await disk.open(draft, 'journal');
    const name = `${LOCK_PREFIX}${token}`;
    const lock = new DirectoryLock(options, { name, file, directoryId });
    await file.write([lockBytes({ ...processes.self(), beat: 0, directoryId })], 0);
    await disk.rename(draft, `${folder}/${name}`);
    lock.#stopBeating = options.timers.every(BEAT_PERIOD_MS, () => lock.#advance());
    return lock;
  }

  stillHeld(): boolean | Promise<boolean> {
    if (this.#lost) return false;
    return this.#isTrusted() || this.#findOut();
  }

  async release(): Promise<void> {
    this.#stopBeating();
    await this.#beating;
    await this.#file.close();
    this.#lost = true;
    await didFind(this.#options.disk.remove(this.#path()));
  }

  #isTrusted(): boolean {
    const now = momentOf(this.#options.clock, 0);
    const { elapsedMs, clockMs } = this.#trustedUntil;
    return now.elapsedMs < elapsedMs && now.clockMs < clockMs;
  }

  /**
   * Checks the lock after a silence in which others may have taken it over. Returns only when the
   * answer is certain.
   */
  async #findOut(): Promise<boolean> {
    for (;;) {
      await this.#advance();
      if (this.#lost) return false;
      if (this.#isTrusted()) return true;
      await this.#options.timers.sleep(LOCK_LOOK_EVERY_MS);
    }
  }

  #advance(): Promise<void> {
    this.#beating = this.#beating.then(() => this.#beatOnce()).catch((error) => this.#miss(error));
    return this.#beating;
  }

  async #beatOnce(): Promise<void> {
    if (this.#lost) return;
    const { folder, processes, clock } = this.#options;
    const trustedUntil = momentOf(clock, BEAT_TRUST_MS);
    this.#beat += 1;
    const directoryId = this.#directoryId;
    const bytes = lockBytes({ ...processes.self(), beat: this.#beat, directoryId });
    const failure = await this.#file.write([bytes], 0).catch((error: unknown) => ({ error }));
    // The open file outlives its name, so only the folder shows whether another process has removed
    // it.
    if (!(await this.#isNamed()) && !(await this.#takeBack()) && !(await this.#isNamed())) {
      throw new DirectoryLocked(`another process took over ${folder}`);
    }
    if (failure !== undefined) throw failure.error;
    this.#beatsFailed = 0;
    this.#trustedUntil = trustedUntil;
  }

  async #isNamed(): Promise<boolean> {
    const entries = await this.#options.disk.list(this.#options.folder);
    return entries.some(({ name }) => name === this.name);
  }

  /** Takes the lock back from a process that has not finished taking over. */
  async #takeBack(): Promise<boolean> {
    const path = this.#path();
    return await didFind(this.#options.disk.rename(`${path}${CLAIMED_SUFFIX}`, path));
  }

  /**
   * A beat that fails for another reason, such as a full disk, does not mean that the lock is lost.
   */
  #miss(cause: unknown): void {
    this.#beatsFailed++;
    if (cause instanceof DirectoryLocked || this.#beatsFailed >= LOCK_BEATS_FAILED_MAX) {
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
    return `${this.#options.folder}/${this.name}`;
  }
}

interface Moment {
  readonly elapsedMs: number;
  readonly clockMs: number;
}

function momentOf(clock: Clock, afterMs: number): Moment {
  return { elapsedMs: clock.elapsedMs() + afterMs, clockMs: clock.nowMs() + afterMs };
}

/**
 * Finds a process that uses the folder. It is not certain if the process belongs to another machine
 * or container, or has left its file there. Changes nothing; undefined when there is no such
 * process.
 */
export async function directoryHolder(
  options: Pick<DirectoryLockOptions, 'disk' | 'folder' | 'processes'>,
): Promise<{ readonly pid: number; readonly certain: boolean } | undefined> {
  const { disk, folder, processes } = options;
  const directoryId = await disk.directoryId(folder);
  for (const { name } of await disk.list(folder)) {
    if (!name.startsWith(LOCK_PREFIX)) continue;
    const holder = await readLock(disk, `${folder}/${name}`);
    if (holder === undefined || isCopied(holder, directoryId)) continue;
    const verdict = processes.verdict(holder);
    if (verdict === 'dead') continue;
    return { pid: holder.pid, certain: verdict !== 'unknown' };
  }
  return undefined;
}

/** Whether the lock was copied, together with its folder. */
function isCopied(lock: LockFile, directoryId: string): boolean {
  return lock.directoryId !== undefined && lock.directoryId !== directoryId;
}

interface Rival extends LockFile {
  readonly isEnding: boolean;
}

/**
 * Reads all other lock files, removes those of dead processes, and returns a living one. It reads
 * the folder twice, because a list may lack a file that is being renamed.
 */
async function livingRival(
  options: DirectoryLockOptions,
  ownName: string,
): Promise<Rival | undefined> {
  const { disk, folder } = options;
  const directoryId = await disk.directoryId(folder);
  for (let look = 0; look < 2; look++) {
    for (const { name } of await disk.list(folder)) {
      if (!name.startsWith(LOCK_PREFIX) || name === ownName) continue;
      const path = `${folder}/${name}`;
      const rival = await readLock(disk, path);
      if (rival === undefined) continue;
      const judged = options.processes.verdict(rival);
      // Some network disks give one folder several ids. So a lock that seems to be copied may still
      // have a living owner, which shows by renewing it.
      const verdict = judged !== 'dead' && isCopied(rival, directoryId) ? 'unknown' : judged;
      const isEnding = verdict === 'ending';
      if (isEnding || verdict === 'alive') return { ...rival, isEnding };
      if (verdict === 'dead') await didFind(disk.remove(path));
      else if (!(await takeFromSilent(options, path, rival))) return { ...rival, isEnding };
    }
  }
  return undefined;
}

/**
 * Removes the lock of a silent process. Returns false when its beat advances. The number of checks
 * counts, not the time, which also passes while this process is suspended.
 */
async function takeFromSilent(
  options: DirectoryLockOptions,
  path: string,
  rival: LockFile,
): Promise<boolean> {
  const { disk, timers, folder, logger } = options;
  const seconds = BEAT_SILENCE_MS / 1000;
  logger?.info({ folder, pid: rival.pid, seconds }, 'looking whether another process is alive');
  for (let silentMs = 0; silentMs < BEAT_SILENCE_MS; silentMs += LOCK_LOOK_EVERY_MS) {
    await timers.sleep(LOCK_LOOK_EVERY_MS);
    const now = await readLock(disk, path);
    if (now === undefined) return true;
    if (now.beat !== rival.beat) return false;
  }
  const claimed = path.endsWith(CLAIMED_SUFFIX) ? path : `${path}${CLAIMED_SUFFIX}`;
  if (claimed !== path && !(await didFind(disk.rename(path, claimed)))) return true;
  const last = await readLock(disk, claimed);
  if (last?.beat === rival.beat) return await didFind(disk.remove(claimed));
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
