import { expect, test } from 'vitest';
import { ChunkLayout } from '../chunks/layout.ts';
import { packLayouts, unpackLayouts } from './packed-layouts.ts';

test('a snapshot returns the right layouts even if it cannot keep them all', () => {
  const layouts = Array.from({ length: 10_000 }, (_, id) => {
    const ids = [4 + (id % 100), 200 + Math.floor(id / 100)];
    return new ChunkLayout(
      id,
      ids.map((each) => ({ id: each, type: 'double' })),
    );
  });
  const unpacked = unpackLayouts(packLayouts(layouts));
  // These ids compete for the same entries of the cache.
  for (const id of [0, 4096, 8192, 0, 9999, 1807, 4096]) {
    expect(unpacked.get(id).columns).toEqual(layouts[id]!.columns);
  }
  expect(unpacked.all().map(({ columns }) => columns)).toEqual(layouts.map((one) => one.columns));
});
