/** Generates queries for the newest row of each group, and some that only resemble them. */
import type { Context, Scope, Term } from './context.ts';

/** The times of the table are unique, so no rows are tied. */
export function lastRowsQuery(context: Context, table: Scope, where: string) {
  const { choices } = context;
  const rows = context.options.table + where;
  const keys = table.series.filter(() => choices.chance(50));
  const values = choices.list('item', 1, 3, () => choices.pick(table.columns));
  const terms: readonly Term[] = [...keys.map((sql): Term => ({ sql, type: 'string' })), ...values];
  const columns = terms.map(({ type }) => ({ sql: context.newName('c'), type }));
  const listOf = (items: readonly string[]): string =>
    items.map((sql, at) => `${sql} AS ${columns[at]?.sql}`).join(', ');
  const grouped = (): string => {
    const last = values.map(({ sql }) => (sql === 'time' ? 'max(time)' : `max_by(${sql}, time)`));
    const groupBy = keys.length === 0 ? '' : ` GROUP BY ${keys.join(', ')}`;
    return `SELECT ${listOf([...keys, ...last])} FROM ${rows}${groupBy}`;
  };
  const ranked = (): string => {
    const partition = keys.length === 0 ? '' : `PARTITION BY ${keys.join(', ')} `;
    const order = choices.pick(['time DESC', 'time DESC', 'time DESC, d', 'time']);
    const rank = `${choices.pick(['row_number', 'rank'])}() OVER (${partition}ORDER BY ${order})`;
    const test = choices.pick(['= 1', '= 1', '<= 1', '< 2', '= 1 AND d > 0', '<= 2', '= 2']);
    const [name, position] = [context.newName('w'), context.newName('x')];
    const all = `SELECT *, ${rank} AS ${position} FROM ${rows}`;
    const select = `SELECT ${listOf(terms.map(({ sql }) => sql))} FROM`;
    return choices.chance(50)
      ? `${select} (${all}) ${name} WHERE ${position} ${test}`
      : `WITH ${name} AS (${all}) ${select} ${name} WHERE ${position} ${test}`;
  };
  const sql = choices.oneOf('last rows', [
    [2, grouped],
    [1, ranked],
  ]);
  return { sql, columns, series: [] };
}
