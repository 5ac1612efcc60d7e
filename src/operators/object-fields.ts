/** Translates the columns of a scan into those of an object. Pure. */
import { type ColumnContent, type KeyColumn, objectColumn } from '../magnetic/api.ts';
import type { KernelColumn } from './filter.ts';

export type StoredColumn = KernelColumn | { readonly kind: 'version' };

export function contentOf(column: StoredColumn): ColumnContent {
  return column.kind === 'measure_name' ? { kind: 'measure-name' } : column;
}

export function fieldIdOf(column: StoredColumn): number {
  return objectColumn(contentOf(column)).fieldId;
}

export function keyColumnOf(column: KernelColumn): KeyColumn {
  return column.kind === 'dimension' ? column : { kind: 'measure-name' };
}

export function scanColumnOf(holds: ColumnContent): StoredColumn {
  return holds.kind === 'measure-name' ? { kind: 'measure_name' } : holds;
}
