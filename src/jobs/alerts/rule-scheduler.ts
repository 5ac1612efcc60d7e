/**
 * Runs the alerts and recording rules of all accounts.
 *
 *     catalog ──► evaluation ──► changes of state ──► history table ──► senders ──► destinations
 *                 rule-run.ts    active-alerts.ts     alert-history.ts  alert-sender.ts
 *
 * In a cluster, the process that runs the scheduled queries runs the rules too. All that has to
 * survive is in the catalog and the history, so another process can take over at any time.
 */
import { RULES_AT_ONCE_MIN } from '../../base/limits/alerts.ts';
import { ALERT_HISTORY } from '../../base/rows/alert-history.ts';
import type { CatalogState } from '../../catalog/api.ts';
import type { Registry } from '../../host/metrics/metrics.ts';
import { JobRunner } from '../job-runner.ts';
import { type RuleProblems, ruleMetrics } from '../metrics.ts';
import type { Alert } from './alert.ts';
import { AlertHistory } from './alert-history.ts';
import { DatabaseRules, inOrder, type RuleStatus } from './database-rules.ts';
import type { DatabaseName, RuleDeps } from './rule-deps.ts';

export interface RuleSchedulerOptions extends Omit<RuleDeps, 'counters'> {
  /** Whether this process is the one that runs rules. */
  readonly isOurs: () => boolean;
  /** Whether this cell serves the account. */
  readonly isHere: (accountId: string) => boolean;
  /** The number of query workers, with which the number of concurrent evaluations grows. */
  readonly queryWorkers: number;
  readonly registry: Registry;
}

export class RuleScheduler {
  readonly #deps: RuleSchedulerOptions & RuleDeps;
  readonly #evaluations: JobRunner;
  readonly #otherWork = new JobRunner(() => this.#poll(), Infinity);
  /** The databases whose rules this process runs, by the keys of #definedDatabases(). */
  readonly #running = new Map<string, DatabaseRules>();
  #defined:
    | { readonly of: CatalogState['accounts']; readonly all: ReadonlyMap<string, DatabaseName> }
    | undefined;
  #isStopped = false;

  constructor(options: RuleSchedulerOptions) {
    const counters = ruleMetrics(options.registry, () => this.#problems());
    this.#deps = { ...options, counters };
    const atOnceMax = Math.max(RULES_AT_ONCE_MIN, options.queryWorkers);
    this.#evaluations = new JobRunner(() => this.#poll(), atOnceMax);
  }

  start(): void {
    this.#evaluations.start(this.#deps.timers);
  }

  async stop(): Promise<void> {
    this.#isStopped = true;
    this.#poll();
    await Promise.all([this.#evaluations.stop(), this.#otherWork.stop()]);
  }

  /** Completes the evaluations and deliveries that are due. Used after the clock is advanced manually. */
  async settle(): Promise<void> {
    await this.#evaluations.settle();
    await this.#otherWork.settle();
  }

  /** Returns the rules of a database that are not paused, in their order, with their active alerts. */
  async statusOf(name: DatabaseName, signal: AbortSignal): Promise<readonly RuleStatus[]> {
    const { accountId, database } = name;
    const rules = inOrder(this.#deps.catalog.forAccount(accountId).findDatabase(database)?.rules);
    if (rules.length === 0) return [];
    const running = [...this.#running.values()].find(
      (each) => each.name.accountId === accountId && each.name.database === database,
    );
    const byRule = new Map<string, Alert[]>(rules.map((rule) => [rule.name, []]));
    const active =
      running?.alerts.all ?? (await new AlertHistory(name, this.#deps, signal).active());
    for (const alert of active) byRule.get(alert.rule)?.push(alert);
    return rules
      .filter(({ isPaused }) => !isPaused)
      .map((rule) => ({
        rule,
        alerts: byRule.get(rule.name)!,
        last: running?.runs.get(rule.name)?.last,
      }));
  }

  #poll(): void {
    const { isOurs, isHere } = this.#deps;
    const defined =
      !this.#isStopped && isOurs() ? this.#definedDatabases() : new Map<string, DatabaseName>();
    for (const [key, rules] of this.#running) {
      if (defined.has(key) && isHere(rules.name.accountId)) continue;
      rules.close();
      this.#running.delete(key);
    }
    for (const [key, name] of defined) {
      if (!isHere(name.accountId)) continue;
      const rules = this.#running.get(key) ?? new DatabaseRules(name, this.#deps);
      this.#running.set(key, rules);
      rules.poll();
      this.#startOtherWork(key, rules);
    }
    this.#startEvaluations();
  }

  /** A database gets another key if its history is replaced, and so starts with no state. */
  #definedDatabases(): ReadonlyMap<string, DatabaseName> {
    const { catalog } = this.#deps;
    if (this.#defined?.of === catalog.state.accounts) return this.#defined.all;
    const all = new Map<string, DatabaseName>();
    for (const { accountId, state } of catalog.accounts()) {
      for (const { name: database, rules, tables } of state.databases.values()) {
        const history = rules && tables.get(ALERT_HISTORY);
        if (history !== undefined)
          all.set(`${accountId} ${database} ${history}`, { accountId, database });
      }
    }
    this.#defined = { of: catalog.state.accounts, all };
    return all;
  }

  #startOtherWork(key: string, rules: DatabaseRules): void {
    for (const { id, run } of this.#running.get(key) === rules ? rules.otherJobs() : []) {
      if (this.#otherWork.has(`${key} ${id}`)) continue;
      const onEnd = () => this.#startOtherWork(key, rules);
      void this.#otherWork.add(`${key} ${id}`, rules.name.accountId, run, onEnd);
    }
  }

  /** Databases take turns, so that many rules in one of them do not hold up the others. */
  #startEvaluations(): void {
    for (let hasStarted = true; hasStarted;) {
      hasStarted = false;
      for (const [key, rules] of [...this.#running]) {
        const { accountId } = rules.name;
        const job = this.#evaluations.isOpenFor(accountId) ? rules.nextEvaluation() : undefined;
        if (job === undefined) continue;
        hasStarted = true;
        // This moves the database to the end of the map.
        this.#running.delete(key);
        this.#running.set(key, rules);
        void this.#evaluations.add(`${key} ${job.id}`, accountId, job.run, () => {
          this.#startOtherWork(key, rules);
          this.#startEvaluations();
        });
      }
    }
  }

  #problems(): RuleProblems {
    const all = [...this.#running.values()];
    const runs = all.flatMap(({ name, runs }) =>
      [...runs.values()].map((run) => ({ name: `${name.database}.${run.rule.name}`, run })),
    );
    return {
      failing: runs.filter(({ run }) => run.failure !== undefined).map(({ name }) => name),
      behind: runs.filter(({ run }) => run.isBehind).map(({ name }) => name),
      destinations: all
        .flatMap(({ senders }) => senders)
        .filter(({ failure }) => failure !== undefined)
        .map(({ destination }) => destination.name),
    };
  }
}
