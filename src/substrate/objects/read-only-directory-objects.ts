/**
 * Reads the objects of a folder without changing anything: key `a/b.parquet` is
 * `<folder>/a/b.parquet`. Hidden names, such as that of the drafts, are not objects.
 */
import { type Disk, type DiskEntry, ifMissing, readWhole } from '../../host/disk.ts';
import { checkObjectKey, type StoredObjects } from './objects.ts';

export class ReadOnlyDirectoryObjects implements StoredObjects {
  readonly #disk: Disk;
  readonly #folder: string;

  constructor(disk: Disk, folder: string) {
    this.#disk = disk;
    this.#folder = folder;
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
      // The file may be deleted at the same time.
      const file = await this.#disk.open(this.localPath(key), 'read').catch(ifMissing);
      sum += (await file?.size()) ?? 0;
      await file?.close();
    }
    return sum;
  }

  localPath(key: string): string {
    checkObjectKey(key);
    return `${this.#folder}/${key}`;
  }

  async *#walk(within: string, prefix: string): AsyncGenerator<string> {
    for (const entry of await this.#sortedEntries(within)) {
      const key = within + entry.name;
      if (entry.kind === 'file') {
        if (key.startsWith(prefix)) yield key;
      } else if (!entry.name.startsWith('.')) {
        const folder = `${key}/`;
        if (folder.startsWith(prefix) || prefix.startsWith(folder))
          yield* this.#walk(folder, prefix);
      }
    }
  }

  async #sortedEntries(within: string): Promise<readonly DiskEntry[]> {
    const folder = `${this.#folder}/${within}`.replace(/\/$/, '');
    const entries = (await this.#disk.list(folder).catch(ifMissing)) ?? [];
    // A folder is sorted by its name followed by `/`, as in the keys.
    const sortName = (entry: DiskEntry) =>
      entry.kind === 'folder' ? `${entry.name}/` : entry.name;
    return entries.toSorted((a, b) => (sortName(a) < sortName(b) ? -1 : 1));
  }
}
