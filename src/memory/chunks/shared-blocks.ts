/** Keeps immutable blocks of bytes in the slabs, where every thread can read them. */
import type { SharedArena } from './arena.ts';
import { type Address, byteOf, slabOf, UNIT_BYTES, unitsFor } from './slabs.ts';

export interface SharedBlock {
  readonly address: Address;
  /** The size that it occupies. */
  readonly bytes: number;
}

export class SharedBlocks {
  readonly #arena: SharedArena;

  constructor(arena: SharedArena) {
    this.#arena = arena;
  }

  /** Copies the bytes, which must fit in a slab. */
  add(bytes: Uint8Array): SharedBlock {
    const address = this.#arena.allocateChunk(bytes.length);
    this.#arena.slabs.u8[slabOf(address)]!.set(bytes, byteOf(address));
    return { address, bytes: unitsFor(bytes.length) * UNIT_BYTES };
  }

  drop({ address, bytes }: SharedBlock): void {
    this.#arena.retire(address, bytes);
  }

  /** Keeps all current blocks readable, even if they are dropped. Release the pin only once. */
  pin(): { release(): void } {
    const pin = this.#arena.pin();
    return { release: () => this.#arena.unpin(pin) };
  }
}
