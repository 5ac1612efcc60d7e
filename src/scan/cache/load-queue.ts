/** Fills a cache in the background: between queries, and in parallel while threads are idle. */

export interface LoadQueueOptions {
  /** Resolves when background work may start without delaying queries. Defaults to at once. */
  readonly giveWay?: () => Promise<void>;
  /** Whether another thread can be spared. Defaults to never. */
  readonly isIdle?: () => boolean;
  /** The number of items that are loaded before it gives way again. Defaults to one. */
  readonly batchItems?: number;
}

export class LoadQueue<Item> {
  /** The items that have not begun, by any key. Call begin() after adding some. */
  readonly waiting = new Map<string, Item>();
  isStopped = false;
  readonly #options: LoadQueueOptions;
  readonly #load: (item: Item) => Promise<void>;
  #working: Promise<void> | undefined;

  /** `load` must not reject. */
  constructor(options: LoadQueueOptions, load: (item: Item) => Promise<void>) {
    this.#options = options;
    this.#load = load;
  }

  begin(): void {
    if (this.isStopped) this.waiting.clear();
    if (this.waiting.size === 0) return;
    this.#working ??= this.#work().finally(() => {
      this.#working = undefined;
      this.begin();
    });
  }

  /** Resolves when all items have been loaded. */
  async settled(): Promise<void> {
    while (this.#working !== undefined) await this.#working;
  }

  /** Resolves when the loads in progress have finished. */
  async stop(): Promise<void> {
    this.isStopped = true;
    this.waiting.clear();
    await this.#working;
  }

  async #work(): Promise<void> {
    const { giveWay, isIdle, batchItems = 1 } = this.#options;
    const running = new Set<Promise<void>>();
    let left = 0;
    while (this.waiting.size + running.size > 0) {
      if (running.size === 0 && left <= 0 && giveWay !== undefined) {
        await giveWay();
        left = batchItems;
      }
      const [next] = this.waiting;
      if (next === undefined || (running.size > 0 && isIdle?.() !== true)) {
        if (running.size > 0) await Promise.race(running);
        continue;
      }
      left--;
      this.waiting.delete(next[0]);
      const loading = this.#load(next[1]).finally(() => running.delete(loading));
      running.add(loading);
    }
  }
}
