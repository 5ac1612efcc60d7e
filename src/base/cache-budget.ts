/**
 * One limit in bytes for several caches. Any of them may use all of it, because a server usually
 * receives most of its writes through one protocol.
 *
 * When the limit is reached, all caches are emptied. Clients write their series in cycles, so a
 * working set that fits is never evicted, and one that does not fit would gain nothing from LRU.
 * With churn, the live series are decoded once more for each budget's worth of new ones.
 */

export class CacheBudget {
  limitBytes: number;
  #usedBytes = 0;
  /** The accounts of the caches that are not empty. */
  readonly #accounts = new Set<CacheAccount>();

  constructor(limitBytes: number) {
    this.limitBytes = limitBytes;
  }

  get usedBytes(): number {
    return this.#usedBytes;
  }

  /** Opens an account for a cache. `empty` empties that cache, and may be called by any charge. */
  open(empty: () => void): CacheAccount {
    let charged = 0;
    const account: CacheAccount = {
      charge: (bytes) => {
        if (charged === 0) this.#accounts.add(account);
        charged += bytes;
        this.#usedBytes += bytes;
        if (this.#usedBytes > this.limitBytes) this.clear();
      },
      clear: () => {
        this.#accounts.delete(account);
        this.#usedBytes -= charged;
        charged = 0;
        empty();
      },
    };
    return account;
  }

  /** Empties all caches. */
  clear(): void {
    for (const account of this.#accounts) account.clear();
  }
}

/** The share of one cache in a budget. */
export interface CacheAccount {
  /** Accounts for memory that the cache has just added. */
  charge(bytes: number): void;
  /** Empties the cache, and returns its bytes to the budget. */
  clear(): void;
}
