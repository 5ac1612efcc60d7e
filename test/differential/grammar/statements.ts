/**
 * Generates SELECT statements over one table. Each has exactly one right result: a LIMIT comes with
 * a total order, and approximate values are only returned, never compared or sorted by.
 */

import type { Random } from '../../fuzz/random.ts';
import { Choices, type ChoiceTree } from '../choices.ts';
import type { Comparison } from '../results.ts';
import { Aggregates } from './aggregates.ts';
import {
  Context,
  isScalar,
  type RenderOptions,
  type ScalarType,
  type Scope,
  type Term,
} from './context.ts';
import { correlatedQuery } from './correlated.ts';
import { excludedRowsQuery } from './excluded-rows.ts';
import { Expressions } from './expressions.ts';
import { rangeJoinQuery, unusedJoinQuery } from './joins.ts';
import { lastRowsQuery } from './last-rows.ts';
import { TABLE, TABLE_COLUMNS } from './table.ts';
import { asofSource, filledQuery, interpolatedQuery } from './time-series.ts';
import { Windows, windowQuery } from './windows.ts';

export interface Statement extends Comparison {
  readonly sql: string;
  readonly readsClock: boolean;
}

/** With `random` a new statement is generated into the tree; otherwise the tree is replayed. */
export function statementOf(tree: ChoiceTree, options: RenderOptions, random?: Random): Statement {
  const context = new Context(new Choices(tree, random), options);
  const {
    sql,
    columns,
    isOrdered = false,
  } = new Statements(context).query(context.isPlain ? 1 : 2);
  const approximate = columns.map(({ type }) => type === 'approximate');
  return { sql, isOrdered, approximate, readsClock: context.readsClock };
}

/** A query, and the scope of its result when it is a subquery. */
interface Query extends Scope {
  readonly sql: string;
  readonly isOrdered?: boolean;
}

/** The operand of a FROM clause. */
interface Source extends Scope {
  readonly from: string;
  /** A predicate on a column that the source has computed, which few random ones would test. */
  readonly ownPredicate?: (() => string) | undefined;
}

class Statements {
  readonly #context: Context;
  readonly #choices: Choices;
  readonly #table: Source;

  constructor(context: Context) {
    this.#context = context;
    this.#choices = context.choices;
    this.#table = { ...TABLE, from: context.options.table };
  }

  query(depth: number): Query {
    const nested = depth > 0 ? 1 : 0;
    return this.#choices.oneOf('query', [
      [14, () => this.#totals(this.#source(depth))],
      [24, () => this.#grouped(this.#source(depth))],
      [2, () => this.#newestBins(this.#source(depth))],
      [2, () => this.#newestCounts()],
      [8, () => this.#rows(this.#source(depth))],
      [2, () => this.#extremeRows()],
      [3 * nested, () => this.#semiJoinedGroups()],
      [6, () => lastRowsQuery(this.#context, TABLE, this.#where(this.#table, 50, 0))],
      [
        this.#context.ownWeight(3),
        () => filledQuery(this.#context, this.#where(this.#table, 50, 0)),
      ],
      [
        this.#context.ownWeight(this.#context.sqlWeight(depth > 1 ? 3 : 0)),
        () => interpolatedQuery(this.#context, this.#where(this.#table, 30, 0)),
      ],
      [2, () => this.#distinct(this.#source(depth))],
      [this.#context.sqlWeight(4 * nested), () => this.#setOperation(depth - 1)],
      [this.#context.sqlWeight(3 * nested), () => this.#withClause(depth - 1)],
      [1, () => this.#constants()],
      [this.#context.sqlWeight(12), () => windowQuery(this.#context)],
      [this.#context.ownWeight(this.#context.sqlWeight(16)), () => correlatedQuery(this.#context)],
      [this.#context.sqlWeight(depth > 1 ? 8 : 0), () => rangeJoinQuery(this.#context)],
      [this.#context.sqlWeight(4 * nested), () => unusedJoinQuery(this.#context)],
      // Trino computes some expressions for rows that it excludes later.
      [this.#context.ownWeight(5 * nested), () => excludedRowsQuery(this.#context)],
    ]);
  }

  // --- sources ---

  #source(depth: number): Source {
    const nested = depth > 0 ? 1 : 0;
    return this.#choices.oneOf('source', [
      [15, () => this.#table],
      [5 * nested, () => this.#withNamedPredicate(this.#source(depth - 1))],
      [8 * nested, () => this.#withWindow(this.#source(depth - 1))],
      [2 * nested, () => this.#withComputedColumn(this.#source(depth - 1))],
      [this.#context.sqlWeight(6 * nested), () => this.#subquery(this.query(depth - 1))],
      [this.#context.sqlWeight(5 * nested), () => this.#join(depth - 1)],
      [
        this.#context.ownWeight(this.#context.sqlWeight(4 * nested)),
        () => asofSource(this.#context, this.#where(this.#table, 50, 0)),
      ],
    ]);
  }

  #subquery(query: Query): Source {
    return { ...query, from: `(${query.sql}) ${this.#context.newName('t')}` };
  }

  /** Returns the source's rows with one more column, and lets `test` make predicates on it. */
  #extended(source: Source, { sql, type }: Term, test: (name: string) => string): Source {
    const name = this.#context.newName('x');
    // The columns of a join are qualified, and `*` would repeat their names.
    if (source.columns.some((column) => column.sql.includes('.'))) return source;
    const select = `SELECT *, ${sql} AS ${name} FROM ${source.from}${this.#where(source, 30)}`;
    return {
      ...source,
      from: `(${select}) ${this.#context.newName('t')}`,
      columns: [...source.columns, { sql: name, type }],
      ownPredicate: () => test(name),
    };
  }

  #semiJoined(): Source {
    const ownPredicate = (): string => {
      const column = this.#choices.pick(['s', 's', 'host', 'region']);
      const inner = this.#choices.pick([column, column, column, 's', 'host']);
      return `${column} IN (SELECT ${inner} FROM ${this.#table.from}${this.#where(this.#table, 90, 0)})`;
    };
    return { ...this.#table, ownPredicate };
  }

  #withNamedPredicate(source: Source): Source {
    const sql = new Expressions(this.#context, source).predicate(this.#choices.below(2));
    return this.#extended(source, { sql, type: 'boolean' }, (name) =>
      this.#choices.pick([name, name, `${name} = true`, `NOT ${name}`, `${name} IS NOT NULL`]),
    );
  }

  #withComputedColumn(source: Source): Source {
    const term = new Expressions(this.#context, source).any(2);
    return this.#extended(source, term, (name) => this.#testOf(source, { ...term, sql: name }));
  }

  #withWindow(source: Source): Source {
    if (source.uniqueTime === undefined) return source;
    const term = new Windows(this.#context, source).common();
    return this.#extended(source, term, (name) => this.#testOf(source, { ...term, sql: name }));
  }

  #testOf(scope: Scope, { sql, type }: Term): string {
    const values = new Expressions(this.#context, scope);
    const operator = this.#choices.pick(['>', '<', '=', '<>']);
    return this.#choices.oneOf('test', [
      [2, () => `${sql} ${operator} ${values.column(type as ScalarType)}`],
      [2, () => `${sql} ${operator} ${this.#context.constant(type as ScalarType)}`],
      [1, () => `${sql} IS NULL`],
      [3, () => `${sql} IS NOT NULL AND ${values.predicate(0)}`],
    ]);
  }

  /** Joins the table with itself by its unique time, or with its groups by a dimension. */
  #join(depth: number): Source {
    const [left, right] = [this.#context.newName('l'), this.#context.newName('r')];
    const key = this.#choices.pick(['time', 'host', 'region', 'measure_name']);
    const value = this.#choices.rule('joined value', () =>
      key === 'time'
        ? new Expressions(this.#context, TABLE).any()
        : new Aggregates(this.#context, TABLE).aggregate(),
    );
    const grouping = key === 'time' ? '' : ` GROUP BY ${key}`;
    const rows = `${this.#table.from}${this.#where(this.#table, 50, depth)}${grouping}`;
    const scope: Scope = {
      columns: [
        ...TABLE_COLUMNS.map(({ sql, type }) => ({ sql: `${left}.${sql}`, type })),
        { sql: `${right}.${key}`, type: key === 'time' ? 'time' : 'string' },
        { sql: `${right}.v`, type: value.type },
      ],
      series: [
        ...TABLE.series.map((name) => `${left}.${name}`),
        ...(key === 'time' ? [] : [`${right}.${key}`]),
      ],
    };
    const type = this.#choices.pick(['JOIN', 'LEFT JOIN', 'RIGHT JOIN', 'FULL JOIN']);
    const more = this.#choices.chance(40)
      ? ` AND ${new Expressions(this.#context, scope).predicate(0)}`
      : '';
    const joined = `(SELECT ${key}, ${value.sql} AS v FROM ${rows}) ${right}`;
    return {
      ...scope,
      from: `${this.#table.from} ${left} ${type} ${joined} ON ${left}.${key} = ${right}.${key}${more}`,
      uniqueTime: type === 'JOIN' || type === 'LEFT JOIN' ? `${left}.time` : undefined,
    };
  }

  // --- clauses ---

  #where(source: Source, percent: number, depth = 1): string {
    return this.#choices.rule('where', () => {
      const subquery =
        depth > 0 && !this.#context.isPlain ? () => this.#subqueryPredicate(source) : undefined;
      const values = new Expressions(this.#context, source, subquery);
      const { ownPredicate } = source;
      const own =
        ownPredicate && this.#choices.below(5) < 4 ? [this.#choices.rule('own', ownPredicate)] : [];
      const isWanted = this.#choices.chance(own.length > 0 ? percent / 3 : percent);
      const others = isWanted
        ? this.#choices.list('conjunct', 1, 2, () =>
            values.predicate(this.#choices.pick([0, 1, 1, 2])),
          )
        : [];
      const hasSubquery = subquery !== undefined && this.#choices.chance(20);
      const all = [...own, ...others, ...(hasSubquery ? [subquery()] : [])];
      return all.length === 0 ? '' : ` WHERE ${all.join(' AND ')}`;
    });
  }

  #subqueryPredicate(outer: Scope): string {
    const choices = this.#choices;
    const type = choices.pick(['real', 'int', 'real', 'real', 'double', 'string', 'time'] as const);
    // In Trino, NaN is IN a subquery that returns NaN, although it equals nothing.
    const isPortable = type === 'real' && this.#context.options.isPortable;
    const value = new Expressions(this.#context, outer).of(isPortable ? 'double' : type);
    const inner = () => {
      // A subquery whose only values are NaN, or NULL, is a special case for IN.
      if (type === 'real' && choices.chance(60)) return 'nan()';
      return new Expressions(this.#context, TABLE).of(type);
    };
    const rows = () => `${this.#table.from}${this.#where(this.#table, 70, 0)}`;
    const not = () => choices.pick(['', 'NOT ']);
    const quantified = () => choices.pick(['> ALL', '<= ANY', '= ANY', '<> ALL', '= ALL']);
    const [dimension] = outer.series.filter((name) => name.includes('.'));
    // Trino turns comparisons with ALL and ANY into extremes, which skip NaN.
    const ofExtremes = type === 'real' ? this.#context.ownWeight(1) : 1;
    return choices.oneOf('subquery predicate', [
      [5, () => `(${value} ${not()}IN (SELECT ${inner()} FROM ${rows()}))`],
      [ofExtremes, () => `(${value} ${quantified()} (SELECT ${inner()} FROM ${rows()}))`],
      [
        ofExtremes,
        () => `(${value} >= (SELECT ${choices.pick(['max', 'min'])}(${inner()}) FROM ${rows()}))`,
      ],
      [1, () => `(${not()}EXISTS (SELECT 1 FROM ${rows()}))`],
      [
        dimension ? 5 : 0,
        () =>
          `(${not()}EXISTS (SELECT 1 FROM (SELECT host FROM ${rows()}) WHERE host = ${dimension}))`,
      ],
    ]);
  }

  /** Names the terms, and returns the select list and the scope of its result. */
  #selectList(terms: readonly Term[], scope: Scope) {
    const columns = terms.map(({ type }) => ({ sql: this.#context.newName('c'), type }));
    const nameOf = (sql: string | undefined) =>
      columns[terms.findIndex((term) => term.sql === sql)]?.sql;
    return {
      list: terms.map(({ sql }, at) => `${sql} AS ${columns[at]?.sql}`).join(', '),
      columns,
      series: scope.series.flatMap((name) => nameOf(name) ?? []),
      uniqueTime: nameOf(scope.uniqueTime),
    };
  }

  /** Sorts by all columns that can be compared, which have to identify the rows, and limits them. */
  #ordered(query: Query, first?: string): Query {
    const choices = this.#choices;
    const names = query.columns.filter(({ type }) => isScalar(type)).map(({ sql }) => sql);
    if (names.length === 0) return query;
    const direction = () =>
      choices.pick(['', ' DESC', ' DESC', ' NULLS FIRST', ' DESC NULLS FIRST']);
    const leading = first ?? choices.pick(names);
    const keys = [leading, ...names.filter((name) => name !== leading)].map(
      (name) => name + direction(),
    );
    const offset = choices.chance(20) ? ` OFFSET ${choices.pick([1, 7])}` : '';
    const limit = choices.pick([3, 1, 2, 10, 100, 3, 1, 2, 10, 100, 0]);
    return {
      ...query,
      sql: `${query.sql} ORDER BY ${keys.join(', ')}${offset} LIMIT ${limit}`,
      isOrdered: true,
    };
  }

  // --- queries ---

  /** Aggregates without groups, mostly those that need no rows of objects. */
  #totals(source: Source): Query {
    const aggregates = new Aggregates(this.#context, source);
    const terms = this.#choices.list('total', 1, 3, () => aggregates.ofIndex());
    const groupBy = this.#choices.chance(20) ? this.#emptySets() : '';
    const { list, columns } = this.#selectList(terms, source);
    return {
      sql: `SELECT ${list} FROM ${source.from}${this.#where(source, 60)}${groupBy}`,
      columns,
      series: [],
    };
  }

  #key(scope: Scope): Term {
    const values = new Expressions(this.#context, scope);
    const ofSeries = (): Term => ({ sql: this.#choices.pick(scope.series), type: 'string' });
    return this.#choices.oneOf<Term>('key', [
      [scope.series.length > 0 ? 8 : 0, ofSeries],
      [5, () => ({ sql: values.bin(), type: 'time' })],
      [3, () => values.calendar()],
      [this.#context.options.isPortable ? 0 : 1, () => values.zonedStart()],
      [4, () => values.any()],
    ]);
  }

  #grouped(source: Source): Query {
    const choices = this.#choices;
    const drawn = choices.list('group key', 0, 3, () => this.#key(source));
    const keys = drawn.filter((key, at) => drawn.findIndex(({ sql }) => sql === key.sql) === at);
    if (keys.length > 0 && choices.chance(25)) return this.#groupingSets(source, drawn);
    const terms = this.#aggregateList(source);
    const { list, columns, series } = this.#selectList([...keys, ...terms], source);
    const byAlias = choices.chance(30) && !this.#context.options.isPortable;
    const named = ` GROUP BY ${keys.map((_, at) => (byAlias ? columns[at]?.sql : at + 1)).join(', ')}`;
    const groupBy = keys.length > 0 ? named : choices.chance(10) ? this.#emptySets() : '';
    const sql = `SELECT ${list} FROM ${source.from}${this.#where(source, 60)}${groupBy}${this.#having(source)}`;
    const query = { sql, columns, series };
    return choices.chance(30) ? this.#ordered(query) : query;
  }

  #aggregateList(source: Source): readonly Term[] {
    const aggregates = new Aggregates(this.#context, source);
    return this.#choices.list('aggregate item', 1, 2, () => {
      const term = aggregates.aggregate();
      if (!(term.type === 'double' || term.type === 'real') || !this.#choices.chance(15))
        return term;
      const wrapped = [
        `round(${term.sql}, 1)`,
        `${term.sql} * 100 / count(*)`,
        `abs(${term.sql} - 3)`,
      ];
      return { sql: this.#choices.pick(wrapped), type: 'real' };
    });
  }

  #having(source: Source): string {
    if (!this.#choices.chance(10)) return '';
    const term = new Aggregates(this.#context, source).aggregate();
    const { sql, type } = isScalar(term.type) ? term : { sql: 'count(*)', type: 'int' };
    return ` HAVING ${sql} > ${this.#context.constant(type as ScalarType)}`;
  }

  /** Returns a GROUP BY without keys, which yields one row for each of its sets. */
  #emptySets(): string {
    return ` GROUP BY GROUPING SETS (${this.#choices.pick(['(), ()', '()', '(), (), ()'])})`;
  }

  /**
   * Grouping sets consist of columns, so a subquery computes the keys that are expressions. It also
   * gives a second name to a column that is a key twice.
   */
  #groupingSets(source: Source, terms: readonly Term[]): Query {
    const choices = this.#choices;
    if (source.columns.some(({ sql }) => sql.includes('.'))) return this.#totals(source);
    const isColumn = ({ sql }: Term, at: number) =>
      source.columns.some((column) => column.sql === sql) &&
      terms.findIndex((term) => term.sql === sql) === at;
    const keys = terms.map((term, at) =>
      isColumn(term, at) ? term : { ...term, sql: this.#context.newName('k') },
    );
    const computed = terms.flatMap((term, at) =>
      isColumn(term, at) ? [] : `, ${term.sql} AS ${keys[at]?.sql}`,
    );
    const from =
      computed.length === 0 ? source.from : `(SELECT *${computed.join('')} FROM ${source.from})`;
    const scope = { ...source, from, columns: [...source.columns, ...keys, ...keys] };
    const names = keys.map(({ sql }) => sql);
    const all = names.join(', ');
    const subset = () => `(${names.filter(() => choices.chance(50)).join(', ')})`;
    const groupBy = choices.oneOf('grouping sets', [
      [3, () => `ROLLUP (${all})`],
      [2, () => `CUBE (${all})`],
      [3, () => `GROUPING SETS ((${all}), ${choices.list('set', 1, 2, subset).join(', ')})`],
      [1, () => `GROUPING SETS (${names.map((name) => `(${name})`).join(', ')})`],
      [2, () => `${choices.pick(['', 'DISTINCT '])}${names[0]}, ROLLUP (${all})`],
    ]);
    const marker: Term[] = choices.chance(50) ? [{ sql: `grouping(${all})`, type: 'int' }] : [];
    const { list, columns, series } = this.#selectList(
      [...keys, ...marker, ...this.#aggregateList(scope)],
      scope,
    );
    const ofKeys = { columns: keys, series: source.series.filter((name) => names.includes(name)) };
    const having = choices.chance(30)
      ? ` HAVING ${new Expressions(this.#context, ofKeys).predicate(0)}`
      : '';
    const sql = `SELECT ${list} FROM ${from}${this.#where(scope, 50)} GROUP BY ${groupBy}${having}`;
    return { sql, columns, series };
  }

  /** The newest or oldest bins of time, as a dashboard asks for them. */
  #newestBins(source: Source): Query {
    const { spanMs } = this.#context.options.dataset;
    const time = source.uniqueTime ?? new Expressions(this.#context, source).column('time');
    const bin: Term = {
      sql: this.#context.bin(time, spanMs / this.#choices.pick([5, 20])),
      type: 'time',
    };
    const keys = [bin, ...this.#choices.list('group key', 0, 1, () => this.#key(source))];
    const { list, columns, series } = this.#selectList(
      [...keys, ...this.#aggregateList(source)],
      source,
    );
    const groupBy = keys.map((_, at) => at + 1).join(', ');
    const sql = `SELECT ${list} FROM ${source.from}${this.#where(source, 60)} GROUP BY ${groupBy}`;
    return this.#ordered({ sql, columns, series }, columns[0]?.sql);
  }

  /** The plainest form of the newest bins. Few of the others can leave any rows unread. */
  #newestCounts(): Query {
    const { spanMs } = this.#context.options.dataset;
    const bin: Term = { sql: this.#context.bin('time', spanMs / 20), type: 'time' };
    const { list, ...scope } = this.#selectList([bin, { sql: 'count(*)', type: 'int' }], TABLE);
    const sql = `SELECT ${list} FROM ${this.#table.from} GROUP BY 1`;
    return this.#ordered({ ...scope, sql }, scope.columns[0]?.sql);
  }

  /** Few groupings above a random semi-join fit a kernel, so some have the plainest form. */
  #semiJoinedGroups(): Query {
    if (!this.#choices.chance(40)) return this.#grouped(this.#semiJoined());
    const key: Term = { sql: this.#choices.pick(TABLE.series), type: 'string' };
    const { list, ...scope } = this.#selectList([key, { sql: 'count(*)', type: 'int' }], TABLE);
    const { from } = this.#table;
    const strings = `SELECT s FROM ${from} WHERE lot < ${this.#context.varying([3, 8, 1])}`;
    return { ...scope, sql: `SELECT ${list} FROM ${from} WHERE s IN (${strings}) GROUP BY 1` };
  }

  #rows(source: Source): Query {
    const values = new Expressions(this.#context, source);
    const time: Term[] = source.uniqueTime ? [{ sql: source.uniqueTime, type: 'time' }] : [];
    const isPlain = !this.#choices.chance(40);
    const terms = this.#choices.list('item', 1, 3, () =>
      isPlain ? this.#choices.pick(source.columns) : values.any(2),
    );
    const { list, ...scope } = this.#selectList([...time, ...terms], source);
    const query = { ...scope, sql: `SELECT ${list} FROM ${source.from}${this.#where(source, 85)}` };
    const isTotal = time.length > 0 || terms.every(({ type }) => isScalar(type));
    if (!isTotal || !this.#choices.chance(75)) return query;
    return this.#ordered(query, this.#choices.chance(25) ? undefined : scope.uniqueTime);
  }

  /** The rows with the highest or lowest values of a measure, with their strings. */
  #extremeRows(): Query {
    const key = this.#choices.pick(['d', 'n', 'e', 'counter']);
    const terms = TABLE_COLUMNS.filter(({ sql }) => [key, 'time', 's'].includes(sql));
    const { list, ...scope } = this.#selectList(terms, TABLE);
    const sql = `SELECT ${list} FROM ${this.#table.from}${this.#where(this.#table, 25, 0)}`;
    const first = scope.columns[terms.findIndex((term) => term.sql === key)];
    return this.#ordered({ ...scope, sql }, first?.sql);
  }

  #distinct(source: Source): Query {
    const terms = this.#choices.list('group key', 1, 2, () => this.#key(source));
    const { list, columns, series } = this.#selectList(terms, source);
    const query = {
      sql: `SELECT DISTINCT ${list} FROM ${source.from}${this.#where(source, 60)}`,
      columns,
      series,
    };
    return this.#choices.chance(30) ? this.#ordered(query) : query;
  }

  #setOperation(depth: number): Query {
    const choices = this.#choices;
    const types = choices.list('type', 1, 2, () =>
      choices.pick(['string', 'int', 'time', 'double', 'real'] as const),
    );
    const columns = types.map((type) => ({ sql: this.#context.newName('c'), type }));
    const branch = () =>
      choices.rule('branch', () => {
        const source = this.#source(depth);
        const values = new Expressions(this.#context, source);
        const list = types
          .map((type, at) => `${values.of(type)} AS ${columns[at]?.sql}`)
          .join(', ');
        return `SELECT ${choices.pick(['', 'DISTINCT '])}${list} FROM ${source.from}${this.#where(source, 80)}`;
      });
    const operator = choices.pick(['UNION', 'UNION ALL', 'INTERSECT', 'EXCEPT']);
    return { sql: `${branch()} ${operator} ${branch()}`, columns, series: [] };
  }

  /** A named query that is read twice, with different predicates. */
  #withClause(depth: number): Query {
    const name = this.#context.newName('w');
    const body = this.#choices.chance(50)
      ? this.query(depth)
      : { ...TABLE, sql: `SELECT * FROM ${this.#table.from}` };
    const source = { ...body, from: name };
    const aggregate = this.#choices.rule('item', () =>
      new Aggregates(this.#context, source).aggregate(),
    );
    const [key, value] = [this.#context.newName('c'), this.#context.newName('c')];
    const branch = (number: number) =>
      `SELECT ${number} AS ${key}, ${aggregate.sql} AS ${value} FROM ${name}${this.#where(source, 90)}`;
    return {
      sql: `WITH ${name} AS (${body.sql}) ${branch(1)} UNION ALL ${branch(2)}`,
      columns: [
        { sql: key, type: 'int' },
        { sql: value, type: aggregate.type },
      ],
      series: [],
    };
  }

  #constants(): Query {
    const empty = { columns: [], series: [] };
    const terms = this.#choices.list('item', 1, 2, (): Term => {
      const type = this.#choices.pick(['int', 'string', 'huge', 'boolean'] as const);
      return { sql: this.#context.constant(type), type };
    });
    const { list, columns } = this.#selectList(terms, empty);
    return { sql: `SELECT ${list}`, columns, series: [] };
  }
}
