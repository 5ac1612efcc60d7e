/**
 * The shared memory of all tiles in a process: its slabs, addresses and size classes.
 *
 *   slab 0 (16 MiB SharedArrayBuffer)     slab 1                      …
 *   ┌────┬──────┬──────────┬─────────┐    ┌──────┬─ ─ ─ ─ ─ ─ ─ ─┐
 *   │null│ block│ block    │ block   │    │ block│ not yet used  │
 *   └────┴──────┴──────────┴─────────┘    └──────┴─ ─ ─ ─ ─ ─ ─ ─┘
 *
 * An address is the offset of a block in 64-byte units across all slabs: `slab = address >>> 18`,
 * `unit = address & (2^18 − 1)`. It is below 2^31, so it fits an Int32Array. Address 0 is never
 * allocated and serves as the null address.
 *
 * Blocks have size classes with four steps per power of two, so at most a quarter is lost to
 * rounding. Each reader has its own `Slabs`, a set of views over the same buffers, which a
 * `SlabFeed` keeps up to date.
 */
import { assert } from '../../base/assert.ts';
import { MEMORY_SLAB_BYTES } from '../../base/limits/store.ts';

export const UNIT_BYTES = 64;
export const SLAB_UNITS = MEMORY_SLAB_BYTES / UNIT_BYTES;
const SLAB_SHIFT = 18;
const UNIT_MASK = SLAB_UNITS - 1;
/** There are four size classes per doubling, from one unit to a whole slab. */
export const CLASSES = 4 * (SLAB_SHIFT + 1);

export type Address = number;

/** The address of the block that begins at this unit of the slab. */
export function addressOf(slab: number, unit: number): Address {
  return slab * SLAB_UNITS + unit;
}

export interface SlabHandle {
  readonly slab: number;
  readonly buffer: SharedArrayBuffer;
}

export function slabOf(address: Address): number {
  return address >>> SLAB_SHIFT;
}

/** Byte offset of a block within its slab. */
export function byteOf(address: Address): number {
  return (address & UNIT_MASK) * UNIT_BYTES;
}

/** Slabs by number, under the typed-array views that readers and the writer use. */
export class Slabs {
  readonly i32: Int32Array[] = [];
  readonly f64: Float64Array[] = [];
  readonly u8: Uint8Array[] = [];
  /** The same bytes as Buffers, which can decode strings. */
  readonly utf8: Buffer[] = [];
  readonly views: DataView[] = [];
  readonly buffers: SharedArrayBuffer[] = [];

  add(handle: SlabHandle): void {
    if (this.buffers[handle.slab] !== undefined) return;
    assert(handle.slab === this.buffers.length, `slab ${handle.slab} came out of order`);
    this.buffers.push(handle.buffer);
    this.i32.push(new Int32Array(handle.buffer));
    this.f64.push(new Float64Array(handle.buffer));
    this.u8.push(new Uint8Array(handle.buffer));
    this.views.push(new DataView(handle.buffer));
    this.utf8.push(Buffer.from(handle.buffer));
  }
}

/** Tracks which slabs a receiver has been sent. Send `take()` with every snapshot posted to it. */
export class SlabFeed {
  readonly #slabs: Slabs;
  #sent = 0;

  constructor(slabs: Slabs) {
    this.#slabs = slabs;
  }

  take(): SlabHandle[] {
    const handles: SlabHandle[] = [];
    for (; this.#sent < this.#slabs.buffers.length; this.#sent++) {
      handles.push({ slab: this.#sent, buffer: this.#slabs.buffers[this.#sent]! });
    }
    return handles;
  }
}

/**
 * Units of each class: … 4, 5, 6, 7, 8, 10, 12, 14, 16 … The first classes repeat sizes, which does
 * no harm.
 */
export const CLASS_UNITS = Int32Array.from({ length: CLASSES }, (_, sizeClass) => {
  const power = sizeClass >>> 2;
  return Math.ceil(2 ** power * (1 + (sizeClass & 3) / 4));
});

/** The number of units that a block of this size occupies. */
export function unitsFor(bytes: number): number {
  return CLASS_UNITS[classOf(bytes)]!;
}

export function classOf(bytes: number): number {
  const units = Math.max(1, Math.ceil(bytes / UNIT_BYTES));
  assert(units <= SLAB_UNITS, `a block of ${bytes} bytes is larger than a slab`);
  const power = 31 - Math.clz32(units);
  for (let sizeClass = power * 4; ; sizeClass++) {
    if (CLASS_UNITS[sizeClass]! >= units) return sizeClass;
  }
}
