import { expect, test } from 'vitest';
import type { LogIndex, TileId } from '../../base/brand.ts';
import { encodeSnapshot } from '../../substrate/metadata/api.ts';
import { shardOf } from '../../tiles/api.ts';
import { type CatalogState, EMPTY_CATALOG } from '../catalog-state.ts';
import { catalogModel } from '../log/catalog-model.ts';

function withShards(state: CatalogState, shards: number, nextTile: number): CatalogState {
  const next = { ...state.next, tile: nextTile as TileId };
  return catalogModel.fold({ ...state, next }, { v: 1, kind: 'shards-added', shards });
}

const TWO: CatalogState = { ...EMPTY_CATALOG, shards: 2 };
const FIVE = withShards(withShards(TWO, 3, 4), 5, 7);

test('tiles keep their shard when shards are added, and later tiles use all shards', () => {
  const tiles = Array.from({ length: 11 }, (_, at) => (at + 1) as TileId);
  expect(tiles.map((tile) => shardOf(tile, FIVE))).toEqual([1, 0, 1, 1, 2, 0, 2, 3, 4, 0, 1]);
});

test('a record that does not raise the number of shards does not apply', () => {
  expect(() => withShards(FIVE, 5, 9)).toThrow('5 shards');
});

test('snapshots keep version 9 until shards are added', async () => {
  const { snapshot } = catalogModel;
  const nameOf = async (state: CatalogState) =>
    (await encodeSnapshot(snapshot, state, 1 as LogIndex)).name;
  expect(await nameOf(TWO)).toMatch(/-v9\.json$/);
  expect(await nameOf(FIVE)).toMatch(/-v10\.json$/);
  const read = snapshot.fromJson(JSON.parse(JSON.stringify(snapshot.toJson(FIVE))), 10);
  expect(read).toMatchObject({ shards: 5, earlierShards: FIVE.earlierShards });
});
