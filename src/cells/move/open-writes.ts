/**
 * Tracks the write requests that members have begun for each account. A move waits for them before
 * it fences, because the new cell would not recognize the retry of one that was stored in part.
 */
import { OWNER_RESPONSE_MS_MAX } from '../../base/limits/cluster.ts';
import type { Timers } from '../../host/timers.ts';
import type { Bus } from '../../substrate/bus/api.ts';

const ROLE = 'memory.writes';

export class OpenWrites {
  readonly #requests = new Set<{ readonly accountId: string }>();

  /** Returns the function that ends the request. */
  begin(accountId: string): () => void {
    const request = { accountId };
    this.#requests.add(request);
    return () => void this.#requests.delete(request);
  }

  /** Resolves with whether a request of the account that is open now is still open after `forMs`. */
  async lasts({ accountId, forMs }: WritesQuestion, timers: Timers): Promise<boolean> {
    const open = [...this.#requests].filter((request) => request.accountId === accountId);
    if (open.length > 0 && forMs > 0) await timers.sleep(forMs);
    return open.some((request) => this.#requests.has(request));
  }

  /** Answers hasOpenWrites() until the returned function is called. */
  serve(bus: Bus, self: string, timers: Timers): () => void {
    return bus.serve(ROLE, self, async (payload) => {
      const [accountId = '', forMs = 0] = `${Buffer.from(payload)}`.split(' ');
      return Uint8Array.of(Number(await this.lasts({ accountId, forMs: Number(forMs) }, timers)));
    });
  }
}

export interface WritesQuestion {
  readonly accountId: string;
  readonly forMs: number;
}

/** A member that does not answer is starting or has failed, and so have its requests. */
export async function hasOpenWrites(
  bus: Bus,
  members: readonly string[],
  { accountId, forMs }: WritesQuestion,
): Promise<boolean> {
  // Members of release 0.6.0 understand only the id by itself.
  const payload = Buffer.from(forMs > 0 ? `${accountId} ${forMs}` : accountId);
  const request = { role: ROLE, payload, timeoutMs: OWNER_RESPONSE_MS_MAX + forMs };
  const answers = await Promise.allSettled(
    members.map((member) => bus.request({ ...request, member })),
  );
  return answers.some((answer) => answer.status === 'fulfilled' && answer.value[0] === 1);
}
