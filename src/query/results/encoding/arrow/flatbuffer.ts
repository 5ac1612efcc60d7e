/**
 * Writes a FlatBuffer, the serialisation of Arrow's metadata. Only what that metadata needs is
 * supported. References must point forward, so each table is followed by what it refers to:
 *
 *     offset of the root │ vtable │ table │ its strings, vectors and tables …
 */

/** The fields of a table, in the order of their ids. */
export type Table = readonly (Scalar | Reference | undefined)[];

interface Scalar {
  readonly bytes: 1 | 2 | 4 | 8;
  /** An integer that is not negative. */
  readonly value: number;
}

type Reference =
  | { readonly text: string }
  | { readonly table: Table }
  | { readonly tables: readonly Table[] }
  /** A vector of structs that consist of two 64-bit integers each. */
  | { readonly pairs: readonly number[] };

const OFFSET_BYTES = 4;
const ALIGNMENT = 8;
const TWO_32 = 2 ** 32;

/** The length of the result is a multiple of 8. */
export function flatBuffer(root: Table): Uint8Array {
  const out = new FlatWriter();
  out.link(out.allocate(OFFSET_BYTES, OFFSET_BYTES), { table: root });
  const length = out.allocate(0, ALIGNMENT);
  return out.bytes.subarray(0, length);
}

class FlatWriter {
  bytes = Buffer.alloc(2048);
  #length = 0;

  /** Returns the position of `count` zero bytes, of which the one at `skew` is aligned. */
  allocate(count: number, alignment: number, skew = 0): number {
    const at = Math.ceil((this.#length + skew) / alignment) * alignment - skew;
    this.#length = at + count;
    if (this.#length > this.bytes.length) {
      this.bytes = Buffer.concat([this.bytes], this.#length * 2);
    }
    return at;
  }

  /** Appends the target, and stores its offset at `at`. */
  link(at: number, target: Reference): void {
    const position = this.#append(target);
    this.#put(at, OFFSET_BYTES, position - at);
  }

  #append(target: Reference): number {
    if ('table' in target) return this.#table(target.table);
    if ('text' in target) {
      const length = Buffer.byteLength(target.text);
      // A string ends with a zero byte.
      const at = this.#vector(length, length + 1);
      this.bytes.write(target.text, at + OFFSET_BYTES);
      return at;
    }
    if ('pairs' in target) {
      const { pairs } = target;
      const at = this.#vector(pairs.length / 2, pairs.length * 8);
      for (let i = 0; i < pairs.length; i++) this.#put(at + OFFSET_BYTES + i * 8, 8, pairs[i]!);
      return at;
    }
    const at = this.#vector(target.tables.length, target.tables.length * OFFSET_BYTES);
    for (const [i, table] of target.tables.entries()) {
      this.link(at + OFFSET_BYTES * (i + 1), { table });
    }
    return at;
  }

  #vector(count: number, bytes: number): number {
    const at = this.allocate(OFFSET_BYTES + bytes, ALIGNMENT, OFFSET_BYTES);
    this.#put(at, OFFSET_BYTES, count);
    return at;
  }

  #table(fields: Table): number {
    const vtableBytes = 4 + 2 * fields.length;
    const vtable = this.allocate(vtableBytes, 2);
    const table = this.allocate(OFFSET_BYTES, OFFSET_BYTES);
    this.#put(table, OFFSET_BYTES, table - vtable);
    const references: (readonly [number, Reference])[] = [];
    for (const [id, field] of fields.entries()) {
      if (field === undefined) continue;
      const bytes = 'value' in field ? field.bytes : OFFSET_BYTES;
      const at = this.allocate(bytes, bytes);
      this.#put(vtable + 4 + 2 * id, 2, at - table);
      if ('value' in field) this.#put(at, bytes, field.value);
      else references.push([at, field]);
    }
    this.#put(vtable, 2, vtableBytes);
    this.#put(vtable + 2, 2, this.#length - table);
    for (const [at, target] of references) this.link(at, target);
    return table;
  }

  #put(at: number, bytes: Scalar['bytes'], value: number): void {
    this.bytes.writeUIntLE(value % TWO_32, at, Math.min(bytes, 4));
    if (value >= TWO_32) this.bytes.writeUInt32LE(Math.floor(value / TWO_32), at + 4);
  }
}
