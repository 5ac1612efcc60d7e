/**
 * Files in buckets as the input of an import. They are listed once, and the slashes in their keys
 * then count as directories. Each file is read in the version that was listed, or not at all.
 */
import { LRUCache } from 'lru-cache';
import { joined } from '../../base/bytes/bytes.ts';
import { IMPORT_BUCKET_FILES_MAX } from '../../base/limits/buckets.ts';
import { FileError, type OpenFile } from '../../import/send/api.ts';
import {
  BucketError,
  type BucketFile,
  FileChangedError,
  type S3Buckets,
} from '../../substrate/buckets/api.ts';
import { MANIFEST_NAME } from './export-manifest.ts';
import { usage } from './import-flags.ts';
import {
  BUCKET_SCHEME,
  byName,
  type InputEntry,
  type InputFiles,
  type InputKind,
} from './input-files.ts';
import { localFiles } from './local-files.ts';

interface ListedFile extends BucketFile {
  readonly bucket: string;
}

/** A file is fetched in blocks. While it is read in order, the next few are requested in advance. */
const BLOCK_BYTES = 2 * 1024 * 1024;
const BLOCKS_AHEAD = 8;
const BLOCKS_KEPT_MAX = 32;

export function splitLocation(location: string): { readonly bucket: string; readonly key: string } {
  const [, bucket, key = ''] = /^([^/]+)\/?(.*)$/s.exec(location.slice(BUCKET_SCHEME.length)) ?? [];
  if (bucket === undefined) throw usage(`${location} names no bucket; expected s3://bucket/prefix`);
  return { bucket, key };
}

export class BucketFiles implements InputFiles {
  readonly gunzip = localFiles.gunzip;
  readonly #buckets: Pick<S3Buckets, 'list' | 'read'>;
  readonly #files = new Map<string, ListedFile>();
  /** The entries of each directory, by their kind and name. A key may be both a file and a directory. */
  readonly #directories = new Map<string, Map<string, InputEntry>>();
  readonly #manifests = new Map<string, string>();
  readonly #blocks = new LRUCache<string, Promise<Uint8Array>>({ max: BLOCKS_KEPT_MAX });

  constructor(buckets: Pick<S3Buckets, 'list' | 'read'>) {
    this.#buckets = buckets;
  }

  /**
   * Returns the paths that a location stands for: the file or the directory of that name, or else
   * all files and directories whose names begin with it. Throws BucketError.
   */
  async list(location: string): Promise<readonly string[]> {
    const { bucket, key } = splitLocation(location);
    const path = `${BUCKET_SCHEME}${bucket}/${key}`.replace(/\/$/, '');
    const directory = key === '' || key.endsWith('/') ? key : `${key}/`;
    const file = directory === key ? undefined : await this.#find(bucket, key);
    // Some programs mark a directory with an empty file of its name.
    if (!file?.bytes && (await this.#listAll(bucket, directory))) return [path];
    if (file !== undefined) {
      await this.#add({ ...file, bucket });
      return [path];
    }
    if (directory === key || !(await this.#listAll(bucket, key)))
      throw new BucketError('no-file', `There is no file at ${location}.`);
    const entries = this.entriesOf(path.slice(0, path.lastIndexOf('/')));
    return entries.flatMap((entry) => (entry.path.startsWith(path) ? entry.path : []));
  }

  kindOf(path: string): InputKind | undefined {
    if (this.#directories.has(path)) return 'directory';
    return this.#files.has(path) ? 'file' : undefined;
  }

  entriesOf(directory: string): readonly InputEntry[] {
    return [...(this.#directories.get(directory)?.values() ?? [])].sort(byName);
  }

  manifestText(path: string): string | undefined {
    return this.#manifests.get(path);
  }

  async open(path: string): Promise<OpenFile> {
    const file = this.#files.get(path);
    if (file === undefined) throw new FileError(`${path} does not exist.`);
    const { bytes: size, modifiedMs } = file;
    const slice = (from: number, until = size) => ({
      arrayBuffer: () => this.#read(file, from, Math.min(until, size)),
    });
    return { name: path, size, modifiedMs, slice };
  }

  /** A file with exactly this key comes first in the listing of all that begin with it. */
  async #find(bucket: string, key: string): Promise<BucketFile | undefined> {
    for await (const file of this.#buckets.list(bucket, key))
      return file.key === key ? file : undefined;
    return undefined;
  }

  /** Returns whether any file has this prefix. */
  async #listAll(bucket: string, prefix: string): Promise<boolean> {
    let hasAny = false;
    for await (const file of this.#buckets.list(bucket, prefix)) {
      // Consoles create a folder as an empty file whose key ends with a slash.
      if (file.key.endsWith('/')) continue;
      await this.#add({ ...file, bucket });
      hasAny = true;
    }
    return hasAny;
  }

  async #add(file: ListedFile): Promise<void> {
    if (this.#files.size === IMPORT_BUCKET_FILES_MAX)
      throw usage(
        `an import takes at most ${IMPORT_BUCKET_FILES_MAX} files; choose a longer prefix`,
      );
    const names = file.key.split('/');
    let path = `${BUCKET_SCHEME}${file.bucket}`;
    for (const [depth, name] of names.entries()) {
      const entries = this.#directories.get(path) ?? new Map<string, InputEntry>();
      const kind = depth === names.length - 1 ? 'file' : 'directory';
      this.#directories.set(path, entries);
      path += `/${name}`;
      entries.set(`${kind} ${name}`, { name, path, kind, bytes: kind === 'file' ? file.bytes : 0 });
    }
    this.#files.set(path, file);
    if (names.at(-1) === MANIFEST_NAME)
      this.#manifests.set(path, new TextDecoder().decode(await this.#read(file, 0, file.bytes)));
  }

  async #read(file: ListedFile, from: number, until: number): Promise<ArrayBuffer> {
    const bytes = new Uint8Array(Math.max(0, until - from));
    for (let at = from; at < until;) {
      const index = Math.floor(at / BLOCK_BYTES);
      const isInOrder = this.#blocks.has(blockName(file, index - 1));
      const block = this.#block(file, index);
      for (let next = index + 1; isInOrder && next <= index + BLOCKS_AHEAD; next++)
        if (next * BLOCK_BYTES < file.bytes) void this.#block(file, next);
      const part = (await block).subarray(at - index * BLOCK_BYTES, until - index * BLOCK_BYTES);
      bytes.set(part, at - from);
      at += part.length;
    }
    return bytes.buffer;
  }

  #block(file: ListedFile, index: number): Promise<Uint8Array> {
    const name = blockName(file, index);
    const block = this.#blocks.get(name) ?? this.#fetch(file, index * BLOCK_BYTES);
    // A block that was requested in advance may never be needed.
    block.catch(() => {});
    this.#blocks.set(name, block);
    return block;
  }

  async #fetch({ bucket, key, bytes, etag }: ListedFile, from: number): Promise<Uint8Array> {
    const path = `${BUCKET_SCHEME}${bucket}/${key}`;
    const until = Math.min(bytes, from + BLOCK_BYTES);
    const chunks: Uint8Array[] = [];
    try {
      for await (const chunk of this.#buckets.read(bucket, key, { from, until }, etag))
        chunks.push(chunk);
    } catch (error) {
      if (!(error instanceof BucketError)) throw error;
      const isChanged = error.kind === 'no-file' || error instanceof FileChangedError;
      throw new FileError(
        isChanged
          ? `${path} has changed during the import.`
          : `${path} cannot be read. ${error.message}`,
      );
    }
    const block = joined(chunks);
    if (block.length === until - from) return block;
    throw new FileError(`${path} cannot be read: its store has not sent the requested range.`);
  }
}

function blockName({ bucket, key }: ListedFile, index: number): string {
  return `${index} ${bucket}/${key}`;
}
