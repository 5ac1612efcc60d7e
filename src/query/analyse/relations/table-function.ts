/** Analyses `promql(table, expression [, time | , start, end, step])` and `series_counts(table)`. */
import type * as ast from '../../parse/ast.ts';
import { coerce } from '../build.ts';
import type { AnalysedRelation, Environment } from '../environment.ts';
import { analysisError } from '../errors.ts';
import { canCoerce } from '../expressions/coercion.ts';
import { analyseExpression } from '../expressions/expression.ts';
import type { TableRef } from '../schema-lookup.ts';
import type { Field } from '../scope.ts';
import { DOUBLE, INTERVAL_DAY_SECOND, type SqlType, TIMESTAMP, VARCHAR } from '../types.ts';

const USAGE =
  "promql() takes a table, an expression in quotes, and optionally a time, or a start, an end and a step, as in promql(metrics.prometheus, 'up', ago(1h), now(), 1m)";

export function promqlRelation(
  node: ast.PromqlCall,
  table: TableRef,
  env: Environment,
): AnalysedRelation {
  const { analysis } = env;
  const [query, ...given] = node.arguments.map((argument) => analyseExpression(argument, env));
  const text =
    query?.kind === 'literal' && typeof query.value === 'string' ? query.value : undefined;
  if ((query && text === undefined) || ![0, 1, 3].includes(given.length))
    throw analysisError(node.at, USAGE);
  const times = given.map((value, at) => {
    const type = at < 2 ? TIMESTAMP : INTERVAL_DAY_SECOND;
    if (type === TIMESTAMP && value.type.kind === 'timestamptz') return value;
    if (!canCoerce(value.type, type)) throw analysisError(node.at, USAGE);
    return coerce(value, type);
  });
  const labels = analysis.lookup.promqlLabels?.(table, text) ?? [];
  const taken = new Set<string>();
  // Labels are case-sensitive, and may be called `time` or `value`.
  const field = (name: string, type: SqlType): Field => {
    if (taken.has(name.toLowerCase())) return field(`:${name}`, type);
    taken.add(name.toLowerCase());
    return { name, qualifier: ['promql'], column: analysis.column(type) };
  };
  const sample = [field('time', TIMESTAMP), field('value', DOUBLE)];
  const series = labels.map((label) => field(label, VARCHAR));
  const columns = [...sample, ...series].map(({ column }) => column);
  return {
    relation: {
      kind: 'promql',
      scan: analysis.scan(),
      table,
      text,
      times,
      labels,
      columns,
    },
    fields: [...series, ...sample],
  };
}
