/**
 * The evaluation of expressions at one set of steps. Series are pushed from the selectors through
 * the operators, each with a value for all steps. `sum(rate(x[5m]))` thus holds its sums and the
 * open windows, however many samples it reads. A scalar is a series without labels or gaps.
 */
import { type Budget, SERIES_BYTES, SERIES_WORK } from '../budget.ts';
import { EvaluationError } from '../errors.ts';
import type { Labels } from '../labels.ts';
import { LabelsMap } from '../labels-map.ts';
import type { Expression, Steps } from '../parse/ast.ts';
import { ABSENT, type Samples } from '../samples.ts';
import type { Annotations } from './annotations.ts';
import { copySamples, type Identity, isEmpty, overlap, type Series, type Sink } from './series.ts';
import { type Selection, stepCount } from './steps.ts';

export interface SampledSeries extends Identity {
  /** Replaces the samples by those of this series, including its staleness markers. */
  read(samples: Samples): void;
}

/** What is still needed of a series: its samples after `afterMs`, once all up to `dueMs` are there. */
export interface Need {
  readonly afterMs: number;
  readonly dueMs: number;
}

export interface SeriesUser {
  /**
   * Receives the needed samples of a series, which are complete before `untilMs`. With infinity,
   * the series has ended. Without this function, all samples are held until the end.
   */
  readonly advance?: (series: SampledSeries, samples: Samples, untilMs: number) => Promise<Need>;
  /** Receives the series that have not ended yet. They can be read until the promise settles. */
  finish(series: readonly SampledSeries[]): Promise<void>;
}

/** The state of an accumulator for some of a group's series, or the values of one series. */
export interface GroupState extends Identity {
  readonly state: readonly Float64Array[];
}

/** What all evaluations of one query share. */
export interface QueryContext {
  readonly budget: Budget;
  readonly annotations: Annotations;
  readonly lookbackMs: number;
  /** What other threads or processes have computed of the parts of the query (divisible.ts). */
  readonly received?: ReadonlyMap<Expression, readonly GroupState[]>;
  readonly selections: readonly Selection[];
  select(selector: number, user: SeriesUser): Promise<void>;
  evaluate(node: Expression, evaluation: Evaluation, sink: Sink): Promise<void>;
}

/** Arrays are cut from blocks of up to this many values, because allocating one is slow. */
const BLOCK_VALUES_MAX = 65_536;

export class Evaluation {
  readonly query: QueryContext;
  readonly steps: Steps;
  readonly count: number;
  #block = new Float64Array(0);
  #used = 0;

  constructor(query: QueryContext, steps: Steps) {
    this.query = query;
    this.steps = steps;
    this.count = stepCount(steps);
  }

  each(node: Expression, sink: Sink): Promise<void> {
    return this.query.evaluate(node, this, sink);
  }

  /** Allocates a value for each step. */
  filled(value = ABSENT): Float64Array {
    const { count } = this;
    this.query.budget.hold(8 * count + SERIES_BYTES);
    if (this.#used + count > this.#block.length) {
      const grown = Math.min(BLOCK_VALUES_MAX, 2 * this.#block.length + 4 * count);
      this.#block = new Float64Array(Math.max(count, grown));
      this.#used = 0;
    }
    this.#used += count;
    return this.#block.subarray(this.#used - count, this.#used).fill(value);
  }

  /** Copies a series that a sink has received. */
  keep({ labels, dropsName, values }: Series): Series {
    const copy = this.filled();
    copy.set(values);
    return { labels, dropsName, values: copy };
  }

  async all(node: Expression): Promise<Series[]> {
    const all: Series[] = [];
    await this.each(node, (series) => {
      if (!isEmpty(series.values)) all.push(this.keep(series));
    });
    return all;
  }

  async scalar(node: Expression): Promise<Float64Array> {
    const values = this.filled();
    await this.each(node, (series) => values.set(series.values));
    return values;
  }

  /** Visits series or groups, and pauses now and then. */
  async forEach<T>(items: Iterable<T>, visit: (item: T) => void): Promise<void> {
    const { budget } = this.query;
    for (const item of items) {
      visit(item);
      if (budget.spend(this.count + SERIES_WORK)) await budget.pause();
    }
  }

  /** The same for steps, of which each takes this much work. */
  async forEachStep(work: number, visit: (step: number) => void): Promise<void> {
    const { budget } = this.query;
    for (let step = 0; step < this.count; step++) {
      visit(step);
      if (budget.spend(work)) await budget.pause();
    }
  }

  /** Merges the series for which `labelsOf` is equal, and which must not share a step. */
  async merged(
    all: readonly Series[],
    labelsOf: (series: Series) => Labels,
    onOverlap: 'fail' | 'keep apart' = 'fail',
  ): Promise<Series[]> {
    const byKey = new LabelsMap<Series>();
    const apart: Series[] = [];
    await this.forEach(all, (series) => {
      const first = byKey.ensure(labelsOf(series), () => series);
      if (first === series) return;
      if (!overlap(first.values, series.values)) copySamples(series.values, first.values);
      else if (onOverlap === 'keep apart') apart.push(series);
      else throw new EvaluationError('vector cannot contain metrics with the same labelset');
    });
    return [...byKey.values, ...apart];
  }
}
