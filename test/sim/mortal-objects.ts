/**
 * An object store whose owner can be killed. As in a real crash, operations in flight may or may
 * not take effect, and later ones never return.
 */
import type { PutOutcome, RangedObjects } from '../../src/substrate/objects/api.ts';
import { never } from './sim-logs.ts';

export class MortalObjects implements RangedObjects {
  readonly #inner: RangedObjects;
  readonly #begun = new Set<Promise<unknown>>();
  #isAlive = true;

  constructor(inner: RangedObjects) {
    this.#inner = inner;
  }

  /** Kills the owner, and resolves when all operations have ended. */
  async kill(): Promise<void> {
    this.#isAlive = false;
    await Promise.allSettled(this.#begun);
  }

  putIfAbsent(key: string, body: Uint8Array): Promise<PutOutcome> {
    return this.#do(() => this.#inner.putIfAbsent(key, body));
  }

  putFileIfAbsent(key: string, path: string): Promise<PutOutcome> {
    return this.#do(() => this.#inner.putFileIfAbsent(key, path));
  }

  get(key: string): Promise<Uint8Array | undefined> {
    return this.#do(() => this.#inner.get(key));
  }

  getRange(key: string, offset: number, bytes: number): Promise<Uint8Array | undefined> {
    return this.#do(async () => this.#inner.getRange(key, offset, bytes));
  }

  getFile(key: string, path: string): Promise<boolean> {
    return this.#do(() => this.#inner.getFile(key, path));
  }

  list(prefix: string): AsyncIterable<string> {
    return this.#inner.list(prefix);
  }

  bytesOf(prefix: string): Promise<number> {
    return this.#do(() => this.#inner.bytesOf(prefix));
  }

  delete(key: string): Promise<void> {
    return this.#do(() => this.#inner.delete(key));
  }

  localPath(key: string): string | undefined {
    return this.#inner.localPath(key);
  }

  async #do<T>(act: () => Promise<T>): Promise<T> {
    if (!this.#isAlive) return never();
    const begun = act();
    this.#begun.add(begun);
    try {
      const answer = await begun;
      return this.#isAlive ? answer : await never();
    } finally {
      this.#begun.delete(begun);
    }
  }
}
