/** The local file system as a FileStore for imports. */
import { open, stat } from 'node:fs/promises';
import { dirname } from 'node:path';
import { Readable } from 'node:stream';
import { createGunzip } from 'node:zlib';
import type { IgnoredInput } from '../../import/api.ts';
import {
  FileError,
  type FileStore,
  openSources,
  openTable,
  type SourceFile,
  type SourceHints,
} from '../../import/send/api.ts';

const CHUNK_BYTES = 256 * 1024;

export const localFiles: FileStore = {
  async open(path) {
    const { size, mtimeMs: modifiedMs } = await stat(path).catch((error) => fail(path, error));
    const read = async (from: number, until: number): Promise<ArrayBuffer> => {
      const file = await open(path).catch((error) => fail(path, error));
      try {
        const bytes = new Uint8Array(until - from);
        for (let at = 0; at < bytes.length; ) {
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

/** Opens the tables of a file. The end of the path may select one within an archive. */
export async function openFile(
  argument: string,
  hints: SourceHints,
  ignored: IgnoredInput[],
): Promise<readonly SourceFile[]> {
  for (let path = dirname(argument); dirname(path) !== path; path = dirname(path)) {
    const found = await stat(path).catch(() => undefined);
    if (found?.isFile()) {
      return await openSources(
        localFiles,
        { path, inner: argument.slice(path.length + 1) },
        hints,
        ignored,
      );
    }
    if (found !== undefined) break;
  }
  return await openSources(localFiles, { path: argument }, hints, ignored);
}

/** Opens a file that is no container. It may be compressed with gzip. */
export async function openPlain(path: string, hints: SourceHints): Promise<SourceFile> {
  return await openTable(localFiles, { path }, hints);
}
