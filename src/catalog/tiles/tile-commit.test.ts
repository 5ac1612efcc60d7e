import { describe, expect, it } from 'vitest';
import { START_MS } from '../../../test/support/components/new-catalog.ts';
import { newIngest } from '../../../test/support/components/new-ingest.ts';
import { assertDefined } from '../../base/assert.ts';
import type { Nanos, ShardId } from '../../base/brand.ts';
import { type TileObject, tileObjectToJson } from '../../tiles/api.ts';
import { type ReadSet, readSetOf, type TileOperation } from '../api.ts';
import { foldCatalog } from '../fold-catalog.ts';
import { CommitConflict } from './tile-commit.ts';

const SHARD = 0 as ShardId;
const TIME = (BigInt(START_MS) * 1_000_000n) as Nanos;

function objectJson(name: string, dimensions = [0]) {
  const object: TileObject = {
    key: `tiles/1/${name}`,
    rows: 1,
    bytes: 1,
    crc32: 0,
    dimensions,
    columns: [],
    minTime: TIME,
    maxTime: TIME,
    measureNames: undefined,
    dimensionValues: new Map(),
  };
  return tileObjectToJson(object);
}

/** A table with one dimension, and one tile that has a frozen generation. */
async function newWorld() {
  const world = await newIngest();
  const { catalog } = world;
  const write = (...names: string[]) => {
    const Dimensions = names.map((Name) => ({ Name, Value: 'a' }));
    return world.write([{ Dimensions, MeasureName: 'm', MeasureValue: '1', Time: `${START_MS}` }]);
  };
  await catalog.ownShard(SHARD, 'first');
  await write('host');
  const table = world.table().id;
  const { id: tile } = assertDefined(catalog.state.tiles.within(table)[0], 'a tile');
  await catalog.commit(() => ({ kind: 'generation-frozen', tile }));
  const { frozen: generations } = assertDefined(catalog.state.tiles.tile(tile), 'the tile');
  const seal = (read: ReadSet): TileOperation => {
    const added = [objectJson('sealed')];
    return { kind: 'tile-sealed', tile, generations, removed: [], added, read };
  };
  const mutation = (change: Pick<TileOperation & { kind: 'tile-sealed' }, 'removed' | 'added'>) =>
    ({ kind: 'mutation-committed', rows: 1, atMs: 0, tiles: [{ tile, ...change }] }) as const;
  return {
    ...world,
    write,
    seal,
    mutation,
    read: () => readSetOf(catalog.state, { table, tiles: [tile], shard: SHARD }),
    commit: (record: TileOperation) => catalog.commit(() => record),
  };
}

type World = Awaited<ReturnType<typeof newWorld>>;

const CONFLICTS: Record<string, (world: World) => Promise<unknown>> = {
  'a mutation has added an object to the tile': ({ commit, mutation }) =>
    commit(mutation({ removed: [], added: [objectJson('restored')] })),
  'the shard has a new owner': ({ catalog }) => catalog.ownShard(SHARD, 'second'),
  'the same member has taken the shard again': ({ catalog }) => catalog.ownShard(SHARD, 'first'),
  'the garbage collector has fenced the table': ({ catalog, table }) =>
    catalog.fenceCommits(table().id),
};

describe('a seal', () => {
  it('commits although rows with a new dimension were written meanwhile', async () => {
    const { read, write, commit, seal } = await newWorld();
    const before = read();
    await write('host', 'rack');
    expect(await commit(seal(before))).toBe(true);
  });

  it.each(Object.entries(CONFLICTS))('is not appended if %s', async (_, interfere) => {
    const world = await newWorld();
    const before = world.read();
    await interfere(world);
    const { position } = world.metadata;
    expect(await world.commit(world.seal(before))).toBe(false);
    expect(world.metadata.position).toBe(position);
    expect(await world.commit(world.seal(world.read()))).toBe(true);
  });

  it('is validated again when it is applied', async () => {
    const { read, seal, commit, mutation, catalog } = await newWorld();
    const record = seal(read());
    await commit(mutation({ removed: [], added: [objectJson('restored')] }));
    expect(() => foldCatalog(catalog.state, record)).toThrow(CommitConflict);
  });
});

it('an object is not rewritten with a schema that lacks one of its dimensions', async () => {
  const { read, write, commit, mutation } = await newWorld();
  const { schema } = read();
  await write('host', 'rack');
  await commit(mutation({ removed: [], added: [objectJson('wide', [0, 1])] }));
  const rewrite = mutation({ removed: ['tiles/1/wide'], added: [objectJson('rewritten')] });
  expect(await commit({ ...rewrite, read: { ...read(), schema } })).toBe(false);
  expect(await commit({ ...rewrite, read: read() })).toBe(true);
});
