/**
 * Splits an Arrow IPC stream that Tessera has written into its messages, and reads their metadata.
 * It does not validate the stream, so it is not meant for users' files.
 */

/** The marker and the length with which every message begins. */
const PREFIX_BYTES = 8;
const SCHEMA = 1;

export interface ArrowField {
  readonly name: string;
  /** The member of the union `Type` in Schema.fbs. */
  readonly typeId: number;
}

export interface ArrowBatch {
  readonly rows: number;
  /** The buffers of all columns, in depth-first order. They are aligned to 8 bytes. */
  buffers(): readonly Uint8Array[];
}

export class ArrowReader {
  /** Empty until the schema has arrived. */
  fields: readonly ArrowField[] = [];
  /** Whether the end-of-stream message has arrived. */
  isComplete = false;
  readonly #chunks: Uint8Array[] = [];
  #available = 0;
  #needed = PREFIX_BYTES;
  #next: 'prefix' | 'metadata' | FlatTable = 'prefix';

  /** Returns the record batches that this chunk completes. */
  add(chunk: Uint8Array): readonly ArrowBatch[] {
    this.#chunks.push(chunk);
    this.#available += chunk.length;
    const batches: ArrowBatch[] = [];
    while (!this.isComplete && this.#available >= this.#needed) {
      const view = this.#take(this.#needed);
      const next = this.#next;
      if (next === 'prefix') {
        this.#next = 'metadata';
        this.#needed = view.getUint32(4, true);
        this.isComplete = this.#needed === 0;
      } else if (next === 'metadata') {
        this.#next = new FlatTable(view, view.getUint32(0, true));
        this.#needed = this.#next.long(3);
      } else {
        if (next.byte(1) === SCHEMA) this.fields = next.table(2).tables(1).map(fieldOf);
        else batches.push(batchOf(next.table(2), view));
        this.#next = 'prefix';
        this.#needed = PREFIX_BYTES;
      }
    }
    return batches;
  }

  #take(length: number): DataView {
    const bytes = new Uint8Array(length);
    for (let at = 0; at < length;) {
      const chunk = this.#chunks[0]!;
      const count = Math.min(chunk.length, length - at);
      bytes.set(chunk.subarray(0, count), at);
      at += count;
      if (count === chunk.length) this.#chunks.shift();
      else this.#chunks[0] = chunk.subarray(count);
    }
    this.#available -= length;
    return new DataView(bytes.buffer);
  }
}

function fieldOf(field: FlatTable): ArrowField {
  return { name: field.text(0), typeId: field.byte(2) };
}

function batchOf(batch: FlatTable, { buffer }: DataView): ArrowBatch {
  return {
    rows: batch.long(0),
    buffers: () => batch.pairs(2).map(([offset, length]) => new Uint8Array(buffer, offset, length)),
  };
}

/** A table of a FlatBuffer. Its fields are addressed by their ids, and must be present. */
class FlatTable {
  readonly #view: DataView;
  readonly #at: number;

  constructor(view: DataView, at: number) {
    this.#view = view;
    this.#at = at;
  }

  byte(id: number): number {
    return this.#view.getUint8(this.#field(id));
  }

  long(id: number): number {
    return this.#longAt(this.#field(id));
  }

  table(id: number): FlatTable {
    return new FlatTable(this.#view, this.#follow(this.#field(id)));
  }

  text(id: number): string {
    const { start, length } = this.#vector(id);
    return new TextDecoder().decode(new Uint8Array(this.#view.buffer, start, length));
  }

  tables(id: number): readonly FlatTable[] {
    const { start, length } = this.#vector(id);
    return Array.from({ length }, (_, i) => new FlatTable(this.#view, this.#follow(start + i * 4)));
  }

  pairs(id: number): readonly (readonly [number, number])[] {
    const { start, length } = this.#vector(id);
    return Array.from({ length }, (_, i) => [
      this.#longAt(start + i * 16),
      this.#longAt(start + i * 16 + 8),
    ]);
  }

  #field(id: number): number {
    const vtable = this.#at - this.#view.getInt32(this.#at, true);
    return this.#at + this.#view.getUint16(vtable + 4 + 2 * id, true);
  }

  #follow(at: number): number {
    return at + this.#view.getUint32(at, true);
  }

  #vector(id: number): { readonly start: number; readonly length: number } {
    const at = this.#follow(this.#field(id));
    return { start: at + 4, length: this.#view.getUint32(at, true) };
  }

  #longAt(at: number): number {
    return Number(this.#view.getBigInt64(at, true));
  }
}
