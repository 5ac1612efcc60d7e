/**
 * Read-only access to objects stored as files: the key `a/b.parquet` is `<dir>/a/b.parquet`. Hidden
 * directories, such as the staging directory, contain no objects.
 */
import { type Disk, type DiskEntry, ifMissing, readWhole } from '../../host/files/disk.ts';
import { checkObjectKey, type StoredObjects } from './objects.ts';

export class ReadOnlyDirectoryObjects implements StoredObjects {
  readonly #disk: Disk;
  readonly #dir: string;

  constructor(disk: Disk, dir: string) {
    this.#disk = disk;
    this.#dir = dir;
  }

  async get(key: string): Promise<Uint8Array | undefined> {
    return await readWhole(this.#disk, this.localPath(key)).catch(ifMissing);
  }

  list(prefix: string): AsyncIterable<string> {
    return this.#walk('', prefix);
  }

  async bytesOf(prefix: string): Promise<number> {
    let sum = 0;
    for await (const key of this.list(prefix)) {
      // The file may be deleted concurrently.
      const file = await this.#disk.open(this.localPath(key), 'read').catch(ifMissing);
      sum += (await file?.size()) ?? 0;
      await file?.close();
    }
    return sum;
  }

  localPath(key: string): string {
    checkObjectKey(key);
    return `${this.#dir}/${key}`;
  }

  async *#walk(within: string, prefix: string): AsyncGenerator<string> {
    for (const entry of await this.#sortedEntries(within)) {
      const key = within + entry.name;
      if (entry.kind === 'file') {
        if (key.startsWith(prefix)) yield key;
      } else if (!entry.name.startsWith('.')) {
        const dir = `${key}/`;
        if (dir.startsWith(prefix) || prefix.startsWith(dir)) yield* this.#walk(dir, prefix);
      }
    }
  }

  async #sortedEntries(within: string): Promise<readonly DiskEntry[]> {
    const dir = `${this.#dir}/${within}`.replace(/\/$/, '');
    const entries = (await this.#disk.list(dir).catch(ifMissing)) ?? [];
    // A directory sorts as its name followed by `/`, to match key order.
    const sortName = (entry: DiskEntry) =>
      entry.kind === 'folder' ? `${entry.name}/` : entry.name;
    return entries.toSorted((a, b) => (sortName(a) < sortName(b) ? -1 : 1));
  }
}
