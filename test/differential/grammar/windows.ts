/** Generates calls of window functions whose results do not depend on the order of tied rows. */
import type { Context, Scope, Term, Type } from './context.ts';
import { Expressions } from './expressions.ts';
import { sampledTable, TABLE } from './table.ts';

const BOUNDS = [
  'UNBOUNDED PRECEDING',
  '$ PRECEDING',
  'CURRENT ROW',
  '$ FOLLOWING',
  'UNBOUNDED FOLLOWING',
];

/** The scope needs a unique time, which makes the order of each partition total. */
export class Windows {
  readonly #context: Context;
  readonly #scope: Scope;
  readonly #values: Expressions;

  constructor(context: Context, scope: Scope) {
    this.#context = context;
    this.#scope = scope;
    this.#values = new Expressions(context, scope);
  }

  /** Returns a call, mostly one of those that time series have. */
  common(): Term {
    const { choices, isPlain } = this.#context;
    const number = choices.pick(['int', 'double'] as const);
    const lag = () => this.#overTime(`lag(${this.#values.column(number)})`, number);
    return choices.oneOf('window', [
      [isPlain ? 100 : 12, lag],
      [9, () => this.any()],
    ]);
  }

  any(): Term {
    const { choices } = this.#context;
    const ranking = () => choices.pick(['row_number()', 'rank()', 'dense_rank()', 'ntile(7)']);
    const framed = ({ sql, type }: Term) => this.#overTime(sql, type, this.#frameOf('time'));
    return choices.oneOf('any window', [
      [2, () => this.#shifted()],
      [3, () => framed(this.#edge())],
      [1, () => this.#overTime(ranking(), 'int')],
      [3, () => framed(this.#aggregate())],
      [3, () => this.#overTies()],
      [3, () => this.#unordered()],
      [2, () => this.#difference()],
    ]);
  }

  /** The keys may repeat, and may be NULL or NaN. */
  #partition(): string {
    const { choices, isPlain } = this.#context;
    const { series } = this.#scope;
    const keys = choices.oneOf('partition', [
      [isPlain ? 20 : 2, () => series],
      [2, () => series.slice(0, choices.below(3))],
      [series.length, () => choices.list('key', 1, 2, () => choices.pick(series))],
      [1, () => [this.#values.any(0).sql]],
    ]);
    return keys.length === 0 ? '' : `PARTITION BY ${keys.join(', ')} `;
  }

  #overTime(call: string, type: Type, frame = ''): Term {
    const direction = this.#context.choices.chance(15) ? ' DESC' : '';
    const order = `ORDER BY ${this.#scope.uniqueTime}${direction}`;
    return { sql: `${call} OVER (${this.#partition()}${order}${frame})`, type };
  }

  /** Tied rows have the same frame, unless it counts rows. */
  #overTies(): Term {
    const { choices } = this.#context;
    const key = choices.pick(['int', 'double', 'time', 'string'] as const);
    const direction = choices.pick(['', ' DESC', ' NULLS FIRST', ' DESC NULLS FIRST']);
    const over = `${this.#partition()}ORDER BY ${this.#values.column(key)}${direction}`;
    if (choices.chance(15))
      return { sql: `${choices.pick(['rank', 'dense_rank'])}() OVER (${over})`, type: 'int' };
    const { sql, type } = this.#aggregate();
    return { sql: `${sql} OVER (${over}${this.#frameOf(key, ['RANGE', 'GROUPS'])})`, type };
  }

  /** Without an order, a frame has to be the whole partition, the row itself, or empty. */
  #unordered(): Term {
    const { choices } = this.#context;
    const frame = choices.pick([
      '',
      'ROWS BETWEEN CURRENT ROW AND CURRENT ROW',
      'ROWS BETWEEN CURRENT ROW AND CURRENT ROW',
      'ROWS BETWEEN 0 PRECEDING AND 0 FOLLOWING',
      'ROWS BETWEEN 1 PRECEDING AND 3 PRECEDING',
      'ROWS BETWEEN UNBOUNDED PRECEDING AND UNBOUNDED FOLLOWING',
      'RANGE BETWEEN CURRENT ROW AND CURRENT ROW',
    ]);
    const isWhole = /^$|UNBOUNDED|RANGE/.test(frame);
    const { sql, type } = !isWhole && choices.chance(60) ? this.#edge() : this.#aggregate();
    return { sql: `${sql} OVER (${choices.chance(50) ? this.#partition() : ''}${frame})`, type };
  }

  /** Calls that differ only in their partitions, which the engine must not take for the same. */
  #difference(): Term {
    const { choices } = this.#context;
    const { sql, type } = this.#aggregate();
    const { series } = this.#scope;
    const over = () => `OVER (PARTITION BY ${choices.pick(series)}, ${choices.pick(series)})`;
    return series.length === 0
      ? this.#unordered()
      : { sql: `(${sql} ${over()} - ${sql} ${over()})`, type };
  }

  /** Returns any frame for a sort key of this type. It may end before it starts. */
  #frameOf(key: Type, units = ['ROWS', 'ROWS', 'RANGE', 'GROUPS']): string {
    const { choices, options } = this.#context;
    return choices.rule('frame', () => {
      if (!choices.chance(90)) return '';
      const unit = key === 'string' ? 'GROUPS' : choices.pick(units);
      const offset = (): string => {
        const count = choices.pick([1, 3, 0, 2, 20]);
        if (unit !== 'RANGE' || key === 'int') return `${count}`;
        if (key === 'double') return `${count / 4}e0`;
        return this.#context.interval((count * options.dataset.spanMs) / 50);
      };
      const start = choices.below(4);
      const first = BOUNDS[start]!.replace('$', offset);
      if (start < 3 && choices.chance(10)) return ` ${unit} ${first}`;
      const last = choices.pick(BOUNDS.slice(Math.max(1, start))).replace('$', offset);
      return ` ${unit} BETWEEN ${first} AND ${last}`;
    });
  }

  #shifted(): Term {
    const { choices } = this.#context;
    const { sql, type } = this.#values.any(0);
    const offset = choices.pick(['', ', 2', ', 0', `, 1, ${sql}`]);
    const nulls = choices.chance(20) && offset !== ', 0' ? ' IGNORE NULLS' : '';
    return this.#overTime(`${choices.pick(['lag', 'lead'])}(${sql}${offset})${nulls}`, type);
  }

  #edge(): Term {
    const { choices } = this.#context;
    const { sql, type } = this.#values.any(0);
    const call = choices.pick([
      `first_value(${sql})`,
      `last_value(${sql})`,
      `nth_value(${sql}, 2)`,
    ]);
    return { sql: choices.chance(20) ? `${call} IGNORE NULLS` : call, type };
  }

  #aggregate(): Term {
    const { choices } = this.#context;
    const type = choices.pick(['int', 'double'] as const);
    return choices.oneOf<Term>('window aggregate', [
      [
        3,
        () => ({ sql: `${choices.pick(['sum', 'min', 'max'])}(${this.#values.of(type)})`, type }),
      ],
      [2, () => ({ sql: 'count(*)', type: 'int' })],
      [1, () => ({ sql: `count(${this.#values.any(0).sql})`, type: 'int' })],
      [1, () => ({ sql: `avg(${this.#values.of(type)})`, type: 'real' })],
      [
        this.#context.ownWeight(1),
        () => ({ sql: `max(${this.#values.column('real')})`, type: 'real' }),
      ],
    ]);
  }
}

/** Returns the results of several calls for each row, which the engine may compute together. */
export function windowQuery(context: Context) {
  const windows = new Windows(context, TABLE);
  const calls = context.choices.list('window item', 1, 3, () => windows.any());
  const terms: readonly Term[] = [{ sql: 'time', type: 'time' }, ...calls];
  const columns = terms.map(({ type }) => ({ sql: context.newName('c'), type }));
  const list = terms.map(({ sql }, at) => `${sql} AS ${columns[at]!.sql}`).join(', ');
  const sql = `SELECT ${list} FROM ${sampledTable(context, 5)}`;
  return { sql, columns, series: [], uniqueTime: columns[0]!.sql };
}
