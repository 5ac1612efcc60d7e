import { expect, test } from 'vitest';
import { SharedArena } from './arena.ts';
import { LayoutReader } from './layout-reader.ts';
import { Layouts } from './layouts.ts';
import { TileMemory } from './tile-memory.ts';

const columnsOf = (id: number) =>
  [4 + (id % 100), 200 + Math.floor(id / 100)].map((each) => ({
    id: each,
    type: 'double' as const,
  }));

function manyLayouts() {
  const memory = new TileMemory(new SharedArena());
  const layouts = new Layouts(memory);
  for (let id = 0; id < 10_000; id++) expect(layouts.of(columnsOf(id)).id).toBe(id);
  return { memory, layouts };
}

test('the writer and a reader return the right layouts although they cannot cache them all', () => {
  const { memory, layouts } = manyLayouts();
  const reader = new LayoutReader(memory.slabs, layouts.root());
  // These ids compete for the same entries of the cache.
  for (const id of [0, 4096, 8192, 0, 9999, 1807, 4096]) {
    expect(reader.get(id).columns()).toEqual(columnsOf(id));
    expect(layouts.of(columnsOf(id).toReversed()).id).toBe(id);
  }
});

test('a layout of two columns takes less than 64 bytes', () => {
  expect(manyLayouts().memory.bytes / 10_000).toBeLessThan(64);
});
