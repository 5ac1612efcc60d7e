/** Files that are being written for a bucket, in a hidden folder beside the buckets. */
import { createHash } from 'node:crypto';
import {
  appendFile,
  copyWhole,
  createWhole,
  type Disk,
  isOtherFileSystem,
  makeDurableDirectory,
  removeIfThere,
} from '../../host/disk.ts';
import { type Random, randomHex } from '../../host/random.ts';
import { removeDirectory } from '../../host/scratch-directory.ts';
import { BucketError } from './buckets.ts';
import { bytesOf } from './file-bytes.ts';

export interface StagingAreaOptions {
  /** The folder of the buckets. */
  readonly folder: string;
  readonly disk: Disk;
  readonly random: Random;
  /** Whether the disk has room for more files. */
  readonly hasCapacity: () => boolean;
}

/** A durable file whose name is not. */
export interface StagedFile {
  readonly path: string;
  readonly bytes: number;
  readonly modifiedMs: number;
  /** MD5 of the bytes, in hexadecimal digits. */
  readonly etag: string;
}

const NAME_BYTES = 12;

export class StagingArea {
  readonly #options: StagingAreaOptions;
  readonly #folder: string;

  private constructor(options: StagingAreaOptions) {
    this.#options = options;
    this.#folder = `${options.folder}/.drafts`;
  }

  /** Removes what a killed process has left. */
  static async open(options: StagingAreaOptions): Promise<StagingArea> {
    const { disk, folder } = options;
    const drafts = new StagingArea(options);
    await makeDurableDirectory(disk, drafts.#folder, folder);
    for (const { name, kind } of await disk.list(drafts.#folder)) {
      const path = `${drafts.#folder}/${name}`;
      await (kind === 'file' ? disk.remove(path) : removeDirectory(path));
    }
    return drafts;
  }

  /** Writes a body. Throws BucketError `unavailable` when the disk has no room for it. */
  async of(body: AsyncIterable<Uint8Array> | Iterable<Uint8Array>): Promise<StagedFile> {
    const path = this.newPath();
    const md5 = createHash('md5');
    return await createWhole(this.#options.disk, path, async (file) => {
      let bytes = 0;
      for await (const chunk of body) {
        this.#requireRoom();
        md5.update(chunk);
        await file.write([chunk], bytes);
        bytes += chunk.length;
      }
      return { path, bytes, modifiedMs: await file.modifiedMs(), etag: md5.digest('hex') };
    });
  }

  /** Makes a draft of a file that does not change any more. The file keeps its name, too. */
  async ofFile(from: string): Promise<StagedFile> {
    const { disk } = this.#options;
    this.#requireRoom();
    const path = this.newPath();
    try {
      await disk.link(from, path);
    } catch (error) {
      if (!isOtherFileSystem(error)) throw error;
      await copyWhole(disk, from, path);
    }
    return await this.#measured(path, 'update');
  }

  /** Makes a new draft of several, which stay as they are. Its ETag is made as S3 does. */
  async joined(parts: readonly StagedFile[]): Promise<StagedFile> {
    const { disk } = this.#options;
    const path = this.newPath();
    return await createWhole(disk, path, async (file) => {
      let bytes = 0;
      for (const part of parts) {
        this.#requireRoom();
        bytes = await appendFile(disk, part.path, file, bytes);
      }
      const digests = parts.map(({ etag }) => Buffer.from(etag, 'hex'));
      const md5 = createHash('md5').update(Buffer.concat(digests)).digest('hex');
      const modifiedMs = await file.modifiedMs();
      return { path, bytes, modifiedMs, etag: `${md5}-${parts.length}` };
    });
  }

  /** Removes the draft if it is still there. */
  async remove({ path }: Pick<StagedFile, 'path'>): Promise<void> {
    await removeIfThere(this.#options.disk, path);
  }

  newPath(): string {
    return `${this.#folder}/${randomHex(this.#options.random, NAME_BYTES)}`;
  }

  async #measured(path: string, mode: 'read' | 'update'): Promise<StagedFile> {
    const file = await this.#options.disk.open(path, mode);
    try {
      const md5 = createHash('md5');
      const bytes = await file.size();
      for await (const chunk of bytesOf(file, { from: 0, until: bytes })) md5.update(chunk);
      await file.datasync();
      return { path, bytes, modifiedMs: await file.modifiedMs(), etag: md5.digest('hex') };
    } finally {
      await file.close();
    }
  }

  #requireRoom(): void {
    if (this.#options.hasCapacity()) return;
    throw new BucketError('unavailable', 'The disk of the server is almost full.');
  }
}
