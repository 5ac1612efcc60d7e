/**
 * Fences writes that their sender has given up and resent. A member that hung with the first
 * attempt could otherwise store it much later, and bring back rows that a user has deleted since.
 *
 *   gateway ── a ────► hung member ·············· resumes ── a ──► owner: refused
 *           └─ b,!a ─► other member ─► owner: revokes a, stores the rows
 *
 * Each attempt has a random token, and lists the tokens of earlier attempts with a `!`. A member
 * that forwards rows appends its own tokens. An owner thus learns of a revocation before it stores
 * the resent rows. It also broadcasts it, for the members that own those rows later.
 */
import { randomUUID } from 'node:crypto';
import { LRUCache } from 'lru-cache';
import { ServiceError } from '../base/errors.ts';
import { REVOKED_WRITES_MAX, WRITE_TOKENS_MAX } from '../base/limits/cluster.ts';
import type { Bus } from '../substrate/bus/api.ts';

const REVOKED_ROLE = 'revoked';
/** Clients can send the header too, so anything else in it is ignored. */
const TOKEN = /!?[0-9a-f-]{36}/g;

export interface WriteAttempt {
  /** The tokens to send with this attempt. */
  readonly tokens: string;
  /** Adds the revocation of this attempt to a request's tokens. */
  revoke(tokens: string): string;
}

export function newAttempt(earlier: string): WriteAttempt {
  const token = randomUUID();
  return {
    tokens: [...parseTokens(earlier), token].join(),
    revoke: (tokens) => [...parseTokens(tokens), `!${token}`].join(),
  };
}

/** The earliest tokens are kept, because later attempts mostly fail before they are delivered. */
function parseTokens(tokens: string): readonly string[] {
  return (tokens.match(TOKEN) ?? []).slice(0, WRITE_TOKENS_MAX);
}

export class WriteFence {
  readonly stop: () => void;
  readonly #bus: Bus;
  readonly #member: string;
  readonly #revoked = new LRUCache<string, true>({ max: REVOKED_WRITES_MAX });

  constructor(bus: Bus, member: string) {
    this.#bus = bus;
    this.#member = member;
    this.stop = bus.watch(REVOKED_ROLE, ({ status }) => {
      this.#revoked.set(String(status['token']), true);
    });
  }

  /** Records the revocations among the tokens, and throws if the request itself is revoked. */
  check(tokens: string): void {
    for (const token of parseTokens(tokens)) {
      if (token.startsWith('!')) this.#revoke(token.slice(1));
      else if (this.#revoked.has(token)) {
        throw new ServiceError('ServiceUnavailableException', 'The request has been resent.');
      }
    }
  }

  #revoke(token: string): void {
    if (this.#revoked.has(token)) return;
    // The token is copied, because a substring would keep the whole header in memory.
    this.#revoked.set(Buffer.from(token).toString(), true);
    this.#bus.beat({ role: REVOKED_ROLE, member: this.#member, status: { token } });
  }
}
