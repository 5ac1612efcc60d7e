/** Lists the columns of a schema, as they are stored and as users see them. */

import { SLOT_DIMENSION } from '../../base/rows/names.ts';
import type { StoredType } from '../../base/types.ts';
import type { TableKind } from '../kinds/table-kind.ts';

/** Types of single-measure records. Their indexes are the column ids. */
export const SCALAR_TYPES = ['double', 'bigint', 'varchar', 'boolean'] as const;
export type ScalarType = (typeof SCALAR_TYPES)[number];
export const ATTRIBUTE_COLUMN_FIRST = SCALAR_TYPES.length;

export function scalarColumnId(type: ScalarType): number {
  return SCALAR_TYPES.indexOf(type);
}

export interface Attribute {
  readonly name: string;
  readonly type: StoredType;
}

export type SchemaColumn = { readonly comment?: string } & (
  | {
      readonly kind: 'dimension';
      readonly name: string;
      readonly type: 'varchar';
      readonly dimensionId: number;
    }
  | { readonly kind: 'measure_name'; readonly name: 'measure_name'; readonly type: 'varchar' }
  | { readonly kind: 'time'; readonly name: 'time'; readonly type: 'timestamp' }
  | {
      readonly kind: 'measure_value' | 'multi';
      readonly name: string;
      readonly type: StoredType;
      readonly columnId: number;
    }
);

/** The reserved name prefix of dropped attributes (base/rows/names.ts). */
export const DROPPED = 'ts_dropped_';

export function isDropped({ name }: Attribute): boolean {
  return name.startsWith(DROPPED);
}

interface SchemaNames {
  readonly dimensions: readonly string[];
  readonly scalarTypes: ReadonlySet<ScalarType>;
  readonly attributes: readonly Attribute[];
  commentOn(column: string): string | undefined;
}

export function columnsOf(
  schema: SchemaNames,
  positions: ReadonlyMap<number, number>,
): readonly SchemaColumn[] {
  const dimensions = schema.dimensions.map(
    (name, dimensionId): SchemaColumn => ({
      kind: 'dimension',
      name,
      type: 'varchar',
      dimensionId,
    }),
  );
  const scalars = SCALAR_TYPES.filter((type) => schema.scalarTypes.has(type)).map(
    (type): SchemaColumn => ({
      kind: 'measure_value',
      name: `measure_value::${type}`,
      type,
      columnId: scalarColumnId(type),
    }),
  );
  const positionOf = (index: number) => positions.get(index) ?? index;
  const ordered = [...schema.attributes.entries()].sort(
    ([a], [b]) => positionOf(a) - positionOf(b),
  );
  const attributes = ordered.flatMap(([i, attribute]): readonly SchemaColumn[] => {
    const { name, type } = attribute;
    const columnId = ATTRIBUTE_COLUMN_FIRST + i;
    return isDropped(attribute) ? [] : [{ kind: 'multi', name, type, columnId }];
  });
  const columns: readonly SchemaColumn[] = [
    ...dimensions,
    { kind: 'measure_name', name: 'measure_name', type: 'varchar' },
    { kind: 'time', name: 'time', type: 'timestamp' },
    ...scalars,
    ...attributes,
  ];
  return columns.map((column) => {
    const comment = schema.commentOn(column.name);
    return comment === undefined ? column : { ...column, comment };
  });
}

export interface ShownColumn {
  readonly kind: SchemaColumn['kind'];
  readonly comment: string | undefined;
  readonly name: string;
  readonly type: StoredType;
  readonly stored: SchemaColumn;
}

interface StoredColumns {
  readonly columns: readonly SchemaColumn[];
  readonly declaredColumns: readonly SchemaColumn[] | undefined;
  readonly kind: TableKind;
}

/** Returns what users see of `columns`, by default in the order of DESCRIBE and `SELECT *`. */
export function shownColumns(
  schema: StoredColumns,
  columns = (!schema.kind.hasTime && schema.declaredColumns) || schema.columns,
): readonly ShownColumn[] {
  const { hasTime, renamedTime } = schema.kind;
  return columns.flatMap((stored): ShownColumn | [] => {
    const { kind, name, comment } = stored;
    const isConstant = !hasTime && (kind === 'time' || kind === 'measure_name');
    if (isConstant || name === SLOT_DIMENSION) return [];
    const type = kind === 'dimension' ? schema.kind.dimensionType(stored.dimensionId) : stored.type;
    return { kind, name: (kind === 'time' && renamedTime) || name, type, comment, stored };
  });
}
