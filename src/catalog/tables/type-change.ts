/** The change of a measure's type, which is committed together with the converted objects. */
import type { TableId } from '../../base/brand.ts';
import type { StoredType } from '../../base/types.ts';

export type TypeChange = {
  readonly table: TableId;
  readonly name: string;
  /** Absent in records of 0.4.0, which moved the column to the end. */
  readonly keepsPosition?: true;
} & (
  | { readonly kind: 'column'; readonly type: StoredType }
  /** `name` is the measure name of single-measure records. */
  | { readonly kind: 'measure'; readonly type: Exclude<StoredType, 'timestamp'> }
);
