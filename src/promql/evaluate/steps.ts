/** Derives the times at which subqueries are evaluated, and those that selectors read. */

import { validation } from '../../base/errors.ts';
import { PROMQL_SUBQUERY_STEPS_MAX } from '../../base/limits/promql.ts';
import type { MsRange } from '../../base/time/ms-ranges.ts';
import { INSTANT, RAW_RANGE } from '../functions/downsampled-functions.ts';
import type { Labels } from '../labels.ts';
import type { Matcher } from '../matchers.ts';
import {
  type Expression,
  operandsOf,
  type Shift,
  type Steps,
  type Subquery,
} from '../parse/ast.ts';

/** The samples that a selector needs. Both times are included. */
export interface Selection {
  readonly matchers: readonly Matcher[];
  readonly fromMs: number;
  readonly toMs: number;
  /** Present in a query. */
  readonly windows?: Windows;
  /** The longest bin of the downsampled views that it reads, if there are any. */
  readonly binMs?: number | undefined;
  /** The bins of those views for which the table may have received samples that they lack. */
  readonly backfilled?: readonly MsRange[] | undefined;
  /** Present if it reads a view or a lookup table. */
  readonly given?: readonly GivenSeries[];
  /** Series that it reads in addition to those of its table. Only ALERTS has them. */
  readonly added?: readonly GivenSeries[];
}

export interface Windows {
  /** The function that is applied to them, or INSTANT or RAW_RANGE. */
  readonly name: string;
  readonly ends: Steps;
  readonly rangeMs: number;
}

/** Without times, it has one value for all time. */
export interface GivenSeries {
  readonly labels: Labels;
  readonly times: readonly number[] | undefined;
  readonly values: readonly number[];
}

export function stepCount({ startMs, endMs, stepMs }: Steps): number {
  return stepMs === 0 ? 1 : Math.max(0, Math.floor((endMs - startMs) / stepMs) + 1);
}

export function timeOf({ startMs, stepMs }: Steps, step: number): number {
  return startMs + step * stepMs;
}

/** Returns the times at which the windows of a selector or subquery end. */
export function shifted(steps: Steps, { fixedMs, offsetMs = 0 }: Shift): Steps {
  return {
    startMs: (fixedMs ?? steps.startMs) - offsetMs,
    endMs: (fixedMs ?? timeOf(steps, stepCount(steps) - 1)) - offsetMs,
    stepMs: fixedMs === undefined ? steps.stepMs : 0,
  };
}

/** These are multiples of the subquery's step, whenever the query starts. */
export function subquerySteps(outer: Steps, subquery: Subquery): Steps {
  const { rangeMs, stepMs } = subquery;
  const { startMs, endMs } = shifted(outer, subquery);
  return { startMs: (Math.floor((startMs - rangeMs) / stepMs) + 1) * stepMs, endMs, stepMs };
}

/** Lists the selections by the ids of their selectors. Throws ValidationException. */
export function selectionsOf(
  node: Expression,
  steps: Steps,
  lookbackMs: number,
  parent = RAW_RANGE,
): readonly Selection[] {
  if (node.kind === 'selector') {
    const { matchers, rangeMs = lookbackMs } = node;
    const ends = shifted(steps, node);
    const windows = { name: node.rangeMs === undefined ? INSTANT : parent, ends, rangeMs };
    return [{ matchers, fromMs: ends.startMs - rangeMs + 1, toMs: ends.endMs, windows }];
  }
  const inner = node.kind === 'subquery' ? subquerySteps(steps, node) : steps;
  if (stepCount(inner) > PROMQL_SUBQUERY_STEPS_MAX)
    throw validation(`a subquery has more than ${PROMQL_SUBQUERY_STEPS_MAX} steps`);
  const name = node.kind === 'call' ? node.name : undefined;
  return operandsOf(node).flatMap((operand) => selectionsOf(operand, inner, lookbackMs, name));
}
