/**
 * Generates queries with an expression that fails for some rows, all of which a join, a condition
 * or a FILTER excludes first. Such a query must not fail, however early an engine would like to
 * compute the expression.
 */
import type { Context, Term } from './context.ts';
import { ints, selectOf } from './joins.ts';

interface Hazard {
  readonly column: string;
  /** An integer, which cannot be computed for some values of the column. */
  readonly value: (column: string) => string;
  /** A condition that rules out those values. */
  readonly guard: (column: string) => string;
}

const HAZARDS: readonly Hazard[] = [
  { column: 's', value: (s) => `CAST(${s} AS bigint)`, guard: (s) => `${s} IN ('9', '10')` },
  { column: 's', value: (s) => `CAST(${s} AS bigint)`, guard: (s) => `reverse(${s}) = '01'` },
  { column: 'n', value: (n) => `100 / ${n}`, guard: (n) => `${n} > 9` },
  { column: 'n', value: (n) => `100 % ${n}`, guard: (n) => `${n} % 4 = 1` },
  { column: 'big', value: (x) => `${x} * 2`, guard: (x) => `${x} BETWEEN -1 AND 4294967296` },
];

export function excludedRowsQuery(context: Context) {
  const { choices, options } = context;
  const hazard = choices.pick(HAZARDS);
  const [left, right] = [context.newName('l'), context.newName('r')];
  const column = `${left}.${hazard.column}`;
  const [value, guard] = [hazard.value(column), hazard.guard(column)];
  const rows = `${options.table} ${left}`;
  const safe = `FROM ${options.table} WHERE ${hazard.guard(hazard.column)}`;
  const keys = `(SELECT ${hazard.column} AS k, min(host) AS g ${safe} GROUP BY 1) ${right}`;
  const on = `${column} = ${right}.k`;
  const bound = `${choices.pick(['>', '<>', '<='])} ${context.constant('int')}`;
  const joined = choices.pick([
    `${rows} JOIN ${keys} ON ${on}`,
    `${keys} JOIN ${rows} ON ${on}`,
    `${keys} LEFT JOIN ${rows} ON ${on}`,
  ]);
  const kept = choices.pick([
    joined,
    `${rows} WHERE ${guard}`,
    `${rows} WHERE ${column} IN (SELECT ${hazard.column} ${safe})`,
    `${rows} WHERE EXISTS (SELECT 1 FROM ${keys} WHERE ${on})`,
  ]);
  const total = `${choices.pick(['sum', 'sum', 'max', 'count'])}(${value})`;
  const group: Term = { sql: `${right}.g`, type: 'string' };
  const select = (terms: readonly Term[], rest: string) => () =>
    selectOf(context, terms, `FROM ${rest}`);
  const tested = (rest: string) =>
    select(ints('count(*)', 'sum(v)'), `(SELECT ${value} AS v FROM ${rest}) WHERE v ${bound}`);
  const where = kept === joined ? 'WHERE' : 'AND';
  return choices.oneOf('excluded rows', [
    [3, select([group, ...ints(total)], `${joined} GROUP BY 1`)],
    [2, select(ints(total), `${kept} ${where} ${value} ${bound}`)],
    [2, select(ints('count(*)'), `${joined} AND ${value} ${bound}`)],
    [2, tested(kept)],
    [1, tested(`${rows} GROUP BY ${column} HAVING ${hazard.guard(`max(${column})`)}`)],
    [1, select(ints(`${total} FILTER (WHERE ${guard})`), rows)],
    [1, select([group, ...ints(`(SELECT ${total} FROM ${rows} WHERE ${on})`)], keys)],
    [2, () => partialSumQuery(context)],
  ]);
}

/** The sum of `big` overflows in most series, but those of the measure `load` have no values. */
function partialSumQuery(context: Context) {
  const { choices, options } = context;
  const [left, right] = [context.newName('l'), context.newName('r')];
  const names = `(SELECT DISTINCT measure_name AS k FROM ${options.table} WHERE d IS NULL) ${right}`;
  const rest = choices.pick([
    `JOIN ${names} ON ${left}.measure_name = ${right}.k GROUP BY 1`,
    `WHERE reverse(${left}.measure_name) = 'daol' GROUP BY 1`,
    `GROUP BY 1, ${left}.measure_name HAVING count(${left}.big) = 0`,
  ]);
  const terms: Term[] = [
    { sql: `${left}.host`, type: 'string' },
    ...ints('count(*)', `sum(${left}.big)`),
  ];
  return selectOf(context, terms, `FROM ${options.table} ${left} ${rest}`);
}
