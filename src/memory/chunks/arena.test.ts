import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { MEMORY_SLAB_BYTES } from '../../base/limits/store.ts';
import { SharedArena } from './arena.ts';
import { LentChunks } from './lent-chunks.ts';
import { byteOf, SlabFeed, Slabs, slabOf, UNIT_BYTES } from './slabs.ts';
import { TileMemory } from './tile-memory.ts';

describe('the arena', () => {
  it('reuses a retired block at once when no snapshot is alive', () => {
    const arena = new SharedArena();
    const first = arena.allocate(1000);
    arena.retire(first, 1000);
    expect(arena.allocate(1000)).toBe(first);
  });

  it('keeps a block for the snapshots that were taken before it was retired, and no longer', () => {
    const arena = new SharedArena();
    const older = arena.pin();
    const block = arena.allocate(1000);
    const newer = arena.pin();
    arena.retire(block, 1000);
    const later = arena.pin();

    arena.unpin(older);
    expect(arena.allocate(1000)).not.toBe(block);
    arena.unpin(newer);
    expect(arena.allocate(1000)).toBe(block);
    arena.unpin(later);
  });

  it('keeps no block of a tile for the snapshots that are older than the tile', () => {
    const arena = new SharedArena();
    const older = arena.pin();
    const tile = new TileMemory(arena);
    const block = tile.allocate(1000);
    const newer = arena.pin();
    tile.retire(block, 1000);
    expect(arena.limboBytes).toBe(1024);
    arena.unpin(newer);
    expect(arena.limboBytes).toBe(0);
    arena.unpin(older);
  });

  it('keeps a chunk only for the snapshots that can have seen it', () => {
    const arena = new SharedArena();
    const first = arena.allocateChunk(1000);
    const older = arena.pin();
    arena.retire(first, 1000);
    const rewritten = arena.allocateChunk(1000);
    expect(arena.isSeen(rewritten)).toBe(false);
    arena.retire(rewritten, 1000);
    expect(arena.allocateChunk(1000)).toBe(rewritten);

    const newer = arena.pin();
    expect(arena.isSeen(rewritten)).toBe(true);
    arena.retire(rewritten, 1000);
    arena.unpin(older);
    expect(arena.limboBytes).toBe(1024);
    expect(arena.allocateChunk(1000)).toBe(first);
    arena.unpin(newer);
    expect(arena.limboBytes).toBe(0);
  });

  it('reuses an empty slab for blocks of another size', () => {
    const arena = new SharedArena();
    const small = Array.from({ length: 40 }, () => arena.allocate(1_000_000));
    const reserved = arena.reservedBytes;
    for (const address of small) arena.retire(address, 1_000_000);
    for (let i = 0; i < 7; i++) arena.allocate(3_000_000);
    expect(arena.reservedBytes).toBe(reserved);
  });

  it('counts blocks that are in use or in limbo', () => {
    const arena = new SharedArena();
    const pin = arena.pin();
    arena.retire(arena.allocate(64), 64);
    expect(arena.usedBytes).toBe(64);
    arena.unpin(pin);
    expect(arena.usedBytes).toBe(0);
    expect(arena.reservedBytes).toBe(MEMORY_SLAB_BYTES);
  });

  it('never allocates a byte twice, or one that a pin protects', async () => {
    const step = fc.oneof(
      { weight: 4, arbitrary: fc.integer({ min: 1, max: 3_000_000 }) },
      { weight: 4, arbitrary: fc.constantFrom('retire', 'pin', 'unpin') },
      { weight: 2, arbitrary: fc.constantFrom('lend', 'take back') },
    );
    await fc.assert(
      fc.property(fc.array(step, { maxLength: 120, size: 'max' }), fc.nat(), (steps, choice) => {
        const arena = new SharedArena();
        const live: { address: number; bytes: number }[] = [];
        const pins: { pin: number; sees: { address: number; bytes: number }[] }[] = [];
        const loans: Loan[] = [];
        const expectFree = (blocks: readonly Chunk[]) => {
          const lent = loans.flatMap(({ chunks }) => chunks);
          const taken = [...live, ...lent, ...pins.flatMap(({ sees }) => sees)];
          expect(taken.filter((other) => blocks.some((one) => overlaps(one, other)))).toEqual([]);
        };
        for (const next of steps) {
          if (typeof next === 'number') {
            // Snapshots know chunks by their addresses, and plain blocks through other blocks.
            const address = next % 2 === 0 ? arena.allocateChunk(next) : arena.allocate(next);
            const block = { address, bytes: next };
            expectFree([block]);
            live.push(block);
          } else if (next === 'retire' && live.length > 0) {
            const [block] = live.splice(choice % live.length, 1);
            arena.retire(block!.address, block!.bytes);
          } else if (next === 'pin') {
            pins.push({ pin: arena.pin(), sees: [...live] });
          } else if (next === 'unpin' && pins.length > 0) {
            arena.unpin(pins.splice(choice % pins.length, 1)[0]!.pin);
          } else if (next === 'lend') {
            const loan = lentChunks(arena, choice % 3_000_000, true);
            expectFree(loan.chunks);
            loans.push(loan);
          } else if (next === 'take back') {
            live.push(...(loans.pop()?.end() ?? []));
          }
        }
        live.push(...loans.flatMap((loan) => loan.end()));
        for (const { pin } of pins) arena.unpin(pin);
        for (const { address, bytes } of live) arena.retire(address, bytes);
        expect(arena.usedBytes).toBe(0);
      }),
      { numRuns: 25 },
    );
  });

  it('reuses lent memory despite interleaved allocations', () => {
    const arena = new SharedArena();
    const tiles: (readonly Chunk[])[] = [];
    for (let loan = 0; loan < 50; loan++) {
      tiles.push(lentChunks(arena, 2_000_000).end());
      arena.allocate(10_000);
      if (tiles.length < 4) continue;
      for (const { address, bytes } of tiles.shift()!) arena.retire(address, bytes);
    }
    // Four tiles of 14 MB and what is lent for the next one lie behind the first slab.
    expect(arena.reservedBytes).toBeLessThanOrEqual(8 * MEMORY_SLAB_BYTES);
  });

  it('lends the gaps between tiles that outlive the others', () => {
    const arena = new SharedArena();
    for (let loan = 0; loan < 600; loan++) {
      const chunks = lentChunks(arena, 100_000).end();
      if (loan % 15 > 0) for (const { address, bytes } of chunks) arena.retire(address, bytes);
    }
    expect(arena.reservedBytes).toBeLessThanOrEqual(arena.usedBytes + 4 * MEMORY_SLAB_BYTES);
  });

  it('puts several small tiles into one lent slab', () => {
    const arena = new SharedArena();
    for (let loan = 0; loan < 100; loan++) lentChunks(arena, 10_000).end();
    expect(arena.reservedBytes).toBeLessThanOrEqual(3 * MEMORY_SLAB_BYTES);
  });

  it('allocates blocks as large as a slab', () => {
    const arena = new SharedArena();
    const address = arena.allocate(MEMORY_SLAB_BYTES);
    expect(slabOf(address)).toBe(1);
    expect(byteOf(address)).toBe(0);
    expect(() => arena.allocate(MEMORY_SLAB_BYTES + 1)).toThrow('larger than a slab');
  });
});

interface Chunk {
  readonly address: number;
  readonly bytes: number;
}

interface Loan {
  readonly chunks: readonly Chunk[];
  /** Gives the memory back with the chunks, which are returned. */
  readonly end: () => readonly Chunk[];
}

/** Puts seven chunks into memory that the arena lends, as another thread does. */
function lentChunks(arena: SharedArena, bytes: number, mayNotFit = false): Loan {
  const lent = arena.lend(bytes * 9 + MEMORY_SLAB_BYTES);
  const memory = new LentChunks(arena.slabs, lent);
  const fits = memory.hasCapacity(Array.from({ length: 7 }, () => bytes));
  expect(fits || mayNotFit).toBe(true);
  const chunks = Array.from({ length: fits ? 7 : 0 }, () => ({
    address: memory.allocateChunk(bytes),
    bytes,
  }));
  return {
    chunks,
    end() {
      arena.takeBack(lent, memory.filledUnits);
      for (const { address } of chunks) arena.adoptChunk(address, bytes);
      return chunks;
    },
  };
}

function overlaps(a: Chunk, b: Chunk): boolean {
  const units = (bytes: number): number => Math.ceil(bytes / UNIT_BYTES);
  return a.address < b.address + units(b.bytes) && b.address < a.address + units(a.bytes);
}

describe('a slab feed', () => {
  it('sends each slab once, and the receiver sees the same memory', () => {
    const arena = new SharedArena();
    const feed = new SlabFeed(arena.slabs);
    const received = new Slabs();
    for (const handle of feed.take()) received.add(handle);
    expect(feed.take()).toEqual([]);

    const address = arena.allocate(MEMORY_SLAB_BYTES);
    arena.slabs.u8[slabOf(address)]![5] = 99;
    for (const handle of feed.take()) received.add(handle);
    expect(received.u8[1]![5]).toBe(99);
  });
});
