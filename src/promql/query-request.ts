/** Builds the request for an instant or a range query. */

import { validation } from '../base/errors.ts';
import { ACTIVE_SERIES_MS, PROMQL_STEPS_MAX } from '../base/limits/promql.ts';
import { TABLE_LABEL } from '../base/rows/metric-names.ts';
import { selectionsOf, stepCount } from './evaluate/steps.ts';
import type { Matcher } from './matchers.ts';
import type { Steps } from './parse/ast.ts';
import { parsePromql } from './parse/parser.ts';
import { isNumeric } from './parse/type-errors.ts';
import { LOOKBACK_MS_DEFAULT, type MetricsRequest } from './task.ts';

/** This function and the next throw ValidationException. */
export function checkRange(steps: Steps): void {
  if (steps.endMs < steps.startMs)
    throw validation('invalid parameter "end": end timestamp must not be before start time');
  if (steps.stepMs <= 0) {
    const rule = 'zero or negative query resolution step widths are not accepted';
    throw validation(`invalid parameter "step": ${rule}. Try a positive integer`);
  }
  if (stepCount(steps) - 1 <= PROMQL_STEPS_MAX) return;
  throw validation(
    `exceeded maximum resolution of ${PROMQL_STEPS_MAX.toLocaleString('en')} points per timeseries. ` +
      'Try decreasing the query resolution (?step=XX)',
  );
}

export function queryRequest(
  text: string,
  steps: Steps,
  lookbackMs = LOOKBACK_MS_DEFAULT,
): Omit<MetricsRequest, 'table'> {
  const root = parsePromql(text, steps);
  if (steps.stepMs > 0 && !isNumeric(root)) {
    const problem = `invalid expression type "${root.type}" for range query`;
    throw validation(`${problem}, must be Scalar or instant Vector`);
  }
  return {
    selections: selectionsOf(root, steps, lookbackMs),
    output: { kind: 'query', text, root, steps, lookbackMs },
  };
}

/** Counts the series that are active at this time. */
export function cardinalityRequest(toMs: number): Omit<MetricsRequest, 'table'> {
  return {
    selections: [{ matchers: [], fromMs: toMs - ACTIVE_SERIES_MS, toMs }],
    output: { kind: 'cardinality' },
  };
}

/** Returns the table that a selector reads, and its other matchers. Throws ValidationException. */
export function tableOfSelector(all: readonly Matcher[], usual: MetricsRequest['table']) {
  const [named, another] = all.filter(({ name }) => name === TABLE_LABEL);
  if (named === undefined) return { table: usual, matchers: all };
  if (named.match !== '=' || another)
    throw validation(`A selector can name one table, as in {${TABLE_LABEL}="limits"}.`);
  const matchers = all.filter((each) => each !== named);
  return { table: { database: usual.database, table: named.value }, matchers };
}
