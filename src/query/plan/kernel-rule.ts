/**
 * Recognises the relations that a tile scan kernel can compute (scan/api.ts): aggregates over one
 * scan with one grouping set, keyed by dimensions, the measure name, one time bin, and per-row
 * values.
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

/** DISTINCT is a grouping without aggregates. */
export function groupingOf(relation: Relation): RelationOf<'aggregate'> | undefined {
  if (relation.kind === 'aggregate') return relation;
  if (relation.kind !== 'distinct') return undefined;
  const { kind: _kind, input, columns: keys, ...rest } = relation;
  noOtherFields(rest);
  const sets = [keys.map(({ id }) => id)];
  return { kind: 'aggregate', input, keys, sets, aggregates: [], groupings: [] };
}

/**
 * Returns the kernel that computes this relation, if there is one. Without `mayFail` the kernel
 * computes nothing that can overflow, because it reads rows that the statement filters out later.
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

/** A key whose values vary within a series. Kernels have no 32-bit result columns. */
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
