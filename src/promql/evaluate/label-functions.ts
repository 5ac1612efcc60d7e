/** Evaluates `label_replace` and `label_join`. */
import type { RE2JS } from 're2js';
import { NAME_LABEL } from '../../base/rows/metric-names.ts';
import { EvaluationError } from '../errors.ts';
import { type Labels, labelValue, withLabel } from '../labels.ts';
import { compilePattern } from '../matchers.ts';
import { type Call, stringOf } from '../parse/ast.ts';
import type { Evaluation } from './evaluation.ts';
import type { Series, Sink } from './series.ts';

/** Returns the pieces of the label's new value, or undefined to leave the series as it is. */
type Rule = (labels: Labels) => readonly string[] | undefined;

const REFERENCE = /(\$\$|\$[\p{L}\p{Nd}_]+|\$\{[\p{L}\p{Nd}_]+\})/u;

export function checkLabelName(name: string): void {
  if (name !== '' && !/\p{Surrogate}/u.test(name)) return;
  throw new EvaluationError(
    `invalid label name ${JSON.stringify(name).replaceAll('\\udc', '\\x')}`,
  );
}

export async function relabel(
  { name, args }: Call,
  evaluation: Evaluation,
  sink: Sink,
): Promise<void> {
  const [target = '', ...rest] = args.slice(1).map(stringOf);
  checkLabelName(target);
  const rule = name === 'label_join' ? joining(rest) : replacing(rest);
  const changed = (series: Series): Series => {
    const pieces = rule(series.labels);
    if (pieces === undefined) return series;
    // Nested calls can multiply the length of a label.
    for (const { length } of pieces) evaluation.query.budget.hold(4 * length);
    const labels = withLabel(series.labels, target, pieces.join(''));
    return { labels, dropsName: series.dropsName && target !== NAME_LABEL, values: series.values };
  };
  const all: Series[] = [];
  await evaluation.forEach(await evaluation.all(args[0]!), (series) => all.push(changed(series)));
  await evaluation.forEach(await evaluation.merged(all, ({ labels }) => labels), sink);
}

function joining([separator = '', ...sources]: readonly string[]): Rule {
  for (const source of sources) checkLabelName(source);
  return (labels) => sources.flatMap((source) => [separator, labelValue(labels, source)]).slice(1);
}

function replacing([template = '', source = '', text = '']: readonly string[]): Rule {
  const pattern = compiled(text);
  const piecesOf = replacementOf(pattern, template);
  return (labels) => {
    const match = pattern.matcher(labelValue(labels, source));
    return match.matches() ? piecesOf(match) : undefined;
  };
}

/** Returns a function that expands references such as `$1` and `${name}` for a match, as Go does. */
export function replacementOf(pattern: RE2JS, template: string) {
  const named = new Map(Object.entries<number>(pattern.namedGroups()));
  /** Literal texts, and the numbers of groups. A reference to a missing group is empty. */
  const pieces = template.split(REFERENCE).map((piece, at) => {
    if (at % 2 === 0) return piece;
    if (piece === '$$') return '$';
    const name = piece.replace(/[{}$]/g, '');
    const group = /^(0|[1-9]\d*)$/.test(name) ? Number(name) : named.get(name);
    return group !== undefined && group <= pattern.groupCount() ? group : '';
  });
  return (match: ReturnType<RE2JS['matcher']>): readonly string[] =>
    pieces.map((piece) => (typeof piece === 'string' ? piece : (match.group(piece) ?? '')));
}

function compiled(pattern: string) {
  try {
    return compilePattern(pattern);
  } catch {
    throw new EvaluationError(`invalid regular expression in label_replace(): ${pattern}`);
  }
}
