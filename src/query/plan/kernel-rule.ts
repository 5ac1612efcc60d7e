/**
 * Decides whether a kernel can compute an aggregation, and builds the description of that kernel. A
 * kernel is a loop that filters and aggregates the rows of a scan without DuckDB (scan/kernel/ runs
 * it). The main caller is choose-kernels.ts.
 *
 * The aggregation must read one scan and have one grouping set. Its keys can be dimensions, the
 * measure name, one time bin, and values that are read or computed for each row.
 *
 *     aggregate [host, bin]  avg(cpu)                        keys        host, bin 1m
 *       extend bin := bin(time, 1m)                ──►       aggregates  avg cpu
 *         filter host = 'a' AND cpu > 90                     filters     series: host = 'a'
 *           scan [host, time, cpu]                                       rows: cpu > 90
 *
 * A kernel is used only if it is known to return exactly the same result as SQL. Columns that an
 * `extend` computes are replaced by their definitions, so a sub-query that only renames columns has
 * no effect. kernel-filter.ts converts the filters.
 */

import { noOtherFields } from '../../base/fast-paths.ts';
import {
  BIN_NANOS_MAX,
  BIN_NANOS_MIN,
  type KernelKey,
  type ScanKernel,
} from '../../operators/api.ts';
import { EPOCH_BIN } from '../analyse/functions/bin.ts';
import type { ColumnRef } from '../analyse/schema-lookup.ts';
import type { Column, Expression, Relation, RelationOf } from '../analyse/typed.ts';
import { foldToNanos, foldToText, truncationNanos } from './fold.ts';
import { AggregateReader } from './kernel-aggregates.ts';
import { RowReader, readFilters } from './kernel-filter.ts';
import { belongsToSeries, complete, KernelInput } from './kernel-input.ts';
import type { PlanContext } from './plan-context.ts';
import { isMeasure } from './predicate.ts';
import { TextReader } from './text-reader.ts';

const DATE_TRUNC = 'date_trunc(varchar, timestamp) -> timestamp';

export interface PlannedKernel {
  readonly kernel: ScanKernel<ColumnRef>;
  /** The columns of its result: first the keys, then the aggregates. */
  readonly columns: readonly Column[];
  readonly input: KernelInput;
  /** The relation that it computes. */
  readonly relation: Relation;
}

/**
 * Returns the relation as an aggregation, if it is one. DISTINCT counts as a grouping without
 * aggregates.
 */
export function groupingOf(relation: Relation): RelationOf<'aggregate'> | undefined {
  if (relation.kind === 'aggregate') return relation;
  if (relation.kind !== 'distinct') return undefined;
  const { kind: _kind, input, columns: keys, ...rest } = relation;
  noOtherFields(rest);
  const sets = [keys.map(({ id }) => id)];
  return { kind: 'aggregate', input, keys, sets, aggregates: [], groupings: [] };
}

/**
 * Returns the kernel that computes this relation, if there is one. If `mayFail` is false,
 * expressions that could raise an error, such as an overflow, are not accepted. Pass false if the
 * kernel reads rows that the statement filters out later.
 */
export function kernelOf(
  relation: Relation,
  context: PlanContext,
  mayFail = true,
): PlannedKernel | undefined {
  const grouping = groupingOf(relation);
  if (grouping === undefined) return undefined;
  const { kind: _kind, input, keys, sets, aggregates, groupings, ...rest } = grouping;
  noOtherFields(rest);
  if (groupings.length > 0 || sets.length !== 1 || sets[0]?.length !== keys.length)
    return undefined;
  const source = KernelInput.of(input);
  const columns = [...keys, ...aggregates.map((call) => call.column)];
  if (source === undefined || columns.length === 0) return undefined;
  const filters = readFilters(source, context, mayFail);
  const rows = new RowReader(source, context, mayFail);
  const kernelKeys = complete(
    keys.map((key) => {
      const expression = source.column(key);
      return keyOf(expression, source, context) ?? valueKeyOf(expression, source, rows, context);
    }),
  );
  const reader = new AggregateReader(source, rows);
  const calls = complete(aggregates.map((call) => reader.read(call)));
  if (filters === undefined || kernelKeys === undefined || calls === undefined) return undefined;
  if (kernelKeys.filter(({ kind }) => kind === 'bin').length > 1) return undefined;
  return {
    kernel: { ...filters, keys: kernelKeys, aggregates: calls },
    columns,
    input: source,
    relation,
  };
}

/** Converts a key that needs no work for each row: a dimension, the measure name or a time bin. */
function keyOf(
  key: Expression,
  input: KernelInput,
  context: PlanContext,
): KernelKey<ColumnRef> | undefined {
  const column = input.sourceOf(key);
  if (column !== undefined) {
    return belongsToSeries(column) ? { kind: 'series', column } : undefined;
  }
  const nanos = binNanos(key, input, context);
  if (nanos === undefined || nanos < BIN_NANOS_MIN || nanos > BIN_NANOS_MAX) return undefined;
  return { kind: 'bin', nanos };
}

/**
 * Converts a key that is evaluated for each row: a measure, a function of a string measure, or a
 * computed number. 32-bit integers are left to SQL, because kernels have no such result columns.
 */
function valueKeyOf(
  key: Expression,
  input: KernelInput,
  rows: RowReader,
  context: PlanContext,
): KernelKey<ColumnRef> | undefined {
  const source = input.sourceOf(key);
  if (source !== undefined)
    return isMeasure(source) ? { kind: 'value', column: source } : undefined;
  const text = new TextReader(input, context).operand(key);
  if (text !== undefined) return { kind: 'value', ...text };
  const column = key.type.kind === 'integer' ? undefined : rows.computed(key);
  return column && { kind: 'value', column };
}

/**
 * Returns the width of the bins if the key is bin() or date_trunc() of the time column, with bins
 * of a fixed length that are aligned to the epoch.
 */
function binNanos(key: Expression, input: KernelInput, context: PlanContext): bigint | undefined {
  if (key.kind !== 'call' || key.type.kind !== 'timestamp') return undefined;
  const [first, second] = key.arguments;
  if (first === undefined || second === undefined) return undefined;
  if (key.overload.id === EPOCH_BIN && input.sourceOf(first)?.kind === 'time') {
    return foldToNanos(second, context);
  }
  if (key.overload.id === DATE_TRUNC && input.sourceOf(second)?.kind === 'time') {
    return truncationNanos(foldToText(first, context));
  }
  return undefined;
}
