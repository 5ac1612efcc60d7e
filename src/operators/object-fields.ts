/**
 * Translates between the column references of operators (KernelColumn) and those of the magnetic
 * store, which reads and writes the Parquet objects (ColumnContent). The two differ in how they
 * spell the measure name. The planner and the readers of objects use these functions.
 */
import { type ColumnContent, type KeyColumn, objectColumn } from '../magnetic/api.ts';
import type { KernelColumn } from './filter.ts';

/** A column of the table, or the hidden version that decides between two writes of the same row. */
export type StoredColumn = KernelColumn | { readonly kind: 'version' };

export function contentOf(column: StoredColumn): ColumnContent {
  return column.kind === 'measure_name' ? { kind: 'measure-name' } : column;
}

/** Returns the column's Parquet field id, which also identifies it in the column cache. */
export function fieldIdOf(column: StoredColumn): number {
  return objectColumn(contentOf(column)).fieldId;
}

/** `column` must be a dimension or the measure name. */
export function keyColumnOf(column: KernelColumn): KeyColumn {
  return column.kind === 'dimension' ? column : { kind: 'measure-name' };
}

export function scanColumnOf(holds: ColumnContent): StoredColumn {
  return holds.kind === 'measure-name' ? { kind: 'measure_name' } : holds;
}
