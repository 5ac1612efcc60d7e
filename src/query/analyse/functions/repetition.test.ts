/**
 * No lowering writes an argument twice. Otherwise the SQL of nested calls would grow exponentially,
 * and a statement of a few hundred characters would become one of megabytes. Nor does any put an
 * argument into a lambda, where a random one would be drawn again for each element.
 */
import { describe, expect, test } from 'vitest';
import { BIGINT, DOUBLE, INTEGER, type SqlType, VARCHAR } from '../types.ts';
import type { FunctionOverload } from './overload.ts';
import { documentedFunctions } from './registry.ts';
import { instantiate, resolveAmong } from './resolve.ts';
import { bound } from './sql-text.ts';

/** The argument is a column with a long name, so that lowerings bind it before they repeat it. */
const MARK = 'column_of_the_argument_';
const FILL = '_'.repeat(100);

const CANDIDATES: readonly SqlType[] = [INTEGER, BIGINT, DOUBLE, VARCHAR];

/** How often the SQL of the lowering may evaluate each argument. */
function repetitions(overload: FunctionOverload, variable: SqlType): readonly number[] | undefined {
  const { lower } = overload;
  if (lower.kind !== 'sql') return undefined;
  const bindings = new Map(overload.variables.map(({ name }) => [name, variable]));
  const types = overload.parameters.map((pattern) => instantiate(pattern, bindings));
  const args = types.map((type) =>
    type.kind === 'function'
      ? {
          kind: 'lambda' as const,
          parameterCount: type.parameters.length,
          resultOf: () => type.result,
        }
      : type,
  );
  const resolution = resolveAmong([overload], args);
  if (resolution.kind !== 'resolved') return undefined;
  const texts = types.map((type, at) =>
    type.kind === 'function' ? lambdaText(type.parameters.length, at) : `"${MARK}${at}${FILL}"`,
  );
  const text = lower.text(
    texts,
    { arguments: resolution.arguments, result: resolution.result },
    { nowNanos: 0n },
  );
  return types.map((type, at) => {
    const [before = '', ...rest] = text.split(`${MARK}${at}${FILL}`);
    const isPerElement = type.kind !== 'function' && rest.length > 0 && endsInLoop(before);
    return isPerElement ? Infinity : rest.length;
  });
}

/** Whether the text ends inside a lambda, other than one that binds a single value. */
function endsInLoop(text: string): boolean {
  const brackets = [false];
  for (const [token] of text.matchAll(/'[^']*'|\blambda (?!bound_)[^:]*|[()[\]{},]/g)) {
    if ('([{'.includes(token)) brackets.push(false);
    else if (')]}'.includes(token)) brackets.pop();
    else if (!token.startsWith("'")) brackets[brackets.length - 1] = token !== ',';
  }
  return brackets.includes(true);
}

function lambdaText(parameterCount: number, at: number): string {
  const names = Array.from({ length: parameterCount }, (_, number) => `x${number}`);
  return `lambda ${names.join(', ')}: "${MARK}${at}${FILL}"`;
}

const overloads = documentedFunctions()
  .flatMap(({ functions }) => functions)
  .filter(({ lower }) => lower.kind === 'sql');

describe('the lowering of a function', () => {
  test.each(overloads.map((overload) => [`${overload.name}${overload.signature}`, overload]))(
    '%s evaluates no argument twice',
    (_, overload) => {
      const variable = CANDIDATES.find((type) => repetitions(overload as FunctionOverload, type));
      if (variable === undefined) return;
      const most = Math.max(0, ...(repetitions(overload as FunctionOverload, variable) ?? []));
      expect(most).toBeLessThanOrEqual(1);
    },
  );
});

test('a call of a function in TypeScript is written once, however short it is', () => {
  const text = bound('fn_url_extract_host(x)', (host) => `${host} || ${host}`);
  expect(text.match(/fn_url_extract_host/g)).toHaveLength(1);
});
