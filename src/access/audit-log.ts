/**
 * The audit log: one log line per change or denied request, with the same fields for all protocols.
 *
 *   {"trail":"change",  "operation":"DeleteTable", "resource":"database/a/table/b",
 *    "accountId":"…", "accessKeyId":"…", "address":"…", "requestId":"…", "outcome":"done", …}
 *   {"trail":"refusal", …, "outcome":"AccessDeniedException", "repeated":41, …}
 *
 * Lines never contain secrets, statement text or record values. Identical denials are logged once
 * per minute, so that a client cannot flood the log.
 */
import { LRUCache } from 'lru-cache';
import {
  REFUSAL_LOG_INTERVAL_MS,
  REFUSALS_LOGGED_MAX,
  REFUSALS_REMEMBERED_MAX,
} from '../base/limits/requests.ts';
import type { Clock } from '../host/clock.ts';
import type { Logger } from '../host/logger.ts';

export interface AuditEvent {
  /** An API operation, or its equivalent in another protocol. */
  readonly operation: string;
  /** The resource part of an ARN (base/caller.ts), or a full ARN. */
  readonly resource?: string | undefined;
  /** Undefined for a key that does not exist. */
  readonly accountId: string | undefined;
  /** As given in the request. If no such key exists, what may be a secret is not logged. */
  readonly accessKeyId: string;
  readonly address?: string | undefined;
  readonly requestId?: string | undefined;
  /** How many rows a statement has changed. */
  readonly rows?: number;
  readonly mutationId?: string;
}

export interface AuditLogOptions {
  readonly clock: Pick<Clock, 'elapsedMs'>;
  readonly logger: Pick<Logger, 'info'>;
}

/** Maximum logged length of client-supplied strings. */
const LOGGED_CHARS_MAX = 300;

/** Generated key ids have 20 characters and secrets 40, so a longer unknown id may be a secret. */
const UNKNOWN_ID_CHARS_MAX = 32;
/** The characters of such an id that are logged. */
const UNKNOWN_ID_PREFIX_CHARS = 4;

interface Repeated {
  readonly loggedMs: number;
  /** Identical denials suppressed since then. */
  count: number;
}

export class AuditLog {
  readonly #options: AuditLogOptions;
  readonly #recentDenials = new LRUCache<string, Repeated>({ max: REFUSALS_REMEMBERED_MAX });
  /** The number of denials logged in the current interval. */
  #interval = { fromMs: 0, lines: 0 };

  constructor(options: AuditLogOptions) {
    this.#options = options;
  }

  changed(event: AuditEvent): void {
    this.#options.logger.info(
      { trail: 'change', ...loggedFields(event), outcome: 'done' },
      'changed',
    );
  }

  /** Runs a permission check, and logs a denial if it throws. */
  watch(event: AuditEvent, check: () => void): void {
    try {
      check();
    } catch (error) {
      this.refused(event, error instanceof Error ? error.name : '');
      throw error;
    }
  }

  /** `outcome` is the error name. `resourceOf` is called only if the denial is logged. */
  refused(event: AuditEvent, outcome: string, resourceOf?: () => string | undefined): void {
    const { operation, accountId, accessKeyId, address } = event;
    const repeated = this.#repeated([operation, accountId, accessKeyId, address, outcome].join());
    if (repeated === undefined) return;
    const resource = event.resource ?? resourceOf?.();
    const about = {
      ...loggedFields({ ...event, resource }),
      outcome,
      ...(repeated > 0 && { repeated }),
    };
    this.#options.logger.info({ trail: 'refusal', ...about }, 'refused');
  }

  /**
   * Returns the number of identical denials suppressed before, or undefined to suppress this one.
   */
  #repeated(key: string): number | undefined {
    const nowMs = this.#options.clock.elapsedMs();
    const before = this.#recentDenials.get(key);
    if (nowMs - this.#interval.fromMs >= REFUSAL_LOG_INTERVAL_MS) {
      this.#interval = { fromMs: nowMs, lines: 0 };
    }
    const isLate = before === undefined || nowMs - before.loggedMs >= REFUSAL_LOG_INTERVAL_MS;
    if (!isLate || this.#interval.lines >= REFUSALS_LOGGED_MAX) {
      if (before !== undefined) before.count++;
      return undefined;
    }
    this.#interval.lines++;
    this.#recentDenials.set(key, { loggedMs: nowMs, count: 0 });
    return before?.count ?? 0;
  }
}

/** Picks the logged fields, ignoring any other properties. */
function loggedFields({ accessKeyId, resource, ...event }: AuditEvent): AuditEvent {
  const { operation, accountId, address, requestId, rows, mutationId } = event;
  return {
    operation,
    accountId,
    address,
    requestId,
    ...(rows !== undefined && { rows }),
    ...(mutationId !== undefined && { mutationId }),
    accessKeyId: loggedKeyId(accessKeyId, accountId !== undefined),
    resource: resource?.slice(0, LOGGED_CHARS_MAX),
  };
}

/**
 * Removes what may be a secret from a claimed key id. Misconfigured clients send `KEY:SECRET`,
 * perhaps percent-encoded, or the secret alone as the user name.
 */
function loggedKeyId(claimed: string, isKnown: boolean): string {
  if (isKnown) return claimed.slice(0, LOGGED_CHARS_MAX);
  const [id = ''] = claimed.split(/[:%\s]/, 1);
  if (id.length > UNKNOWN_ID_CHARS_MAX) return `${id.slice(0, UNKNOWN_ID_PREFIX_CHARS)}…`;
  return id === claimed ? id : `${id}…`;
}
