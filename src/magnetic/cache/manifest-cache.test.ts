import { expect, test, vi } from 'vitest';
import type { Nanos, TableId, TileId } from '../../base/brand.ts';
import { type Manifest, manifestTreeOf, TileIndex, WHOLE_PLANE } from '../../tiles/api.ts';
import { ManifestCache, type ManifestLimits } from './manifest-cache.ts';
import { ManifestLost } from './manifest-files.ts';

const TABLE = 1 as TableId;
/** What the cache charges for each manifest below. */
const MANIFEST_BYTES = 1000;

/** A table whose times 0 to 9 are each in a manifest of one tile. */
function newIndex(): TileIndex {
  let index = TileIndex.empty
    .withTable(TABLE, 1 as TileId)
    .withSealed({ tile: 1 as TileId, generations: [1 as never], removed: [], added: [] });
  const cuts = Array.from({ length: 11 }, (_, at) => BigInt(at) as Nanos);
  const above = cuts.map((_, at) => (100 + at) as TileId);
  index = index.withDivided({ tile: 1 as TileId, cuts, above });
  for (const at of cuts.slice(0, -1)) {
    const rectangle = { ...WHOLE_PLANE, timeLo: at, timeHi: (at + 1n) as Nanos };
    const totals = { tiles: 1, objects: 0, rows: 0, bytes: 0, times: undefined };
    const file = { key: `manifests/1/${at}`, bytes: 600, crc32: 0 };
    index = index.withOffloaded({ ...file, table: TABLE, rectangle, totals });
  }
  return index;
}

function newWorld(limits: Partial<ManifestLimits> = {}) {
  const read = vi.fn(async ({ rectangle }: Manifest) => {
    const tile = [100 + Number(rectangle.timeLo), [], null] as const;
    return { v: 1, numbers: [], texts: [], nodes: [tile] } as const;
  });
  const cache = new ManifestCache({
    idleBytesMax: 3 * MANIFEST_BYTES,
    heldBytesMax: 100 * MANIFEST_BYTES,
    ...limits,
    read,
    onLost: (lost) => {
      throw lost;
    },
  });
  const world = { cache, read, index: newIndex() };
  const idsNow = (from: number, until: number) => {
    const range = { timeLo: BigInt(from) as Nanos, timeHi: BigInt(until) as Nanos };
    return cache
      .view(world.index)
      .within(TABLE, range)
      .map(({ id }) => id);
  };
  const ids = (from: number, until: number) => cache.reading(() => idsNow(from, until));
  return Object.assign(world, { ids, idsNow });
}

test('concurrent readers share one read, and later ones find the manifest cached', async () => {
  const { ids, read } = newWorld();
  expect(await Promise.all([ids(2, 4), ids(3, 5)])).toEqual([
    [102, 103],
    [103, 104],
  ]);
  expect(await ids(2, 5)).toEqual([102, 103, 104]);
  expect(read).toHaveBeenCalledTimes(3);
});

test('a reader may need more than the cache keeps afterwards', async () => {
  const { ids, cache, read } = newWorld();
  expect(await ids(0, 10)).toHaveLength(10);
  expect(read).toHaveBeenCalledTimes(10);
  expect(cache.bytes).toBe(3 * MANIFEST_BYTES);
});

test('a reader that needs too much is refused before anything is read', async () => {
  const { ids, read } = newWorld({ heldBytesMax: 4 * MANIFEST_BYTES });
  await expect(ids(0, 5)).rejects.toThrow(/needs 5 older tiles.*Narrow its time range/);
  expect(read).not.toHaveBeenCalled();
  const [first, second] = await Promise.allSettled([ids(0, 3), ids(5, 8)]);
  expect(first.status).toBe('fulfilled');
  expect(second).toMatchObject({ reason: { name: 'ThrottlingException' } });
  expect(await ids(5, 9)).toHaveLength(4);
});

test('a missing manifest is an error only if the index still has it', async () => {
  const world = newWorld();
  const { ids, read, cache } = world;
  const original = read.getMockImplementation()!;
  read.mockImplementation((manifest) => Promise.reject(new ManifestLost(manifest, 'missing')));
  await expect(ids(1, 2)).rejects.toThrow('manifests/1/1 is missing');
  read.mockImplementationOnce(async (manifest) => {
    const tree = manifestTreeOf(await original(manifest), manifest);
    world.index = world.index.withInlined(manifest.key, tree);
    throw new ManifestLost(manifest, 'missing');
  });
  expect(await ids(1, 2)).toEqual([101]);
  expect(cache.bytes).toBe(0);
});

test('a view keeps what it has read when the cache forgets it', async () => {
  const { ids, idsNow, cache, index } = newWorld();
  await ids(1, 2);
  const view = cache.view(index);
  const range = { timeLo: 1n as Nanos, timeHi: 2n as Nanos };
  const tiles = view.within(TABLE, range);
  cache.forget('manifests/1/1');
  expect(view.within(TABLE, range)).toEqual(tiles);
  expect(() => idsNow(1, 2)).toThrow('without loading');
});
