/**
 * Finds the row filters that require a measure to have one of a few values, such as `trace_id IN
 * ('a', 'b')`. A scan (scan/read/object-scan.ts) looks these values up in the Bloom filters of a
 * Parquet file, and skips the row groups that have none of them. The planner uses the same test to
 * predict that.
 */
import { equalityOf, type KernelColumn, type RowFilter } from './filter.ts';

/** A row passes only if the measure has one of these values, which are encoded as in Parquet. */
export interface RequiredValues {
  readonly column: Extract<KernelColumn, { readonly kind: 'measure' }>;
  readonly values: readonly Uint8Array[];
}

/** With more values, most row groups would have a false positive. */
const VALUES_MAX = 256;

/** Returns undefined unless the filter is an `=`, IN or OR of these on one string or bigint. */
export function requiredValues(filter: RowFilter): RequiredValues | undefined {
  if (filter.kind === 'or') return unionOf(filter.operands);
  if (filter.kind !== 'text' && filter.kind !== 'compare') return undefined;
  const { column } = filter;
  if (column.kind !== 'measure') return undefined;
  if (filter.kind === 'compare') {
    const { operator, value } = filter;
    if (operator !== '=' || typeof value !== 'bigint' || column.type !== 'bigint') return undefined;
    return { column, values: [new Uint8Array(BigInt64Array.of(value).buffer)] };
  }
  const equality = filter.functions ? undefined : equalityOf(filter.condition);
  if (!equality || equality.isNegated || equality.texts.length > VALUES_MAX) return undefined;
  return { column, values: equality.texts.map((text) => Buffer.from(text)) };
}

function unionOf(filters: readonly RowFilter[]): RequiredValues | undefined {
  const all = filters.map(requiredValues);
  const column = all[0]?.column;
  if (!column || all.some((each) => each?.column.columnId !== column.columnId)) return undefined;
  const values = all.flatMap((each) => each!.values);
  return values.length > VALUES_MAX ? undefined : { column, values };
}
