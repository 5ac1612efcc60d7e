/** A file that is read synchronously. Only threads that serve no connections may use it. */
import { closeSync, fstatSync, openSync, readSync } from 'node:fs';

export class BlockingFile {
  readonly #path: string;
  readonly #fd: number;

  constructor(path: string) {
    this.#path = path;
    this.#fd = openSync(path, 'r');
  }

  size(): number {
    return fstatSync(this.#fd).size;
  }

  /** Fills `into`, or throws. */
  read(into: Uint8Array, position: number): void {
    for (let filled = 0; filled < into.length;) {
      const bytes = readSync(this.#fd, into, filled, into.length - filled, position + filled);
      if (bytes === 0) throw new Error(`${this.#path} ends at byte ${position + filled}`);
      filled += bytes;
    }
  }

  close(): void {
    closeSync(this.#fd);
  }
}
