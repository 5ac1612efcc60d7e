/**
 * Tracks which NATS servers could not be used, and why. A connection closed without a reason counts
 * as a rejection only when it happens twice, because the server may have been shutting down.
 */
import type { ConnectFailure } from './secure-transport.ts';

export class FailedServers {
  /** The last failure of each address. */
  readonly #last = new Map<string, string | undefined>();
  /** Each server's rejection in this round; undefined if it may still accept this process. */
  readonly #round = new Map<string, string | undefined>();

  /** Begins another round, in which all servers are tried again. */
  begin(): void {
    this.#round.clear();
  }

  /** Records a failure. Returns a message if the server has definitely rejected this process. */
  add({ server, address, refusal }: ConnectFailure): string | undefined {
    const message = refusal && `the NATS server at ${address} ${refusal.message}`;
    const isCertain = refusal?.isExplicit || this.#last.get(address) === message;
    this.#last.set(address, message);
    const certain = isCertain ? message : undefined;
    // A host may have several addresses, of which only some work.
    this.#round.set(server, this.#round.get(server) ?? certain);
    return certain;
  }

  /** The rejection messages of this round. */
  get refusals(): readonly string[] {
    return [...new Set([...this.#round.values()].filter((refusal) => refusal !== undefined))];
  }

  /** Servers that failed in this round without rejecting this process. */
  get silent(): readonly string[] {
    return [...this.#round].flatMap(([server, refusal]) => (refusal === undefined ? server : []));
  }

  /** Whether at least `servers` servers were tried and all of them rejected this process. */
  haveAllRejected(servers: number): boolean {
    return this.#round.size >= servers && this.silent.length === 0;
  }
}
