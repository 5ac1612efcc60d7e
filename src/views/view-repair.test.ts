/** Views to which 0.4.0 gave a `final_before` in the future follow their source again. */
import { expect, onTestFinished, test, vi } from 'vitest';
import { Database } from '../../test/differential/database.ts';
import { binsToReopen, type MaterializedView, type TileOperation } from '../catalog/api.ts';
import { createLogger } from '../host/logger.ts';
import { createRegistry } from '../host/metrics/metrics.ts';
import { StaleViews } from './stale-views.ts';

const BIN_MS = 300 * 86_400_000;

/** Creates `iot.old` with the record of 0.4.0, and `iot.fresh` with the same query. */
async function upgraded(isMixed = () => false) {
  const database = await Database.open();
  onTestFinished(() => database.close());
  const deps = database.refreshDeps;
  const { catalog, clock } = deps;
  const write = async (Value: string) => {
    const Dimensions = [{ Name: 'host', Value }];
    await database.world.write([
      { Dimensions, MeasureName: 'm', MeasureValue: '1', Time: `${clock.nowMs()}` },
    ]);
    await database.seal('sensors', { cut: true });
  };
  await write('a');
  await database.execute(`CREATE MATERIALIZED VIEW iot.fresh AS
    SELECT bin(time, 300d) AS time, count(*) AS n FROM iot.sensors GROUP BY 1`);
  const entry = (table: string) =>
    catalog.own.table({ database: 'iot', table }) as MaterializedView;
  const { view, retention, magneticWrites, partitionKey, materialization } = entry('fresh');
  const { source, sourceColumns } = materialization;
  const sinceMs = Math.ceil(clock.nowMs() / BIN_MS) * BIN_MS;
  const times = { binMs: BIN_MS, sinceMs, finalBeforeMs: sinceMs };
  const record = {
    kind: 'view-created',
    id: catalog.state.next.table,
    tile: catalog.state.next.tile,
    database: catalog.own.state.databases.get('iot')?.id,
    name: 'old',
    view,
    retention,
    magneticWrites,
    partitionKey,
    tags: [],
    atMs: clock.nowMs(),
    materialization: { source, sourceColumns, ...times, stale: [], refreshes: 0 },
    account: catalog.own.state.account,
  };
  await catalog.commit(() => record as unknown as TileOperation);
  await write('b');
  vi.spyOn(catalog.compatibility, 'allows').mockImplementation(() => !isMixed());
  const logger = createLogger({ level: 'silent', format: 'json' });
  const views = new StaleViews({ ...deps, logger, registry: createRegistry() });
  views.watch();
  const refreshDue = async () => {
    const { signal } = new AbortController();
    for (let due = views.next(); due; due = views.next()) await views.refresh(due.id, signal);
  };
  const rows = (name: string) => database.query(`SELECT * FROM iot.${name}`);
  return { catalog, clock, entry, refreshDue, rows };
}

test('the bin is computed and stored once no member of 0.4.0 runs', async () => {
  let isMixed = true;
  const { catalog, entry, refreshDue, rows } = await upgraded(() => isMixed);
  await refreshDue();
  expect(await rows('old')).toMatchObject({ rows: [] });
  isMixed = false;
  await refreshDue();
  expect(await rows('fresh')).toMatchObject({ rows: [expect.anything()] });
  expect(await rows('old')).toEqual(await rows('fresh'));
  expect(entry('old').materialization).toMatchObject({ stale: [], ignored: [] });
  expect(catalog.state.tiles.sizeOf(entry('old').id).objects).toBe(1);
});

test('a bin stays final if it is stored, or if its source rows may all have expired', async () => {
  const { catalog, clock, entry, refreshDue } = await upgraded(() => true);
  await refreshDue();
  const old = entry('old');
  const { finalBeforeMs } = old.materialization;
  const reopened = (view: MaterializedView, nowMs: number) =>
    binsToReopen(catalog.state, view, nowMs)?.bins;
  for (const nowMs of [clock.nowMs(), finalBeforeMs + 1])
    expect(reopened(old, nowMs)).toEqual([[finalBeforeMs - BIN_MS, finalBeforeMs]]);
  expect(reopened(old, finalBeforeMs + 300 * BIN_MS)).toBeUndefined();
  expect(reopened({ ...old, id: entry('fresh').id }, clock.nowMs())).toBeUndefined();
});
