/** The query or task on whose behalf ranges are read from the object store. */

/** What a requester has asked of the store. A read that others share counts for the first one. */
export interface StoreTraffic {
  requests: number;
  bytes: number;
  /** The time for which it had at least one read outstanding. */
  waitMs: number;
}

export class ReadCancelled extends Error {
  override readonly name = 'ReadCancelled';
}

export class Requester {
  readonly traffic: StoreTraffic = { requests: 0, bytes: 0, waitMs: 0 };
  /** Whether its reads wait for those of all queries. */
  readonly isBackground: boolean;
  #isCancelled = false;
  /** An AbortSignal would warn about so many listeners. */
  readonly #listeners = new Set<() => void>();

  constructor(priority: 'query' | 'background') {
    this.isBackground = priority === 'background';
  }

  get isCancelled(): boolean {
    return this.#isCancelled;
  }

  /** Fails its outstanding and future reads with ReadCancelled. */
  cancel(): void {
    this.#isCancelled = true;
    for (const listener of [...this.#listeners]) listener();
  }

  /** Runs `work`, and cancels the requester if the signal aborts meanwhile. */
  async until<T>(signal: AbortSignal | undefined, work: () => Promise<T>): Promise<T> {
    const cancel = (): void => this.cancel();
    if (signal?.aborted) cancel();
    signal?.addEventListener('abort', cancel, { once: true });
    try {
      return await work();
    } finally {
      signal?.removeEventListener('abort', cancel);
    }
  }

  /** Returns the function that removes the listener. */
  onCancel(listener: () => void): () => void {
    this.#listeners.add(listener);
    return () => void this.#listeners.delete(listener);
  }
}

export function sumOfTraffic(all: readonly (StoreTraffic | undefined)[]): StoreTraffic {
  const sum = { requests: 0, bytes: 0, waitMs: 0 };
  for (const each of all) {
    sum.requests += each?.requests ?? 0;
    sum.bytes += each?.bytes ?? 0;
    sum.waitMs += each?.waitMs ?? 0;
  }
  return sum;
}
