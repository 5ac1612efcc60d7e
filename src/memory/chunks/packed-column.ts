/** Packs the id and the type of a measure column into one integer, as stored in WAL entries. */
import { STORED_TYPES, type StoredType } from '../../base/types.ts';

export interface ColumnDefinition {
  readonly id: number;
  readonly type: StoredType;
}

const TYPE_BITS = 3;
const TYPE_MASK = (1 << TYPE_BITS) - 1;
const BYTES: Readonly<Record<StoredType, number>> = {
  double: 8,
  bigint: 8,
  timestamp: 8,
  varchar: 4,
  boolean: 1,
};
const CELL_BYTES = STORED_TYPES.map((type) => BYTES[type]);

/** One object per packed column, which all shapes and layouts share. There are a few thousand. */
const COLUMNS = new Map<number, ColumnDefinition>();

export function packColumn(column: ColumnDefinition): number {
  return (column.id << TYPE_BITS) | STORED_TYPES.indexOf(column.type);
}

/** Reverses packColumn(); undefined when the number is not a packed column. */
export function unpackColumn(packed: number): ColumnDefinition | undefined {
  let column = COLUMNS.get(packed);
  if (column !== undefined) return column;
  const type = STORED_TYPES[packed & TYPE_MASK];
  if (type === undefined || packed < 0) return undefined;
  column = { id: columnIdOf(packed), type };
  COLUMNS.set(packed, column);
  return column;
}

export function columnIdOf(packed: number): number {
  return packed >>> TYPE_BITS;
}

/** The size of the column's cells in a chunk. */
export function cellBytesOf(packed: number): number {
  return CELL_BYTES[packed & TYPE_MASK]!;
}
