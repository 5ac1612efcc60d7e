/**
 * The MeasureValues of multi-measure records after the merge with the common ones, in one table.
 * Their names are checked and their columns looked up once for all records of one shape.
 */
import type { StoredType } from '../base/types.ts';
import type { Attribute, TableSchema } from '../catalog/api.ts';
import { ATTRIBUTE_COLUMN_FIRST, attributeNameError } from '../catalog/api.ts';
import type { TableWrites } from './table-writes.ts';
import { TIMESTAMP, typeName, VARCHAR } from './value-type.ts';

const GROUPS_PER_SHAPE_MAX = 8;
/** Heap memory of a shape with one group, and of each of its measures. */
const SHAPE_BYTES = 1400;
const MEASURE_BYTES = 30;
const NO_INDEXES = new Int32Array(0);

/**
 * The names and types of a record's MeasureValues, without the values. The decoder reuses one
 * object for equal sequences of names and types, as it does for DimensionSet.
 */
export class MeasureShape {
  readonly names: readonly string[];
  /** Type codes as in value-type.ts. */
  readonly types: Uint8Array;
  /** Indexes of the timestamps, which are counted in the record's TimeUnit. */
  readonly timestamps: Int32Array;
  /** Only ingest uses this member, not the decoder. */
  memo: MeasureGroup | undefined = undefined;

  constructor(names: readonly string[], types: readonly number[]) {
    this.names = names;
    this.types = new Uint8Array(types);
    this.timestamps = types.includes(TIMESTAMP)
      ? new Int32Array(types.flatMap((type, at) => (type === TIMESTAMP ? at : [])))
      : NO_INDEXES;
  }

  get length(): number {
    return this.names.length;
  }

  /** The estimated memory of the shape and of what ingest attaches to it, without the names. */
  heapBytes(): number {
    return SHAPE_BYTES + MEASURE_BYTES * this.names.length;
  }
}

/** The shape of a record without MeasureValues. */
export const NO_MEASURES = new MeasureShape([], []);

export class MeasureGroup {
  readonly writes: TableWrites;
  readonly common: MeasureShape;
  /** Names and types of the attributes, beginning with those in CommonAttributes. */
  readonly names: readonly string[];
  readonly types: Uint8Array;
  readonly hasTimestamps: boolean;
  /**
   * Whether the cells are stored exactly as they were read, because there are no texts or
   * timestamps.
   */
  readonly isCopied: boolean;
  readonly error: string | undefined;
  /** The column of each value, once the table's schema contains all of them. */
  columns: Int32Array | undefined = undefined;
  readonly next: MeasureGroup | undefined;
  readonly depth: number;

  constructor(writes: TableWrites, shape: MeasureShape, common: MeasureShape) {
    this.writes = writes;
    this.common = common;
    const isMerged = common.length > 0;
    this.names = isMerged ? [...common.names, ...shape.names] : shape.names;
    this.types = isMerged ? new Uint8Array([...common.types, ...shape.types]) : shape.types;
    this.hasTimestamps = common.timestamps.length + shape.timestamps.length > 0;
    this.isCopied = !this.hasTimestamps && !this.types.includes(VARCHAR);
    this.error = measuresError(this.names);
    this.next = (shape.memo?.depth ?? 0) < GROUPS_PER_SHAPE_MAX ? shape.memo : undefined;
    this.depth = 1 + (this.next?.depth ?? 0);
  }

  attributes(): readonly Attribute[] {
    return this.names.map((name, i) => ({ name, type: typeName(this.types[i]!) as StoredType }));
  }

  /** The columns, if the schema contains all of them with the right types, and none twice. */
  resolve(schema: TableSchema): Int32Array | undefined {
    if (this.columns !== undefined) return this.columns;
    const columns = new Int32Array(this.names.length);
    for (let i = 0; i < columns.length; i++) {
      const type = typeName(this.types[i]!);
      const index = schema.attributeIndex(this.names[i]!);
      if (index === undefined || schema.attributes[index]!.type !== type) return undefined;
      columns[i] = ATTRIBUTE_COLUMN_FIRST + index;
    }
    // After a rename, two names can refer to the same column.
    if (schema.formerNames.size > 0 && new Set(columns).size < columns.length) return undefined;
    this.columns = columns;
    return columns;
  }
}

export function measureGroup(
  writes: TableWrites,
  shape: MeasureShape,
  common: MeasureShape,
): MeasureGroup {
  let group = shape.memo;
  while (group !== undefined && (group.writes !== writes || group.common !== common)) {
    group = group.next;
  }
  if (group !== undefined) return group;
  shape.memo = new MeasureGroup(writes, shape, common);
  return shape.memo;
}

export function measuresError(names: readonly string[]): string | undefined {
  const seen = new Set<string>();
  for (const name of names) {
    const error = attributeNameError(name);
    if (error !== undefined) return error;
    if (seen.has(name)) {
      return `The multi-measure attribute name '${name}' occurs more than once in a record.`;
    }
    seen.add(name);
  }
  return undefined;
}
