import { expect, test } from 'vitest';
import type { TileId } from '../../base/brand.ts';
import { spreadIds } from './tile-cut.ts';
import { tileSettings } from './tile-settings.ts';

const layout = (shards: number, tile: number) => ({
  shards,
  earlierShards: [],
  next: { tile: tile as TileId },
});

test('a busy tile can be divided among all shards at once', () => {
  const { splitPartsMax } = tileSettings({ hotRowsMax: 1000, shards: 64 });
  expect(new Set(spreadIds(layout(64, 1000), splitPartsMax, []).map((id) => id % 64)).size).toBe(
    64,
  );
});

test("new tiles avoid the shards of the table's other stripes", () => {
  const others = [0, 1, 3, 4].map((id) => ({ id: id as TileId }));
  expect(spreadIds(layout(6, 60), 1, others)).toEqual([62]);
  expect(spreadIds(layout(6, 60), 3, others)).toEqual([62, 65, 66]);
});
