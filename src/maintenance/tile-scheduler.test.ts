import { pino } from 'pino';
import { Registry } from 'prom-client';
import { expect, test, vi } from 'vitest';
import { START_MS } from '../../test/support/new-catalog.ts';
import { newIngest } from '../../test/support/new-ingest.ts';
import { newMagnetic } from '../../test/support/new-magnetic.ts';
import { systemTimers } from '../host/timers.ts';
import type { RejectedReports } from '../magnetic/api.ts';
import { TileScheduler } from './tile-scheduler.ts';
import { tileSettings } from './tile-settings.ts';

const HOT_ROWS_MAX = 4;

/** Fills a tile in each of these tables, and returns how often a tile is looked at for each cut. */
async function visitsPerCut(tables: number): Promise<number> {
  const { catalog, ingest, memory, clock, post } = await newIngest();
  const Records = Array.from({ length: HOT_ROWS_MAX }, (_, at) => ({
    Dimensions: [{ Name: 'host', Value: 'a' }],
    MeasureName: 'cpu',
    MeasureValue: '1',
    Time: `${START_MS - at}`,
  }));
  for (let at = 0; at < tables; at++) {
    await catalog.own.createTable({ database: 'iot', table: `table${at}` });
    await post(JSON.stringify({ DatabaseName: 'iot', TableName: `table${at}`, Records }));
  }
  const [registry, isOwned] = [new Registry(), vi.fn(() => true)];
  const scheduler = new TileScheduler({
    catalog,
    ingest,
    memory,
    registry,
    isOwned,
    magnetic: await newMagnetic(),
    sealer: { seal: () => Promise.reject(new Error('nothing is sealed')), stop: async () => {} },
    reports: {} as RejectedReports,
    settings: { ...tileSettings({ hotRowsMax: 1000, shards: 1 }), hotRowsMax: HOT_ROWS_MAX },
    // A survey never becomes outdated, however slow the machine is.
    clock: { nowMs: () => clock.nowMs(), elapsedMs: () => 0, isManual: true },
    timers: systemTimers,
    logger: pino({ level: 'silent' }),
    reached: () => {},
  });
  await scheduler.settle();
  expect(catalog.state.tiles.tileCount).toBe(1 + 2 * tables);
  expect(await registry.getSingleMetricAsString('tessera_tile_work_due')).toMatch(/ 0$/);
  return isOwned.mock.calls.length / tables;
}

test('finding a task costs about the same among few and among many tables', async () => {
  expect(await visitsPerCut(1500)).toBeLessThan(1.5 * (await visitsPerCut(300)));
});
