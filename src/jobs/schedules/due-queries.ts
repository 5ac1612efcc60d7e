/**
 * The scheduled queries that are due and wait for their turn. Each account has a queue, in which a
 * query appears at most once. A query that has missed many runs therefore gets one per round, like
 * all others.
 */

export class DueQueries {
  /** For each account, the ids of its queries with the times at which they were added. */
  readonly #queues = new Map<string, Map<string, number>>();

  get size(): number {
    let size = 0;
    for (const queue of this.#queues.values()) size += queue.size;
    return size;
  }

  /** When the query that has waited longest was added; undefined if none is waiting. */
  get oldestMs(): number | undefined {
    let oldestMs: number | undefined;
    for (const [addedMs = 0] of [...this.#queues.values()].map((queue) => queue.values())) {
      oldestMs = Math.min(oldestMs ?? addedMs, addedMs);
    }
    return oldestMs;
  }

  /** The accounts that have a query waiting. */
  accounts(): readonly { readonly accountId: string }[] {
    return [...this.#queues.keys()].map((accountId) => ({ accountId }));
  }

  /** A query that is already waiting keeps its position. */
  add(accountId: string, id: string, nowMs: number): void {
    const queue = this.#queues.get(accountId) ?? new Map<string, number>();
    if (!queue.has(id)) queue.set(id, nowMs);
    this.#queues.set(accountId, queue);
  }

  /** Removes and returns the account's first query. */
  take(accountId: string): string | undefined {
    const queue = this.#queues.get(accountId);
    const [id] = queue?.keys() ?? [];
    if (id !== undefined) queue?.delete(id);
    if (queue?.size === 0) this.#queues.delete(accountId);
    return id;
  }

  clear(): void {
    this.#queues.clear();
  }
}
