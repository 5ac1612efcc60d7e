/**
 * Findings describe a process's problems and their remedies in plain sentences. They are served on
 * /ready, where `tessera doctor` and the console read them. The metric `tessera_findings` exports
 * their names.
 *
 *   metrics ──► evaluate(), every 30 seconds ──► rules ──► findings
 *
 * Rules use only metrics, so an operator can verify each finding, and alerting rules can test the
 * same conditions (deploy/prometheus/alerts.yaml).
 */

import type { Gauge } from 'prom-client';
import {
  FINDINGS_FRESH_MS,
  FINDINGS_POLL_MS,
  FINDINGS_WINDOW_POLLS,
} from '../../base/limits/time.ts';
import { BackgroundTask } from '../../host/background-task.ts';
import { systemClock } from '../../host/clock.ts';
import type { Registry } from '../../host/metrics/metrics.ts';
import type { Timers } from '../../host/timers.ts';
import { RULES } from './finding-rules.ts';
import { type MetricValue, type Sample, Values } from './metric-values.ts';

// @format ready-finding
export interface Finding {
  /** A stable, machine-readable name. */
  readonly name: string;
  /** What is wrong, as a sentence. */
  readonly text: string;
  /** What to do about it. */
  readonly advice: string;
  /** The heading of docs/guides/runbooks.md that has more about it. */
  readonly runbook: string | undefined;
  /** Whether it concerns the whole cluster, so that several processes may report it. */
  readonly isShared?: true | undefined;
}

/** A value that the registry mutates in place. */
interface LiveValue extends MetricValue {
  /** The name of one of a histogram's series. */
  readonly metricName?: string;
}

export class Findings {
  readonly #registry: Registry;
  /** The oldest one is from ten minutes ago. */
  readonly #samples: Sample[] = [];
  #current: readonly Finding[] = [];
  #evaluatedMs = Number.NEGATIVE_INFINITY;

  constructor(registry: Registry) {
    this.#registry = registry;
  }

  /** The current findings, at most a few seconds old. */
  async current(): Promise<readonly Finding[]> {
    if (systemClock.elapsedMs() - this.#evaluatedMs > FINDINGS_FRESH_MS) await this.evaluate();
    return this.#current;
  }

  /** Evaluates the rules now, and periodically until the returned function is called. */
  watch(timers: Pick<Timers, 'after'>): () => void {
    const run = async (): Promise<void> => {
      this.#samples.push(await this.evaluate());
      if (this.#samples.length > FINDINGS_WINDOW_POLLS) this.#samples.shift();
    };
    const task = new BackgroundTask({
      timers,
      intervalMs: FINDINGS_POLL_MS,
      runsAtStart: true,
      run,
    });
    task.start();
    return () => void task.stop();
  }

  async evaluate(): Promise<Sample> {
    this.#evaluatedMs = systemClock.elapsedMs();
    const now = await sampleOf(this.#registry);
    this.#current = findIn(now, this.#samples[0] ?? now, systemClock.nowMs());
    const counts = this.#registry.getSingleMetric('tessera_findings') as Gauge | undefined;
    counts?.reset();
    for (const { name } of this.#current) counts?.inc({ finding: name });
    return now;
  }
}

async function sampleOf(registry: Registry): Promise<Sample> {
  const sample = new Map<string, MetricValue[]>();
  for (const { name, values } of await registry.getMetricsAsJSON()) {
    sample.set(name, []);
    for (const live of values as unknown as readonly LiveValue[]) {
      const { metricName: series = name, labels, value } = live;
      sample.set(series, [...(sample.get(series) ?? []), { labels, value }]);
    }
  }
  return sample;
}

/** Applies the rules to the current sample of metrics and an earlier one. */
export function findIn(now: Sample, before: Sample, nowMs: number): readonly Finding[] {
  const values = new Values(now, before, nowMs);
  return RULES.flatMap(({ name, runbook, isShared, find }) =>
    find(values).map(([text, advice]) => ({ name, text, advice, runbook, isShared })),
  );
}
