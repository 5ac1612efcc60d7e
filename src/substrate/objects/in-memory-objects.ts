/** Objects in memory, for --in-memory and for tests. They do not survive the process. */
import { type Disk, readWhole, writeWhole } from '../../host/files/disk.ts';
import { checkObjectKey, type PutOutcome, type RangedObjects } from './objects.ts';

export class InMemoryObjects implements RangedObjects {
  readonly #bodies = new Map<string, Uint8Array>();
  /** The disk used by putFileIfAbsent() and getFile(). */
  readonly #disk: Disk;

  constructor(disk: Disk) {
    this.#disk = disk;
  }

  async putIfAbsent(key: string, body: Uint8Array): Promise<PutOutcome> {
    checkObjectKey(key);
    if (this.#bodies.has(key)) return 'present';
    this.#bodies.set(key, body.slice());
    return 'stored';
  }

  async putFileIfAbsent(key: string, path: string): Promise<PutOutcome> {
    checkObjectKey(key);
    const outcome = await this.putIfAbsent(key, await readWhole(this.#disk, path));
    await this.#disk.remove(path);
    return outcome;
  }

  async get(key: string): Promise<Uint8Array | undefined> {
    checkObjectKey(key);
    return this.#bodies.get(key)?.slice();
  }

  async getRange(key: string, offset: number, bytes: number): Promise<Uint8Array | undefined> {
    checkObjectKey(key);
    return this.#bodies.get(key)?.slice(offset, offset + bytes);
  }

  async getFile(key: string, path: string): Promise<boolean> {
    checkObjectKey(key);
    const body = this.#bodies.get(key);
    if (body === undefined) return false;
    await writeWhole(this.#disk, path, body);
    return true;
  }

  async *list(prefix: string): AsyncGenerator<string> {
    const keys = [...this.#bodies.keys()].filter((key) => key.startsWith(prefix));
    yield* keys.sort((a, b) => (a < b ? -1 : 1));
  }

  async bytesOf(prefix: string): Promise<number> {
    const found = [...this.#bodies].filter(([key]) => key.startsWith(prefix));
    return found.reduce((sum, [, { length }]) => sum + length, 0);
  }

  async delete(key: string): Promise<void> {
    checkObjectKey(key);
    this.#bodies.delete(key);
  }

  localPath(_key: string): undefined {
    return undefined;
  }
}
