/**
 * Converts SQL aggregate calls, such as `avg(cpu)`, to the aggregates of a kernel, a loop that
 * filters and aggregates the rows of a scan without DuckDB. kernel-rule.ts calls it for each
 * aggregate of a grouping. A result of undefined means that the call is left to SQL.
 *
 * Calls are matched by signature, so a new overload of a known name, such as `max(x, n)`, is left
 * to SQL until it is listed here.
 */
import { assertNever } from '../../base/assert.ts';
import { noOtherFields } from '../../base/fast-paths.ts';
import type { Moment } from '../../base/numbers/central-moments.ts';
import type {
  Computed,
  ComputedType,
  Edge,
  KernelAggregate,
  Operand,
  PairStatistic,
  RowFilter,
  RowValue,
} from '../../operators/api.ts';
import { splitKey } from '../analyse/relations/arrival-order.ts';
import type { ColumnRef } from '../analyse/schema-lookup.ts';
import type { AggregateCall, Expression } from '../analyse/typed.ts';
import { numberOf } from './condition-reader.ts';
import type { RowReader } from './kernel-filter.ts';
import { belongsToSeries, type KernelInput } from './kernel-input.ts';
import { isMeasure } from './predicate.ts';

/** The default standard error of approx_distinct. */
const STANDARD_ERROR = 0.023;

type Aggregate = KernelAggregate<ColumnRef>;
type CallKind = Exclude<Aggregate['kind'], 'distinct-texts'> | 'count-if';

/** The overloads that kernels implement, and the kind of aggregate that each becomes. */
export const KERNEL_AGGREGATES = new Map<string, CallKind>([
  ['count() -> bigint', 'count-rows'],
  ['count<T>(T) -> bigint', 'count'],
  ['count_if(boolean) -> bigint', 'count-if'],
  ['approx_distinct<T comparable>(T) -> bigint', 'distinct'],
  ['approx_distinct<T comparable>(T, double) -> bigint', 'distinct'],
  ['approx_percentile(double, double) -> double', 'percentile'],
  ['approx_percentile(double, array(double)) -> array(double)', 'percentile'],
  ['approx_percentile(bigint, double) -> bigint', 'percentile'],
  ['approx_percentile(bigint, array(double)) -> array(bigint)', 'percentile'],
  ['create_time_series<T>(timestamp, T) -> timeseries(T)', 'time-series'],
  ['min<T orderable>(T) -> T', 'min'],
  ['max<T orderable>(T) -> T', 'max'],
  ['min_by<T, K orderable>(T, K) -> T', 'first'],
  ['max_by<T, K orderable>(T, K) -> T', 'last'],
  ['sum(bigint) -> bigint', 'sum-integer'],
  ['sum(interval day to second) -> interval day to second', 'sum-integer'],
  ['sum(double) -> double', 'sum'],
  ['avg(double) -> double', 'avg'],
  ['stddev(double) -> double', 'stddev_samp'],
  ['stddev_samp(double) -> double', 'stddev_samp'],
  ['stddev_pop(double) -> double', 'stddev_pop'],
  ['variance(double) -> double', 'var_samp'],
  ['var_samp(double) -> double', 'var_samp'],
  ['var_pop(double) -> double', 'var_pop'],
  ['skewness(double) -> double', 'skewness'],
  ['kurtosis(double) -> double', 'kurtosis'],
  ['corr(double, double) -> double', 'corr'],
  ['covar_samp(double, double) -> double', 'covar_samp'],
  ['covar_pop(double, double) -> double', 'covar_pop'],
  ['regr_slope(double, double) -> double', 'regr_slope'],
  ['regr_intercept(double, double) -> double', 'regr_intercept'],
]);

/** Converts the aggregate calls of one grouping. Their arguments may be computed from each row. */
export class AggregateReader {
  readonly #input: KernelInput;
  readonly #rows: RowReader;

  constructor(input: KernelInput, rows: RowReader) {
    this.#input = input;
    this.#rows = rows;
  }

  /** Returns undefined if only SQL can compute the call. */
  read(call: AggregateCall): Aggregate | undefined {
    const { column, overload, arguments: args, distinct, filter, orderBy, ...rest } = call;
    noOtherFields(rest);
    const kind = KERNEL_AGGREGATES.get(overload.id);
    if (kind === undefined || orderBy.length > 0) return undefined;
    const element = column.type.kind === 'array' ? column.type.element : column.type;
    // Kernels have no 32-bit result columns.
    if (element.kind === 'integer') return undefined;
    const aggregate = distinct ? this.#ofDistinctValues(kind, args) : this.#aggregate(kind, args);
    if (aggregate === undefined || filter === undefined) return aggregate;
    const when = this.#rows.filter(filter);
    return when && filtered(aggregate, when);
  }

  /**
   * Of the calls with DISTINCT, only the count of a dimension, the measure name or a string measure
   * is supported.
   */
  #ofDistinctValues(kind: CallKind, [argument]: readonly Expression[]): Aggregate | undefined {
    const column = this.#input.sourceOf(argument);
    if (kind !== 'count' || column === undefined) return undefined;
    if (belongsToSeries(column)) return { kind: 'distinct', column };
    const isText = isMeasure(column) && column.type.kind === 'varchar';
    return isText ? { kind: 'distinct-texts', column } : undefined;
  }

  #aggregate(kind: CallKind, [first, second]: readonly Expression[]): Aggregate | undefined {
    if (kind === 'count-rows' || first === undefined) return { kind: 'count-rows' };
    const column = this.#input.sourceOf(first);
    switch (kind) {
      case 'count':
        return this.#count(first, column);
      case 'count-if': {
        const when = this.#rows.filter(first);
        return when && { kind: 'count', column: oneWhere(when) };
      }
      case 'percentile':
        return percentileOf(column ?? this.#rows.computed(first), second);
      case 'distinct':
        return distinctOf(column ?? this.#rows.computed(first), second);
      case 'time-series': {
        const values = this.#input.sourceOf(second);
        const isSupported = column?.kind === 'time' && values !== undefined && isMeasure(values);
        return isSupported && isOrdered(values) ? { kind, column: values } : undefined;
      }
      case 'first':
      case 'last':
        return column && second && this.#edge(kind, column, second);
      case 'min':
      case 'max': {
        const compared = column ?? this.#rows.computed(first);
        const isSupported = compared && (compared.kind === 'computed' || isOrdered(compared));
        return isSupported ? { kind, column: compared } : undefined;
      }
      case 'sum-integer':
        return this.#integerSum(first, column);
      default:
        return this.#ofDoubles(kind, first, second);
    }
  }

  /**
   * Converts min_by() or max_by() whose key is the time column. In append-only tables, the key also
   * has the column with the row's arrival time, which breaks ties.
   */
  #edge(kind: Edge, column: ColumnRef, key: Expression): Aggregate | undefined {
    const [time, order] = splitKey(key);
    if (this.#input.sourceOf(time)?.kind !== 'time') return undefined;
    if (order === undefined) return { kind, column };
    const arrival = this.#input.sourceOf(order);
    return arrival && { kind, column, arrival };
  }

  /** A count of something that is never NULL is a count of rows. */
  #count(argument: Expression, column: ColumnRef | undefined): Aggregate | undefined {
    if (argument.kind === 'literal' && argument.value !== null) return { kind: 'count-rows' };
    if (column?.kind === 'time' || column?.kind === 'measure_name') return { kind: 'count-rows' };
    const counted = column ?? this.#rows.computed(argument);
    return counted && { kind: 'count', column: counted };
  }

  #integerSum(argument: Expression, column: ColumnRef | undefined): Aggregate | undefined {
    const isInteger = column !== undefined && isMeasure(column) && column.type.kind === 'bigint';
    if (isInteger) return { kind: 'sum-integer', column };
    const computed = column === undefined ? this.#rows.computed(argument) : undefined;
    return computed?.type === 'bigint' ? { kind: 'sum-integer', column: computed } : undefined;
  }

  /** Converts an aggregate that reads one or two doubles, such as avg(), stddev() or corr(). */
  #ofDoubles(
    kind: 'sum' | 'avg' | Moment | PairStatistic,
    first: Expression,
    second: Expression | undefined,
  ): Aggregate | undefined {
    const column = this.#doubleOf(first);
    if (column === undefined) return undefined;
    switch (kind) {
      case 'corr':
      case 'covar_samp':
      case 'covar_pop':
      case 'regr_slope':
      case 'regr_intercept': {
        const x = second && this.#doubleOf(second);
        return x && { kind, column, x };
      }
      default:
        return { kind, column };
    }
  }

  #doubleOf(argument: Expression): Operand<ColumnRef> | undefined {
    const column = this.#input.doubleOf(argument) ?? this.#rows.summand(argument);
    const isDouble = column?.kind !== 'computed' || column.type === 'double';
    return isDouble ? column : undefined;
  }
}

/** Returns a value that is 1 where the condition is true, and otherwise NULL. */
function oneWhere(when: RowFilter<ColumnRef>): Computed<ColumnRef> {
  return valueWhere(when, { kind: 'constant', value: 1n }, 'bigint');
}

function valueWhere(
  when: RowFilter<ColumnRef>,
  value: RowValue<ColumnRef>,
  type: ComputedType,
): Computed<ColumnRef> {
  const otherwise = { kind: 'constant', value: null } as const;
  return {
    kind: 'computed',
    type,
    value: { kind: 'case', branches: [{ when, value }], otherwise },
  };
}

/**
 * Implements a FILTER clause, by making the aggregate's argument NULL in the rows that fail the
 * condition. Returns undefined for aggregates with which that does not work.
 */
function filtered(aggregate: Aggregate, when: RowFilter<ColumnRef>): Aggregate | undefined {
  switch (aggregate.kind) {
    case 'count-rows':
      return { kind: 'count', column: oneWhere(when) };
    // These aggregates do not skip NULLs, so a NULL cannot stand for a row that is filtered out.
    case 'first':
    case 'last':
    case 'time-series':
      return undefined;
    // A conditional argument is a computed value, and kernels compute only numbers.
    case 'distinct-texts':
      return undefined;
    case 'count':
    case 'sum-integer':
    case 'min':
    case 'max':
    case 'percentile':
    case 'distinct': {
      const column = nullUnless(when, aggregate.column);
      return column && { ...aggregate, column };
    }
    // These aggregates read a bigint as a double. Those with two arguments skip a row if either is
    // NULL, so changing the first one is enough.
    case 'sum':
    case 'avg':
    case 'stddev_samp':
    case 'stddev_pop':
    case 'var_samp':
    case 'var_pop':
    case 'skewness':
    case 'kurtosis':
    case 'corr':
    case 'covar_samp':
    case 'covar_pop':
    case 'regr_slope':
    case 'regr_intercept': {
      const column = nullUnless(when, aggregate.column, 'double');
      return column && { ...aggregate, column };
    }
    default:
      return assertNever(aggregate, 'aggregate');
  }
}

/** Returns the operand where the condition is true, and NULL elsewhere. */
function nullUnless(
  when: RowFilter<ColumnRef>,
  column: Operand<ColumnRef>,
  readAs?: ComputedType,
): Computed<ColumnRef> | undefined {
  if (column.kind === 'computed') return valueWhere(when, column.value, column.type);
  const { kind } = column.type;
  const isNumber = kind === 'double' || kind === 'bigint' || kind === 'timestamp';
  if (!isMeasure(column) || !isNumber) return undefined;
  return valueWhere(when, { kind: 'column', column }, readAs ?? kind);
}

/**
 * Converts approx_distinct(). A call that requires a smaller error than the kernel's is left to
 * SQL, which counts exactly.
 */
function distinctOf(
  column: Operand<ColumnRef> | undefined,
  error: Expression | undefined,
): Aggregate | undefined {
  if (column === undefined || column.kind === 'time') return undefined;
  const isCounted =
    column.kind === 'computed' || column.type.kind === 'varchar' || isOrdered(column);
  const errorMax = error === undefined ? STANDARD_ERROR : numberOf(error);
  const isEnough = errorMax !== undefined && errorMax >= STANDARD_ERROR && errorMax <= 0.26;
  return isCounted && isEnough ? { kind: 'distinct', column } : undefined;
}

/** Converts approx_percentile() if the requested percentiles are literals between 0 and 1. */
function percentileOf(
  column: Operand<ColumnRef> | undefined,
  percentile: Expression | undefined,
): Aggregate | undefined {
  if (column === undefined || percentile === undefined) return undefined;
  const type = column.kind === 'computed' ? column.type : isMeasure(column) && column.type.kind;
  if (type !== 'double' && type !== 'bigint') return undefined;
  const isList = percentile.kind === 'array';
  const all = (isList ? percentile.elements : [percentile]).map(numberOf);
  const known = all.filter((at) => at !== undefined && at >= 0 && at <= 1) as number[];
  const [first] = known;
  if (known.length < all.length || first === undefined) return undefined;
  return { kind: 'percentile', column, at: isList ? known : first };
}

/** Whether kernels can compare the column's values: the time, or a number or timestamp measure. */
function isOrdered(column: ColumnRef): boolean {
  if (column.kind === 'time') return true;
  return isMeasure(column) && ['double', 'bigint', 'timestamp'].includes(column.type.kind);
}
