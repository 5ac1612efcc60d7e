import { pino } from 'pino';
import { Registry } from 'prom-client';
import { expect, test, vi } from 'vitest';
import { START_MS } from '../../../test/support/components/new-catalog.ts';
import { newIngest } from '../../../test/support/components/new-ingest.ts';
import { newMagnetic } from '../../../test/support/components/new-magnetic.ts';
import type { ShardId } from '../../base/brand.ts';
import { systemTimers } from '../../host/timers.ts';
import type { RejectedReports } from '../../magnetic/api.ts';
import { generationsOf, TileIndex } from '../../tiles/api.ts';
import { type TileSettings, tileSettings } from '../policy/tile-settings.ts';
import type { SealJob } from '../seal/seal-protocol.ts';
import { TileScheduler } from './tile-scheduler.ts';

const HOT_ROWS_MAX = 4;
const HOUR_MS = 3_600_000;

/** A scheduler whose seals discard their rows. */
async function newWorld(settings: Partial<TileSettings> = {}) {
  const world = await newIngest();
  const { catalog, clock, post } = world;
  const [registry, isOwned] = [new Registry(), vi.fn(() => true)];
  const seal = vi.fn(async (_: SealJob) => ({
    written: [],
    displaced: [],
    replaced: [],
    replacingLoads: [],
    rejected: [],
  }));
  const chosen = { ...tileSettings({ hotRowsMax: 1000, shards: 1 }), ...settings };
  const scheduler = new TileScheduler({
    ...world,
    registry,
    isOwned,
    magnetic: await newMagnetic(),
    sealer: { seal, stop: async () => {} },
    reports: {} as RejectedReports,
    settings: chosen,
    timers: systemTimers,
    logger: pino({ level: 'silent' }),
    reached: () => {},
  });
  let written = 0;
  const write = async (table: string, rows: number, memoryHours = 100) => {
    const name = { database: 'iot', table };
    const retention = { memoryHours, magneticDays: 1 };
    if (!catalog.own.findTable(name)) await catalog.own.createTable({ ...name, retention });
    const Records = Array.from({ length: rows }, () => ({
      Dimensions: [{ Name: 'host', Value: `host-${written++}` }],
      MeasureName: 'cpu',
      MeasureValue: '1',
      Time: `${START_MS}`,
    }));
    await post(JSON.stringify({ DatabaseName: 'iot', TableName: table, Records }));
  };
  const hotRows = (table: string): number =>
    catalog.state.tiles
      .within(catalog.own.table({ database: 'iot', table }).id)
      .flatMap(generationsOf)
      .reduce((sum, each) => sum + (world.memory.usageOf(each)?.rows ?? 0), 0);
  return { ...world, clock, registry, isOwned, seal, settings: chosen, scheduler, write, hotRows };
}

/** Fills a tile in each of these tables, and returns how often a tile is looked at for each cut. */
async function visitsPerCut(tables: number): Promise<number> {
  const { catalog, registry, isOwned, scheduler, write } = await newWorld({
    hotRowsMax: HOT_ROWS_MAX,
  });
  for (let at = 0; at < tables; at++) await write(`table${at}`, HOT_ROWS_MAX);
  await scheduler.settle();
  expect(catalog.state.tiles.tileCount).toBe(1 + 2 * tables);
  expect(await registry.getSingleMetricAsString('tessera_tile_work_due')).toMatch(/ 0$/);
  return isOwned.mock.calls.length / tables;
}

test('finding a task costs about the same among few and among many tables', async () => {
  expect(await visitsPerCut(1000)).toBeLessThan(1.5 * (await visitsPerCut(100)));
});

test('sealing a table and reporting metrics visit no other table', async () => {
  const lookupsBeside = async (others: number): Promise<number> => {
    const { scheduler, clock, memory, registry, write, hotRows } = await newWorld();
    for (let at = 0; at < others; at++) await write(`other${at}`, 1);
    await write('short', 1, 1);
    await scheduler.settle();
    const spies = [
      vi.spyOn(TileIndex.prototype, 'tile'),
      vi.spyOn(TileIndex.prototype, 'within'),
      vi.spyOn(memory, 'usageOf'),
    ];
    clock.advance(2 * HOUR_MS);
    await scheduler.settle();
    await registry.metrics();
    const lookups = spies.reduce((sum, spy) => sum + spy.mock.calls.length, 0);
    vi.restoreAllMocks();
    expect([hotRows('short'), hotRows('other0')]).toEqual([0, 1]);
    return lookups;
  };
  expect(await lookupsBeside(300)).toBeLessThan(1.1 * (await lookupsBeside(3)));
});

test('a write to a tile that was at rest gets it cut', async () => {
  const { catalog, scheduler, write } = await newWorld({ hotRowsMax: HOT_ROWS_MAX });
  await write('sensors', HOT_ROWS_MAX - 1);
  await scheduler.settle();
  expect(catalog.state.tiles.tileCount).toBe(1);
  await write('sensors', 1);
  await scheduler.settle();
  expect(catalog.state.tiles.tileCount).toBe(2);
});

test('a shorter retention takes effect on a tile that waits for the longer one', async () => {
  const { catalog, clock, scheduler, write, hotRows } = await newWorld();
  await write('long', 1);
  await scheduler.settle();
  clock.advance(2 * HOUR_MS);
  await scheduler.settle();
  expect(hotRows('long')).toBe(1);
  const retention = { memoryHours: 1, magneticDays: 1 };
  await catalog.own.updateTable({ database: 'iot', table: 'long', retention });
  await scheduler.settle();
  expect(hotRows('long')).toBe(0);
});

test('the largest generation is flushed first, also after its shard was away', async () => {
  const { memory, scheduler, isOwned, write, hotRows } = await newWorld();
  await write('small', 1);
  await write('large', 100);
  await scheduler.settle();
  vi.spyOn(memory, 'isFull').mockImplementation(() => hotRows('large') > 0);
  isOwned.mockReturnValue(false);
  await scheduler.settle();
  expect([hotRows('small'), hotRows('large')]).toEqual([1, 100]);
  isOwned.mockReturnValue(true);
  await scheduler.settle();
  expect([hotRows('small'), hotRows('large')]).toEqual([1, 0]);
});

test('an idle table is flushed when it keeps a long WAL from being truncated', async () => {
  const { memory, scheduler, settings, write, hotRows } = await newWorld();
  await write('idle', 100);
  await scheduler.settle();
  settings.logBytesMax = memory.loggedBytes(0 as ShardId);
  await write('busy', 1);
  await scheduler.settle();
  expect([hotRows('idle'), hotRows('busy')]).toEqual([0, 1]);
});

test('a failed seal is repeated, and does not hold up other tables', async () => {
  const { clock, scheduler, seal, write, hotRows } = await newWorld();
  for (const table of ['first', 'second']) await write(table, 1, 1);
  await scheduler.settle();
  clock.advance(2 * HOUR_MS);
  seal.mockRejectedValueOnce(new Error('the disk is full'));
  await scheduler.settle();
  expect(hotRows('first') + hotRows('second')).toBe(1);
  await scheduler.settle();
  expect(hotRows('first') + hotRows('second')).toBe(0);
});

test('rows that cannot be sealed are logged again, unless no rows can be sealed', async () => {
  const { memory, catalog, clock, scheduler, settings, seal, write, hotRows } = await newWorld();
  await write('stuck', 100);
  const stuck = catalog.own.table({ database: 'iot', table: 'stuck' }).id;
  const firstEntries = () =>
    catalog.state.tiles
      .within(stuck)
      .flatMap(generationsOf)
      .flatMap((generation) => memory.usageOf(generation)?.firstEntry ?? []);
  settings.logBytesMax = memory.loggedBytes(0 as ShardId);
  const succeed = seal.getMockImplementation()!;
  seal.mockImplementation((job) =>
    job.generations[0]?.table === stuck ? Promise.reject(new Error('damaged')) : succeed(job),
  );
  await write('busy', 1);
  await scheduler.settle();
  expect(firstEntries()).toEqual([0]);

  await write('short', 1, 1);
  clock.advance(2 * HOUR_MS);
  for (let retries = 0; retries < 2; retries++) await scheduler.settle();
  expect(firstEntries()).toEqual([3]);
  expect([hotRows('stuck'), hotRows('short')]).toEqual([100, 0]);
});
