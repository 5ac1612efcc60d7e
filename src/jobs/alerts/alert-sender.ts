/**
 * Sends the changes of one database's alerts to one destination, at least once and in their order.
 * It keeps no queue: each round reads from the history what has not been accepted yet, so a restart
 * or a failover loses nothing.
 *
 * What is not accepted is tried again after a growing pause. If the destination cannot be reached,
 * everything waits for that. If it *refuses* a change, only the changes of that alert wait. They
 * are not given up, because the cause may be a wrong setting that is about to be corrected.
 */
import { NOTIFICATION_PAUSE_MS_MAX } from '../../base/limits/catalog.ts';
import { backoffDelayMs } from '../../host/backoff.ts';
import type { Delivery } from '../../substrate/notifications/api.ts';
import { attemptDelivery } from '../notifications/attempt-delivery.ts';
import type { Alert } from './alert.ts';
import type { AlertHistory } from './alert-history.ts';
import { notificationOf, RESEND_MS } from './messages.ts';
import type { DatabaseName, Destination, RuleDeps } from './rule-deps.ts';

/** The new changes that one round reads, and the waiting ones that it reads past to find them. */
const ROUND_CHANGES_MAX = 1000;
const SKIPPED_CHANGES_MAX = 10_000;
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
  /** Why changes are waiting, if there are any. */
  failure: string | undefined;
  readonly #options: SenderOptions;
  readonly #deps: RuleDeps;
  #hasWork = true;
  #isUnreachable = false;
  /** The alerts that have been refused since the last pause ended, with the reasons. */
  readonly #refusals = new Map<string, string>();
  /**
   * The changes of the last round that are accepted. A row that a user has written may have a key
   * which markSent() does not reach, and would otherwise be sent in every round.
   */
  #accepted = new Set<string>();
  /** The number of changes that the last round has read without sending them. */
  #skipped = 0;
  #pauses = 0;
  /** These two are times of the monotonic clock. */
  #retryMs = 0;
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
    return this.#mustRetry || (!this.#isUnreachable && (this.#hasWork || this.#mustResend));
  }

  get #mustRetry(): boolean {
    return this.failure !== undefined && this.#deps.clock.elapsedMs() >= this.#retryMs;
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
    const isRetry = this.#mustRetry;
    if (isRetry) {
      this.#refusals.clear();
      this.wake();
    }
    const error = await this.#round().catch(({ message }: Error) => message);
    if (signal.aborted) return;
    this.#isUnreachable = error !== undefined;
    const [refusal] = this.#refusals.values();
    const failure = error ?? refusal;
    const isFirst = failure !== undefined && this.failure === undefined;
    this.failure = failure;
    if (isFirst) {
      const fields = { accountId, database, destination: this.destination.name, reason: failure };
      logger.warn(fields, 'failed to deliver alerts; trying again');
    }
    if (failure === undefined) this.#pauses = 0;
    else if (isFirst || isRetry)
      this.#retryMs = clock.elapsedMs() + backoffDelayMs(PAUSES, this.#pauses++);
  }

  async #round(): Promise<undefined> {
    if (this.#hasWork) await this.#sendChanges();
    if (this.#mustResend) await this.#resend();
  }

  async #sendChanges(): Promise<void> {
    const { history } = this.#options;
    const { name } = this.destination;
    this.#hasWork = false;
    const limit = ROUND_CHANGES_MAX + Math.min(this.#skipped, SKIPPED_CHANGES_MAX);
    const changes = await history.unsent(name, limit);
    const fresh = changes.filter((change) => !this.#accepted.has(changeKey(change)));
    this.#accepted = new Set(changes.map(changeKey).filter((key) => this.#accepted.has(key)));
    this.#skipped = changes.length;
    for (const chunk of chunksOf(fresh, CHUNK_CHANGES_MAX)) {
      const taken: Alert[] = [];
      try {
        await this.#offer(chunk, taken);
      } finally {
        if (taken.length > 0) await history.markSent(name, taken);
        for (const change of taken) this.#accepted.add(changeKey(change));
        this.#skipped -= taken.length;
      }
    }
    const canReadFurther = limit < ROUND_CHANGES_MAX + SKIPPED_CHANGES_MAX || this.#skipped < limit;
    if (changes.length === limit && canReadFurther) this.wake();
  }

  /** Tells Alertmanager which alerts are still firing, with their latest annotations. */
  async #resend(): Promise<void> {
    const active = this.#options.active();
    const nextMs = this.#deps.clock.elapsedMs() + (active ? RESEND_MS : PAUSES.minDelayMs);
    const firing = (active ?? []).filter(
      ({ state, destinations }) =>
        state === 'firing' && destinations.includes(this.destination.name),
    );
    for (const alerts of chunksOf(firing, CHUNK_CHANGES_MAX)) await this.#offer(alerts, []);
    this.#resendMs = nextMs;
  }

  /**
   * Sends the alerts in their order, and adds the accepted ones to `taken`. Throws if the
   * destination cannot be reached. Alertmanager gets them together, and if it refuses that, one by
   * one.
   */
  async #offer(alerts: readonly Alert[], taken: Alert[]): Promise<void> {
    const allowed = alerts.filter((alert) => !this.#refusals.has(alertKey(alert)));
    const [first, second] = allowed;
    if (first === undefined) return;
    if (second === undefined || this.destination.format === 'alertmanager') {
      const delivery = await this.#deliver(allowed);
      if (delivery.kind === 'failed') throw new Error(delivery.reason);
      if (delivery.kind === 'taken') return void taken.push(...allowed);
      if (second === undefined) return void this.#refusals.set(alertKey(first), delivery.reason);
    }
    for (const alert of allowed) await this.#offer([alert], taken);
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

function alertKey({ rule, fingerprint }: Alert): string {
  return `${fingerprint} ${rule}`;
}

function changeKey(change: Alert): string {
  return `${change.changedMs} ${change.state} ${alertKey(change)}`;
}

function* chunksOf<T>(items: readonly T[], size: number): Generator<readonly T[]> {
  for (let at = 0; at < items.length; at += size) yield items.slice(at, at + size);
}
