/** The metrics of scheduled queries, alerts, their notifications, and batch loads. */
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

const NAMED_QUERIES_MAX = 20;

export function partialBinsGauge(registry: Registry, queryIds: () => readonly string[]): void {
  new Gauge({
    name: 'tessera_scheduled_queries_partial_bins',
    help: `1 for each enabled scheduled query that has stored a time bin of which it read only a part; for at most ${NAMED_QUERIES_MAX} queries`,
    labelNames: ['query'],
    registers: [registry],
    collect() {
      this.reset();
      for (const query of queryIds().slice(0, NAMED_QUERIES_MAX)) this.set({ query }, 1);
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

export interface RuleCounters {
  readonly evaluations: Counter<'outcome'>;
  readonly notifications: Counter<'destination' | 'outcome'>;
}

/** The names of the rules that fail or are behind, and of the destinations that take no alerts. */
export type RuleProblems = Readonly<
  Record<'failing' | 'behind' | 'destinations', readonly string[]>
>;

export function ruleMetrics(registry: Registry, problems: () => RuleProblems): RuleCounters {
  const registers = [registry];
  const listing = (kind: keyof RuleProblems, label: string) => ({
    labelNames: [label],
    registers,
    collect(this: Gauge) {
      this.reset();
      for (const name of problems()[kind]) this.set({ [label]: name }, 1);
    },
  });
  new Gauge({
    name: 'tessera_rules_failing',
    help: '1 for each alert or recording rule whose last evaluation has failed',
    ...listing('failing', 'rule'),
  });
  new Gauge({
    name: 'tessera_rules_behind',
    help: '1 for each alert or recording rule that misses evaluations',
    ...listing('behind', 'rule'),
  });
  new Gauge({
    name: 'tessera_alert_destinations_failing',
    help: '1 for each destination to which changes of alerts cannot be delivered',
    ...listing('destinations', 'destination'),
  });
  return {
    evaluations: new Counter({
      name: 'tessera_rule_evaluations_total',
      help: 'Evaluations of alerts and recording rules, by outcome: ok or failed',
      labelNames: ['outcome'],
      registers,
    }),
    notifications: new Counter({
      name: 'tessera_alert_notifications_total',
      help: 'Attempts to send alerts, by destination and by outcome: sent, refused or failed',
      labelNames: ['destination', 'outcome'],
      registers,
    }),
  };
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
