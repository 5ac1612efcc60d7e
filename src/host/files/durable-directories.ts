/** Creates directories durably, and caches which ones already exist. */
import { type Disk, makeDurableDirectory } from './disk.ts';

/** Size of the cache. It is cleared when full. */
const KNOWN_MAX = 10_000;

export class DurableDirectories {
  readonly #disk: Disk;
  readonly #root: string;
  readonly #known = new Set<string>();

  constructor(disk: Disk, root: string) {
    this.#disk = disk;
    this.#root = root;
  }

  /** Creates the directory so that it survives a power failure. */
  async ensure(directory: string): Promise<void> {
    if (this.#known.has(directory)) return;
    await makeDurableDirectory(this.#disk, directory, this.#root);
    if (this.#known.size >= KNOWN_MAX) this.#known.clear();
    this.#known.add(directory);
  }

  /** Call this when directories may have been removed. */
  forget(): void {
    this.#known.clear();
  }
}
