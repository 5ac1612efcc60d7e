/** Holds files that are still being written, in a hidden directory next to the buckets. */
import { createHash } from 'node:crypto';
import {
  appendFile,
  copyWhole,
  createWhole,
  type Disk,
  isOtherFileSystem,
  makeDurableDirectory,
  removeIfThere,
} from '../../host/files/disk.ts';
import { removeDirectory } from '../../host/files/scratch-directory.ts';
import { type Random, randomHex } from '../../host/random.ts';
import { BucketError } from './buckets.ts';
import { bytesOf } from './file-bytes.ts';

export interface StagingAreaOptions {
  /** The root directory of the buckets. */
  readonly directory: string;
  readonly disk: Disk;
  readonly random: Random;
  /** Whether the disk has enough free space for more files. */
  readonly hasCapacity: () => boolean;
}

/** A file whose content is synced but whose directory entry is not. */
export interface StagedFile {
  readonly path: string;
  readonly bytes: number;
  readonly modifiedMs: number;
  /** Hex-encoded MD5 of the content. */
  readonly etag: string;
}

const NAME_BYTES = 12;

export class StagingArea {
  readonly #options: StagingAreaOptions;
  readonly #dir: string;

  private constructor(options: StagingAreaOptions) {
    this.#options = options;
    this.#dir = `${options.directory}/.drafts`;
  }

  /** Removes staging files left behind by a killed process. */
  static async open(options: StagingAreaOptions): Promise<StagingArea> {
    const { disk, directory } = options;
    const area = new StagingArea(options);
    await makeDurableDirectory(disk, area.#dir, directory);
    for (const { name, kind } of await disk.list(area.#dir)) {
      const path = `${area.#dir}/${name}`;
      await (kind === 'file' ? disk.remove(path) : removeDirectory(path));
    }
    return area;
  }

  /** Stages a body. Throws BucketError `unavailable` if the disk is almost full. */
  async of(body: AsyncIterable<Uint8Array> | Iterable<Uint8Array>): Promise<StagedFile> {
    const path = this.newPath();
    const md5 = createHash('md5');
    return await createWhole(this.#options.disk, path, async (file) => {
      let bytes = 0;
      for await (const chunk of body) {
        this.#requireCapacity();
        md5.update(chunk);
        await file.write([chunk], bytes);
        bytes += chunk.length;
      }
      return { path, bytes, modifiedMs: await file.modifiedMs(), etag: md5.digest('hex') };
    });
  }

  /** Stages a file that no longer changes. The original stays in place. */
  async ofFile(from: string): Promise<StagedFile> {
    const { disk } = this.#options;
    this.#requireCapacity();
    const path = this.newPath();
    try {
      await disk.link(from, path);
    } catch (error) {
      if (!isOtherFileSystem(error)) throw error;
      await copyWhole(disk, from, path);
    }
    return await this.#measured(path, 'update');
  }

  /** Concatenates staged parts into a new file with an S3 multipart ETag. Keeps the parts. */
  async joined(parts: readonly StagedFile[]): Promise<StagedFile> {
    const { disk } = this.#options;
    const path = this.newPath();
    return await createWhole(disk, path, async (file) => {
      let bytes = 0;
      for (const part of parts) {
        this.#requireCapacity();
        bytes = await appendFile(disk, part.path, file, bytes);
      }
      const digests = parts.map(({ etag }) => Buffer.from(etag, 'hex'));
      const md5 = createHash('md5').update(Buffer.concat(digests)).digest('hex');
      const modifiedMs = await file.modifiedMs();
      return { path, bytes, modifiedMs, etag: `${md5}-${parts.length}` };
    });
  }

  /** Removes the staging file if it still exists. */
  async remove({ path }: Pick<StagedFile, 'path'>): Promise<void> {
    await removeIfThere(this.#options.disk, path);
  }

  newPath(): string {
    return `${this.#dir}/${randomHex(this.#options.random, NAME_BYTES)}`;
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

  #requireCapacity(): void {
    if (this.#options.hasCapacity()) return;
    throw new BucketError('unavailable', 'The disk of the server is almost full.');
  }
}
