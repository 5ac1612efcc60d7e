/**
 * Generates correlated sub-queries: in select lists, in WHERE, in the conditions of outer joins and
 * as lateral joins. Most columns that they compare have NULLs, and one has NaN.
 */
import { Aggregates } from './aggregates.ts';
import { type Context, isScalar, type Scope, type Term } from './context.ts';
import { Expressions } from './expressions.ts';
import { sampledTable, TABLE, TABLE_COLUMNS } from './table.ts';

const COMPARED = ['host', 'time', 'n', 'region', 's', 'e', 'odd', 'b', 'ts', 'time', 'host'];
const OPERATORS = ['=', '<>', '<', '>', '<=', '>=', '=', '<>'];
const JOINS = ['LEFT JOIN', 'RIGHT JOIN', 'FULL JOIN', 'JOIN'];

/** The columns of these copies of the table. */
function scopeOf(...tables: readonly string[]): Scope {
  return {
    columns: tables.flatMap((table) =>
      TABLE_COLUMNS.map(({ sql, type }) => ({ sql: `${table}.${sql}`, type })),
    ),
    series: tables.flatMap((table) => TABLE.series.map((name) => `${table}.${name}`)),
  };
}

class Correlations {
  readonly #context: Context;
  /** A named query that both the outer query and its sub-query read. */
  #shared: string | undefined;

  constructor(context: Context) {
    this.#context = context;
  }

  query() {
    const { choices } = this.#context;
    const [left, right] = [this.#context.newName('l'), this.#context.newName('r')];
    const time = (table: string): Term => ({ sql: `${table}.time`, type: 'time' });
    const rows = (share: number) => `${sampledTable(this.#context, share)} ${left}`;
    const [from, ...terms] = choices.oneOf<[string, ...Term[]]>('correlated query', [
      [4, () => [rows(10), this.#value([left], 1)]],
      [4, () => [`${rows(5)} WHERE ${this.#predicate([left], 1)}`]],
      [4, () => [this.#selfCorrelated(left)]],
      [3, () => [this.#join(left, right, []), time(right)]],
      [2, () => this.#lateral(rows(20), left, right)],
    ]);
    const all = [time(left), ...terms];
    const columns = all.map(({ type }) => ({ sql: this.#context.newName('c'), type }));
    const list = all.map(({ sql }, at) => `${sql} AS ${columns[at]!.sql}`).join(', ');
    const named = this.#shared && `WITH ${this.#shared} AS ${sampledTable(this.#context, 20)} `;
    return { sql: `${named ?? ''}SELECT ${list} FROM ${from}`, columns, series: [] };
  }

  /** Engines rewrite a comparison of a table with itself, for example into a window function. */
  #selfCorrelated(left: string): string {
    this.#shared = this.#context.newName('w');
    return `${this.#shared} ${left} WHERE ${this.#predicate([left], 0)}`;
  }

  /** Compares columns of a table with those of the others. */
  #condition(table: string, others: readonly string[]): string {
    const { choices } = this.#context;
    const comparison = (): string => {
      const [column, other] = [choices.pick(COMPARED), choices.pick(others)];
      const operator = choices.chance(10)
        ? choices.pick(['IS DISTINCT FROM', 'IS NOT DISTINCT FROM'])
        : choices.pick(OPERATORS);
      const sides = [`${table}.${column}`, `${other}.${column}`];
      return (choices.chance(30) ? sides.reverse() : sides).join(` ${operator} `);
    };
    const any = () => new Expressions(this.#context, scopeOf(table, ...others)).predicate();
    const other = choices.pick(others);
    const of = (column: string, operator: string) =>
      `${table}.${column} ${operator} ${other}.${column}`;
    const near = () => {
      const width = this.#context.options.dataset.spanMs / choices.pick([20, 5, 1]);
      const start = `${other}.time - ${this.#context.interval(width)}`;
      return `${table}.time ${choices.pick(['>', '>='])} ${start} AND ${of('time', choices.pick(['<', '<=']))}`;
    };
    const byTime = () => (choices.chance(40) ? near() : of('time', choices.pick(['<', '>='])));
    // Most such queries look for earlier or different rows of the same series.
    const usual = () => [
      ...(choices.chance(80) ? [of(choices.pick(['host', 'region']), '=')] : []),
      ...(choices.chance(50) ? [byTime()] : []),
      of(choices.pick(['s', 'n', 'b', 'region', 'odd']), choices.pick(['<>', '<>', '<', '='])),
    ];
    const random = () =>
      choices.list('correlation', 1, 3, () =>
        choices.oneOf('correlation kind', [
          [12, comparison],
          [1, () => `(${comparison()} OR ${comparison()})`],
          [1, any],
        ]),
      );
    return choices
      .oneOf('conjuncts', [
        [1, usual],
        [1, random],
      ])
      .join(' AND ');
  }

  /** Two small parts of the table. Their condition may have a sub-query, or outer columns. */
  #join(left: string, right: string, outer: readonly string[]): string {
    const { choices } = this.#context;
    const share = outer.length > 0 ? 200 : 60;
    const [a, b] = [left, right].map((name) => `${sampledTable(this.#context, share)} ${name}`);
    const more =
      outer.length > 0
        ? this.#condition(choices.pick([left, right]), outer)
        : this.#predicate(choices.pick([[left], [right], [left, right]]), 0);
    return `${a} ${choices.pick(JOINS)} ${b} ON ${this.#condition(left, [right])} AND ${more}`;
  }

  #lateral(rows: string, left: string, right: string): [string, Term] {
    const { choices } = this.#context;
    const { table, select } = this.#subquery([left], 0);
    const limit = choices.chance(60) ? ` ORDER BY ${table}.time DESC LIMIT 2` : '';
    const inner = `LATERAL (${select(`${table}.time, ${table}.n`)}${limit}) ${right}`;
    const on = choices.pick(['true', `${right}.n <> ${left}.n`]);
    const from = `${rows} ${choices.pick(['LEFT JOIN', 'JOIN'])} ${inner} ON ${on}`;
    return [from, { sql: `${right}.time`, type: 'time' }];
  }

  /** Returns the name of a sub-query's table, and the sub-query for a select list. */
  #subquery(outer: readonly string[], depth: number) {
    const { choices } = this.#context;
    const table = this.#context.newName('i');
    const rows = (share = 20) => `${this.#shared ?? sampledTable(this.#context, share)} ${table}`;
    const where = () => `WHERE ${this.#condition(table, outer)}`;
    const named = (): readonly [string, string] => {
      const name = this.#context.newName('w');
      const again = `(SELECT ${choices.pick(['min', 'max'])}(counter) FROM ${name})`;
      return [
        `WITH ${name} AS (SELECT * FROM ${rows(100)} ${where()}) `,
        `${name} ${table} WHERE ${table}.counter <> ${again}`,
      ];
    };
    const [before, from] = choices.oneOf<readonly [string, string]>('inner rows', [
      [10, () => ['', `${rows()} ${where()}`]],
      [depth, () => ['', `${rows(100)} ${where()} AND ${this.#predicate([table], 0)}`]],
      [depth, () => ['', this.#join(table, this.#context.newName('j'), outer)]],
      [depth, named],
    ]);
    return { table, select: (list: string) => `${before}SELECT ${list} FROM ${from}` };
  }

  #predicate(outer: readonly string[], depth: number): string {
    const { choices } = this.#context;
    const { table, select } = this.#subquery(outer, depth);
    const not = choices.pick(['', 'NOT ']);
    const compared = (operator: string): string => {
      const column = choices.pick(COMPARED);
      return `${choices.pick(outer)}.${column} ${operator} (${select(`${table}.${column}`)})`;
    };
    return choices.oneOf('correlated predicate', [
      [5, () => `(${not}EXISTS (${select('1')}))`],
      [2, () => `(${compared(`${not}IN`)})`],
      [2, () => `(${compared(`${choices.pick(OPERATORS)} ${choices.pick(['ANY', 'ALL'])}`)})`],
      [1, () => `((${select('count(*)')}) ${choices.pick(['= 0', '> 2'])})`],
    ]);
  }

  #value(outer: readonly string[], depth: number): Term {
    const { choices } = this.#context;
    const aggregate = (): Term => {
      const { table, select } = this.#subquery(outer, depth);
      const { sql, type } = new Aggregates(this.#context, scopeOf(table)).aggregate();
      // Only an aggregate of the inner columns belongs to the sub-query.
      const isOwn = sql.includes(`${table}.`) && isScalar(type);
      return isOwn
        ? { sql: `(${select(sql)})`, type }
        : { sql: `(${select('count(*)')})`, type: 'int' };
    };
    const latest = (): Term => {
      const { table, select } = this.#subquery(outer, 0);
      const { sql, type } = new Expressions(this.#context, scopeOf(table, ...outer)).any();
      return { sql: `(${select(sql)} ORDER BY ${table}.time DESC LIMIT 1)`, type };
    };
    return choices.oneOf<Term>('correlated value', [
      [3, () => ({ sql: this.#predicate(outer, depth), type: 'boolean' })],
      [2, aggregate],
      [1, latest],
    ]);
  }
}

export function correlatedQuery(context: Context) {
  return new Correlations(context).query();
}
