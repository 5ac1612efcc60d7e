/**
 * Visits the column references in a kernel (a filter with a GROUP BY, see kernel.ts). The planner
 * uses this to replace the names of columns with their ids, and to count columns and string
 * operations for its cost estimates.
 *
 * A column reference is the value of a property named `column`, `x` or `arrival`, unless that value
 * is a computed expression, which is searched in turn. Filters and expressions are walked
 * generically, by these property names. That is slow, so the keys and aggregates, which even the
 * smallest statements have, are handled by explicit code.
 */

import { sumOf } from '../base/numbers/arithmetic.ts';
import type { Computed, Filter, Operand } from './filter.ts';
import type { KernelAggregate, ScanKernel } from './kernel.ts';

const OF_COLUMNS: ReadonlySet<string> = new Set(['column', 'x']);

/** Returns a copy of the kernel in which `map` has replaced each column reference. */
export function mapColumns<A, B>(kernel: ScanKernel<A>, map: (column: A) => B): ScanKernel<B> {
  const { keys, aggregates, time, seriesFilters, rowFilters } = kernel;
  const within = (node: unknown) => mapped(node, '', map as (column: unknown) => unknown);
  const operand = (column: Operand<A>) => mapOperand(column, map);
  const result = {
    time,
    seriesFilters: seriesFilters.map(within),
    rowFilters: rowFilters.map(within),
    keys: keys.map((key) => (key.kind === 'bin' ? key : { ...key, column: operand(key.column) })),
    aggregates: aggregates.map((each) => {
      if (each.kind === 'count-rows') return each;
      const column = operand(each.column);
      if ('arrival' in each) return { ...each, column, arrival: map(each.arrival) };
      return 'x' in each ? { ...each, column, x: operand(each.x) } : { ...each, column };
    }),
  } satisfies Record<keyof ScanKernel, unknown>;
  return result as ScanKernel<B>;
}

export function mapOperand<A, B>(operand: Operand<A>, map: (column: A) => B): Operand<B> {
  if (!isComputed(operand)) return map(operand);
  return mapped(operand, '', map as (column: unknown) => unknown) as Computed<B>;
}

export function mapFilter<A, B>(filter: Filter<A>, map: (column: A) => B): Filter<B> {
  const { time, seriesFilters, rowFilters } = mapColumns(
    { ...filter, keys: [], aggregates: [] },
    map,
  );
  return { time, seriesFilters, rowFilters };
}

/**
 * Counts the column references in keys and aggregates (`aggregated`) and in row filters
 * (`filtered`). A column that is used twice counts twice.
 */
export function columnsRead<C>({
  keys,
  aggregates,
  rowFilters,
}: Pick<ScanKernel<C>, 'keys' | 'aggregates' | 'rowFilters'>): {
  readonly aggregated: number;
  readonly filtered: number;
} {
  let aggregated = sumOfOperands(aggregates, columnsOfOperand);
  for (const key of keys) if (key.kind === 'value') aggregated += columnsOfOperand(key.column);
  return { aggregated, filtered: sumOf(rowFilters, columnsIn) };
}

/** Counts the regular expressions and string functions that a kernel applies to measures. */
export function textsParsedBy<C>({ keys, aggregates, rowFilters }: ScanKernel<C>): number {
  let count = sumOfOperands(aggregates, (column) => (isComputed(column) ? textsParsed(column) : 0));
  for (const key of keys) if (key.kind === 'value') count += textsParsed(key);
  return count + sumOf(rowFilters, textsParsed);
}

/** Counts the regular expressions and chains of string functions in any part of a kernel. */
export function textsParsed(node: unknown): number {
  if (typeof node !== 'object' || node === null) return 0;
  const kind = 'kind' in node ? node.kind : undefined;
  if ('functions' in node || kind === 'regexp' || kind === 'same-text') return 1;
  return sumOf(Object.values(node), textsParsed);
}

function sumOfOperands<C>(
  aggregates: readonly KernelAggregate<C>[],
  amountOf: (operand: Operand<C>) => number,
): number {
  let sum = 0;
  for (const aggregate of aggregates) {
    if (aggregate.kind !== 'count-rows') sum += amountOf(aggregate.column);
    if ('x' in aggregate) sum += amountOf(aggregate.x);
  }
  return sum;
}

function isComputed<C>(operand: Operand<C>): operand is Computed<C> {
  return (operand as { readonly kind?: unknown }).kind === 'computed';
}

function columnsOfOperand<C>(operand: Operand<C>): number {
  return isComputed(operand) ? columnsIn(operand) : 1;
}

function columnsIn(node: unknown): number {
  let count = 0;
  mapped(node, '', () => count++);
  return count;
}

/**
 * Returns a deep copy of `node` with its columns replaced. `name` is the property in which `node`
 * was found. A `condition` on strings has only constants, and is not searched.
 */
function mapped(node: unknown, name: string, map: (column: unknown) => unknown): unknown {
  if (typeof node !== 'object' || node === null || name === 'condition') return node;
  if (Array.isArray(node)) return node.map((each) => mapped(each, name, map));
  if (OF_COLUMNS.has(name) && !isComputed(node)) return map(node);
  const copy: Record<string, unknown> = { ...node };
  for (const key in copy) copy[key] = mapped(copy[key], key, map);
  return copy;
}
