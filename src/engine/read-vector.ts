/**
 * Reads a DuckDB vector into a VectorView. The binding copies the cells, so a view stays valid as
 * DuckDB continues. Long strings are not copied, so their view holds a reference to the chunk that
 * owns them (text-view.ts).
 *
 * A list cell has 16 bytes: 8 for its offset in the child vector and 8 for its length. Both are
 * below 2^32 here.
 */
import duckdb from '@duckdb/node-bindings';
import { assert } from '../base/assert.ts';
import { Validity, type VectorView } from '../base/rows/vector-view.ts';
import { TextView } from './text-view.ts';
import { cellBytes, type VectorType } from './vector.ts';

interface VectorSource {
  readonly vector: duckdb.Vector;
  readonly type: VectorType;
  readonly rows: number;
  /** The object that owns the memory of long strings. */
  readonly owner: object;
  /** The validity mask of the enclosing structs, or null if all are valid. */
  readonly outer: Uint8Array | null;
}

export function readVector(
  vector: duckdb.Vector,
  options: { readonly type: VectorType; readonly rows: number; readonly owner: object },
): VectorView {
  return read({ vector, ...options, outer: null });
}

function read(source: VectorSource): VectorView {
  const { vector, type, rows } = source;
  const validity = intersect(readValidity(vector, rows), source.outer);
  const base = new Validity(rows, validity);
  if (typeof type === 'object') {
    return 'list' in type ? readList(source, type.list, base) : readStruct(source, base);
  }
  const data = readCells(vector, rows * cellBytes(type));
  switch (type) {
    case 'boolean':
      return Object.assign(base, { kind: type, bytes: new Uint8Array(data) });
    case 'integer':
      return Object.assign(base, { kind: type, ints: new Int32Array(data) });
    case 'bigint':
      return Object.assign(base, {
        kind: type,
        bigints: new BigInt64Array(data),
        cells32: new Int32Array(data),
      });
    case 'double':
      return Object.assign(base, { kind: type, doubles: new Float64Array(data) });
    case 'varchar':
      return new TextView(base, data, source.owner);
  }
}

function readCells(vector: duckdb.Vector, bytes: number): ArrayBuffer {
  if (bytes === 0) return new ArrayBuffer(0);
  const data = duckdb.vector_get_data(vector, bytes);
  const { buffer } = data;
  assert(buffer instanceof ArrayBuffer, 'vector data lies in an ordinary buffer');
  if (data.byteOffset === 0 && buffer.byteLength === bytes) return buffer;
  return buffer.slice(data.byteOffset, data.byteOffset + bytes);
}

function readValidity(vector: duckdb.Vector, rows: number): Uint8Array | null {
  if (rows === 0) return null;
  // The binding returns null if the vector has no validity mask, although its types do not say so.
  const bits = duckdb.vector_get_validity(vector, ((rows + 63) >> 6) << 3) as Uint8Array | null;
  return bits === null || bits.length === 0 || allSet(bits, rows) ? null : bits;
}

function allSet(bits: Uint8Array, rows: number): boolean {
  const whole = rows >> 3;
  for (let i = 0; i < whole; i++) if (bits[i] !== 0xff) return false;
  const rest = (1 << (rows & 7)) - 1;
  return rest === 0 || (bits[whole]! & rest) === rest;
}

function intersect(a: Uint8Array | null, b: Uint8Array | null): Uint8Array | null {
  if (a === null) return b;
  if (b === null) return a;
  return a.map((bits, i) => bits & b[i]!);
}

function readList(source: VectorSource, childType: VectorType, base: Validity): VectorView {
  const cells = new Int32Array(readCells(source.vector, source.rows * 16));
  if (!base.allValid) {
    for (let row = 0; row < source.rows; row++)
      if (base.isNull(row)) cells.fill(0, 4 * row, 4 * row + 4);
  }
  const child = read({
    vector: duckdb.list_vector_get_child(source.vector),
    type: childType,
    rows: duckdb.list_vector_get_size(source.vector),
    owner: source.owner,
    outer: null,
  });
  return new ListView(base, cells, child);
}

function readStruct(source: VectorSource, base: Validity): VectorView {
  const { type } = source;
  assert(typeof type === 'object' && 'struct' in type, 'a struct has a struct type');
  const fields = type.struct.map(([, fieldType], k) =>
    read({
      vector: duckdb.struct_vector_get_child(source.vector, k),
      type: fieldType,
      rows: source.rows,
      owner: source.owner,
      outer: base.bits,
    }),
  );
  const names = type.struct.map(([name]) => name);
  return Object.assign(base, { kind: 'struct' as const, names, fields });
}

class ListView extends Validity {
  readonly kind = 'list';
  readonly child: VectorView;
  readonly #cells: Int32Array;

  constructor(base: Validity, cells: Int32Array, child: VectorView) {
    super(base.rows, base.bits);
    this.#cells = cells;
    this.child = child;
  }

  offset(row: number): number {
    return this.#cells[4 * row]!;
  }

  length(row: number): number {
    return this.#cells[4 * row + 2]!;
  }
}
