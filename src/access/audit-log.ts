/**
 * Writes into the log who has changed something, and who was refused: one line for each, with the
 * same fields for all protocols.
 *
 *   {"trail":"change",  "operation":"DeleteTable", "resource":"database/a/table/b",
 *    "accountId":"…", "accessKeyId":"…", "address":"…", "requestId":"…", "outcome":"done", …}
 *   {"trail":"refusal", …, "outcome":"AccessDeniedException", "repeated":41, …}
 *
 * A line names things, and never has a secret, the text of a statement or values of records.
 * Refusals that repeat themselves have one line a minute, so that nobody can fill the log.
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
  /** An operation of the API, or what another protocol did that is the same. */
  readonly operation: string;
  /** The end of an ARN (base/caller.ts), or a whole one. */
  readonly resource?: string | undefined;
  /** Undefined for a key that does not exist. */
  readonly accountId: string | undefined;
  /** As the request names it, even if there is no such key. */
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

/** Characters of anything that a client has made up. */
const SHOWN_MAX = 300;

interface Repeated {
  readonly loggedMs: number;
  /** How often the same has happened since. */
  count: number;
}

export class AuditLog {
  readonly #options: AuditLogOptions;
  readonly #lately = new LRUCache<string, Repeated>({ max: REFUSALS_REMEMBERED_MAX });
  /** The lines about refusals since the interval began. */
  #interval = { fromMs: 0, lines: 0 };

  constructor(options: AuditLogOptions) {
    this.#options = options;
  }

  changed(deed: AuditEvent): void {
    this.#options.logger.info({ auditLog: 'change', ...shown(deed), outcome: 'done' }, 'changed');
  }

  /** Calls what checks the permissions for something, and logs it as refused if that throws. */
  watch(deed: AuditEvent, check: () => void): void {
    try {
      check();
    } catch (error) {
      this.refused(deed, error instanceof Error ? error.name : '');
      throw error;
    }
  }

  /**
   * `outcome` is the name of the error. `resourceOf` is only called for a refusal that gets a line.
   */
  refused(deed: AuditEvent, outcome: string, resourceOf?: () => string | undefined): void {
    const { operation, accountId, accessKeyId, address } = deed;
    const repeated = this.#repeated([operation, accountId, accessKeyId, address, outcome].join());
    if (repeated === undefined) return;
    const resource = deed.resource ?? resourceOf?.();
    const about = { ...shown({ ...deed, resource }), outcome, ...(repeated > 0 && { repeated }) };
    this.#options.logger.info({ auditLog: 'refusal', ...about }, 'refused');
  }

  /** Returns how often the same was refused without a line, or undefined if it gets none now. */
  #repeated(what: string): number | undefined {
    const nowMs = this.#options.clock.elapsedMs();
    const before = this.#lately.get(what);
    if (nowMs - this.#interval.fromMs >= REFUSAL_LOG_INTERVAL_MS) {
      this.#interval = { fromMs: nowMs, lines: 0 };
    }
    const isLate = before === undefined || nowMs - before.loggedMs >= REFUSAL_LOG_INTERVAL_MS;
    if (!isLate || this.#interval.lines >= REFUSALS_LOGGED_MAX) {
      if (before !== undefined) before.count++;
      return undefined;
    }
    this.#interval.lines++;
    this.#lately.set(what, { loggedMs: nowMs, count: 0 });
    return before?.count ?? 0;
  }
}

/** The fields of a line, whatever else the object has. */
function shown({ accessKeyId, resource, ...deed }: AuditEvent): AuditEvent {
  const { operation, accountId, address, requestId, rows, mutationId } = deed;
  return {
    operation,
    accountId,
    address,
    requestId,
    ...(rows !== undefined && { rows }),
    ...(mutationId !== undefined && { mutationId }),
    accessKeyId: accessKeyId.slice(0, SHOWN_MAX),
    resource: resource?.slice(0, SHOWN_MAX),
  };
}
