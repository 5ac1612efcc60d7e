/**
 * Recognises what a tile scan kernel can compute (scan/api.ts): aggregates over one scan with one
 * grouping set, of dimensions, measure name, one bin of time, and one value of each row.
 *
 *     aggregate [host, bin]  avg(cpu)                        keys        host, bin 1m
 *       extend bin := bin(time, 1m)                ──►       aggregates  avg cpu
 *         filter host = 'a' AND cpu > 90                     filters     series: host = 'a'
 *           scan [host, time, cpu]                                       rows: cpu > 90
 *
 * There is a kernel only if it is known to give the same answer as SQL in every part. Columns that
 * an `extend` computes are replaced by their definitions, so a sub-query that only renames columns
 * does not matter. kernel-filter.ts reads the filters.
 */

import {
  BIN_NANOS_MAX,
  BIN_NANOS_MIN,
  type Computed,
  type ComputedType,
  type KernelAggregate,
  type KernelKey,
  type KernelWindow,
  type Operand,
  type RowFilter,
  type RowValue,
  type ScanKernel,
} from '../../scan/api.ts';
import type { Constants } from '../analyse/functions/overload.ts';
import type { ColumnRef } from '../analyse/schema-lookup.ts';
import type { AggregateCall, Column, Expression, Relation, RelationOf } from '../analyse/typed.ts';
import { numberOf } from './condition-reader.ts';
import { foldToNanos, foldToText, truncationNanos } from './fold.ts';
import { RowReader, readFilters } from './kernel-filter.ts';
import { belongsToSeries, complete, KernelInput } from './kernel-input.ts';
import { isMeasure } from './predicate.ts';

/** That of approx_distinct, if the call names no other. */
const STANDARD_ERROR = 0.023;

export interface PlannedKernel {
  readonly kernel: ScanKernel<ColumnRef>;
  /** The columns of its result: first the keys, then the aggregates. */
  readonly columns: readonly Column[];
  readonly input: KernelInput;
  /** The relation that it computes. */
  readonly relation: Relation;
  /** Whether its aggregates depend on the time at which the statement runs. */
  readonly readsClock: boolean;
}

type Aggregate = KernelAggregate<ColumnRef>;

/** DISTINCT is a grouping without aggregates. */
export function groupingOf(relation: Relation): RelationOf<'aggregate'> | undefined {
  if (relation.kind === 'aggregate') return relation;
  if (relation.kind !== 'distinct') return undefined;
  const { input, columns: keys } = relation;
  const sets = [keys.map(({ id }) => id)];
  return { kind: 'aggregate', input, keys, sets, aggregates: [], groupings: [] };
}

/**
 * Returns the kernel that computes this relation, if there is one. Without `mayFail` it computes
 * nothing that can overflow, as it reads rows that the statement leaves out later.
 */
export function kernelOf(
  relation: Relation,
  constants: Constants,
  mayFail = true,
): PlannedKernel | undefined {
  const grouping = groupingOf(relation);
  if (grouping === undefined || grouping.groupings.length > 0) return undefined;
  const { keys, aggregates, sets } = grouping;
  if (sets.length !== 1 || sets[0]?.length !== keys.length) return undefined;
  const source = KernelInput.of(grouping.input, true);
  const columns = [...keys, ...aggregates.map((call) => call.column)];
  if (source === undefined || columns.length === 0) return undefined;
  const filters = readFilters(source, constants, mayFail);
  let readsClock = false;
  const watched: Constants = {
    get nowNanos() {
      readsClock = true;
      return constants.nowNanos;
    },
  };
  const rows = new RowReader(source, watched, mayFail);
  const kernelKeys = complete(
    keys.map((key) => {
      const expression = source.column(key);
      return keyOf(expression, source, constants) ?? valueKeyOf(expression, source, rows);
    }),
  );
  const reader = new AggregateReader(source, rows);
  const calls = complete(aggregates.map((call) => reader.read(call)));
  if (filters === undefined || kernelKeys === undefined || calls === undefined) return undefined;
  const ofRows = kernelKeys.filter(({ kind }) => kind !== 'series');
  if (new Set(ofRows.map(({ kind }) => kind)).size < ofRows.length) return undefined;
  const window = source.window && windowOf(source, source.window, constants);
  if (source.window !== undefined && window === undefined) return undefined;
  return {
    kernel: { ...filters, keys: kernelKeys, aggregates: calls, ...(window && { window }) },
    columns,
    input: source,
    relation,
    readsClock,
  };
}

/**
 * Reads a window of which each call is the value of the row before in the same series:
 *
 *     lag(cpu) OVER (PARTITION BY host ORDER BY time)    ──►    partition: host
 */
function windowOf(
  input: KernelInput,
  { calls, conditions }: NonNullable<KernelInput['window']>,
  constants: Constants,
): KernelWindow<ColumnRef> | undefined {
  const partition = complete(calls[0]?.partitionBy.map((key) => input.sourceOf(key)) ?? []);
  const rows = new RowReader(input, constants);
  const filters = complete(conditions.map((condition) => rows.filter(condition)));
  if (!partition?.length || !partition.every(belongsToSeries) || !filters) return undefined;
  const isKnown = calls.every(({ overload, orderBy, partitionBy, ...call }) => {
    const [by, ...others] = orderBy;
    return (
      overload.name === 'lag' &&
      call.arguments.length === 1 &&
      !call.ignoreNulls &&
      by?.descending === false &&
      input.sourceOf(by.expression)?.kind === 'time' &&
      others.length === 0 &&
      partitionBy.length === partition.length &&
      partitionBy.every((key, at) => input.sourceOf(key) === partition[at])
    );
  });
  return isKnown ? { partition, filters } : undefined;
}

function keyOf(
  key: Expression,
  input: KernelInput,
  constants: Constants,
): KernelKey<ColumnRef> | undefined {
  const column = input.sourceOf(key);
  if (column !== undefined) {
    return belongsToSeries(column) ? { kind: 'series', column } : undefined;
  }
  const nanos = binNanos(key, input, constants);
  if (nanos === undefined || nanos < BIN_NANOS_MIN || nanos > BIN_NANOS_MAX) return undefined;
  return { kind: 'bin', nanos };
}

/** A key whose values differ within a series. Kernels have no results of 32 bits. */
function valueKeyOf(
  key: Expression,
  input: KernelInput,
  rows: RowReader,
): KernelKey<ColumnRef> | undefined {
  const source = input.sourceOf(key);
  if (source !== undefined)
    return isMeasure(source) ? { kind: 'value', column: source } : undefined;
  const column = key.type.kind === 'integer' ? undefined : rows.computed(key);
  return column && { kind: 'value', column };
}

function binNanos(key: Expression, input: KernelInput, constants: Constants): bigint | undefined {
  if (key.kind !== 'call' || key.type.kind !== 'timestamp') return undefined;
  const [first, second] = key.arguments;
  if (first === undefined || second === undefined) return undefined;
  if (key.overload.name === 'bin' && input.sourceOf(first)?.kind === 'time') {
    return second.type.kind === 'interval-day-second' ? foldToNanos(second, constants) : undefined;
  }
  if (key.overload.name === 'date_trunc' && input.sourceOf(second)?.kind === 'time') {
    return truncationNanos(foldToText(first, constants));
  }
  return undefined;
}

/** Converts the calls of aggregates. What they read may be computed of the columns of each row. */
class AggregateReader {
  readonly #input: KernelInput;
  readonly #rows: RowReader;

  constructor(input: KernelInput, rows: RowReader) {
    this.#input = input;
    this.#rows = rows;
  }

  read(call: AggregateCall): Aggregate | undefined {
    const { filter, orderBy } = call;
    if (orderBy.length > 0) return undefined;
    const aggregate = this.#aggregate(call);
    if (aggregate === undefined || filter === undefined) return aggregate;
    const when = this.#rows.filter(filter);
    return when && filtered(aggregate, when);
  }

  #aggregate(call: AggregateCall): Aggregate | undefined {
    const { overload, distinct } = call;
    const [first, second, ...others] = call.arguments;
    if (others.length > 0) return undefined;
    const column = this.#input.sourceOf(first);
    if (distinct) {
      const isText = column !== undefined && belongsToSeries(column);
      return overload.name === 'count' && isText ? { kind: 'distinct', column } : undefined;
    }
    switch (overload.name) {
      case 'count':
        return this.#count(first, column);
      case 'count_if': {
        const when = first && this.#rows.filter(first);
        return when && { kind: 'count', column: oneWhere(when) };
      }
      case 'approx_percentile':
        return percentileOf(column ?? this.#computedAs(call, first), second);
      case 'approx_distinct':
        return distinctOf(column ?? this.#computed(first), second);
      case 'create_time_series': {
        const values = this.#input.sourceOf(second);
        const isKnown = column?.kind === 'time' && values !== undefined && isMeasure(values);
        return isKnown && isOrdered(values) ? { kind: 'time-series', column: values } : undefined;
      }
      case 'max_by':
      case 'min_by': {
        const isByTime = this.#input.sourceOf(second)?.kind === 'time';
        if (!isByTime || column === undefined) return undefined;
        return { kind: overload.name === 'max_by' ? 'last' : 'first', column };
      }
      case 'min':
      case 'max': {
        const compared = column ?? this.#computedAs(call, first);
        if (compared === undefined || second !== undefined) return undefined;
        const isKnown = compared.kind === 'computed' || isOrdered(compared);
        return isKnown ? { kind: overload.name, column: compared } : undefined;
      }
      case 'sum':
        if (call.column.type.kind === 'double') return this.#ofDouble('sum', first);
        return call.column.type.kind === 'bigint' ? this.#integerSum(first, column) : undefined;
      case 'corr':
      case 'covar_samp':
      case 'covar_pop':
      case 'regr_slope':
      case 'regr_intercept': {
        const [y, x] = [this.#doubleOf(first), this.#doubleOf(second)];
        return y && x && { kind: overload.name, column: y, x };
      }
      default:
        return this.#ofDouble(DOUBLE_AGGREGATES[overload.name], first);
    }
  }

  /** A count of something that is never NULL is a count of rows. */
  #count(argument: Expression | undefined, column: ColumnRef | undefined): Aggregate | undefined {
    if (argument === undefined) return { kind: 'count-rows' };
    if (argument.kind === 'literal' && argument.value !== null) return { kind: 'count-rows' };
    if (column?.kind === 'time' || column?.kind === 'measure_name') return { kind: 'count-rows' };
    const counted = column ?? this.#computed(argument);
    return counted && { kind: 'count', column: counted };
  }

  #integerSum(
    argument: Expression | undefined,
    column: ColumnRef | undefined,
  ): Aggregate | undefined {
    const isInteger = column !== undefined && isMeasure(column) && column.type.kind === 'bigint';
    if (isInteger) return { kind: 'sum-integer', column };
    const computed = column === undefined ? this.#computed(argument) : undefined;
    return computed?.type === 'bigint' ? { kind: 'sum-integer', column: computed } : undefined;
  }

  #ofDouble(
    kind: 'sum' | (typeof DOUBLE_AGGREGATES)[string] | undefined,
    argument: Expression | undefined,
  ): Aggregate | undefined {
    const column = kind && this.#doubleOf(argument);
    return column && { kind, column };
  }

  #doubleOf(argument: Expression | undefined): Operand<ColumnRef> | undefined {
    const column = this.#input.doubleOf(argument) ?? this.#computed(argument);
    const isDouble = column?.kind !== 'computed' || column.type === 'double';
    return isDouble ? column : undefined;
  }

  #computed(argument: Expression | undefined): Computed<ColumnRef> | undefined {
    return argument && this.#rows.computed(argument);
  }

  /** For results of the argument's own type. Kernels have none of 32 bits. */
  #computedAs(
    { column: { type } }: AggregateCall,
    argument: Expression | undefined,
  ): Computed<ColumnRef> | undefined {
    const element = type.kind === 'array' ? type.element : type;
    return element.kind === 'integer' ? undefined : this.#computed(argument);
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

/** Returns the same aggregate of the rows for which the condition is true. */
function filtered(aggregate: Aggregate, when: RowFilter<ColumnRef>): Aggregate | undefined {
  switch (aggregate.kind) {
    case 'count-rows':
      return { kind: 'count', column: oneWhere(when) };
    case 'first':
    case 'last':
    case 'time-series':
      return undefined;
    default: {
      const { column } = aggregate;
      if (column.kind === 'computed') {
        return { ...aggregate, column: valueWhere(when, column.value, column.type) };
      }
      const { kind } = column.type;
      const isNumber = kind === 'double' || kind === 'bigint' || kind === 'timestamp';
      if (!isMeasure(column) || !isNumber) return undefined;
      const type = DOUBLES.has(aggregate.kind) ? 'double' : kind;
      return { ...aggregate, column: valueWhere(when, { kind: 'column', column }, type) };
    }
  }
}

/** SQL counts exactly, which it has to if the call asks for a smaller error than a kernel has. */
function distinctOf(
  column: Operand<ColumnRef> | undefined,
  error: Expression | undefined,
): Aggregate | undefined {
  if (column === undefined || column.kind === 'time') return undefined;
  const isCounted = column.kind === 'computed' || belongsToSeries(column) || isOrdered(column);
  const errorMax = error === undefined ? STANDARD_ERROR : numberOf(error);
  const isEnough = errorMax !== undefined && errorMax >= STANDARD_ERROR && errorMax <= 0.26;
  return isCounted && isEnough ? { kind: 'distinct', column } : undefined;
}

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

const DOUBLE_AGGREGATES: Readonly<
  Record<string, 'avg' | 'stddev_samp' | 'stddev_pop' | 'var_samp' | 'var_pop'>
> = {
  avg: 'avg',
  stddev: 'stddev_samp',
  stddev_samp: 'stddev_samp',
  stddev_pop: 'stddev_pop',
  variance: 'var_samp',
  var_samp: 'var_samp',
  var_pop: 'var_pop',
};

/** Aggregates that read integers as doubles. */
const DOUBLES: ReadonlySet<string> = new Set(['sum', ...Object.values(DOUBLE_AGGREGATES)]);

function isOrdered(column: ColumnRef): boolean {
  if (column.kind === 'time') return true;
  return isMeasure(column) && ['double', 'bigint', 'timestamp'].includes(column.type.kind);
}
