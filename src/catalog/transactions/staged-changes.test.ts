/** Mutations that are recorded in parts, from their staging to their commit or their end. */
import { describe, expect, test } from 'vitest';
import { newCatalog } from '../../../test/support/components/new-catalog.ts';
import type { Nanos, TileId } from '../../base/brand.ts';
import { STAGING_RECORD_BYTES } from '../../base/limits/substrate.ts';
import { storedIn, tileObjectToJson } from '../../tiles/api.ts';
import {
  type CatalogChange,
  catalogModel,
  type MutationCommitted,
  namedFilesCodec,
  readSetOf,
  referencedFiles,
  stagingOperations,
  type TileDifference,
  withStaged,
} from '../api.ts';
import { foldCatalog } from '../fold-catalog.ts';

const NAME = { database: 'iot', table: 'raw' };
const ID = 'mutation';

/** About 500 bytes in a record. */
function objectJson(key: string, at: number) {
  const time = BigInt(at) as Nanos;
  const values = new Map([[0, ['ü'.repeat(200)]]]);
  const contents = { dimensions: [], columns: [], measureNames: [], dimensionValues: values };
  return tileObjectToJson({
    key,
    rows: 1,
    bytes: 1,
    crc32: 0,
    minTime: time,
    maxTime: time,
    ...contents,
    dimensions: [0],
  });
}

/** A table with one tile for each count, which has so many objects. Tile `at` has the time `at`. */
async function newWorld(...counts: number[]) {
  const world = await newCatalog();
  const { catalog } = world;
  await catalog.markFormat(12);
  await catalog.own.createDatabase({ name: 'iot', region: 'us-east-1' });
  const cuts = counts.slice(1).flatMap((_, at) => [`t${at + 1}`, null]);
  const schema = { dimensions: ['host'], attributes: [] };
  const definition = { createdMs: 0, updatedMs: 0, schema, cuts: [...cuts, null] };
  const { id: table } = await catalog.own.stageTable({ ...NAME, definition });
  await catalog.own.publishTable(table);
  const tiles = catalog.state.tiles.resident(table).map(({ id }) => id);
  const keysAt = (at: number, prefix: string) =>
    Array.from({ length: counts[at]! }, (_, number) => `${prefix}-${at}-${number}`);
  const add = (at: number, keys: readonly string[], removed: readonly string[] = []) => {
    const added = keys.map((key) => objectJson(key, at));
    const change = { tile: tiles[at]!, generations: [], removed, added };
    return catalog.commit(() => ({ kind: 'tile-sealed', ...change }));
  };
  for (const at of counts.keys()) {
    const keys = keysAt(at, 'old');
    while (keys.length > 0) await add(at, keys.splice(0, 1000));
  }
  const header = { id: ID, table, member: 'a', atMs: 0 };
  const entry = () => catalog.state.staged.get(ID);
  const stagingOf = (commit: MutationCommitted) => stagingOperations(commit, header, entry());
  const changes: CatalogChange[] = [];
  catalog.onChange((change) => changes.push(change));
  return {
    ...world,
    table,
    tiles,
    add,
    entry,
    stagingOf,
    keys: (state = catalog.state) =>
      state.tiles
        .resident(table)
        .flatMap(storedIn)
        .map(({ key }) => key),
    retired: () => changes.flatMap((change) => ('tiles' in change ? change.tiles.retired : [])),
    changes,
    /** Replaces each object of a tile by a new one, and keeps some of its rows as deleted. */
    rewriting: (at: number): TileDifference => ({
      tile: tiles[at]!,
      removed: keysAt(at, 'old'),
      added: keysAt(at, 'new').map((key) => objectJson(key, at)),
      deleted: keysAt(at, 'deleted').map((key) => [1, objectJson(key, at), ID] as const),
      remainderOf: { [`deleted-${at}-${counts[at]! - 1}`]: `old-${at}-0` },
    }),
    mutation: (...differences: TileDifference[]): MutationCommitted => ({
      kind: 'mutation-committed',
      read: readSetOf(catalog.state, { table, tiles: differences.map(({ tile }) => tile) }),
      tiles: differences,
      atMs: 1,
      rows: 1,
      key: 'token',
    }),
    async stage(commit: MutationCommitted, count?: number) {
      for (const operation of stagingOf(commit).slice(0, count))
        expect(await catalog.commit(() => operation)).toBe(true);
    },
    commit: (whole: MutationCommitted) => catalog.commit(() => withStaged(whole, entry()!)),
  };
}

describe('a mutation that exceeds a record', () => {
  test.each([
    ['in one tile', [1100]],
    ['in many tiles', Array.from({ length: 110 }, () => 10)],
  ])('%s has the effect of the whole, only at its commit', async (_, counts) => {
    const world = await newWorld(...counts);
    const { catalog, table } = world;
    const whole = world.mutation(...counts.map((_, at) => world.rewriting(at)));
    const [before, position] = [world.keys(), catalog.position];
    const expected = foldCatalog(catalog.state, whole);
    expect(catalog.fitsRecord(whole)).toBe(false);
    for (const operation of world.stagingOf(whole))
      expect(Buffer.byteLength(JSON.stringify(operation))).toBeLessThan(
        1.01 * STAGING_RECORD_BYTES,
      );
    await world.stage(whole);
    expect([world.keys(), world.retired(), world.stagingOf(whole)]).toEqual([before, [], []]);
    expect(catalog.commitsSince(table, position)?.isMutated).toBe(false);
    expect(withStaged(whole, world.entry()!)).toMatchObject({ tiles: [], read: { tiles: [] } });
    expect(await world.commit(whole)).toBe(true);
    expect(catalog.state.tiles.resident(table)).toEqual(expected.tiles.resident(table));
    expect([catalog.state.changes, world.entry()]).toEqual([expected.changes, undefined]);
    expect([world.retired(), world.changes.at(-1)]).toMatchObject([before, { mutated: table }]);
    expect(catalog.commitsSince(table, position)?.isMutated).toBe(true);
  });

  test('is completed after a restart between the parts of a tile', async () => {
    const world = await newWorld(1000, 1);
    const whole = world.mutation(world.rewriting(0), world.rewriting(1));
    const expected = world.keys(foldCatalog(world.catalog.state, whole));
    await world.stage(whole, 2);
    const partial = world.entry()!;
    expect(withStaged(whole, partial).tiles).toEqual(whole.tiles);
    await world.metadata.takeSnapshot();
    const { catalog } = await world.reopen();
    expect(catalog.state.staged.get(ID)).toEqual(partial);
    for (const operation of stagingOperations(whole, { ...partial, atMs: 2 }, partial))
      await catalog.commit(() => operation);
    await catalog.commit(({ staged }) => withStaged(whole, staged.get(ID)!));
    expect(world.keys(catalog.state)).toEqual(expected);
  });
});

test('a commit overrides and cancels what is staged for tiles that have changed', async () => {
  const world = await newWorld(1, 1, 1);
  const [first, second, third] = [0, 1, 2].map(world.rewriting) as TileDifference[];
  await world.stage(world.mutation(first!, second!, third!));
  await world.add(1, ['compacted'], ['old-1-0']);
  await world.add(2, [], ['old-2-0']);
  const outdated = { ...world.mutation(), staged: ID };
  expect(await world.catalog.commit(() => outdated)).toBe(false);
  const whole = world.mutation(first!, { tile: second!.tile, removed: ['compacted'], added: [] });
  expect(withStaged(whole, world.entry()!)).toMatchObject({
    tiles: [{ removed: ['compacted'] }, { tile: third!.tile, removed: [], added: [] }],
    read: { tiles: [[second!.tile, expect.any(String)]] },
  });
  expect(await world.commit(whole)).toBe(true);
  expect(world.keys()).toEqual(['new-0-0', 'deleted-0-0']);
});

test('staging again replaces the difference of a tile, and removes those not wanted', async () => {
  const world = await newWorld(1, 1);
  await world.stage(world.mutation());
  expect(world.entry()).toEqual({ id: ID, table: world.table, member: 'a', tiles: new Map() });
  await world.stage(world.mutation(world.rewriting(0), world.rewriting(1)));
  const other = { tile: world.tiles[1]!, removed: ['old-1-0'], added: [] };
  await world.stage(world.mutation(other));
  expect([...world.entry()!.tiles.values()]).toEqual([other]);
});

test('a part is refused unless it continues the staged ones', async () => {
  const world = await newWorld(1000);
  const [first, second, third] = world.stagingOf(world.mutation(world.rewriting(0)));
  const outcomes = [];
  for (const operation of [second, first, third, second, second])
    outcomes.push(await world.catalog.commit(() => operation));
  expect(outcomes).toEqual([false, true, false, true, false]);
});

describe('staged objects', () => {
  async function staged() {
    const world = await newWorld(2);
    const added = [objectJson('new', 0)];
    const deleted = [[1, objectJson('old-0-1', 0)] as const];
    const tile = world.tiles[0] as TileId;
    const whole = world.mutation({ tile, removed: world.keys(), added, deleted });
    await world.stage(whole);
    const isCommitted = () => world.catalog.commit(() => ({ ...whole, tiles: [], staged: ID }));
    const referenced = () => referencedFiles(world.catalog.state).objects.map(({ key }) => key);
    return { ...world, whole, isCommitted, referenced };
  }

  test('are referenced by the state and by its snapshot', async () => {
    const { catalog, referenced } = await staged();
    expect(referenced()).toEqual(['old-0-0', 'old-0-1', 'new']);
    const json = JSON.parse(JSON.stringify(catalogModel.snapshot.toJson(catalog.state)));
    const named = [...namedFilesCodec.fromJson(json)].map(({ key }) => key);
    expect(new Set(named)).toEqual(new Set(referenced()));
  });

  test('are retired when their transaction ends, except those that a tile has', async () => {
    const world = await staged();
    await world.catalog.commit(() => ({ kind: 'transaction-ended', id: ID, atMs: 2 }));
    expect([world.entry(), world.retired()]).toEqual([undefined, ['new']]);
    expect(await world.isCommitted()).toBe(false);
  });

  test('are retired with their table', async () => {
    const world = await staged();
    await world.catalog.own.deleteTable(NAME);
    expect([world.entry(), world.retired()]).toEqual([undefined, ['old-0-0', 'old-0-1', 'new']]);
  });

  test('are discarded by a fence, and can then be neither staged nor committed', async () => {
    const world = await staged();
    await world.catalog.fenceCommits(world.table);
    expect([world.entry()?.tiles.size, world.retired()]).toEqual([0, ['new']]);
    expect(await world.catalog.commit(() => world.stagingOf(world.whole)[0])).toBe(false);
    expect(await world.isCommitted()).toBe(false);
  });

  test('are neither added to nor committed in an account that is fenced for a move', async () => {
    const world = await staged();
    const { catalog } = world;
    const placement = { phase: 'fenced', cell: 'other', epoch: 1 } as const;
    const { account } = catalog.own.state;
    await catalog.changeForMove(() => ({ kind: 'account-placed', account, placement }));
    await expect(world.stage(world.mutation())).rejects.toThrow(/moving|moved/);
    await expect(world.isCommitted()).rejects.toThrow(/moving|moved/);
  });
});
