/**
 * One limit in bytes for several caches. Any of them may use all of it, because a server usually
 * receives most of its writes through one protocol.
 *
 * Clients write their series in cycles, so a working set that does not fit would gain nothing from
 * LRU. Full caches therefore keep what they have, and admit nothing for a while. They are then all
 * emptied, because their series may have ended.
 */

/** The rest of the limit is for the items that have been admitted, and for what they refer to. */
const FULL_SHARE = 0.95;
/** Full caches refuse this many items for each one that they have admitted. */
const REFUSALS_PER_ITEM = 8;

export class CacheBudget {
  limitBytes: number;
  #usedBytes = 0;
  #refusalsLeft = 0;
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
      admits: () => this.#admits(),
      charge: (bytes) => {
        if (charged === 0) this.#accounts.add(account);
        charged += bytes;
        this.#usedBytes += bytes;
        if (this.#usedBytes > this.limitBytes) this.clear();
      },
      clear: () => {
        this.#accounts.delete(account);
        if (charged > 0) this.#refusalsLeft *= 1 - charged / this.#usedBytes;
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
    this.#refusalsLeft = 0;
  }

  #admits(): boolean {
    if (this.#usedBytes >= this.limitBytes * FULL_SHARE) {
      if (this.#refusalsLeft-- > 0) return false;
      this.clear();
    }
    this.#refusalsLeft += REFUSALS_PER_ITEM;
    return true;
  }
}

/** The share of one cache in a budget. */
export interface CacheAccount {
  /** Whether the cache should add a further item. It may empty all caches first. */
  admits(): boolean;
  /** Accounts for memory that the cache has just added. */
  charge(bytes: number): void;
  /** Empties the cache, and returns its bytes to the budget. */
  clear(): void;
}
