/** Translates the columns of a scan into those of an object. Pure. */
import { type ColumnContent, objectColumn } from '../magnetic/api.ts';
import type { KernelColumn } from './kernel/scan-kernel.ts';

export function contentOf(column: KernelColumn | { readonly kind: 'version' }): ColumnContent {
  return column.kind === 'measure_name' ? { kind: 'measure-name' } : column;
}

export function fieldIdOf(column: KernelColumn): number {
  return objectColumn(contentOf(column)).fieldId;
}
