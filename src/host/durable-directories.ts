/** Creates folders for files, and remembers which ones are durable already. */
import { type Disk, makeDurableDirectory } from './disk.ts';

/** Folders that are remembered. With more of them all are checked again. */
const KNOWN_MAX = 10_000;

export class DurableDirectories {
  readonly #disk: Disk;
  readonly #root: string;
  readonly #known = new Set<string>();

  constructor(disk: Disk, root: string) {
    this.#disk = disk;
    this.#root = root;
  }

  /** Creates the folder so that it survives a power failure. */
  async ensure(folder: string): Promise<void> {
    if (this.#known.has(folder)) return;
    await makeDurableDirectory(this.#disk, folder, this.#root);
    if (this.#known.size >= KNOWN_MAX) this.#known.clear();
    this.#known.add(folder);
  }

  /** To be called when folders may have been removed. */
  forget(): void {
    this.#known.clear();
  }
}
