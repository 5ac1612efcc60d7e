/**
 * Keeps clients that send wrong signatures from costing the server more than a few checks a second.
 *
 *   too many were wrong: the same key from the same address ──► refused at once, and not checked
 *   the same key from elsewhere, other keys from there      ──► checked as always
 *
 * So nobody can lock out the owner of a key, except from the owner's own address. Keys that do not
 * exist count together, because anybody can make up any number of them.
 *
 * Behind a proxy all clients have its address. It adds theirs to X-Forwarded-For, whose last entry
 * is therefore believed if the request comes from a private address. From elsewhere it could be
 * made up, to be counted as another client each time.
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

/** What was wrong lately; each second takes SIGNATURES_WRONG_PER_SECOND off. */
interface Wrong {
  readonly count: number;
  readonly atMs: number;
}

export class KeyGuard {
  readonly auditLog: AuditLog;
  readonly #options: KeyGuardOptions;
  readonly #wrong = new LRUCache<string, Wrong>({ max: WRONG_SIGNERS_MAX });

  constructor(options: KeyGuardOptions) {
    this.#options = options;
    this.auditLog = options.auditLog;
  }

  /** Throws ThrottlingException if too many claims like this one were wrong lately. */
  admit(claim: Claim): void {
    if (this.#wrong.size === 0) return;
    if (this.#countOf(this.#idOf(claim)) < SIGNATURES_WRONG_MAX) return;
    this.#options.refusals.inc({ by: 'rate' });
    throw new ServiceError(
      'ThrottlingException',
      'Rate exceeded: too many requests from this address had a wrong signature. Retry later.',
    );
  }

  /** Admits the claim, calls what verifies it, and counts it as wrong if that throws. */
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
    this.#wrong.set(id, { count: this.#countOf(id) + 1, atMs });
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
    const wrong = this.#wrong.get(id);
    if (wrong === undefined) return 0;
    const seconds = (this.#options.clock.elapsedMs() - wrong.atMs) / 1000;
    return Math.max(0, wrong.count - seconds * SIGNATURES_WRONG_PER_SECOND);
  }
}

const PRIVATE =
  /^(::ffff:)?(127|10|192\.168|169\.254|172\.(1[6-9]|2\d|3[01]))\.|^::1$|^f[cd]|^fe80:/i;

/** The address of the client, as far as it can be known. */
function clientOf({ address, forwardedFor }: Claim): string {
  const last = forwardedFor?.slice(forwardedFor.lastIndexOf(',') + 1).trim();
  return last && PRIVATE.test(address) ? last.slice(0, 64) : address;
}
