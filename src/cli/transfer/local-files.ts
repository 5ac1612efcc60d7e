/** The local file system as the input of an import. */
import { existsSync, readdirSync, readFileSync, statSync } from 'node:fs';
import { open, stat } from 'node:fs/promises';
import { join } from 'node:path';
import { Readable } from 'node:stream';
import { createGunzip } from 'node:zlib';
import { FileError } from '../../import/send/api.ts';
import { byName, type InputEntry, type InputFiles } from './input-files.ts';

const CHUNK_BYTES = 256 * 1024;

export const localFiles: InputFiles = {
  kindOf(path) {
    try {
      const stats = statSync(path);
      return stats.isFile() ? 'file' : stats.isDirectory() ? 'directory' : 'other';
    } catch {
      // Opening the file reports the cause.
      return undefined;
    }
  },

  entriesOf(directory) {
    const entries = readdirSync(directory, { withFileTypes: true }).map((entry): InputEntry => {
      const [{ name }, path] = [entry, join(directory, entry.name)];
      // Links to directories are not followed, because they may form a cycle.
      if (entry.isDirectory()) return { name, path, kind: 'directory', bytes: 0 };
      const stats = statSync(path, { throwIfNoEntry: false });
      return { name, path, kind: stats?.isFile() ? 'file' : 'other', bytes: stats?.size ?? 0 };
    });
    return entries.sort(byName);
  },

  manifestText: (path) => (existsSync(path) ? readFileSync(path, 'utf8') : undefined),

  async open(path) {
    const { size, mtimeMs: modifiedMs } = await stat(path).catch((error) => fail(path, error));
    const read = async (from: number, until: number): Promise<ArrayBuffer> => {
      const file = await open(path).catch((error) => fail(path, error));
      try {
        const bytes = new Uint8Array(until - from);
        for (let at = 0; at < bytes.length;) {
          const { bytesRead } = await file.read(bytes, at, bytes.length - at, from + at);
          if (bytesRead === 0) throw new FileError(`${path} has become shorter.`);
          at += bytesRead;
        }
        return bytes.buffer;
      } finally {
        await file.close();
      }
    };
    const slice = (from: number, until = size) => ({
      arrayBuffer: () => read(from, Math.min(until, size)),
    });
    return { name: path, size, modifiedMs, slice };
  },

  async *gunzip(packed) {
    const stored = Readable.from(packed);
    const unpacked = createGunzip({ chunkSize: CHUNK_BYTES });
    stored.on('error', (error) => unpacked.destroy(error));
    try {
      yield* stored.pipe(unpacked) as AsyncIterable<Buffer>;
    } finally {
      stored.destroy();
    }
  },
};

function fail(path: string, { code }: NodeJS.ErrnoException): never {
  const what = code === 'ENOENT' ? 'does not exist' : `cannot be read: ${code}`;
  throw new FileError(`${path} ${what}.`);
}
