/**
 * Evaluates one rule again and again, and reports its health as alerts of their own. A rule that
 * fails keeps its alerts as they are, because a failure says nothing about them, and is evaluated
 * again at its next time.
 */
import { tableResource } from '../../base/caller.ts';
import { isTransient, ServiceError } from '../../base/errors.ts';
import { RULE_EVALUATION_MS_MAX } from '../../base/limits/alerts.ts';
import { ALERT_HISTORY } from '../../base/rows/alert-history.ts';
import type { RuleEntry } from '../../catalog/api.ts';
import { destinationsFor } from '../../host/config/notification-config.ts';
import type { ActiveAlerts, Update } from './active-alerts.ts';
import { type Alert, AT_ONCE, BEHIND, FAILING, isAboutRule } from './alert.ts';
import { findingAbout, findingsOf } from './findings.ts';
import { type RecordedSeries, record } from './recording.ts';
import type { DatabaseName, RuleDeps } from './rule-deps.ts';

/** A transient error, as during a failover, counts as a failure only after this many attempts. */
const TRIES_MAX = 4;
const RETRY_MS = 1000;
/** The delay up to which a query of SQL counts as run at its scheduled time. */
const ON_TIME_MS = 5000;

export interface RunOptions extends DatabaseName {
  readonly alerts: ActiveAlerts;
  /** It aborts when this process stops evaluating the database's rules. */
  readonly signal: AbortSignal;
}

export class RuleRun {
  rule: RuleEntry;
  /** The scheduled time of the last evaluation; undefined if this definition has had none. */
  scheduledMs: number | undefined;
  /** When the last evaluation began, and how long it took. */
  last: { readonly atMs: number; readonly tookMs: number } | undefined;
  /** Why it has failed. This is known even if the history cannot be written. */
  failure: string | undefined;
  isBehind = false;
  readonly #options: RunOptions;
  readonly #deps: RuleDeps;
  #recorded: RecordedSeries = new Map();
  #evaluation: AbortController | undefined;

  constructor(rule: RuleEntry, options: RunOptions, deps: RuleDeps) {
    this.rule = rule;
    this.#options = options;
    this.#deps = deps;
  }

  /** Ends an evaluation that is under way. */
  abort(): void {
    this.#evaluation?.abort();
  }

  /** Never throws. */
  async evaluate(scheduledMs: number): Promise<void> {
    const { clock, logger, counters } = this.#deps;
    const { accountId, database, signal } = this.#options;
    const { rule } = this;
    const [nowMs, startMs] = [Math.floor(clock.nowMs()), clock.elapsedMs()];
    // PromQL can be evaluated for an earlier time, but now() in SQL is always the present. A first
    // evaluation is not dated back, because its scheduled time may precede a restart or a pause.
    const canBeDatedBack = rule.promql !== undefined && this.scheduledMs !== undefined;
    const atMs = canBeDatedBack || nowMs - scheduledMs <= ON_TIME_MS ? scheduledMs : nowMs;
    this.scheduledMs = scheduledMs;
    const problem = await this.#withRetries(rule, atMs);
    const failure = this.#missingDestination(rule) ?? problem;
    if (signal.aborted) return;
    if (failure !== undefined && failure !== this.failure)
      logger.warn({ accountId, database, rule: rule.name, reason: failure }, 'a rule fails');
    this.failure = failure;
    this.last = { atMs, tookMs: clock.elapsedMs() - startMs };
    counters.evaluations.inc({ outcome: failure === undefined ? 'ok' : 'failed' });
    await this.#report(rule, FAILING, failure && `The rule fails: ${failure}`);
  }

  /** Never throws. */
  async setBehind(isBehind: boolean): Promise<void> {
    this.isBehind = isBehind;
    const summary = 'The rule misses evaluations, because its query or others take too long.';
    await this.#report(this.rule, BEHIND, isBehind ? summary : undefined);
  }

  /** Resolves with the reason of a failure, if there is one. */
  async #withRetries(rule: RuleEntry, atMs: number): Promise<string | undefined> {
    const { timers, logger } = this.#deps;
    const { signal } = this.#options;
    const evaluation = new AbortController();
    this.#evaluation = evaluation;
    const cancel = timers.after(RULE_EVALUATION_MS_MAX, () => evaluation.abort());
    try {
      for (let tries = 1; ; tries++) {
        try {
          return await this.#evaluateOnce(rule, atMs, evaluation.signal);
        } catch (error) {
          if (signal.aborted || tries === TRIES_MAX || !isTransient(error)) throw error;
          await timers.sleep(RETRY_MS);
        }
      }
    } catch (err) {
      if (signal.aborted || evaluation.signal.aborted)
        return `its query took more than ${RULE_EVALUATION_MS_MAX / 1000} seconds`;
      if (err instanceof ServiceError) return err.message;
      logger.error({ err, rule: rule.name }, 'the evaluation of a rule failed unexpectedly');
      return 'the server has had an internal error';
    } finally {
      cancel();
    }
  }

  /** The query runs with the permissions that the rule's creator has now. */
  async #evaluateOnce(
    rule: RuleEntry,
    atMs: number,
    signal: AbortSignal,
  ): Promise<string | undefined> {
    const { accountId, database } = this.#options;
    const { creatorOf, catalog, queries, clock, ingest } = this.#deps;
    const caller = creatorOf(accountId, rule.creator, `rule ${database}.${rule.name}`);
    caller.require('timestream:WriteRecords', tableResource({ database, table: ALERT_HISTORY }));
    const account = catalog.forAccount(accountId);
    const reader = { caller, catalog: account, queries, clock, ingest, signal: () => signal };
    const { promql, kind } = rule;
    const appliesTo = (alert: Alert) => !isAboutRule(alert);
    if (kind === 'recording' && promql !== undefined) {
      this.#recorded = await record(
        { ...rule, promql },
        { atMs, previous: this.#recorded },
        reader,
      );
      // This resolves the alerts of a rule that it has replaced.
      await this.#update(rule, { ...AT_ONCE, findings: [], atMs, appliesTo });
      return undefined;
    }
    const basedOn = await this.#options.alerts.version();
    const { findings, problem } = await findingsOf(rule, atMs, reader);
    const { forMs, keepFiringMs } = rule;
    await this.#update(rule, { findings, atMs, forMs, keepFiringMs, appliesTo, basedOn });
    return problem;
  }

  /** Raises or resolves an alert about the rule. If that fails, the next evaluation repeats it. */
  async #report(rule: RuleEntry, fingerprint: typeof FAILING | typeof BEHIND, summary?: string) {
    const findings = summary === undefined ? [] : [findingAbout(rule, fingerprint, summary)];
    const atMs = Math.floor(this.#deps.clock.nowMs());
    const appliesTo = (alert: Alert) => alert.fingerprint === fingerprint;
    try {
      await this.#update(rule, { ...AT_ONCE, findings, atMs, appliesTo });
    } catch (error) {
      this.failure ??= `its state cannot be recorded: ${(error as Error).message}`;
    }
  }

  /** That one of the rule's destinations has been removed is reported to all the others. */
  #update(
    rule: RuleEntry,
    update: Omit<Update, 'rule' | 'destinations' | 'isCurrent'>,
  ): Promise<void> {
    const { accountId, database, alerts, signal } = this.#options;
    const isCurrent = () =>
      !signal.aborted &&
      this.#deps.catalog.forAccount(accountId).findDatabase(database)?.rules?.get(rule.name) ===
        rule;
    const goesToAll = update.findings.some(isAboutRule) && this.#missingDestination(rule);
    const destinations = (goesToAll ? undefined : rule.notify) ?? this.#configured();
    return alerts.update({ ...update, rule: rule.name, destinations, isCurrent });
  }

  #missingDestination({ notify = [] }: RuleEntry): string | undefined {
    const missing = notify.find((name) => !this.#configured().includes(name));
    return missing && `the server has no destination '${missing}' any more`;
  }

  #configured(): readonly string[] {
    return destinationsFor(this.#deps.destinations, this.#options.accountId).map(
      ({ name }) => name,
    );
  }
}
