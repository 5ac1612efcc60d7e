/**
 * Generates joins for which engines have special algorithms and rewrites: joins on ranges without
 * an equality, and outer joins of which only one side's columns are used.
 */
import type { Context, Term } from './context.ts';
import { sampledTable } from './table.ts';

const JOINS = ['LEFT JOIN', 'RIGHT JOIN', 'FULL JOIN', 'LEFT JOIN', 'JOIN'];

/** Returns a SELECT of the terms, and the scope of its result. `rest` begins with FROM. */
export function selectOf(context: Context, terms: readonly Term[], rest: string, distinct = '') {
  const columns = terms.map(({ type }) => ({ sql: context.newName('c'), type }));
  const list = terms.map(({ sql }, at) => `${sql} AS ${columns[at]!.sql}`).join(', ');
  return { sql: `SELECT ${distinct}${list} ${rest}`, columns, series: [] };
}

export function ints(...texts: readonly string[]): Term[] {
  return texts.map((sql) => ({ sql, type: 'int' }));
}

/** Joins periods with the rows in them, or tests whether they have any. */
export function rangeJoinQuery(context: Context) {
  const { choices } = context;
  const [left, right] = [context.newName('l'), context.newName('r')];
  // DuckDB uses its range join only if it expects a thousand rows on both sides.
  const rows = () =>
    choices.oneOf('joined rows', [
      [4, () => `(SELECT * FROM ${context.options.table} WHERE region = 'eu')`],
      [1, () => sampledTable(context, choices.pick([10, 200]))],
    ]);
  const until = `lead(time, ${choices.pick([3, 1, 6])}) OVER (ORDER BY time)`;
  const periods = `(SELECT *, ${until} AS till FROM ${rows()}) ${left}`;
  const others = `${rows()} ${right}`;
  const on = [rangeOf(context, left, right), ...furtherConjuncts(context, left, right)].join(
    ' AND ',
  );
  const outer = () => {
    const sides = choices.chance(30) ? [others, periods] : [periods, others];
    const padded = choices.pick([`${right}.time`, `${right}.time`, `${left}.time`, `${right}.n`]);
    const where = choices.chance(25) ? ` WHERE ${padded} IS NULL` : '';
    const terms = ints('count(*)', `sum(${left}.lot)`, `sum(${right}.lot)`, `count(${right}.time)`);
    return selectOf(
      context,
      terms,
      `FROM ${sides.join(` ${choices.pick(JOINS)} `)} ON ${on}${where}`,
    );
  };
  const semi = () => {
    const exists = `${choices.pick(['', 'NOT '])}EXISTS (SELECT 1 FROM ${others} WHERE ${on})`;
    return choices.chance(70)
      ? selectOf(context, ints('count(*)', `sum(${left}.lot)`), `FROM ${periods} WHERE ${exists}`)
      : selectOf(context, ints(`sum(IF(${exists}, ${left}.lot))`), `FROM ${periods}`);
  };
  return choices.oneOf('range join', [
    [3, outer],
    [1, semi],
  ]);
}

/** Each form lets few rows match a period. */
function rangeOf(context: Context, left: string, right: string): string {
  const width = context.interval(context.options.dataset.spanMs / 50);
  const time = `${right}.time`;
  return context.choices.pick([
    `${time} BETWEEN ${left}.time AND ${left}.till`,
    `${time} > ${left}.time AND ${left}.till >= ${time}`,
    `${time} < ${left}.till AND ${time} + ${width} > ${left}.time`,
    `${time} BETWEEN ${left}.time - ${width} AND ${left}.time`,
    `NOT (${time} < ${left}.time OR ${time} > ${left}.till)`,
  ]);
}

/** Comparisons of the sides, conditions that are computed from both, and those on one side. */
function furtherConjuncts(context: Context, left: string, right: string): readonly string[] {
  const { choices } = context;
  const compared = () => {
    const column = choices.pick(['host', 'n', 's', 'e', 'odd', 'b']);
    const operator = choices.pick(['<>', '<', '>=', '<>', 'IS DISTINCT FROM']);
    return `${right}.${column} ${operator} ${left}.${column}`;
  };
  const computed = () =>
    choices.pick([
      `abs(${left}.n - ${right}.n) > ${context.varying([3, 7, 1])}`,
      `${left}.d + ${right}.d < ${context.varying(['90e0', '50e0'])}`,
      `(${left}.b OR ${right}.b)`,
      `${left}.n > ${context.constant('int')}`,
      `${right}.n > ${context.constant('int')}`,
    ]);
  return [
    ...choices.list('comparison', 0, 2, compared),
    ...choices.list('computed', 0, 2, computed),
  ];
}

/** An outer join repeats rows, which a window, a LIMIT or a count sees before they are merged. */
export function unusedJoinQuery(context: Context) {
  const { choices } = context;
  const [left, right, value] = [context.newName('l'), context.newName('r'), context.newName('x')];
  const key = choices.pick(['host', 'n', 's', 'region']);
  const [own, other] = [
    `${sampledTable(context, 20)} ${left}`,
    `${sampledTable(context, 100)} ${right}`,
  ];
  const sides = choices.chance(25) ? `${other} RIGHT JOIN ${own}` : `${own} LEFT JOIN ${other}`;
  const from = `FROM ${sides} ON ${left}.${key} = ${right}.${key}`;
  const time = `${left}.time`;
  const above = (sql: string, rest = '') => `(SELECT ${time}, ${sql} AS ${value} ${from}${rest})`;
  const source = choices.pick([
    `${above(`row_number() OVER (PARTITION BY ${time} ORDER BY ${time})`)} WHERE ${value} > 1`,
    `${above(`count(*) OVER (PARTITION BY ${time})`)} WHERE ${value} > ${context.varying([1, 2])}`,
    above(`${left}.n`, ` ORDER BY ${time} LIMIT ${choices.pick([3, 20])}`),
    `${above('count(*)', ` GROUP BY ${time}`)} WHERE ${value} > 1`,
    above(`${left}.n`),
  ]);
  const terms: Term[] = [{ sql: 'time', type: 'time' }];
  return choices.chance(70)
    ? selectOf(context, terms, `FROM ${source}`, 'DISTINCT ')
    : selectOf(context, terms, `FROM ${source} GROUP BY 1`);
}
