/**
 * What the Arrow and Parquet encodings share. Their pages have no column names and can be encoded
 * independently, and the endpoint joins them into one stream or file (`ResultFraming`).
 */
import type { VectorView } from '../../../engine/api.ts';
import type { SqlType } from '../../analyse/types.ts';
import { type Encoder, itemType } from './encoder.ts';
import { parsed, type ResultRow, type ResultValue } from './typed-values.ts';

/** Returns the bytes to send for one result: begin, then each page, then end or fail. */
export interface ResultFraming {
  begin(): readonly Uint8Array[];
  /** The page must have rows. The result refers to its memory. */
  page(page: Uint8Array): readonly Uint8Array[];
  end(): readonly Uint8Array[];
  /** Returns an ending that contains the reason, and that every reader rejects. */
  fail(reason: Uint8Array): readonly Uint8Array[];
}

export function columnarEncoder(newPage: Encoder['newPage']): Encoder {
  return {
    newPage,
    // These rows are in the caller's thread already, so there is no reason to limit their size.
    fromText(rows, types) {
      const bytesMax = Number.POSITIVE_INFINITY;
      const page = newPage(types, { bytesMax, bytesExpected: 0, spare: undefined });
      const vectors = types.map((type, at) => {
        const values = rows.map((row) => parsed(row[at] ?? null, type));
        return vectorOf(values, type);
      });
      const rowCount = rows.length === 0 ? 0 : page.append(vectors, 0, rows.length);
      return { rows: page.finish(), rowCount };
    },
  };
}

/** Returns how many rows have values of at most `bytesMax` in total, and their approximate size. */
export function rowsThatFit(
  vectors: readonly VectorView[],
  from: number,
  until: number,
  bytesMax: number,
): { readonly rows: number; readonly bytes: number } {
  let bytes = 0;
  for (let row = from; row < until; row++) {
    let next = bytes;
    for (let at = 0; at < vectors.length; at++) next += valueBytes(vectors[at]!, row);
    if (next > bytesMax) return { rows: row - from, bytes };
    bytes = next;
  }
  return { rows: until - from, bytes };
}

/** The size of a number, and more than that of an offset with its validity bit. */
const CELL_BYTES = 8;

function valueBytes(view: VectorView, row: number): number {
  let bytes = CELL_BYTES;
  if (view.kind === 'varchar') bytes += view.text(row).length;
  else if (view.kind === 'struct') for (const field of view.fields) bytes += valueBytes(field, row);
  else if (view.kind === 'list') {
    const first = view.offset(row);
    const until = first + view.length(row);
    for (let at = first; at < until; at++) bytes += valueBytes(view.child, at);
  }
  return bytes;
}

/** Converts a column of a fixed result (fixed-pages.ts) to a vector. */
function vectorOf(values: readonly ResultValue[], type: SqlType): VectorView {
  const isNull = (row: number) => values[row] === null;
  const base = { rows: values.length, allValid: false, isNull };
  const nested = values as readonly (ResultRow | null)[];
  switch (type.kind) {
    case 'boolean':
      return { ...base, kind: 'boolean', bytes: Uint8Array.from(values, Number) };
    case 'double':
      return { ...base, kind: 'double', doubles: Float64Array.from(values, Number) };
    case 'varchar':
      return { ...base, kind: 'varchar', text: (row) => String(values[row] ?? '') };
    case 'bigint':
    case 'timestamp': {
      const bigints = BigInt64Array.from(values, (value) => (value as bigint | null) ?? 0n);
      return { ...base, kind: 'bigint', bigints, cells32: new Int32Array(bigints.buffer) };
    }
    case 'array': {
      const offsets = [0];
      for (const list of nested) offsets.push(offsets.at(-1)! + (list?.length ?? 0));
      const elements = nested.flatMap((list) => list ?? []);
      const child = vectorOf(elements, type.element);
      const length = (row: number) => nested[row]?.length ?? 0;
      return { ...base, kind: 'list', child, offset: (row) => offsets[row]!, length };
    }
    case 'row': {
      const fields = type.fields.map((_, at) => {
        const column = nested.map((row) => row?.[at] ?? null);
        return vectorOf(column, itemType(type, at));
      });
      return { ...base, kind: 'struct', names: type.fields.map(({ name = '' }) => name), fields };
    }
    default:
      return { ...base, kind: 'integer', ints: Int32Array.from(values, Number) };
  }
}
