/** Lists the SQL functions that call JavaScript, by inspecting the SQL that they are lowered to. */
import { code, page, table } from './markdown.mjs';

/** Matches calls of JavaScript, except for the checks of free memory before large values. */
const CALLBACK = /\bfn_(?!text_room|array_room)\w+\(/;

/** `instantiate` binds the variables of a type, and `nativeNames` have a fast path. */
export function javascriptFunctionsPage(families, instantiate, nativeNames) {
  const rows = families.flatMap(({ title, functions }) => {
    const cells = [[], []];
    for (const name of new Set(functions.map((overload) => overload.name))) {
      const samples = functions
        .filter((overload) => overload.name === name)
        .flatMap((overload) => sampleSql(overload, instantiate));
      if (!samples.some((sql) => CALLBACK.test(sql))) continue;
      const isAlways = !nativeNames.includes(name) && samples.every(isUnconditional);
      cells[isAlways ? 0 : 1].push(name);
    }
    return cells.flat().length === 0
      ? []
      : [[title, ...cells.map((names) => names.map(code).join(', '))]];
  });
  return page({
    title: 'Functions that run in JavaScript',
    source: 'src/query/analyse/functions',
    blocks: [
      'Most SQL functions run inside DuckDB. Those below call JavaScript, because DuckDB has no ' +
        'function with the same results. They are slower, and use only one core per query. A ' +
        'function of a string is evaluated once per distinct value among up to 2,048 rows, if ' +
        'values repeat. `npm run bench -- functions` prints the cost per row of the common ones.',
      'Whether a function in the last column calls JavaScript depends on its signature, on which ' +
        'arguments are literals, or on their values. Many do so only in rare cases, such as a ' +
        'unit that is not a literal. Aggregates make one call per group. Casts and operators are not listed.',
      table(['family', 'in every call', 'depending on the arguments'], rows),
      '## Regular expressions, URLs and JSON',
      'The [fast path](../fast-paths.md) `native_strings` runs these calls in DuckDB, if the ' +
        'first argument is a column or a short expression and the others are literals:',
      table(['functions', 'run in DuckDB for'], NATIVE_CASES),
      'For rows in the memory store or the object cache, conditions and grouping keys with ' +
        '`regexp_like`, `json_extract_scalar` and `url_extract_*` are instead evaluated ' +
        '[once per distinct string](../../internals/reading.md) of a tile.',
    ],
  });
}

const NATIVE_CASES = [
  [
    '`regexp_like`',
    'patterns of literals, plain classes, `.`, `\\d`, `\\w`, `\\s`, groups, alternatives, greedy ' +
      'and lazy quantifiers, anchors, `\\b`, `(?s)`, and `(?i)` with ASCII letters',
  ],
  ['`regexp_extract`', 'the same patterns, if the group takes part in every match'],
  [
    '`regexp_replace`, `regexp_extract_all`',
    'the same patterns and groups, if no match can be empty',
  ],
  ['`url_extract_*`', 'ASCII URLs and absolute paths without escapes in the extracted component'],
  [
    '`json_extract_scalar`',
    'paths such as `$.a` and `$.a.b` in compact objects of up to two levels',
  ],
];

function isUnconditional(sql) {
  const at = sql.search(CALLBACK);
  return at >= 0 && !sql.slice(0, at).includes('CASE');
}

/** Literals for which some functions have a lowering of their own. */
const LITERALS = {
  varchar: ["'hour'", "'%Y'", "'yyyy'"],
  integer: ['1'],
  bigint: ['1'],
  'interval-day-second': ['1'],
};

/** Lowers a call with columns as arguments, and with a literal in each position. */
function sampleSql({ lower, variables, parameters, result }, instantiate) {
  if (lower.kind !== 'sql' && lower.kind !== 'aggregate-sql') return [];
  const bindings = new Map(variables.map(({ name }) => [name, { kind: 'double' }]));
  const argumentTypes = parameters.map((pattern) => instantiate(pattern, bindings));
  const types = {
    arguments: argumentTypes,
    result: typeof result === 'function' ? result(argumentTypes) : instantiate(result, bindings),
  };
  const args = argumentTypes.map(({ kind }, at) =>
    kind === 'function' ? 'lambda x1, x2: x1' : `c${at}`,
  );
  const withLiterals = argumentTypes.flatMap(({ kind }, at) =>
    (LITERALS[kind] ?? []).map((literal) => args.with(at, literal)),
  );
  return [args, ...withLiterals].map((each) => sqlOf(lower, each, types));
}

function sqlOf(lower, args, types) {
  if (lower.kind === 'sql') return lower.text(args, types, { nowNanos: 0n });
  const { parts, finish } = lower.call(args, types, { nowNanos: 0n });
  const texts = parts.map((part) => `${part.name}(${part.args.join(', ')})`);
  return finish?.(texts) ?? texts.join(', ');
}
