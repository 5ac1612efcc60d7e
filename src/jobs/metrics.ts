/** The metrics of scheduled queries, their notifications, and batch loads. */
import { Counter, Gauge } from 'prom-client';
import type { Registry } from '../host/metrics/metrics.ts';

export type ScheduledRunCounter = Counter<'status'>;

export function scheduledRunCounter(registry: Registry): ScheduledRunCounter {
  return new Counter({
    name: 'tessera_scheduled_runs_total',
    help: 'Runs of scheduled queries that have ended, by their status',
    labelNames: ['status'],
    registers: [registry],
  });
}

/** The scheduled queries that are due, and how long the first of them has waited. */
type ScheduleBacklog = () => { readonly queries: number; readonly waitedMs: number };

export function scheduleBacklogGauges(registry: Registry, backlog: ScheduleBacklog): void {
  new Gauge({
    name: 'tessera_scheduled_queries_waiting',
    help: 'Scheduled queries that are due and wait for other runs to end',
    registers: [registry],
    collect() {
      this.set(backlog().queries);
    },
  });
  new Gauge({
    name: 'tessera_scheduled_queries_wait_seconds',
    help: 'Longest time for which a scheduled query that is due has been waiting',
    registers: [registry],
    collect() {
      this.set(backlog().waitedMs / 1000);
    },
  });
}

export type NotificationCounter = Counter<'receiver' | 'outcome'>;

export function notificationCounter(registry: Registry): NotificationCounter {
  return new Counter({
    name: 'tessera_notifications_total',
    help: 'Notifications of scheduled queries, by receiver and by outcome: sent, refused by the receiver, or dropped (after an hour of retries, on a full queue, or at shutdown)',
    labelNames: ['receiver', 'outcome'],
    registers: [registry],
  });
}

export type BatchLoadCounter = Counter<'status'>;

export function batchLoadCounter(registry: Registry): BatchLoadCounter {
  return new Counter({
    name: 'tessera_batch_loads_total',
    help: 'Runs of batch load tasks that have ended or stopped, by the status of the task',
    labelNames: ['status'],
    registers: [registry],
  });
}
