/**
 * Counts the write requests that members have begun for each account. A move waits for them before
 * it fences, because the new cell would not recognize the retry of one that was stored in part.
 */
import { OWNER_RESPONSE_MS_MAX } from '../../base/limits/cluster.ts';
import type { Bus } from '../../substrate/bus/api.ts';

const ROLE = 'memory.writes';

export class OpenWrites {
  readonly #counts = new Map<string, number>();

  /** Returns the function that ends the request. */
  begin(accountId: string): () => void {
    const add = (change: number) =>
      void this.#counts.set(accountId, (this.#counts.get(accountId) ?? 0) + change);
    add(1);
    return () => add(-1);
  }

  has(accountId: string): boolean {
    return Boolean(this.#counts.get(accountId));
  }

  /** Answers hasOpenWrites() until the returned function is called. */
  serve(bus: Bus, self: string): () => void {
    return bus.serve(ROLE, self, async (id) =>
      Uint8Array.of(Number(this.has(`${Buffer.from(id)}`))),
    );
  }
}

/** A member that does not answer is starting or has failed, and so have its requests. */
export async function hasOpenWrites(
  bus: Bus,
  members: readonly string[],
  accountId: string,
): Promise<boolean> {
  const request = { role: ROLE, payload: Buffer.from(accountId), timeoutMs: OWNER_RESPONSE_MS_MAX };
  const answers = await Promise.allSettled(
    members.map((member) => bus.request({ ...request, member })),
  );
  return answers.some((answer) => answer.status === 'fulfilled' && answer.value[0] === 1);
}
