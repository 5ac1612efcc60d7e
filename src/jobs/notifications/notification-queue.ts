/**
 * Delivers notifications to one receiver asynchronously, so that a slow or unavailable receiver
 * blocks nothing.
 *
 *   add ──► queued ──► attempt ──► delivered
 *             ▲           ├──────► rejected: dropped
 *             └─ backoff ◄┴ failed
 *
 * Notifications of one query are sent in order; several queries are served concurrently. The queue
 * is in memory only. It is lost in a crash, or if the receiver does not accept it during shutdown.
 */

import {
  NOTIFICATION_PAUSE_MS_MAX,
  NOTIFICATION_RETRY_MS_MAX,
  NOTIFICATIONS_AT_ONCE_MAX,
  NOTIFICATIONS_STOP_MS_MAX,
  NOTIFICATIONS_WAITING_MAX,
} from '../../base/limits/catalog.ts';
import { backoffDelayMs } from '../../host/backoff.ts';
import type { Clock } from '../../host/clock.ts';
import type { Logger } from '../../host/logger.ts';
import type { Timers } from '../../host/timers.ts';
import type { Notification, Receiver } from '../../substrate/notifications/api.ts';
import type { NotificationCounter } from '../metrics.ts';
import { attemptDelivery } from './attempt-delivery.ts';

export interface NotificationQueueOptions {
  readonly receiver: Receiver;
  readonly clock: Pick<Clock, 'elapsedMs'>;
  readonly timers: Timers;
  readonly logger: Pick<Logger, 'warn'>;
  readonly counter: NotificationCounter;
}

interface Waiting {
  readonly notification: Notification;
  readonly sinceMs: number;
  readonly attempts: number;
}

const PAUSE_MS_MIN = 1000;
/** Minimum interval between failure log lines. Failures in between are aggregated. */
const LOG_MS = 60_000;

export class NotificationQueue {
  readonly #options: NotificationQueueOptions;
  readonly #waiting: Waiting[] = [];
  /** Queries with a notification that is in flight or waiting for a retry. */
  readonly #held = new Set<string>();
  /** In-flight attempts, keyed by their abort controllers. */
  readonly #attempts = new Map<AbortController, Promise<void>>();
  readonly #unlogged = { failures: 0, dropped: 0, reason: '' };
  #isStopping = false;
  #isQuiet = false;

  constructor(options: NotificationQueueOptions) {
    this.#options = options;
  }

  add(notification: Notification): void {
    const { receiver, clock } = this.#options;
    if (this.#isStopping || !receiver.wants(notification)) return;
    if (this.#waiting.length >= NOTIFICATIONS_WAITING_MAX) {
      this.#waiting.shift();
      this.#drop('dropped', 'too many are waiting');
    }
    this.#waiting.push({ notification, sinceMs: clock.elapsedMs(), attempts: 0 });
    this.#begin();
  }

  /** Makes one last, time-limited attempt to deliver the queued notifications. */
  async stop(): Promise<void> {
    this.#isStopping = true;
    this.#isQuiet = true;
    this.#held.clear();
    this.#begin();
    const cancel = this.#options.timers.after(NOTIFICATIONS_STOP_MS_MAX, () => {
      for (const _ of this.#waiting.splice(0)) this.#drop('dropped', 'the server stops');
      for (const attempt of this.#attempts.keys()) attempt.abort();
    });
    while (this.#attempts.size > 0) await Promise.race(this.#attempts.values());
    cancel();
    if (this.#unlogged.dropped > 0) this.#log();
  }

  #begin(): void {
    while (this.#attempts.size < NOTIFICATIONS_AT_ONCE_MAX) {
      const at = this.#waiting.findIndex(
        ({ notification }) => !this.#held.has(notification.queryArn),
      );
      const next = at < 0 ? undefined : this.#waiting.splice(at, 1)[0];
      if (next === undefined) return;
      this.#held.add(next.notification.queryArn);
      const end = new AbortController();
      const attempt = this.#attempt(next, end).finally(() => {
        this.#attempts.delete(end);
        this.#begin();
      });
      this.#attempts.set(end, attempt);
    }
  }

  async #attempt(waiting: Waiting, end: AbortController): Promise<void> {
    const { receiver, clock, counter } = this.#options;
    const { notification, sinceMs } = waiting;
    const delivery = await attemptDelivery(notification, this.#options, end);
    const isOver = clock.elapsedMs() - sinceMs > NOTIFICATION_RETRY_MS_MAX;
    if (delivery.kind === 'failed' && !isOver && !this.#isStopping) {
      this.#unlogged.failures++;
      this.#report(delivery.reason);
      this.#pause(waiting);
      return;
    }
    if (delivery.kind === 'taken') counter.inc({ receiver: receiver.name, outcome: 'sent' });
    else this.#drop(delivery.kind === 'refused' ? 'refused' : 'dropped', delivery.reason);
    this.#held.delete(notification.queryArn);
  }

  #pause({ notification, sinceMs, attempts }: Waiting): void {
    this.#waiting.unshift({ notification, sinceMs, attempts: attempts + 1 });
    const policy = { minDelayMs: PAUSE_MS_MIN, maxDelayMs: NOTIFICATION_PAUSE_MS_MAX };
    this.#options.timers.after(backoffDelayMs(policy, attempts), () => {
      this.#held.delete(notification.queryArn);
      this.#begin();
    });
  }

  #drop(outcome: 'refused' | 'dropped', reason: string): void {
    this.#options.counter.inc({ receiver: this.#options.receiver.name, outcome });
    this.#unlogged.dropped++;
    this.#report(reason);
  }

  #report(reason: string): void {
    this.#unlogged.reason = reason;
    if (this.#isQuiet) return;
    this.#isQuiet = true;
    this.#log();
    this.#options.timers.after(LOG_MS, () => {
      this.#isQuiet = false;
      if (this.#unlogged.failures + this.#unlogged.dropped > 0) this.#report(this.#unlogged.reason);
    });
  }

  #log(): void {
    const { receiver, logger } = this.#options;
    const fields = { receiver: receiver.name, ...this.#unlogged };
    logger.warn(fields, 'failed to deliver scheduled query notifications');
    Object.assign(this.#unlogged, { failures: 0, dropped: 0 });
  }
}
