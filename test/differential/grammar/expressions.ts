/** Generates scalar expressions and predicates. None of them can fail for any row. */
import { DAY_MS, HOUR_MS, MINUTE_MS } from '../dataset.ts';
import {
  type Context,
  isScalar,
  SCALAR_TYPES,
  type ScalarType,
  type Scope,
  type Term,
} from './context.ts';

const OPERATORS = ['>', '<', '>=', '<=', '<>', '>', '<', '='];

const SQL_TYPES: Record<ScalarType, string> = {
  int: 'bigint',
  big: 'bigint',
  double: 'double',
  real: 'double',
  huge: 'double',
  string: 'varchar',
  boolean: 'boolean',
  time: 'timestamp',
};

type Alternatives = readonly (readonly [number, () => string])[];

export class Expressions {
  readonly #context: Context;
  readonly #scope: Scope;
  /** Generates a predicate with a subquery; absent where SQL allows none. */
  readonly #subquery: (() => string) | undefined;

  constructor(context: Context, scope: Scope, subquery?: () => string) {
    this.#context = context;
    this.#scope = scope;
    this.#subquery = subquery;
  }

  /** Returns an expression of any type, mostly a plain column. */
  any(depth = 1): Term {
    const { choices } = this.#context;
    const columns = this.#scope.columns.filter(({ type }) => isScalar(type));
    const typed = (): Term => {
      const type = choices.pick(SCALAR_TYPES);
      return { sql: this.of(type, depth), type };
    };
    return choices.oneOf('term', [
      [columns.length > 0 ? 3 : 0, () => choices.pick(columns)],
      [2, typed],
    ]);
  }

  of(type: ScalarType, depth = 1): string {
    if (type === 'boolean') return this.predicate(depth);
    const { choices } = this.#context;
    if (depth <= 0) return choices.rule(type, () => this.column(type));
    const inner = (of: ScalarType = type) => this.of(of, depth - 1);
    const constant = () => this.#typedConstant(type);
    return choices.oneOf(type, [
      [this.#context.isPlain ? 100 : 14, () => this.column(type)],
      [1, () => `CASE WHEN ${this.predicate(depth - 1)} THEN ${inner()} END`],
      [1, () => `CASE WHEN ${this.predicate(depth - 1)} THEN ${inner()} ELSE ${inner()} END`],
      [1, () => `coalesce(${inner()}, ${constant()})`],
      [1, () => `nullif(${inner()}, ${constant()})`],
      [1, () => (choices.chance(30) ? this.#null(type) : constant())],
      ...this.#functions(type, inner),
    ]);
  }

  column(type: ScalarType): string {
    const fits = (column: Term) =>
      column.type === type || (type === 'real' && column.type === 'double');
    const columns = this.#scope.columns.filter(fits);
    return columns.length === 0
      ? this.#typedConstant(type)
      : this.#context.choices.pick(columns).sql;
  }

  bin(): string {
    const { choices, options } = this.#context;
    const { spanMs } = options.dataset;
    const ms = choices.pick([spanMs, 2 * spanMs, DAY_MS, spanMs / 5, HOUR_MS, 7 * MINUTE_MS]);
    const time = this.#mainTime();
    return choices.oneOf('bin', [
      [3, () => this.#context.bin(time, ms)],
      [this.#context.ownWeight(1), () => this.#context.shiftedBin(time, ms)],
    ]);
  }

  /** Returns a function of the time that keeps its value for a minute or longer. */
  calendar(): Term {
    const { choices, isTrino } = this.#context;
    const shift = choices.pick([0, 0, 0, HOUR_MS, 30 * MINUTE_MS]);
    const time =
      shift === 0 ? this.#mainTime() : `(${this.#mainTime()} - ${this.#context.interval(shift)})`;
    const unit = () => choices.pick(['hour', 'day', 'minute', 'week', 'month', 'year']);
    const field = () =>
      choices.pick(['hour', 'day_of_week', 'minute', 'year', 'day', 'month', 'week']);
    const format = () => choices.pick(['%H', '%Y-%m-%d', '%H:%i', '%j %p']);
    const date = `CAST(date(${time}) AS ${isTrino ? 'timestamp(9)' : 'timestamp'})`;
    const startInZone = () => {
      const start = `date_trunc('${unit()}', ${this.#zoned(this.#mainTime())})`;
      return `CAST(${start} AS ${isTrino ? 'timestamp(9)' : 'timestamp'})`;
    };
    return choices.oneOf<Term>('calendar', [
      [3, () => ({ sql: `${field()}(${time})`, type: 'int' })],
      [2, () => ({ sql: `date_trunc('${unit()}', ${time})`, type: 'time' })],
      [1, () => ({ sql: `date_format(${time}, '${format()}')`, type: 'string' })],
      [1, () => ({ sql: date, type: 'time' })],
      [1, () => ({ sql: `${field()}(${this.#zoned(this.#mainTime())})`, type: 'int' })],
      [1, () => ({ sql: startInZone(), type: 'time' })],
    ]);
  }

  predicate(depth = 1): string {
    const { choices } = this.#context;
    const inner = () => this.predicate(depth - 1);
    const nested = depth > 0 ? 1 : 0;
    const hasFlags = this.#scope.columns.some(({ type }) => type === 'boolean');
    return choices.oneOf('predicate', [
      [this.#context.isPlain ? 20 : 7, () => this.#timeComparison()],
      [this.#scope.series.length > 0 ? 6 : 0, () => this.#seriesPredicate()],
      [7, () => this.#comparison(depth)],
      [hasFlags ? 2 : 0, () => this.column('boolean')],
      [2, () => `(${this.any(depth - 1).sql} IS ${choices.pick(['NULL', 'NOT NULL'])})`],
      [1, () => this.#calendarComparison()],
      [2 * nested, () => `(${inner()} AND ${inner()})`],
      [2 * nested, () => `(${inner()} OR ${inner()})`],
      [2 * nested, () => `(NOT ${inner()})`],
      [
        4 * nested,
        () => `(${inner()} ${choices.pick(['= true', '<> false', '= false', '<> true'])})`,
      ],
      [nested, () => `(${inner()} ${choices.pick(['=', '<>', 'IS DISTINCT FROM'])} ${inner()})`],
      [nested, () => `coalesce(${inner()}, ${choices.pick(['false', 'true'])})`],
      [nested, () => `if(${inner()}, ${inner()}, ${choices.pick(['false', 'true', 'NULL'])})`],
      [this.#subquery ? 2 * nested : 0, () => this.#subquery?.() ?? 'true'],
    ]);
  }

  /** Returns the time of the table's rows if it is in scope, because most fast paths look at it. */
  #mainTime(): string {
    return this.#scope.uniqueTime ?? this.column('time');
  }

  /** The start of an hour or a day, as a time with a zone. */
  zonedStart(): Term {
    const unit = this.#context.choices.pick(['day', 'hour']);
    return { sql: `date_trunc('${unit}', ${this.#zoned(this.#mainTime())})`, type: 'time' };
  }

  #zoned(time: string): string {
    const zone = this.#context.varying(['Asia/Kathmandu', 'Europe/Berlin', '-00:07', 'UTC']);
    return `at_timezone(${time}, '${zone}')`;
  }

  #timeComparison(): string {
    const { choices } = this.#context;
    const time = this.#mainTime();
    const constant = () => this.#context.constant('time');
    const operator = () => choices.pick(OPERATORS);
    const roundedInZone = () => {
      const zoned = this.#zoned(`CAST(${constant()} AS timestamp)`);
      const start = `date_trunc('${choices.pick(['hour', 'minute', 'day'])}', ${zoned})`;
      return `date_add('${choices.pick(['minute', 'day'])}', ${choices.pick([0, 1, -1])}, ${start})`;
    };
    return choices.oneOf('time comparison', [
      [8, () => `(${time} ${operator()} ${constant()})`],
      [2, () => `(${constant()} ${operator()} ${time})`],
      [
        3,
        () => `(${time} ${choices.pick(['', '', 'NOT '])}BETWEEN ${constant()} AND ${constant()})`,
      ],
      [1, () => `(${time} IN (${constant()}, ${constant()}))`],
      [1, () => `(${this.bin()} ${operator()} ${constant()})`],
      [1, () => `(${this.#zoned(time)} ${operator()} ${constant()})`],
      [1, () => `(${time} ${operator()} ${roundedInZone()})`],
    ]);
  }

  #calendarComparison(): string {
    const { choices } = this.#context;
    const { sql, type } = this.calendar();
    return `(${sql} ${choices.pick(OPERATORS)} ${this.#context.constant(type as ScalarType)})`;
  }

  #seriesPredicate(): string {
    const { choices } = this.#context;
    const column = choices.pick(this.#scope.series);
    const value = () => this.#context.dimensionValue(column);
    const not = () => choices.pick(['', '', 'NOT ']);
    return choices.oneOf('series predicate', [
      [8, () => `(${column} = ${value()})`],
      [2, () => `(${column} ${choices.pick(OPERATORS)} ${value()})`],
      [3, () => `(${column} ${not()}IN (${value()}, ${choices.chance(20) ? 'NULL' : value()}))`],
      [1, () => `(${column} ${not()}LIKE '${this.#context.varying(['%u', '_', 'c%', '%'])}')`],
      [1, () => `regexp_like(${column}, '^[a-b]|u$')`],
      [1, () => `starts_with(${column}, ${value()})`],
      [1, () => `(regexp_count(${column}, '[a-e]') = 1)`],
      [1, () => `(upper(${column}) = upper(${value()}))`],
    ]);
  }

  #comparison(depth: number): string {
    const { choices } = this.#context;
    const type = choices.pick([
      'double',
      'int',
      'double',
      'int',
      'string',
      'real',
      'huge',
      'big',
      'time',
    ] as const);
    const value = this.of(type, depth);
    const constant = () => this.#context.constant(type);
    const operator = () => choices.pick(OPERATORS);
    const not = () => choices.pick(['', '', 'NOT ']);
    const other = { double: 'int', int: 'double', huge: 'big', big: 'huge' } as const;
    const mixed = other[type as keyof typeof other];
    return choices.oneOf('comparison', [
      [8, () => `(${value} ${operator()} ${constant()})`],
      [3, () => `(${value} ${operator()} ${this.of(type, depth - 1)})`],
      [mixed ? 4 : 0, () => `(${value} ${operator()} ${this.#context.constant(mixed)})`],
      [mixed ? 1 : 0, () => `(${value} ${operator()} ${this.column(mixed)})`],
      [2, () => `(${value} ${not()}BETWEEN ${constant()} AND ${constant()})`],
      [
        2,
        () => `(${value} ${not()}IN (${constant()}, ${choices.chance(20) ? 'NULL' : constant()}))`,
      ],
      [1, () => `(${value} IS ${not()}DISTINCT FROM ${this.of(type, 0)})`],
      [
        type === 'string' ? 4 : 0,
        () => `(${value} ${not()}LIKE '${this.#context.varying(['%s%', '_', 'b%', 'a_b'])}')`,
      ],
      [
        type === 'string' ? 2 : 0,
        () => `(${not()}regexp_like(${value}, '${this.#context.varying(['^b', 'e$', '[0-9]'])}'))`,
      ],
    ]);
  }

  #functions(type: ScalarType, inner: (type?: ScalarType) => string): Alternatives {
    const { choices } = this.#context;
    const of = (...names: string[]) => choices.pick(names);
    switch (type) {
      case 'int':
        return [
          [2, () => `(${inner()} ${of('+', '-')} ${inner()})`],
          [2, () => `(${inner()} ${of('*', '%', '/')} ${of('2', '3', '-4')})`],
          [1, () => `${of('abs', '-', 'sign')}(${inner()})`],
          [1, () => `round(${inner()}, ${of('-1', '0', '-2')})`],
          [1, () => `length(${inner('string')})`],
          [1, () => `try_cast(${inner('string')} AS bigint)`],
          [1, () => `try(100 / ${inner()})`],
          [1, () => `reduce(ARRAY[${inner()}, ${inner()}], BIGINT '0', (a, x) -> a + x, a -> a)`],
        ];
      case 'double':
        return [
          [2, () => `(${inner()} ${of('+', '-')} ${inner()})`],
          [2, () => `(${inner()} ${of('* 2', '/ 4', '* -0.5e0', '% 3')})`],
          [2, () => `${of('abs', 'floor', 'ceil', 'round', 'truncate', '-')}(${inner()})`],
          [3, () => `CAST(${inner('int')} AS double)`],
          [1, () => `${of('least', 'greatest')}(${inner()}, ${inner()})`],
        ];
      case 'real':
        return [
          [6, () => `(${inner('double')} / ${inner('int')})`],
          [4, () => `sqrt(${inner('double')})`],
          [2, () => `round(${inner('double')} / 3, ${of('1', '0', '-1')})`],
          [2, () => `(${inner()} ${of('+', '*')} ${inner('double')})`],
          [
            2,
            () =>
              `if(${inner('boolean')}, ${of('nan()', 'infinity()', '-infinity()')}, ${inner()})`,
          ],
          [1, () => 'nan()'],
        ];
      case 'huge':
        return [
          [2, () => `CAST(${inner('big')} AS double)`],
          [2, () => `${of('abs', '-', 'floor')}(${inner()})`],
        ];
      case 'string':
        return [
          [2, () => `${of('lower', 'reverse', 'trim')}(${inner()})`],
          [1, () => `concat(${inner()}, '-', ${inner()})`],
          [1, () => `concat_ws('-', ${inner()}, ${inner()})`],
          [1, () => `format('%s:%s', ${inner()}, ${inner('int')})`],
          [1, () => `translate(${inner()}, 'aeu', 'x/')`],
          [1, () => `url_extract_${of('path', 'host', 'query')}(${inner()})`],
          [1, () => `regexp_extract(${inner()}, ${of("'[a-e]+'", "'(a)|e(.)', 2")})`],
          [1, () => `json_extract_scalar(${inner()}, '${of('$', '$.a', '$.n')}')`],
          [1, () => `substr(${inner()}, ${of('1, 1', '2', '-1')})`],
          [1, () => `CAST(${inner(of('int', 'boolean') as ScalarType)} AS varchar)`],
        ];
      case 'time':
        return [
          [2, () => this.bin()],
          [1, () => `(${inner()} ${of('+', '-')} ${this.#context.interval(HOUR_MS)})`],
        ];
      default:
        return [];
    }
  }

  /** A whole number is an integer or a bigint, as kernels treat the two differently. */
  #typedConstant(type: ScalarType): string {
    const constant = this.#context.constant(type);
    return type === 'int' && this.#context.choices.chance(70)
      ? `CAST(${constant} AS bigint)`
      : `(${constant})`;
  }

  #null(type: ScalarType): string {
    const isTrinoTime = type === 'time' && this.#context.isTrino;
    return `CAST(NULL AS ${isTrinoTime ? 'timestamp(9)' : SQL_TYPES[type]})`;
  }
}
