/**
 * A new file to which small records are appended synchronously, in a few microseconds. A record
 * survives a process crash immediately, and a power failure after a few seconds.
 */
import { closeSync, openSync, writeSync } from 'node:fs';

const OWNER_ONLY = 0o600;

export class GrowingFile {
  readonly #fd: number;

  constructor(path: string) {
    this.#fd = openSync(path, 'ax', OWNER_ONLY);
  }

  append(record: Uint8Array): void {
    writeSync(this.#fd, record);
  }

  close(): void {
    closeSync(this.#fd);
  }
}
