/**
 * Decides which work is due for the rules of one database. rule-scheduler.ts polls it, and starts
 * the work that it returns: evaluations, deliveries to destinations, and *upkeep*, which reads the
 * history again and resolves the alerts of rules that have been dropped or paused.
 *
 * The unit of evaluation is a *group*: the rules of one group of a rule file, in their order, or
 * else a single rule. A group that has missed several times is evaluated only for the latest.
 */
import { RULE_BEHIND_MS_MIN } from '../../base/limits/alerts.ts';
import type { DatabaseEntry, RuleEntry } from '../../catalog/api.ts';
import { backoffDelayMs } from '../../host/backoff.ts';
import { destinationsFor } from '../../host/config/notification-config.ts';
import { ActiveAlerts } from './active-alerts.ts';
import { type Alert, AT_ONCE } from './alert.ts';
import { AlertHistory } from './alert-history.ts';
import { AlertSender } from './alert-sender.ts';
import type { DatabaseName, RuleDeps } from './rule-deps.ts';
import { RuleRun } from './rule-run.ts';

/**
 * A process that has lost the rules may not know it yet, and record further changes. The history is
 * therefore read again after each of these pauses.
 */
const RELOADS = { minDelayMs: 30_000, maxDelayMs: 3_600_000 };
const UPKEEP_RETRY_MS = 5000;

/** Work for a JobRunner. It never throws. */
export interface Job {
  readonly id: string;
  run(): Promise<void>;
}

/** A rule as Prometheus's API describes it. */
export interface RuleStatus {
  readonly rule: RuleEntry;
  readonly alerts: readonly Alert[];
  /** Only the process that evaluates the rule knows this. */
  readonly last: RuleRun['last'];
}

export class DatabaseRules {
  readonly name: DatabaseName;
  readonly alerts: ActiveAlerts;
  readonly senders: readonly AlertSender[];
  /** The rules that are not paused, by name. */
  readonly runs = new Map<string, RuleRun>();
  readonly #deps: RuleDeps;
  readonly #end = new AbortController();
  #rules: DatabaseEntry['rules'];
  #groups: ReadonlyMap<string, readonly RuleRun[]> = new Map();
  /** The groups that wait or run, with the monotonic time at which they became due. */
  readonly #queuedAtMs = new Map<string, number>();
  /** Those of them that have not begun, in the order in which they became due. */
  readonly #waiting = new Set<string>();
  #needsSweep = false;
  #reloads = 0;
  #reloadMs = 0;
  #upkeepPausedUntilMs = 0;

  constructor(name: DatabaseName, deps: RuleDeps) {
    const { signal } = this.#end;
    const history = new AlertHistory(name, deps, signal);
    this.name = name;
    this.#deps = deps;
    this.alerts = new ActiveAlerts(history, (changes) => {
      const told = new Set(changes.flatMap(({ destinations }) => destinations));
      for (const sender of this.senders) if (told.has(sender.destination.name)) sender.wake();
    });
    const active = () => this.alerts.all;
    this.senders = destinationsFor(deps.destinations, name.accountId).map(
      (destination) => new AlertSender({ ...name, destination, history, active, signal }, deps),
    );
  }

  /** Ends all work, because another process takes over or the database is gone. */
  close(): void {
    this.#end.abort();
    for (const run of this.runs.values()) run.abort();
  }

  /** Takes note of changed rules, and queues the groups that have become due. */
  poll(): void {
    const rules = this.#definedRules();
    if (rules !== this.#rules) this.#regroup(rules);
    const { clock } = this.#deps;
    const nowMs = clock.nowMs();
    for (const [key, runs] of this.#groups) {
      if (this.#queuedAtMs.has(key)) continue;
      if (runs.every((run) => run.scheduledMs === scheduledMs(run, runs, nowMs))) continue;
      this.#queuedAtMs.set(key, clock.elapsedMs());
      this.#waiting.add(key);
    }
  }

  /** Removes the group that has waited longest from the queue, and returns its evaluation. */
  nextEvaluation(): Job | undefined {
    const [key] = this.#waiting;
    if (key === undefined) return undefined;
    this.#waiting.delete(key);
    return { id: key, run: () => this.#evaluate(key) };
  }

  /** Returns the other work that is due. It must not wait for evaluations, which may be stuck. */
  otherJobs(): readonly Job[] {
    const jobs: Job[] = this.senders
      .filter(({ isDue }) => isDue)
      .map((sender) => ({ id: `send ${sender.destination.name}`, run: () => sender.send() }));
    const nowMs = this.#deps.clock.elapsedMs();
    if (nowMs >= this.#upkeepPausedUntilMs && (this.#needsSweep || nowMs >= this.#reloadMs))
      jobs.push({ id: 'upkeep', run: () => this.#upkeep() });
    const late = [...this.#queuedAtMs.keys()].flatMap((key) => this.#lateRuns(key, nowMs));
    const unreported = late.filter(({ isBehind }) => !isBehind);
    const report = async () =>
      void (await Promise.all(unreported.map((run) => run.setBehind(true))));
    return unreported.length > 0 ? [...jobs, { id: 'behind', run: report }] : jobs;
  }

  #definedRules(): DatabaseEntry['rules'] {
    const { accountId, database } = this.name;
    return this.#deps.catalog.forAccount(accountId).findDatabase(database)?.rules;
  }

  #regroup(rules: DatabaseEntry['rules']): void {
    this.#rules = rules;
    this.#needsSweep = true;
    for (const [name, run] of this.runs) {
      if (rules?.get(name)?.isPaused === false) continue;
      run.abort();
      this.runs.delete(name);
    }
    const groups = new Map<string, RuleRun[]>();
    const options = { ...this.name, alerts: this.alerts, signal: this.#end.signal };
    for (const rule of inOrder(rules).filter(({ isPaused }) => !isPaused)) {
      const run = this.runs.get(rule.name) ?? new RuleRun(rule, options, this.#deps);
      if (run.rule !== rule) Object.assign(run, { rule, scheduledMs: undefined });
      this.runs.set(rule.name, run);
      const group = groups.get(groupKeyOf(rule)) ?? [];
      group.push(run);
      groups.set(groupKeyOf(rule), group);
    }
    this.#groups = groups;
  }

  async #evaluate(key: string): Promise<void> {
    const { clock } = this.#deps;
    const runs = this.#groups.get(key) ?? [];
    const nowMs = clock.nowMs();
    for (const run of runs) {
      const dueMs = scheduledMs(run, runs, nowMs);
      const isWanted = this.runs.get(run.rule.name) === run && !this.#end.signal.aborted;
      if (isWanted && run.scheduledMs !== dueMs) await run.evaluate(dueMs);
    }
    const late = this.#lateRuns(key, clock.elapsedMs());
    this.#queuedAtMs.delete(key);
    for (const run of runs) await run.setBehind(late.includes(run));
  }

  /** Returns the rules of a due group that have missed a whole interval. */
  #lateRuns(key: string, elapsedMs: number): readonly RuleRun[] {
    const delayMs = elapsedMs - (this.#queuedAtMs.get(key) ?? elapsedMs);
    if (delayMs <= RULE_BEHIND_MS_MIN) return [];
    return this.#groups.get(key)?.filter(({ rule }) => delayMs > rule.everyMs) ?? [];
  }

  async #upkeep(): Promise<void> {
    const { clock, logger } = this.#deps;
    try {
      if (clock.elapsedMs() >= this.#reloadMs || this.alerts.all === undefined) {
        await this.alerts.reload();
        this.#reloadMs = clock.elapsedMs() + backoffDelayMs(RELOADS, this.#reloads++);
        for (const sender of this.senders) sender.wake();
      }
      this.#needsSweep = false;
      await this.#sweep();
    } catch (error) {
      if (this.#end.signal.aborted) return;
      this.#needsSweep = true;
      this.#upkeepPausedUntilMs = clock.elapsedMs() + UPKEEP_RETRY_MS;
      const fields = { ...this.name, reason: (error as Error).message };
      logger.warn(fields, 'failed to use the history of alerts; trying again');
    }
  }

  /** Resolves the alerts of rules that have been dropped or paused. */
  async #sweep(): Promise<void> {
    for (const rule of await this.alerts.rules()) {
      const isCurrent = () =>
        !this.#end.signal.aborted && this.#definedRules()?.get(rule)?.isPaused !== false;
      if (!isCurrent()) continue;
      const atMs = Math.floor(this.#deps.clock.nowMs());
      const nothing = { ...AT_ONCE, findings: [], atMs, destinations: [] };
      await this.alerts.update({ ...nothing, rule, appliesTo: () => true, isCurrent });
    }
  }
}

/** Returns the rules so that those of a group are in the order of their evaluation. */
export function inOrder(rules: DatabaseEntry['rules']): readonly RuleEntry[] {
  const byName = rules?.sortedKeys.map((name) => rules.get(name)!) ?? [];
  return byName.sort((a, b) => (a.group?.position ?? 0) - (b.group?.position ?? 0));
}

export function groupKeyOf({ name, group }: RuleEntry): string {
  return JSON.stringify(group ? [group.file, group.name] : [name]);
}

/** Returns the latest time at which a rule was due. All rules of a group count from its first. */
function scheduledMs({ rule }: RuleRun, [first]: readonly RuleRun[], nowMs: number): number {
  const { createdMs } = first!.rule;
  return createdMs + Math.floor((nowMs - createdMs) / rule.everyMs) * rule.everyMs;
}
