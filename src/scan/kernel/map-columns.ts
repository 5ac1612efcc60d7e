/**
 * Replaces or counts the columns that a kernel names. In all types of scan-kernel.ts, they are what
 * is not computed under the names `column`, `x` and `partition`.
 */
import type { ScanKernel } from './scan-kernel.ts';

const OF_COLUMNS: ReadonlySet<string> = new Set(['column', 'x', 'partition']);

export function mapColumns<A, B>(kernel: ScanKernel<A>, map: (column: A) => B): ScanKernel<B> {
  return mapped(kernel, '', map as (column: unknown) => unknown) as ScanKernel<B>;
}

/** Returns how many columns are read for each row, counted as often as they are used. */
export function columnsRead<C>({
  keys,
  aggregates,
  rowFilters,
}: Pick<ScanKernel<C>, 'keys' | 'aggregates' | 'rowFilters'>): {
  readonly aggregated: number;
  readonly filtered: number;
} {
  let count = 0;
  mapped([keys.filter(({ kind }) => kind === 'value'), aggregates], '', () => count++);
  const aggregated = count;
  mapped(rowFilters, '', () => count++);
  return { aggregated, filtered: count - aggregated };
}

/** Returns a copy of what has this name in a kernel. Conditions on texts name no columns. */
function mapped(part: unknown, name: string, map: (column: unknown) => unknown): unknown {
  if (typeof part !== 'object' || part === null || name === 'condition') return part;
  if (Array.isArray(part)) return part.map((each) => mapped(each, name, map));
  const copy: Record<string, unknown> = { ...part };
  if (OF_COLUMNS.has(name) && copy['kind'] !== 'computed') return map(part);
  for (const key in copy) copy[key] = mapped(copy[key], key, map);
  return copy;
}
