import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { FreeSpace } from './free-space.ts';
import { CLASS_UNITS, classOf, SLAB_UNITS, slabOf } from './slabs.ts';

type Block = readonly [address: number, sizeClass: number];

function takeSlabs(space: FreeSpace, slabs: number, blockBytes: number): Block[] {
  const sizeClass = classOf(blockBytes);
  const length = Math.floor((slabs * SLAB_UNITS) / CLASS_UNITS[sizeClass]!);
  return Array.from({ length }, () => [space.take(sizeClass), sizeClass]);
}

describe('the free space of the slabs', () => {
  it.each([
    [256, 20_000],
    [100_000, 256],
    [4096, 640],
  ])('reuses blocks of %i bytes for blocks of %i, although a few stay in each slab', (from, to) => {
    const space = new FreeSpace();
    const blocks = takeSlabs(space, 5.9, from);
    const keptEvery = Math.floor(blocks.length / 30);
    for (const [at, block] of blocks.entries()) if (at % keptEvery !== 0) space.free(...block);
    takeSlabs(space, 5.5, to);
    expect(space.slabs.buffers.length).toBe(6);
  });

  it('never hands out overlapping blocks', async () => {
    const step = fc.record({
      bytes: fc.constantFrom(1000, 5000, 70_000, 500_000, 3_000_000),
      keptEvery: fc.integer({ min: 2, max: 40 }),
    });
    await fc.assert(
      fc.property(fc.array(step, { minLength: 4, maxLength: 8 }), (steps) => {
        const space = new FreeSpace();
        let live: Block[] = [];
        for (const { bytes, keptEvery } of steps) {
          live = [...live, ...takeSlabs(space, 0.8, bytes)].sort(([a], [b]) => a - b);
          const misplaced = live.filter(([address, sizeClass], at) => {
            const end = address + CLASS_UNITS[sizeClass]!;
            const overlaps = end > (live[at + 1]?.[0] ?? end);
            return address === 0 || overlaps || slabOf(address) !== slabOf(end - 1);
          });
          expect(misplaced).toEqual([]);
          for (const [at, block] of live.entries()) if (at % keptEvery !== 0) space.free(...block);
          live = live.filter((_, at) => at % keptEvery === 0);
        }
      }),
      { numRuns: 15 },
    );
  });
});
