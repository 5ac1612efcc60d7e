/**
 * A disk that can lose power: a separate file system on a loop-mounted file.
 *
 *   programs ──write──► page cache ──sync──► file
 *
 * Unsynced writes are lost in a power cut. They have not reached the file, so a copy of the file
 * has what a real disk would have. Requires root and loop devices.
 */
import { execFile } from 'node:child_process';
import { mkdir, mkdtemp, readFile, rename, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';

const run = promisify(execFile);

const SIZE = '512M';
/** The kernel flushes unsynced data periodically; this interval is longer than any test. */
const OPTIONS = 'loop,commit=600';

export class PowerDisk {
  /** An empty directory on the disk. */
  readonly directory: string;
  readonly #home: string;
  #cuts = 0;

  private constructor(home: string) {
    this.#home = home;
    this.directory = join(home, 'mounted', 'data');
  }

  /** Throws if loop devices are unavailable or not permitted. */
  static async make(): Promise<PowerDisk> {
    const disk = new PowerDisk(await mkdtemp(join(tmpdir(), 'tessera-disk-')));
    try {
      await mkdir(disk.#mounted);
      await run('mkfs.ext4', ['-q', disk.#file, SIZE]);
      await disk.#mount();
      await mkdir(disk.directory);
      await run('sync', ['-f', disk.directory]);
      return disk;
    } catch (error) {
      await disk.dispose();
      throw error;
    }
  }

  /** Cuts the power. Writers must be paused first, and killed afterwards. */
  async cut(): Promise<void> {
    this.#cuts++;
    // This canary detects a power cut that loses nothing.
    await writeFile(this.#unsynced, 'never synced');
    await run('cp', [this.#file, this.#left]);
  }

  /** Restores power. The directory then has what survived the cut. */
  async restore(): Promise<void> {
    await run('umount', [this.#mounted]);
    await rename(this.#left, this.#file);
    await this.#mount();
    // Its directory entry may have been synced along with others.
    const contents = await readFile(this.#unsynced, 'utf8').catch(() => '');
    if (contents !== '') throw new Error('the power cut has lost nothing, so it shows nothing');
  }

  async dispose(): Promise<void> {
    await run('umount', [this.#mounted]).catch(() => {}); // It may never have been mounted.
    await rm(this.#home, { recursive: true, force: true, maxRetries: 3 });
  }

  get #file(): string {
    return join(this.#home, 'disk');
  }

  get #left(): string {
    return join(this.#home, 'left');
  }

  get #mounted(): string {
    return join(this.#home, 'mounted');
  }

  /** Each cut has its own file, because ext4 flushes one that is overwritten when it is closed. */
  get #unsynced(): string {
    return join(this.#mounted, `unsynced-${this.#cuts}`);
  }

  async #mount(): Promise<void> {
    await run('mount', ['-o', OPTIONS, this.#file, this.#mounted]);
  }
}
