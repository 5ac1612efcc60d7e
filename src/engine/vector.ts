/**
 * Describes the columns that functions write, and the types of all vectors. Results and the
 * arguments of functions are read as VectorView (base/rows/vector-view.ts).
 *
 * An array named cells32 has the 8-byte cells as halves: the low half of row i is at [2i], and the
 * high half at [2i + 1].
 */
import duckdb from '@duckdb/node-bindings';
import { EngineError } from './engine-error.ts';

/**
 * A column to write. Only the arrays of its own type may be used. The arrays inside of a list are
 * replaced when it grows, so they must be read again after each startList().
 */
export interface ResultVector {
  readonly type: VectorType;
  readonly doubles: Float64Array;
  readonly bigints: BigInt64Array;
  readonly cells32: Int32Array;
  readonly ints: Int32Array;
  readonly bytes: Uint8Array;
  setNull(row: number): void;
  setText(row: number, text: string): void;
  /** Preallocates `count` list entries. */
  expectEntries(count: number): void;
  /** Gives the row a list of `length` entries. Returns the row of `child` where they begin. */
  startList(row: number, length: number): number;
  /** The entries of all lists, if this is a vector of lists. */
  readonly child: ResultVector;
  /** The fields, if this is a vector of structs. */
  readonly fields: readonly ResultVector[];
}

/**
 * Describes the types of vectors, and translates them to and from those of DuckDB.
 *
 * These are the types that generated SQL may return. A result of any other type, such as HUGEINT,
 * DECIMAL or TIMESTAMP, is an internal error.
 */
export type ScalarType = 'boolean' | 'integer' | 'bigint' | 'double' | 'varchar';

export type VectorType =
  | ScalarType
  | { readonly list: VectorType }
  | { readonly struct: readonly (readonly [name: string, type: VectorType])[] };

const SCALARS: Readonly<Record<ScalarType, duckdb.Type>> = {
  boolean: duckdb.Type.BOOLEAN,
  integer: duckdb.Type.INTEGER,
  bigint: duckdb.Type.BIGINT,
  double: duckdb.Type.DOUBLE,
  varchar: duckdb.Type.VARCHAR,
};

/**
 * Returns the size of one row's cell. The cell of a list has its offset and length. A struct has no
 * cells of its own.
 */
export function cellBytes(type: VectorType): number {
  if (typeof type === 'object') return 'list' in type ? 16 : 0;
  switch (type) {
    case 'boolean':
      return 1;
    case 'integer':
      return 4;
    case 'bigint':
    case 'double':
      return 8;
    case 'varchar':
      return 16;
  }
}

export function toLogicalType(type: VectorType | 'any'): duckdb.LogicalType {
  if (type === 'any') return duckdb.create_logical_type(duckdb.Type.ANY);
  if (typeof type === 'string') return duckdb.create_logical_type(SCALARS[type]);
  if ('list' in type) return duckdb.create_list_type(toLogicalType(type.list));
  return duckdb.create_struct_type(
    type.struct.map(([, fieldType]) => toLogicalType(fieldType)),
    type.struct.map(([name]) => name),
  );
}

export function fromLogicalType(logical: duckdb.LogicalType): VectorType {
  const id = duckdb.get_type_id(logical);
  switch (id) {
    case duckdb.Type.BOOLEAN:
      return 'boolean';
    case duckdb.Type.INTEGER:
    case duckdb.Type.SQLNULL:
      return 'integer';
    case duckdb.Type.BIGINT:
      return 'bigint';
    case duckdb.Type.DOUBLE:
      return 'double';
    case duckdb.Type.VARCHAR:
      return 'varchar';
    case duckdb.Type.LIST:
      return { list: fromLogicalType(duckdb.list_type_child_type(logical)) };
    case duckdb.Type.STRUCT:
      return { struct: structFields(logical) };
    default:
      throw new EngineError('internal', `no vector of DuckDB type ${duckdb.Type[id]} is supported`);
  }
}

function structFields(logical: duckdb.LogicalType): (readonly [string, VectorType])[] {
  const fields: (readonly [string, VectorType])[] = [];
  for (let k = 0; k < duckdb.struct_type_child_count(logical); k++) {
    const name = duckdb.struct_type_child_name(logical, k);
    fields.push([name, fromLogicalType(duckdb.struct_type_child_type(logical, k))]);
  }
  return fields;
}
