/**
 * Evaluates one user's policies. An explicit Deny overrides every Allow, and anything not allowed
 * is implicitly denied.
 *
 * Most of a decision depends only on the user, the action, the resource and its tags. That part is
 * evaluated once and cached, so a request costs one lookup. Conditions on the request itself, such
 * as its address or time, are evaluated every time:
 *
 *     Allow Select on plant/*, if team = red          ──► cached until the catalog changes
 *     Deny  * on *, if not from 10.0.0.0/8            ──► applies: evaluated per request
 *     Deny  * on secret/*                             ──► does not apply: dropped
 */
import { VERDICTS_REMEMBERED_MAX } from '../../base/limits/access.ts';
import type { Condition } from './conditions.ts';
import { type AccessRequest, isOfRequest, isOfResource } from './facts.ts';
import { matchesAction, type Policy, type Statement } from './policy.ts';

/** `out-of-bounds`: the policies allow it, but the user's permissions boundary does not. */
export type Verdict = 'allowed' | 'denied' | 'not-allowed' | 'out-of-bounds';

/** The request-independent part of the decision for an action on a resource. */
interface Decided {
  readonly verdict: Verdict;
  /** Statements that change the verdict if all their conditions hold for the request. */
  readonly open: readonly Pick<Statement, 'effect' | 'conditions'>[];
}

/** Actions on a table for which a policy may name either the table or its database. */
const IN_DATABASE = ['timestream:createtable', 'timestream:updatetable', 'timestream:deletetable'];

export class Permissions {
  readonly #statements: readonly Statement[];
  readonly #boundary: Permissions | undefined;
  readonly #usesTags: boolean;
  /**
   * Cached verdicts. If policies refer to tags, they are keyed weakly by the account's state, and
   * are collected with it.
   */
  readonly #decided = new WeakMap<object, Map<string, Decided>>();

  /** Nothing outside `boundary` is allowed. */
  constructor(policies: readonly Policy[], boundary?: Permissions) {
    this.#boundary = boundary;
    this.#statements = policies.flatMap(({ statements }) => statements);
    this.#usesTags = this.#statements.some(({ resources, conditions }) =>
      [...resources, ...conditions].some(({ keys }) => keys.some(isOfResource)),
    );
  }

  evaluate(request: AccessRequest): Verdict {
    const result = this.#evaluate(request);
    if (result !== 'allowed' || this.#boundary === undefined) return result;
    const within = this.#boundary.evaluate(request);
    return within === 'not-allowed' ? 'out-of-bounds' : within;
  }

  #evaluate(request: AccessRequest): Verdict {
    const { verdict, open } = this.#decidedFor(request);
    let result = verdict;
    for (const { effect, conditions } of open) {
      if (!conditions.every(({ holds }) => holds(request.facts))) continue;
      if (effect === 'Deny') return 'denied';
      result = 'allowed';
    }
    return result;
  }

  #decidedFor(request: AccessRequest): Decided {
    const basis = this.#usesTags ? request.state : this;
    let decided = this.#decided.get(basis);
    if (decided === undefined) {
      decided = new Map();
      this.#decided.set(basis, decided);
    }
    const cacheKey = `${request.action} ${request.resource}`;
    const cached = decided.get(cacheKey);
    if (cached !== undefined) return cached;
    if (decided.size >= VERDICTS_REMEMBERED_MAX) decided.clear();
    const now = this.#decide(request);
    decided.set(cacheKey, now);
    return now;
  }

  #decide(request: AccessRequest): Decided {
    let verdict: Verdict = 'not-allowed';
    const open: Decided['open'][number][] = [];
    for (const statement of this.#statements) {
      const conditions = conditionsLeft(statement, request);
      if (conditions === undefined) continue;
      const { effect } = statement;
      if (conditions.length > 0) open.push({ effect, conditions });
      else if (effect === 'Deny') return { verdict: 'denied', open: [] };
      else verdict = 'allowed';
    }
    return { verdict, open };
  }
}

/** Returns the per-request conditions, or undefined if the statement does not apply. */
function conditionsLeft(
  statement: Statement,
  request: AccessRequest,
): readonly Condition[] | undefined {
  const { actions, isNotAction } = statement;
  if (actions.some((pattern) => matchesAction(pattern, request.action)) === isNotAction)
    return undefined;
  const all = [withinResources(statement, request), ...statement.conditions];
  const left = all.filter(({ keys }) => keys.some(isOfRequest));
  const isMet = all.every((each) => left.includes(each) || each.holds(request.facts));
  return isMet ? left : undefined;
}

/** Whether the resource is one of the statement's, which may have variables in their names. */
function withinResources(
  { resources, isNotResource }: Statement,
  request: AccessRequest,
): Condition {
  const { accountId, action } = request;
  const names = namesOf(request);
  return {
    keys: resources.flatMap(({ keys }) => keys),
    holds(facts) {
      const about = { accountId, action, facts };
      const isWithin = resources.some((each) => names.some((name) => each.matches(about, name)));
      return isWithin !== isNotResource;
    },
  };
}

function namesOf({ action, resource }: AccessRequest): readonly string[] {
  if (!IN_DATABASE.includes(action.toLowerCase())) return [resource];
  return [resource, resource.replace(/\/table\/.*$/s, '')];
}
