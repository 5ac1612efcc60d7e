/**
 * Parses the signatures of overload.ts.
 *
 *   signature  = [ '<' variable {', ' variable} '>' ] parameters ' -> ' type
 *   variable   = NAME [' comparable' | ' orderable' | ' printable']
 *   parameters = '(' [ type {', ' type} ['...'] ] ')'
 *   type       = NAME | 'interval day to second' | … | parameters ' -> ' type
 *              | 'array(' type ')' | 'timeseries(' type ')' | 'map(' type ', ' type ')'
 *              | 'row(' NAME ' ' type {', ' …} ')' | 'row(' type {', ' …} ')'
 *
 * Only the tables in this directory contain signatures, so an invalid one fails an assertion.
 */
import { assertDefined } from '../../../base/assert.ts';
import { arrayOf, NAMED, rowOf, type SqlType, timeseriesOf, UNKNOWN } from '../types.ts';
import type { TypePattern, TypeVariable } from './overload.ts';

export interface Signature {
  readonly variables: readonly TypeVariable[];
  readonly parameters: readonly TypePattern[];
  readonly variadic: boolean;
  readonly result: TypePattern;
}

/** The composite types by name. */
const COMPOSITE_TYPES: Readonly<Record<string, SqlType>> = {
  array: arrayOf(UNKNOWN),
  timeseries: timeseriesOf(UNKNOWN),
  map: { kind: 'map', key: UNKNOWN, value: UNKNOWN },
};

export function parseSignature(text: string): Signature {
  const [, declared, parameters = '', result = ''] = assertDefined(
    /^(?:<([^>]*)>)?\((.*)\) -> (.*)$/.exec(text),
    `a signature: ${text}`,
  );
  const variables = partsOf(declared ?? '').map((variable): TypeVariable => {
    const [name = '', trait] = variable.split(' ');
    return trait === undefined
      ? { name }
      : { name, trait: trait as TypeVariable['trait'] & string };
  });
  const names = new Set(variables.map(({ name }) => name));
  const isVariadic = parameters.endsWith('...');
  const types = isVariadic ? parameters.slice(0, -'...'.length) : parameters;
  return {
    variables,
    parameters: partsOf(types).map((type) => patternOf(type, names)),
    variadic: isVariadic,
    result: patternOf(result, names),
  };
}

/** Splits a list at the commas outside parentheses. */
function partsOf(list: string): readonly string[] {
  const parts = [''];
  let depth = 0;
  for (const piece of list.match(/, |[()]|[^,()]+/g) ?? []) {
    if (piece === '(') depth++;
    if (piece === ')') depth--;
    if (piece === ', ' && depth === 0) parts.push('');
    else parts.push(parts.pop() + piece);
  }
  return list === '' ? [] : parts;
}

function patternOf(text: string, variables: ReadonlySet<string>): TypePattern {
  const inner = (list: string) => partsOf(list).map((part) => patternOf(part, variables));
  const [, parameters, result = ''] = /^\((.*)\) -> (.*)$/.exec(text) ?? [];
  if (parameters !== undefined) {
    const type: SqlType = { kind: 'function', parameters: [], result: UNKNOWN };
    return { kind: 'type', type, inner: [...inner(parameters), patternOf(result, variables)] };
  }
  const [, name = text, list = ''] = /^(\w+)\((.*)\)$/.exec(text) ?? [];
  if (name === 'row') {
    const fields = partsOf(list).map((field) => /^(?:(\w+) )?(.*)$/.exec(field) ?? []);
    const type = rowOf(
      fields.map(([, field]) => ({ ...(field && { name: field }), type: UNKNOWN })),
    );
    return { kind: 'type', type, inner: fields.map(([, , of = '']) => patternOf(of, variables)) };
  }
  if (variables.has(text)) return { kind: 'variable', name: text };
  return {
    kind: 'type',
    type: assertDefined(COMPOSITE_TYPES[name] ?? NAMED[name], `type ${text}`),
    inner: inner(list),
  };
}
