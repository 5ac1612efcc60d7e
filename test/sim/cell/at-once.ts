/**
 * Runs file I/O and compression synchronously instead of on the Node.js thread pool. Work on other
 * threads happens outside simulated time and finishes in any order. Import this module before
 * anything that uses them.
 *
 * Files are on the real disk, where the engine reads them. They are not synced.
 */
import * as fs from 'node:fs';
import { syncBuiltinESMExports } from 'node:module';
import zlib from 'node:zlib';
import type { Disk, DiskFile } from '../../../src/host/files/disk.ts';
import { nodeDisk } from '../../../src/host/files/node-disk.ts';

type Compress = (bytes: Uint8Array, options: object) => Uint8Array;
type Done = (error: null, packed: Uint8Array) => void;

// Older versions of Node.js do not have it, and then backups are not compressed.
const { zstdCompressSync } = zlib as { readonly zstdCompressSync?: Compress };
if (zstdCompressSync !== undefined) {
  const zstdCompress = (bytes: Uint8Array, options: object, done: Done): void =>
    done(null, zstdCompressSync(bytes, options));
  Object.assign(zlib, { zstdCompress });
}

const FLAGS = { read: 'r', update: 'r+', create: 'wx+', journal: 'wx+' } as const;

const disk: Disk = {
  open: async (path, mode) => fileOf(path, fs.openSync(path, FLAGS[mode])),
  rename: async (from, to) => fs.renameSync(from, to),
  link: async (from, to) => fs.linkSync(from, to),
  remove: async (path) => fs.unlinkSync(path),
  makeDirectory: async (path) => void fs.mkdirSync(path, { recursive: true }),
  list: async (directory) =>
    fs
      .readdirSync(directory, { withFileTypes: true })
      .map(
        (entry) => ({ name: entry.name, kind: entry.isDirectory() ? 'folder' : 'file' }) as const,
      )
      .sort((a, b) => (a.name < b.name ? -1 : 1)),
  syncDirectory: async () => {},
  directoryId: async (directory) => directory,
};

Object.assign(nodeDisk, disk);
Object.assign(fs.promises, {
  rm: async (path: string, options: fs.RmOptions) => fs.rmSync(path, options),
  mkdir: async (path: string, options: fs.MakeDirectoryOptions) => fs.mkdirSync(path, options),
});
syncBuiltinESMExports();

function fileOf(path: string, fd: number): DiskFile {
  return {
    path,
    write: async (buffers, position) => void fs.writevSync(fd, buffers, position),
    read: async (into, position) => fs.readSync(fd, into, 0, into.length, position),
    datasync: async () => {},
    truncate: async (bytes) => fs.ftruncateSync(fd, bytes),
    size: async () => fs.fstatSync(fd).size,
    modifiedMs: async () => Math.floor(fs.fstatSync(fd).mtimeMs),
    close: async () => fs.closeSync(fd),
  };
}
