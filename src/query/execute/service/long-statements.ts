/**
 * Plans and validates statements with a very long text without blocking the main thread.
 * statement-preparer.ts passes the work here as a generator. Each of its steps runs in its own turn
 * of the event loop, so other requests wait for one step at most:
 *
 *     lexing (several steps) ┊ syntax tree ┊ depth check ┊ analysis ┊ plan ┊ catalog check
 *
 * One statement is processed at a time, because its trees can take tens of megabytes.
 */

import { Semaphore } from '../../../base/concurrency/semaphore.ts';
import type { Steps } from '../../../base/concurrency/steps.ts';
import {
  PLANNED_AT_ONCE_CHARS_MAX,
  PLANNING_TRIES_MAX,
  QUERIES_WAITING_MAX,
} from '../../../base/limits/query.ts';
import type { AccountState } from '../../../catalog/api.ts';
import { nowNanos } from '../../../host/clock.ts';
import { nextTurn } from '../../../host/timers.ts';
import { RunFailure } from '../../../operators/api.ts';
import type { TableRef } from '../../analyse/schema-lookup.ts';
import {
  type PlannedStatement,
  type PlanningDeps,
  planInSteps,
  planStatement,
} from '../prepare/plan-statement.ts';
import { errorOfFailure } from './client-errors.ts';

export function isLong(sql: string): boolean {
  return sql.length > PLANNED_AT_ONCE_CHARS_MAX;
}

export class LongStatements {
  readonly #permit = new Semaphore(1, { lineMax: QUERIES_WAITING_MAX });

  /**
   * Runs each step in a turn of its own. Stops between steps once the signal is aborted. Throws
   * ThrottlingException if too many statements are queued.
   */
  run<T>(steps: Steps<T>, accountId: string, signal?: AbortSignal): Promise<T> {
    return this.#permit.run(async () => {
      for (;;) {
        await nextTurn();
        if (signal?.aborted) throw errorOfFailure(new RunFailure('cancelled', ''), '');
        const step = steps.next();
        if (step.done) return step.value;
      }
    }, accountId);
  }
}

/**
 * Plans a statement in steps, and starts again if the catalog has changed meanwhile in a way that
 * may affect it. The last attempt does not pause, so the result is always valid for the current
 * catalog.
 */
export function* planUntilCurrent(sql: string, deps: PlanningDeps): Steps<PlannedStatement> {
  const { catalog, caller, clock } = deps;
  for (let tries = 1; tries < PLANNING_TRIES_MAX; tries++) {
    const before = catalog.state;
    const planned = yield* planInSteps(sql, deps, nowNanos(clock));
    yield;
    if (!isCurrent(planned, before, catalog.state)) continue;
    // Policies can depend on the tags of a resource, which may have changed.
    const { uses } = planned.kind === 'fixed' ? planned : planned.lookup;
    for (const [action, resource] of uses) caller.require(action, resource);
    return planned;
  }
  return planStatement(sql, deps, nowNanos(clock));
}

/** Whether a plan that was made for the catalog `before` is certainly valid for `now`. */
function isCurrent(planned: PlannedStatement, before: AccountState, now: AccountState): boolean {
  if (before.databases !== now.databases) return false;
  if (before.tables === now.tables) return true;
  if (planned.kind === 'fixed') return false;
  const isUnchanged = ({ table }: { readonly table: TableRef }) => {
    const entry = planned.lookup.entry(table);
    return entry !== undefined && now.tables.get(entry.id) === entry;
  };
  if (planned.kind === 'query') return planned.plan.scans.every(isUnchanged);
  return planned.statement.kind === 'change' && isUnchanged(planned.statement.change);
}
