/**
 * Maps or counts the columns that a kernel references. In all types of scan-kernel.ts, these are
 * the non-computed values of the properties `column`, `x` and `partition`.
 */
import { sumOf } from '../../base/arithmetic.ts';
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

/** Counts the filters and keys within a part of a kernel that parse or search strings. */
export function textsParsed(node: unknown): number {
  if (typeof node !== 'object' || node === null) return 0;
  if ('functions' in node || ('kind' in node && node.kind === 'regexp')) return 1;
  return sumOf(Object.values(node), textsParsed);
}

/** Returns a mapped copy of the kernel property `name`. String conditions reference no columns. */
function mapped(node: unknown, name: string, map: (column: unknown) => unknown): unknown {
  if (typeof node !== 'object' || node === null || name === 'condition') return node;
  if (Array.isArray(node)) return node.map((each) => mapped(each, name, map));
  const copy: Record<string, unknown> = { ...node };
  if (OF_COLUMNS.has(name) && copy['kind'] !== 'computed') return map(node);
  for (const key in copy) copy[key] = mapped(copy[key], key, map);
  return copy;
}
