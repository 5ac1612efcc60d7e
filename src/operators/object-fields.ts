/** Translates the columns of a scan into those of an object. Pure. */
import { type ColumnContent, type KeyColumn, objectColumn } from '../magnetic/api.ts';
import type { KernelColumn } from './filter.ts';

export function contentOf(column: KernelColumn | { readonly kind: 'version' }): ColumnContent {
  return column.kind === 'measure_name' ? { kind: 'measure-name' } : column;
}

export function fieldIdOf(column: KernelColumn): number {
  return objectColumn(contentOf(column)).fieldId;
}

export function keyColumnOf(column: KernelColumn): KeyColumn {
  return column.kind === 'dimension' ? column : { kind: 'measure-name' };
}

export function scanColumnOf(holds: ColumnContent): KernelColumn | { readonly kind: 'version' } {
  return holds.kind === 'measure-name' ? { kind: 'measure_name' } : holds;
}
