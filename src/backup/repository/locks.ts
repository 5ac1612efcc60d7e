/**
 * Keeps a sweep (backup/upkeep/sweep.ts) from deleting what another process is about to refer to. A
 * writer never waits for a sweep to finish, because the backup would fall behind:
 *
 *   a writer   holds `locks/upload-…` from its first upload until a restore point names the files,
 *              and cancels all sweeps before it relies on a file that it has found
 *   a sweep    stores `locks/sweep-…` first, deletes nothing if it then finds a writer's lock, and
 *              stops as soon as its own lock is gone
 *
 * No clocks are compared. A writer keeps replacing its lock, so the lock of a dead process is one
 * that stays for a whole grace period, like any other garbage.
 */
import { BACKUP_LOCK_RENEWAL_MS, BACKUP_SWEEP_STOP_MS } from '../../base/limits/backup.ts';
import type { Random } from '../../host/random.ts';
import type { Timers } from '../../host/timers.ts';
import type { Objects } from '../../substrate/objects/api.ts';
import { RepositoryChanged } from '../errors.ts';
import { listKeys } from './chains.ts';
import { newId, SWEEP_LOCKS, UPLOAD_LOCKS } from './layout.ts';

export interface LockDeps {
  readonly random: Random;
  readonly timers: Timers;
}

export class UploadLock {
  readonly #objects: Objects;
  readonly #deps: LockDeps;
  /** Resolves with the current name of the lock. */
  #key: Promise<string> | undefined;
  #stopRenewing = (): void => {};

  private constructor(objects: Objects, deps: LockDeps) {
    this.#objects = objects;
    this.#deps = deps;
  }

  /** The lock is stored only if `work` acquires it. */
  static async with<T>(
    objects: Objects,
    deps: LockDeps,
    work: (lock: UploadLock) => Promise<T>,
  ): Promise<T> {
    const lock = new UploadLock(objects, deps);
    try {
      return await work(lock);
    } finally {
      lock.#stopRenewing();
      // A lock that cannot be deleted now becomes garbage.
      await lock.#key?.then((key) => objects.delete(key)).catch(() => {});
    }
  }

  async acquire(): Promise<void> {
    if (this.#key === undefined) {
      this.#key = storeLock(this.#objects, UPLOAD_LOCKS, this.#deps);
      this.#stopRenewing = this.#deps.timers.every(BACKUP_LOCK_RENEWAL_MS, () => {
        this.#key = this.#key?.then((key) => this.#renew(key).catch(() => key));
        this.#key?.catch(() => {}); // acquire() throws this error.
      });
    }
    await this.#key;
  }

  /** Afterwards, a file that exists stays until the lock is released. */
  async cancelSweeps(): Promise<void> {
    await this.acquire();
    const sweeps = await listKeys(this.#objects, SWEEP_LOCKS);
    for (const key of sweeps) await this.#objects.delete(key);
    if (sweeps.length > 0) await this.#deps.timers.sleep(BACKUP_SWEEP_STOP_MS);
  }

  /** Throws RepositoryChanged if a sweep has taken this process for dead. */
  async confirm(): Promise<void> {
    const key = this.#key;
    if (key === undefined || (await exists(this.#objects, await key))) return;
    if (key !== this.#key) return await this.confirm();
    throw new RepositoryChanged('an upload was interrupted for so long that it has to be repeated');
  }

  async #renew(key: string): Promise<string> {
    if (!(await exists(this.#objects, key))) return key;
    const next = await storeLock(this.#objects, UPLOAD_LOCKS, this.#deps);
    await this.#objects.delete(key);
    return next;
  }
}

/** `work` gets a function that tells whether it may still delete. */
export async function withSweepLock<T>(
  objects: Objects,
  deps: Pick<LockDeps, 'random'>,
  work: (isHeld: () => Promise<boolean>) => Promise<T>,
): Promise<T> {
  const key = await storeLock(objects, SWEEP_LOCKS, deps);
  try {
    return await work(() => exists(objects, key));
  } finally {
    await objects.delete(key);
  }
}

async function storeLock(objects: Objects, prefix: string, { random }: Pick<LockDeps, 'random'>) {
  const key = `${prefix}${newId(random)}`;
  await objects.putIfAbsent(key, new Uint8Array(0));
  return key;
}

async function exists(objects: Objects, key: string): Promise<boolean> {
  return (await listKeys(objects, key)).length > 0;
}
