/**
 * The alerts of one database that are pending or firing. This is a cache of the history: a change
 * takes effect here only after it has been written there, and the cache is read again whenever it
 * may be out of date. Loads and changes run one at a time.
 */

import { SerialQueue } from '../../base/concurrency/serial-queue.ts';
import { ServiceError } from '../../base/errors.ts';
import { type Alert, type Evaluation, evaluated, isActive } from './alert.ts';
import type { AlertHistory } from './alert-history.ts';

export interface Update extends Evaluation {
  /**
   * Selects the alerts of the rule that this update is about: those from its query, or one of the
   * alerts about the rule itself. The others stay as they are.
   */
  readonly appliesTo: (alert: Alert) => boolean;
  /** Whether it still applies. It is asked after all earlier updates have been written. */
  readonly isCurrent: () => boolean;
  /** What version() returned before the rule's query began, if there was a query. */
  readonly basedOn?: number | undefined;
}

export class ActiveAlerts {
  readonly #history: AlertHistory;
  readonly #onChange: (changes: readonly Alert[]) => void;
  readonly #queue = new SerialQueue();
  #byRule = new Map<string, readonly Alert[]>();
  /** The time of each rule's latest change. The next one is later, so that their order is clear. */
  #changedMs = new Map<string, number>();
  #isLoaded = false;
  /** Counts the loads that have found changes of another process. */
  #version = 0;

  /** `onChange` is called with changes that are, or after a failure may be, in the history. */
  constructor(history: AlertHistory, onChange: (changes: readonly Alert[]) => void) {
    this.#history = history;
    this.#onChange = onChange;
  }

  /** Undefined while they are not known. */
  get all(): readonly Alert[] | undefined {
    return this.#isLoaded ? [...this.#byRule.values()].flat() : undefined;
  }

  /** Reads the history again, to which another process may have added changes. */
  reload(): Promise<void> {
    return this.#queue.run(() => this.#load());
  }

  /** Returns the rules that have active alerts, after all earlier updates have been written. */
  rules(): Promise<readonly string[]> {
    return this.#queue.run(async () => {
      await this.#loadIfNeeded();
      return [...this.#byRule.keys()];
    });
  }

  /**
   * Returns a number that rises whenever changes of another process are found. An evaluation takes
   * it before its query, and passes it to update(). If it has risen meanwhile, the query's result
   * may be older than those changes and would undo them, so update() throws a transient error.
   */
  async version(): Promise<number> {
    if (!this.#isLoaded) await this.#queue.run(() => this.#loadIfNeeded());
    return this.#version;
  }

  /** Resolves when the changes that follow from the evaluation are durable. */
  update(update: Update): Promise<void> {
    return this.#queue.run(async () => {
      await this.#loadIfNeeded();
      const { rule, findings, appliesTo, basedOn = this.#version } = update;
      if (basedOn !== this.#version)
        throw new ServiceError('ServiceUnavailableException', 'its alerts have just changed');
      const own = this.#byRule.get(rule) ?? [];
      if (own.length + findings.length === 0 || !update.isCurrent()) return;
      const changedMs = Math.max(update.atMs, (this.#changedMs.get(rule) ?? 0) + 1);
      const after = evaluated(own.filter(appliesTo), update, changedMs);
      const changes = after.filter((alert) => alert.changedMs === changedMs);
      if (changes.length > 0) await this.#record(changes);
      const active = [...own.filter((alert) => !appliesTo(alert)), ...after.filter(isActive)];
      if (active.length > 0) this.#byRule.set(rule, active);
      else this.#byRule.delete(rule);
    });
  }

  async #record(changes: readonly Alert[]): Promise<void> {
    const { rule, changedMs } = changes[0]!;
    this.#changedMs.set(rule, changedMs);
    try {
      await this.#history.record(changes);
    } catch (error) {
      // Some of the rows may have been stored.
      this.#isLoaded = false;
      throw error;
    } finally {
      this.#onChange(changes);
    }
  }

  async #loadIfNeeded(): Promise<void> {
    if (!this.#isLoaded) await this.#load();
  }

  async #load(): Promise<void> {
    const keyOf = ({ rule, fingerprint, state, changedMs }: Alert) =>
      `${changedMs} ${state} ${fingerprint} ${rule}`;
    // The alerts in memory have newer values than the history.
    const known = new Map([...this.#byRule.values()].flat().map((alert) => [keyOf(alert), alert]));
    const byRule = new Map<string, Alert[]>();
    const active = await this.#history.active();
    for (const stored of active) {
      const own = byRule.get(stored.rule) ?? [];
      own.push(known.get(keyOf(stored)) ?? stored);
      byRule.set(stored.rule, own);
    }
    for (const [rule, ms] of await this.#history.lastChanges())
      this.#changedMs.set(rule, Math.max(ms, this.#changedMs.get(rule) ?? 0));
    const isSame = active.length === known.size && active.every((each) => known.has(keyOf(each)));
    if (!isSame) this.#version++;
    this.#byRule = byRule;
    this.#isLoaded = true;
  }
}
