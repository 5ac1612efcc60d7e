/**
 * Rate-limits failed authentication, so that a client with bad signatures costs the server only a
 * few verifications per second.
 *
 *   after too many failures: same key, same address ──► throttled without verification
 *   same key from elsewhere, or other keys from there ──► verified as usual
 *
 * A key's owner can therefore only be locked out from the owner's own address. All unknown keys
 * share one counter, because a client can invent any number of them.
 *
 * Behind a proxy, all clients share its address. The last X-Forwarded-For entry is therefore
 * trusted if the connection comes from a private address. From other addresses it could be spoofed
 * to evade the limit.
 */
import { LRUCache } from 'lru-cache';
import { ServiceError } from '../base/errors.ts';
import {
  SIGNATURES_WRONG_MAX,
  SIGNATURES_WRONG_PER_SECOND,
  WRONG_SIGNERS_MAX,
} from '../base/limits/requests.ts';
import type { Clock } from '../host/clock.ts';
import type { AuditLog } from './audit-log.ts';
import type { RefusalCounter } from './metrics.ts';

/** A request that claims to be made with an access key. */
export interface Claim {
  readonly accessKeyId: string;
  readonly operation: string;
  /** The address of the connection. */
  readonly address: string;
  /** The header X-Forwarded-For. */
  readonly forwardedFor?: string | undefined;
  readonly requestId?: string;
}

export interface KeyGuardOptions {
  readonly clock: Pick<Clock, 'elapsedMs'>;
  readonly auditLog: AuditLog;
  readonly refusals: RefusalCounter;
  /** The account of a key; undefined if there is no such key. */
  readonly accountOf: (accessKeyId: string) => string | undefined;
}

/** A leaky bucket of recent failures, which drains by SIGNATURES_WRONG_PER_SECOND. */
interface Failures {
  readonly count: number;
  readonly atMs: number;
}

export class KeyGuard {
  readonly auditLog: AuditLog;
  readonly #options: KeyGuardOptions;
  readonly #failures = new LRUCache<string, Failures>({ max: WRONG_SIGNERS_MAX });

  constructor(options: KeyGuardOptions) {
    this.#options = options;
    this.auditLog = options.auditLog;
  }

  /** Throws ThrottlingException after too many recent failures for this key and address. */
  admit(claim: Claim): void {
    if (this.#failures.size === 0) return;
    if (this.#countOf(this.#idOf(claim)) < SIGNATURES_WRONG_MAX) return;
    this.#options.refusals.inc({ by: 'rate' });
    throw new ServiceError(
      'ThrottlingException',
      'Rate exceeded: too many requests from this address had a wrong signature. Retry later.',
    );
  }

  /** Admits the claim, runs `verify`, and counts a failure if it throws. */
  watch<T>(claim: Claim, verify: () => T): T {
    this.admit(claim);
    try {
      return verify();
    } catch (error) {
      this.refused(claim, error instanceof Error ? error.name : '');
      throw error;
    }
  }

  /** Counts a request whose signature or secret was wrong. */
  refused(claim: Claim, outcome: string): void {
    const id = this.#idOf(claim);
    const atMs = this.#options.clock.elapsedMs();
    this.#failures.set(id, { count: this.#countOf(id) + 1, atMs });
    this.#options.refusals.inc({ by: 'signature' });
    const { accessKeyId, operation, requestId } = claim;
    const accountId = this.#options.accountOf(accessKeyId);
    const address = clientOf(claim);
    this.auditLog.refused({ operation, accountId, accessKeyId, address, requestId }, outcome);
  }

  #idOf(claim: Claim): string {
    const { accessKeyId } = claim;
    const isKnown = this.#options.accountOf(accessKeyId) !== undefined;
    return `${clientOf(claim)} ${isKnown ? accessKeyId : ''}`;
  }

  #countOf(id: string): number {
    const failures = this.#failures.get(id);
    if (failures === undefined) return 0;
    const seconds = (this.#options.clock.elapsedMs() - failures.atMs) / 1000;
    return Math.max(0, failures.count - seconds * SIGNATURES_WRONG_PER_SECOND);
  }
}

const PRIVATE =
  /^(::ffff:)?(127|10|192\.168|169\.254|172\.(1[6-9]|2\d|3[01]))\.|^::1$|^f[cd]|^fe80:/i;

/** The address of the client, as far as it can be known. */
function clientOf({ address, forwardedFor }: Claim): string {
  const last = forwardedFor?.slice(forwardedFor.lastIndexOf(',') + 1).trim();
  return last && PRIVATE.test(address) ? last.slice(0, 64) : address;
}
