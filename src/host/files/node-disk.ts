/**
 * The real disk, by node:fs. Callback functions cost less per call than FileHandle, and only their
 * caller closes a descriptor, never the garbage collector.
 */

import * as fs from 'node:fs';
import { closeSync, openSync, readSync } from 'node:fs';
import { promisify } from 'node:util';
import type { Disk, DiskEntry, DiskFile, OpenMode } from './disk.ts';

const openFile = promisify(fs.open);
const closeFile = promisify(fs.close);
const syncFile = promisify(fs.fsync);
const datasyncFile = promisify(fs.fdatasync);
const truncateFile = promisify(fs.ftruncate);
const statFile = promisify(fs.fstat);

/** IOV_MAX of the kernel, which refuses more buffers in one writev. */
const BUFFERS_PER_WRITE_MAX = 1024;

const { O_CREAT, O_DSYNC, O_EXCL, O_RDONLY, O_RDWR } = fs.constants;
/** On other systems this flag is missing, or guarantees less than fdatasync. */
const HAS_SYNCED_WRITES = process.platform === 'linux';

const FLAGS: Readonly<Record<OpenMode, number>> = {
  read: O_RDONLY,
  update: O_RDWR,
  create: O_RDWR | O_CREAT | O_EXCL,
  journal: O_RDWR | O_CREAT | O_EXCL | (HAS_SYNCED_WRITES ? O_DSYNC : 0),
};

export const nodeDisk: Disk = {
  async open(path, mode) {
    const mustSync = mode === 'journal' && !HAS_SYNCED_WRITES;
    return new NodeFile(path, await openFile(path, FLAGS[mode], 0o600), mustSync);
  },
  readAtOnce,
  rename: (from, to) => fs.promises.rename(from, to),
  link: (from, to) => fs.promises.link(from, to),
  remove: (path) => fs.promises.unlink(path),
  async makeDirectory(path) {
    await fs.promises.mkdir(path, { recursive: true, mode: 0o700 });
  },
  async list(directory) {
    const entries = await fs.promises.readdir(directory, { withFileTypes: true });
    const found = entries.map(
      (entry): DiskEntry => ({ name: entry.name, kind: entry.isDirectory() ? 'folder' : 'file' }),
    );
    return found.sort((a, b) => (a.name < b.name ? -1 : 1));
  },
  async syncDirectory(directory) {
    const fd = await openFile(directory, 'r');
    try {
      await syncFile(fd);
    } finally {
      await closeFile(fd);
    }
  },
  async directoryId(directory) {
    const { dev, ino } = await fs.promises.stat(directory, { bigint: true });
    return `${dev}:${ino}`;
  },
};

class NodeFile implements DiskFile {
  readonly path: string;
  readonly #fd: number;
  /**
   * Whether each write has to be followed by a datasync, because the system does not sync it by
   * itself.
   */
  readonly #mustSync: boolean;

  constructor(path: string, fd: number, mustSync: boolean) {
    this.path = path;
    this.#fd = fd;
    this.#mustSync = mustSync;
  }

  async write(buffers: readonly Uint8Array[], position: number): Promise<void> {
    for (let i = 0; i < buffers.length; i += BUFFERS_PER_WRITE_MAX) {
      const some = buffers.slice(i, i + BUFFERS_PER_WRITE_MAX);
      position += await this.#writeFully(some, position);
    }
    if (this.#mustSync) await this.datasync();
  }

  /**
   * writev may write only a part (after a signal, or on a full disk), so the rest is written by
   * further calls.
   */
  async #writeFully(buffers: Uint8Array[], position: number): Promise<number> {
    const total = buffers.reduce((sum, buffer) => sum + buffer.byteLength, 0);
    let done = 0;
    while (done < total) {
      const written = await writeSome(this.#fd, buffers, position + done);
      if (written === 0) throw new Error(`${this.path}: the disk took no bytes`);
      done += written;
      if (done < total) buffers = dropBytes(buffers, written);
    }
    return total;
  }

  async read(into: Uint8Array, position: number): Promise<number> {
    let done = 0;
    while (done < into.length) {
      const read = await readSome(this.#fd, into.subarray(done), position + done);
      if (read === 0) break;
      done += read;
    }
    return done;
  }

  datasync(): Promise<void> {
    return datasyncFile(this.#fd);
  }

  truncate(bytes: number): Promise<void> {
    return truncateFile(this.#fd, bytes);
  }

  async size(): Promise<number> {
    return (await statFile(this.#fd)).size;
  }

  async modifiedMs(): Promise<number> {
    return Math.floor((await statFile(this.#fd)).mtimeMs);
  }

  close(): Promise<void> {
    return closeFile(this.#fd);
  }
}

function writeSome(fd: number, buffers: readonly Uint8Array[], position: number): Promise<number> {
  return new Promise((resolve, reject) => {
    fs.writev(fd, buffers, position, (error, written) =>
      error === null ? resolve(written) : reject(error),
    );
  });
}

function readSome(fd: number, into: Uint8Array, position: number): Promise<number> {
  return new Promise((resolve, reject) => {
    fs.read(fd, into, 0, into.length, position, (error, read) =>
      error === null ? resolve(read) : reject(error),
    );
  });
}

function dropBytes(buffers: readonly Uint8Array[], count: number): Uint8Array[] {
  const rest: Uint8Array[] = [];
  for (const buffer of buffers) {
    if (count >= buffer.byteLength) count -= buffer.byteLength;
    else {
      rest.push(count === 0 ? buffer : buffer.subarray(count));
      count = 0;
    }
  }
  return rest;
}

/**
 * Reads small ranges of files synchronously, as long as the disk is fast. From the page cache that
 * takes some microseconds, whereas each step in the thread pool takes ten times as long. Slow reads
 * hold up the thread, so the reads after them are left to the thread pool for a while.
 */
const BYTES_MAX = 256 * 1024;
const SLOW_MS = 1;
/** The pause after a slow read, as a multiple of its time. It bounds the share of blocked time. */
const PAUSE_FACTOR = 20;
/** Pauses begin only when this much is owed, as a preempted thread also makes a read slow. */
const OWED_MS_MAX = 400;

let owedUntilMs = 0;

export function readAtOnce(path: string, position: number, bytes: number): Uint8Array | undefined {
  const startMs = performance.now();
  if (bytes > BYTES_MAX || owedUntilMs - startMs > OWED_MS_MAX) return undefined;
  const range = new Uint8Array(Buffer.allocUnsafeSlow(bytes).buffer);
  try {
    const fd = openSync(path, 'r');
    try {
      if (readSync(fd, range, 0, bytes, position) < bytes) return undefined;
    } finally {
      closeSync(fd);
    }
  } catch {
    // The caller reads again in the usual way, which reports the error.
    return undefined;
  }
  const ms = performance.now() - startMs;
  if (ms > SLOW_MS) owedUntilMs = Math.max(owedUntilMs, startMs) + ms * PAUSE_FACTOR;
  return range;
}
