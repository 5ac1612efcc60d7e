/**
 * Generates calls of aggregates whose results do not depend on the order in which rows are read.
 */
import type { Context, ScalarType, Scope, Term, Type } from './context.ts';
import { Expressions } from './expressions.ts';

/** A call without its FILTER and OVER clauses, and the expression that is wrapped around it. */
interface Call {
  readonly name: string;
  readonly args: string;
  readonly type: Type;
  readonly wrap?: (call: string) => string;
  /** Whether DISTINCT is not allowed, or would leave the result open. */
  readonly rejectsDistinct?: true;
}

const MOMENTS = ['stddev', 'stddev_samp', 'stddev_pop', 'variance', 'var_samp', 'var_pop'];
const PAIR_STATISTICS = ['corr', 'covar_samp', 'covar_pop', 'regr_slope', 'regr_intercept'];

export class Aggregates {
  readonly #context: Context;
  readonly #scope: Scope;
  readonly #values: Expressions;

  constructor(context: Context, scope: Scope) {
    this.#context = context;
    this.#scope = scope;
    this.#values = new Expressions(context, scope);
  }

  /** Returns an aggregate of the kind that the tile index can answer. */
  ofIndex(): Term {
    const time = this.#scope.uniqueTime;
    const name = this.#context.choices.pick(['count', 'count', 'min', 'max']);
    if (name === 'count' || time === undefined) return { sql: 'count(*)', type: 'int' };
    return { sql: `${name}(${time})`, type: 'time' };
  }

  aggregate(): Term {
    const { choices } = this.#context;
    const call = choices.oneOf<Call>('aggregate', [
      [6, () => this.#common()],
      [4, () => this.#statistic()],
      [3, () => this.#rare()],
    ]);
    const distinct = choices.chance(10) && !call.rejectsDistinct ? 'DISTINCT ' : '';
    const filter = choices.chance(25) ? ` FILTER (WHERE ${this.#values.predicate(0)})` : '';
    const sql = `${call.name}(${distinct}${call.args})${filter}`;
    return { sql: call.wrap?.(sql) ?? sql, type: call.type };
  }

  #common(): Call {
    const { choices } = this.#context;
    const number = choices.pick(['double', 'int'] as const);
    const extreme = (): Call => {
      const { sql, type } = this.#ordered();
      return { name: choices.pick(['min', 'max']), args: sql, type };
    };
    const byTime = (): Call => {
      const { sql, type } = this.#values.any();
      const args = `${sql}, ${this.#scope.uniqueTime}`;
      return { name: choices.pick(['max_by', 'min_by']), args, type };
    };
    return choices.oneOf<Call>('common aggregate', [
      [3, () => ({ name: 'count', args: '*', type: 'int', rejectsDistinct: true })],
      [3, () => ({ name: 'count', args: this.#values.any().sql, type: 'int' })],
      [1, () => ({ name: 'count_if', args: this.#values.predicate(), type: 'int' })],
      [4, () => ({ name: 'sum', args: this.#values.of(number), type: number })],
      [3, () => ({ name: 'avg', args: this.#values.of(number), type: 'real' })],
      [5, extreme],
      [this.#scope.uniqueTime ? 3 : 0, byTime],
    ]);
  }

  #statistic(): Call {
    const { choices } = this.#context;
    const number = () => {
      const value = this.#values.of(choices.pick(['double', 'int']));
      // Trino would compute some statistics of bigints in single precision.
      return this.#context.isTrino ? `CAST(${value} AS double)` : value;
    };
    const own = (weight: number) => this.#context.ownWeight(weight);
    const percentile = (): Call => {
      // Percentiles are exact for up to 1,024 different values, which no column exceeds.
      const type = choices.pick(['double', 'int'] as const);
      const isBounded = this.#scope.series.length === 3 && this.#scope.uniqueTime === 'time';
      const value = isBounded ? this.#values.column(type) : `(${this.#values.column('int')} % 100)`;
      const ranks = choices.pick(['0.5', '0', '1', '0.99', 'ARRAY[0.25, 0.75]', '2, 0.5']);
      const result = isBounded ? type : 'int';
      return {
        name: 'approx_percentile',
        args: `${value}, ${ranks}`,
        type: ranks.startsWith('ARRAY') ? 'opaque' : result,
      };
    };
    const distinct = (): Call => {
      const args = `${this.#values.any().sql}${choices.pick(['', '', ', 0.1', ', 0.01'])}`;
      return { name: 'approx_distinct', args, type: 'int' };
    };
    return choices.oneOf<Call>('statistic', [
      [3, () => ({ name: choices.pick(MOMENTS), args: number(), type: 'approximate' })],
      [
        5,
        () => ({
          name: choices.pick(PAIR_STATISTICS),
          args: `${number()}, ${number()}`,
          type: 'approximate',
        }),
      ],
      [
        2,
        () => ({
          name: choices.pick(['sum', 'avg']),
          args: this.#values.of('real'),
          type: 'approximate',
        }),
      ],
      [
        own(1),
        () => ({ name: choices.pick(MOMENTS), args: this.#values.of('real'), type: 'approximate' }),
      ],
      [own(3), percentile],
      [own(3), distinct],
    ]);
  }

  #rare(): Call {
    const { choices } = this.#context;
    const { uniqueTime } = this.#scope;
    const count = () => choices.pick(['3', '1', '20']);
    const best = (): Call => ({
      name: choices.pick(['max', 'min']),
      args: `${choices.chance(50) ? this.#values.column('string') : this.#ordered().sql}, ${count()}`,
      type: 'opaque',
    });
    const bestBy = (): Call => {
      // Trino 476 returns NULL in place of other values if one of the values is NULL.
      const value = this.#context.options.isPortable ? uniqueTime : this.#values.any().sql;
      const args = `${value}, ${uniqueTime}, ${count()}`;
      return { name: choices.pick(['max_by', 'min_by']), args, type: 'opaque' };
    };
    const byItself = (): Call => {
      const { sql, type } = this.#ordered();
      return { name: choices.pick(['max_by', 'min_by']), args: `${sql}, ${sql}`, type };
    };
    const inOrder = (): Call => ({
      name: 'array_agg',
      args: `${this.#values.any().sql} ORDER BY ${uniqueTime}${choices.pick(['', ' DESC'])}`,
      type: 'opaque',
      wrap: (call) => `slice(${call}, 1, 5)`,
      rejectsDistinct: true,
    });
    const joined = (): Call => ({
      name: 'listagg',
      args: `${this.#values.of('string')}, ',' ORDER BY ${uniqueTime}`,
      type: 'opaque',
      wrap: (call) => `substr(${call}, 1, 20)`,
      rejectsDistinct: true,
    });
    const series = (): Call => {
      const args = `${uniqueTime}, ${this.#values.of(choices.pick(['double', 'int', 'string']), 0)}`;
      return { name: 'create_time_series', args, type: 'opaque', rejectsDistinct: true };
    };
    const wrapped = (
      name: string,
      args: string,
      type: Type,
      wrap: (call: string) => string,
    ): Call => ({ name, args, type, wrap });
    const anyValue = () => this.#values.any().sql;
    const key = () => this.#values.of(choices.pick(['string', 'int', 'real']));
    const entries = (call: string) => `cardinality(${call})`;
    const byTime = uniqueTime ? 1 : 0;
    return choices.oneOf<Call>('rare aggregate', [
      [6, best],
      [2 * byTime, bestBy],
      [1, byItself],
      [
        2,
        () => ({
          name: choices.pick(['bool_and', 'bool_or', 'every']),
          args: this.#values.predicate(0),
          type: 'boolean',
        }),
      ],
      [
        1,
        () => ({
          name: choices.pick(['bitwise_and_agg', 'bitwise_or_agg']),
          args: this.#values.of('big'),
          type: 'big',
        }),
      ],
      [
        2,
        () =>
          wrapped('array_agg', anyValue(), 'opaque', (call) => `slice(array_sort(${call}), 1, 5)`),
      ],
      [byTime, inOrder],
      [this.#context.ownWeight(byTime), joined],
      [this.#context.ownWeight(byTime), series],
      [
        1,
        () =>
          wrapped(
            choices.pick(['arbitrary', 'any_value']),
            anyValue(),
            'boolean',
            (call) => `(${call} IS NULL)`,
          ),
      ],
      [3, () => wrapped('histogram', key(), 'opaque', (call) => `array_sort(map_values(${call}))`)],
      [
        1,
        () =>
          wrapped(
            choices.pick(['map_agg', 'multimap_agg']),
            `${key()}, ${anyValue()}`,
            'int',
            entries,
          ),
      ],
      [
        1,
        () => ({
          name: 'geometric_mean',
          args: `abs(${this.#values.of('double')}) + 1`,
          type: 'approximate',
        }),
      ],
      [
        1,
        () => ({
          name: choices.pick(['skewness', 'kurtosis']),
          args: this.#values.column('double'),
          type: 'approximate',
        }),
      ],
    ]);
  }

  /** Returns a value to take extremes of. Timestream ranks NaN highest, whereas Trino skips it. */
  #ordered(): Term {
    const term = this.#values.any();
    if (term.type !== 'real' || !this.#context.options.isPortable) return term;
    const type: ScalarType = 'double';
    return { sql: this.#values.of(type), type };
  }
}
