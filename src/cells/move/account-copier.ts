/** Brings the new cell's copy of an account up to date, within one attempt of a move. */
import { isDeepStrictEqual } from 'node:util';
import { crc32 } from 'node:zlib';
import { forEachLimited } from '../../base/concurrency/for-each-limited.ts';
import { BACKUP_COPIES_AT_ONCE_MAX, RESTORE_CHUNK_BYTES } from '../../base/limits/backup.ts';
import { MOVE_RECORD_CHARS_MAX } from '../../base/limits/cells.ts';
import { sumOf } from '../../base/numbers/arithmetic.ts';
import type {
  AccountImage,
  Attempt,
  BucketKey,
  CallCell,
  FileChunk,
  TileContents,
  UserFile,
} from '../cell-api.ts';
import { movedKey, objectsOf, renumbered } from './account-image.ts';

export interface CopyProgress {
  add(done: { readonly bytes: number }): void;
  end(): void;
}

export interface CopierOptions {
  readonly source: CallCell;
  readonly target: CallCell;
  /** The name of the old cell. */
  readonly from: string;
  readonly attempt: Attempt;
  readonly onCopying: (files: number, bytes: number) => CopyProgress;
}

type Copy = readonly [from: FileChunk['file'], to: FileChunk['file']];

export class AccountCopier {
  readonly #options: CopierOptions;
  /** What the new cell has. */
  readonly #objects = new Set<string>();
  readonly #userFiles = new Map<string, UserFile>();
  #uploads = 0;

  constructor(options: CopierOptions) {
    this.#options = options;
  }

  /** Finds what earlier attempts have copied. */
  async begin(): Promise<void> {
    const { target, attempt, from } = this.#options;
    await target('place', { ...attempt, cell: from, phase: 'receiving' });
    for (const key of await target('received', attempt)) this.#objects.add(key);
    for (const file of (await target('userFiles', attempt)).files)
      this.#userFiles.set(nameOf(file), file);
  }

  /** `missed` are the files that have disappeared since the image was taken. */
  async copy(): Promise<{ readonly image: AccountImage; readonly missed: readonly string[] }> {
    const { source, target, attempt, from, onCopying } = this.#options;
    const [image, copies] = await Promise.all([source('image', attempt), this.#changedUserFiles()]);
    const tables = image.definition.tables.map(({ id }) => id);
    const placement = await target('place', { ...attempt, cell: from, phase: 'receiving', tables });
    if (typeof placement === 'string') throw new Error(placement);
    const ids = new Map(placement.tables);
    for (const object of objectsOf(image)) {
      const key = movedKey(object.key, ids);
      if (!this.#objects.has(key)) copies.push([object, { ...object, key }]);
    }
    const missed: string[] = [];
    const progress = onCopying(
      copies.length,
      sumOf(copies, ([{ bytes }]) => bytes),
    );
    await forEachLimited(copies, BACKUP_COPIES_AT_ONCE_MAX, async ([file, copy]) => {
      if (!(await this.#copyFile([file, copy], progress))) missed.push(file.key);
      else if ('bucket' in copy) this.#userFiles.set(nameOf(copy), copy);
      else this.#objects.add(copy.key);
    }).finally(() => progress.end());
    return { image: renumbered(image, { ...attempt, ids }), missed };
  }

  /** Enters the image into the new cell's catalog, and reads it back. */
  async install({ definition, tiles, erased }: AccountImage): Promise<void> {
    const { source, target, attempt, from } = this.#options;
    const [completed] = await Promise.all([
      source('completed', attempt),
      target('place', { ...attempt, cell: from, phase: 'installing' }),
    ]);
    const json = JSON.stringify({ ...definition, completed });
    for (let at = 0; at < json.length; at += MOVE_RECORD_CHARS_MAX) {
      const end = at + MOVE_RECORD_CHARS_MAX;
      await target('define', { ...attempt, text: json.slice(at, end), isLast: end >= json.length });
    }
    for (const batch of batchesOf(tiles)) await target('fill', { ...attempt, tiles: batch });
    for (const purged of erased) await target('fill', { ...attempt, tiles: [], purged });
    const found = await target('image', attempt);
    if (!isDeepStrictEqual([found.definition, found.tiles], [definition, tiles]))
      throw new Error('the catalog of the new cell differs from that of the old one');
  }

  async #changedUserFiles(): Promise<Copy[]> {
    const { source, target, attempt } = this.#options;
    const { buckets, files } = await source('userFiles', attempt);
    const names = new Set(files.map(nameOf));
    const deleted = [...this.#userFiles.values()].filter((file) => !names.has(nameOf(file)));
    await target('tidy', { ...attempt, buckets, deleted });
    for (const file of deleted) this.#userFiles.delete(nameOf(file));
    return files
      .filter((file) => !isDeepStrictEqual(file, this.#userFiles.get(nameOf(file))))
      .map((file) => [file, file]);
  }

  async #copyFile([file, copy]: Copy, progress: CopyProgress): Promise<boolean> {
    const { source, target, attempt } = this.#options;
    const upload = `${attempt.epoch}-${this.#uploads++}`;
    for (let offset = 0, checksum = 0; ; offset += RESTORE_CHUNK_BYTES) {
      const bytes = await source('read', { ...attempt, file, offset });
      if (bytes.length !== Math.min(RESTORE_CHUNK_BYTES, file.bytes - offset)) return false;
      checksum = 'crc32' in file ? file.crc32 : crc32(bytes, checksum);
      const isLast = offset + bytes.length === file.bytes;
      await target(
        'write',
        { ...attempt, file: copy, upload, offset, crc32: isLast ? checksum : undefined },
        bytes,
      );
      progress.add({ bytes: bytes.length });
      if (isLast) return true;
    }
  }
}

function nameOf({ bucket, key }: BucketKey): string {
  return `${bucket}/${key}`;
}

function* batchesOf(tiles: readonly TileContents[]): Generator<readonly TileContents[]> {
  let [from, chars] = [0, 0];
  for (const [at, tile] of tiles.entries()) {
    const { length } = JSON.stringify(tile);
    chars += length;
    if (chars <= MOVE_RECORD_CHARS_MAX || at === from) continue;
    yield tiles.slice(from, at);
    [from, chars] = [at, length];
  }
  if (from < tiles.length) yield tiles.slice(from);
}
