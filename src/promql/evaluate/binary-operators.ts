/** Evaluates binary operators. One operand is held in memory, and the other streams past it. */
import { EvaluationError } from '../errors.ts';
import { ARITHMETIC, COMPARISONS, SET_OPERATORS } from '../functions/operators.ts';
import {
  filtered,
  type Labels,
  labelsText,
  labelValue,
  withLabel,
  withoutName,
} from '../labels.ts';
import { LabelsMap } from '../labels-map.ts';
import type { Binary } from '../parse/ast.ts';
import { ABSENT } from '../samples.ts';
import type { Evaluation } from './evaluation.ts';
import { copySamples, grouper, overlap, type Series, type Sink, shownLabels } from './series.ts';

type Operation = (left: number, right: number) => number;

export async function applyOperator(
  node: Binary,
  evaluation: Evaluation,
  sink: Sink,
): Promise<void> {
  const { operator, left, right } = node;
  if (SET_OPERATORS.includes(operator)) return await combineSets(node, evaluation, sink);
  if (left.type !== 'scalar' && right.type !== 'scalar')
    return await new VectorMatch(node, evaluation).run(sink);
  const isLeft = right.type === 'scalar';
  const operate = operationOf(node, isLeft);
  const scalar = await evaluation.scalar(isLeft ? right : left);
  await evaluation.each(isLeft ? left : right, ({ labels, dropsName, values }) => {
    combine(operate, isLeft ? values : scalar, isLeft ? scalar : values, values);
    sink({ labels, dropsName: dropsName || !isFilter(node), values });
  });
}

/** Whether the result consists of samples of an operand, which keep their name. */
export function isFilter({ operator, isBool }: Binary): boolean {
  return !isBool && !ARITHMETIC.has(operator);
}

function operationOf({ operator, isBool }: Binary, keepsLeft: boolean): Operation {
  const compare = COMPARISONS.get(operator);
  if (compare === undefined) return ARITHMETIC.get(operator)!;
  if (isBool) return (a, b) => +compare(a, b);
  return (a, b) => (compare(a, b) ? (keepsLeft ? a : b) : ABSENT);
}

function combine(operate: Operation, left: Float64Array, right: Float64Array, out: Float64Array) {
  const absent = +ABSENT;
  // Most operations are ratios, and a call would allocate its arguments and its result.
  const isRatio = operate === ARITHMETIC.get('/');
  for (let step = 0; step < out.length; step++) {
    if (left[step] === absent || right[step] === absent) out[step] = absent;
    else if (isRatio) out[step] = left[step]! / right[step]!;
    else out[step] = operate(left[step]!, right[step]!);
  }
}

async function combineSets(node: Binary, evaluation: Evaluation, sink: Sink): Promise<void> {
  const { operator, left, right } = node;
  const groupOf = grouper(node.matching);
  const keyIn = (series: Series) => groupOf(series.labels);
  const present = new LabelsMap<Float64Array>();
  const none = evaluation.filled();
  await evaluation.each(operator === 'or' ? left : right, (series) => {
    copySamples(
      series.values,
      present.ensure(keyIn(series), () => evaluation.filled()),
    );
    if (operator === 'or') sink(series);
  });
  await evaluation.each(operator === 'or' ? right : left, (series) => {
    const other = present.get(keyIn(series)) ?? none;
    for (let step = 0; step < other.length; step++)
      if ((other[step] === ABSENT) === (operator === 'and')) series.values[step] = ABSENT;
    sink(series);
  });
}

/** The series of the "one" side that have the same matching labels, at different steps. */
interface MatchGroup {
  readonly members: Series[];
  /** The steps that have a result. With `group_left` or `group_right`, they go by its labels. */
  taken?: Float64Array;
  takenBy?: LabelsMap<Float64Array>;
}

class VectorMatch {
  readonly #node: Binary;
  readonly #evaluation: Evaluation;
  readonly #groupOf: (labels: Labels) => Labels;
  readonly #oneSide: 'left' | 'right';
  readonly #groups = new LabelsMap<MatchGroup>();

  constructor(node: Binary, evaluation: Evaluation) {
    this.#node = node;
    this.#evaluation = evaluation;
    this.#groupOf = grouper(node.matching);
    this.#oneSide = node.many?.side === 'right' ? 'left' : 'right';
  }

  async run(sink: Sink): Promise<void> {
    const [node, evaluation] = [this.#node, this.#evaluation];
    await evaluation.forEach(await evaluation.all(node[this.#oneSide]), (series) => {
      const labels = shownLabels(series);
      const newGroup = (): MatchGroup => ({ members: [] });
      const group = this.#groups.ensure(this.#groupOf(labels), newGroup);
      group.members.push({ ...series, labels });
    });
    const duplicates = await this.#duplicates();
    const operate = operationOf(node, true);
    const values = evaluation.filled();
    await evaluation.each(node[node.many?.side ?? 'left'], (many) => {
      // Duplicates do no harm at the steps at which this side is empty.
      for (const [step, group] of duplicates)
        if (many.values[step] !== ABSENT) throw this.#duplicateError(group, step);
      const own = shownLabels(many);
      const group = this.#groups.get(this.#groupOf(own));
      for (const one of group?.members ?? []) {
        if (!overlap(one.values, many.values)) continue;
        const labels = this.#resultLabels(own, one.labels);
        this.#claim(group!, labels, one.values, many.values);
        const [left, right] = this.#oneSide === 'left' ? [one, many] : [many, one];
        combine(operate, left.values, right.values, values);
        sink({ labels, dropsName: false, values });
      }
    });
  }

  /** Finds the steps at which a group has several samples. */
  async #duplicates(): Promise<ReadonlyMap<number, MatchGroup>> {
    const duplicates = new Map<number, MatchGroup>();
    for (const group of this.#groups.values) {
      if (group.members.length === 1) continue;
      await this.#evaluation.forEachStep(group.members.length, (step) => {
        if (membersAt(group, step).length > 1) duplicates.set(step, group);
      });
    }
    return duplicates;
  }

  #duplicateError(group: MatchGroup, step: number): EvaluationError {
    const both = membersAt(group, step).slice(0, 2);
    const listed = both.map(({ labels }) => labelsText(labels)).sort();
    return new EvaluationError(
      `found duplicate series for the match group ${labelsText(this.#groupOf(both[0]!.labels))} ` +
        `on the ${this.#oneSide} hand-side of the operation: [${listed.join(', ')}];` +
        'many-to-many matching not allowed: matching labels must be unique on one side',
    );
  }

  #resultLabels(own: Labels, other: Labels): Labels {
    const { many, matching } = this.#node;
    const labels = isFilter(this.#node) ? own : withoutName(own);
    if (many === undefined) return filtered(labels, matching.names, matching.isListed);
    return many.copied.reduce((all, name) => withLabel(all, name, labelValue(other, name)), labels);
  }

  /** Throws if another pair of series has the same result at one of its steps. */
  #claim(group: MatchGroup, labels: Labels, one: Float64Array, many: Float64Array): void {
    const isGrouped = this.#node.many !== undefined;
    const none = () => this.#evaluation.filled(0);
    if (isGrouped) group.takenBy ??= new LabelsMap();
    else group.taken ??= none();
    const taken = group.taken ?? group.takenBy!.ensure(labels, none);
    for (let step = 0; step < taken.length; step++) {
      if (one[step] === ABSENT || many[step] === ABSENT || ++taken[step]! === 1) continue;
      const rule = isGrouped
        ? 'grouping labels must ensure unique matches'
        : 'many-to-one matching must be explicit (group_left/group_right)';
      throw new EvaluationError(`multiple matches for labels: ${rule}`);
    }
  }
}

function membersAt({ members }: MatchGroup, step: number): readonly Series[] {
  return members.filter(({ values }) => values[step] !== ABSENT);
}
