/**
 * The object store of a simulated cell as one member sees it. It can be slow, throttle requests and
 * respond late. An upload or a delete can also time out, and has then taken effect, takes effect
 * later, or never does. While that happens, ranges may arrive with a flipped bit.
 */

import { readWhole } from '../../../src/host/files/disk.ts';
import { nodeDisk } from '../../../src/host/files/node-disk.ts';
import type { PutOutcome, RangedObjects } from '../../../src/substrate/objects/api.ts';
import { checkRoom } from './sim-disk.ts';
import type { CellGround } from './sim-ground.ts';
import type { SimProcess } from './sim-process.ts';

export interface StoreClientOptions {
  readonly objects: RangedObjects;
  /** The name of the store, as the network knows it. */
  readonly place: string;
  readonly ground: CellGround;
  readonly process: SimProcess;
  readonly name: string;
}

/** The number of attempts that S3 clients make before they give up. */
const TRIES_MAX = 3;
/** Timeouts, late responses and requests that take effect late all take up to this long. */
const DELAY_MS_MAX = 6000;

export class StoreClient implements RangedObjects {
  readonly #options: StoreClientOptions;
  /** The keys of the objects of which a range has been damaged. Twice would mean a lost object. */
  readonly #damaged = new Set<string>();

  constructor(options: StoreClientOptions) {
    this.#options = options;
  }

  putIfAbsent(key: string, body: Uint8Array): Promise<PutOutcome> {
    return this.#write(({ objects }) => objects.putIfAbsent(key, body));
  }

  async putFileIfAbsent(key: string, path: string): Promise<PutOutcome> {
    const outcome = await this.putIfAbsent(key, await readWhole(nodeDisk, path));
    await nodeDisk.remove(path);
    return outcome;
  }

  get(key: string): Promise<Uint8Array | undefined> {
    return this.#ask(({ objects }) => objects.get(key));
  }

  async getRange(key: string, offset: number, bytes: number): Promise<Uint8Array | undefined> {
    const { ground, process } = this.#options;
    const { random, storeFaults } = ground;
    const happens = (oneIn: number): boolean => oneIn > 0 && random.integer(oneIn) === 0;
    const range = await this.#ask(async ({ objects }) => objects.getRange(key, offset, bytes));
    if (happens(storeFaults.lateOneIn)) await process.timers.sleep(random.integer(DELAY_MS_MAX));
    if (!range?.length || this.#damaged.has(key) || !happens(storeFaults.timeoutOneIn))
      return range;
    this.#damaged.add(key);
    const at = random.integer(range.length);
    return range.map((byte, own) => (own === at ? byte ^ 1 : byte));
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
    return this.#write(({ objects }) => objects.delete(key));
  }

  localPath(): undefined {
    return undefined;
  }

  async #write<T>(work: (options: StoreClientOptions) => Promise<T>): Promise<T> {
    const { ground, process } = this.#options;
    const { random, time, storeFaults } = ground;
    const happens = (oneIn: number): boolean => oneIn > 0 && random.integer(oneIn) === 0;
    if (!process.isAlive || !happens(storeFaults.timeoutOneIn)) {
      const result = await this.#ask(work);
      if (happens(storeFaults.lateOneIn)) await process.timers.sleep(random.integer(DELAY_MS_MAX));
      return result;
    }
    const timeoutMs = random.integer(DELAY_MS_MAX);
    const effectMs = [0, timeoutMs + random.integer(DELAY_MS_MAX), undefined][random.integer(3)];
    if (effectMs !== undefined) time.after(effectMs, () => void work(this.#options));
    await process.timers.sleep(timeoutMs);
    throw new Error('the request to the object store timed out');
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
    const { storeFaults, random } = this.#options.ground;
    return storeFaults.throttleOneIn > 0 && random.integer(storeFaults.throttleOneIn) === 0;
  }
}
