/**
 * Sends the changes of one database's alerts to one destination, at least once and in their order.
 * It keeps no queue: each round reads from the history what has not been accepted yet, so a restart
 * or a failover loses nothing. After a failure, the next round waits for a growing pause.
 */
import { NOTIFICATION_PAUSE_MS_MAX } from '../../base/limits/catalog.ts';
import { backoffDelayMs } from '../../host/backoff.ts';
import type { Delivery } from '../../substrate/notifications/api.ts';
import { attemptDelivery } from '../notifications/attempt-delivery.ts';
import type { Alert } from './alert.ts';
import type { AlertHistory } from './alert-history.ts';
import { notificationOf, RESEND_MS } from './messages.ts';
import type { DatabaseName, Destination, RuleDeps } from './rule-deps.ts';

/** The changes that one round reads. */
const ROUND_CHANGES_MAX = 1000;
/** The changes that are marked as sent together. A crash repeats at most this many. */
const CHUNK_CHANGES_MAX = 64;
const PAUSES = { minDelayMs: 1000, maxDelayMs: NOTIFICATION_PAUSE_MS_MAX };

export interface SenderOptions extends DatabaseName {
  readonly destination: Destination;
  readonly history: AlertHistory;
  /** Returns the alerts that are pending or firing, or undefined if they are not known. */
  readonly active: () => readonly Alert[] | undefined;
  readonly signal: AbortSignal;
}

export class AlertSender {
  readonly destination: Destination;
  /** Why the last round has failed, if it has. */
  failure: string | undefined;
  readonly #options: SenderOptions;
  readonly #deps: RuleDeps;
  #hasWork = true;
  #failures = 0;
  /** These two are times of the monotonic clock. */
  #pausedUntilMs = 0;
  #resendMs = 0;
  #attempt: AbortController | undefined;

  constructor(options: SenderOptions, deps: RuleDeps) {
    this.destination = options.destination;
    this.#options = options;
    this.#deps = deps;
    options.signal.addEventListener('abort', () => this.#attempt?.abort());
  }

  /** Notes that the history may have changes to send. */
  wake(): void {
    this.#hasWork = true;
  }

  get isDue(): boolean {
    return (
      this.#deps.clock.elapsedMs() >= this.#pausedUntilMs && (this.#hasWork || this.#mustResend)
    );
  }

  get #mustResend(): boolean {
    return (
      this.destination.format === 'alertmanager' && this.#deps.clock.elapsedMs() >= this.#resendMs
    );
  }

  /** Runs one round. Never throws. */
  async send(): Promise<void> {
    const { logger, clock } = this.#deps;
    const { accountId, database, signal } = this.#options;
    const failure = await this.#round().catch((error: Error) => error.message);
    if (signal.aborted) return;
    if (failure !== undefined && this.failure === undefined) {
      const fields = { accountId, database, destination: this.destination.name, reason: failure };
      logger.warn(fields, 'failed to deliver alerts; trying again');
    }
    this.failure = failure;
    if (failure === undefined) this.#failures = 0;
    else {
      this.#hasWork = true;
      this.#pausedUntilMs = clock.elapsedMs() + backoffDelayMs(PAUSES, this.#failures++);
    }
  }

  /** Resolves with the reason of a failure, if there is one. */
  async #round(): Promise<string | undefined> {
    if (this.#hasWork) {
      this.#hasWork = false;
      const changes = await this.#options.history.unsent(this.destination.name, ROUND_CHANGES_MAX);
      if (changes.length === ROUND_CHANGES_MAX) this.wake();
      const failure = await this.#sendChanges(changes);
      if (failure !== undefined) return failure;
    }
    return this.#mustResend ? await this.#resend() : undefined;
  }

  /**
   * A change that the destination refuses holds back only the later changes of the same alert. It
   * is sent again too, because the cause may be a wrong setting that is about to be corrected.
   */
  async #sendChanges(changes: readonly Alert[]): Promise<string | undefined> {
    const { name, format } = this.destination;
    const keyOf = ({ rule, fingerprint }: Alert) => `${fingerprint} ${rule}`;
    const refused = new Set<string>();
    let last: Exclude<Delivery, { kind: 'taken' }> | undefined;
    for (const chunk of chunksOf(changes, CHUNK_CHANGES_MAX)) {
      const taken: Alert[] = [];
      for (const alerts of chunksOf(chunk, format === 'alertmanager' ? CHUNK_CHANGES_MAX : 1)) {
        const allowed = alerts.filter((alert) => !refused.has(keyOf(alert)));
        if (allowed.length === 0 || last?.kind === 'failed') continue;
        const delivery = await this.#deliver(allowed);
        if (delivery.kind === 'taken') taken.push(...allowed);
        else {
          last = delivery;
          for (const alert of allowed) refused.add(keyOf(alert));
        }
      }
      if (taken.length > 0) await this.#options.history.markSent(name, taken);
    }
    return last?.reason;
  }

  /** Tells Alertmanager which alerts are still firing, with their latest annotations. */
  async #resend(): Promise<string | undefined> {
    const active = this.#options.active();
    this.#resendMs = this.#deps.clock.elapsedMs() + (active ? RESEND_MS : PAUSES.minDelayMs);
    const firing = (active ?? []).filter(
      ({ state, destinations }) =>
        state === 'firing' && destinations.includes(this.destination.name),
    );
    for (const alerts of chunksOf(firing, CHUNK_CHANGES_MAX)) {
      const delivery = await this.#deliver(alerts);
      if (delivery.kind === 'taken') continue;
      this.#resendMs = 0;
      return delivery.reason;
    }
    return undefined;
  }

  async #deliver(alerts: readonly Alert[]): Promise<Delivery> {
    const { accountId, database, signal } = this.#options;
    const { catalog, region, wallClock, timers, counters } = this.#deps;
    const { destination } = this;
    signal.throwIfAborted();
    const isOwnAccount = accountId === catalog.own.accountId;
    const context = { accountId, database, region, isOwnAccount, nowMs: wallClock.nowMs() };
    const notification = notificationOf(alerts, destination, context);
    this.#attempt = new AbortController();
    const delivery = await attemptDelivery(notification, { ...destination, timers }, this.#attempt);
    const outcome = delivery.kind === 'taken' ? 'sent' : delivery.kind;
    counters.notifications.inc({ destination: destination.name, outcome });
    return delivery;
  }
}

function* chunksOf<T>(items: readonly T[], size: number): Generator<readonly T[]> {
  for (let at = 0; at < items.length; at += size) yield items.slice(at, at + size);
}
