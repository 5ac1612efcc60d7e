/**
 * The object store of a simulated cell as one member sees it. It is slow, and can refuse requests
 * for a while.
 */
import type { Objects, PutOutcome } from '../../../src/substrate/objects/api.ts';
import { checkRoom } from './sim-disk.ts';
import type { CellGround } from './sim-ground.ts';
import type { SimProcess } from './sim-process.ts';

export interface StoreClientOptions {
  readonly objects: Objects;
  /** The name of the store, as the network knows it. */
  readonly place: string;
  readonly ground: CellGround;
  readonly process: SimProcess;
  readonly name: string;
}

/** Clients of S3 repeat a request so often before they give up. */
const TRIES_MAX = 3;

export class StoreClient implements Objects {
  readonly #options: StoreClientOptions;

  constructor(options: StoreClientOptions) {
    this.#options = options;
  }

  putIfAbsent(key: string, body: Uint8Array): Promise<PutOutcome> {
    return this.#ask(({ objects }) => objects.putIfAbsent(key, body));
  }

  putFileIfAbsent(key: string, path: string): Promise<PutOutcome> {
    const { putMs, time } = this.#options.ground;
    putMs.set(key, time.dayMs);
    return this.#ask(({ objects }) => objects.putFileIfAbsent(key, path));
  }

  get(key: string): Promise<Uint8Array | undefined> {
    return this.#ask(({ objects }) => objects.get(key));
  }

  getFile(key: string, path: string): Promise<boolean> {
    return this.#ask(async ({ objects }) => {
      const isThere = await objects.getFile(key, path);
      if (isThere) checkRoom(this.#options, [path]);
      return isThere;
    });
  }

  async *list(prefix: string): AsyncGenerator<string> {
    yield* await this.#ask(async ({ objects }) => {
      const keys: string[] = [];
      for await (const key of objects.list(prefix)) keys.push(key);
      return keys;
    });
  }

  bytesOf(prefix: string): Promise<number> {
    return this.#ask(({ objects }) => objects.bytesOf(prefix));
  }

  delete(key: string): Promise<void> {
    return this.#ask(({ objects }) => objects.delete(key));
  }

  localPath(): undefined {
    return undefined;
  }

  async #ask<T>(work: (options: StoreClientOptions) => Promise<T>): Promise<T> {
    const { ground, process, name, place } = this.#options;
    const { network } = ground;
    if (!process.isAlive) return await new Promise(() => {});
    await network.reach(name, place);
    for (let tries = 1; this.#isRefused(); tries++) {
      await network.reach(place, name);
      if (tries === TRIES_MAX) return await process.hear(Promise.reject(new Error('503 SlowDown')));
    }
    await network.work(place);
    const answer = work(this.#options);
    await answer.catch(() => {});
    await network.reach(place, name);
    return await process.hear(answer);
  }

  #isRefused(): boolean {
    const { refusesOneIn, random } = this.#options.ground;
    return refusesOneIn > 0 && random.integer(refusesOneIn) === 0;
  }
}
