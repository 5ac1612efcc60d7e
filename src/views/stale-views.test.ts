/** After the manual clock has moved, no tile may be left waiting for the refresh of a view. */
import { expect, onTestFinished, test, vi } from 'vitest';
import { Database } from '../../test/differential/database.ts';
import { ServiceError } from '../base/errors.ts';
import { createLogger } from '../host/logger.ts';
import { createRegistry } from '../host/metrics/metrics.ts';
import { StaleViews } from './stale-views.ts';
import { needsRefresh } from './view-refresh.ts';

async function staleView() {
  const database = await Database.open();
  onTestFinished(() => database.close());
  const deps = database.refreshDeps;
  const { catalog, clock } = deps;
  const Dimensions = [{ Name: 'host', Value: 'a' }];
  await database.world.write([
    { Dimensions, MeasureName: 'm', MeasureValue: '1', Time: `${clock.nowMs()}` },
  ]);
  await database.seal('sensors', { cut: true });
  await database.execute(`CREATE MATERIALIZED VIEW iot.hourly AS
    SELECT bin(time, 1h) AS hour, count(*) AS n FROM iot.sensors GROUP BY 1`);
  const logger = createLogger({ level: 'silent', format: 'json' });
  const views = new StaleViews({ ...deps, logger, registry: createRegistry() });
  views.watch();
  const refreshDue = async () => {
    const { signal } = new AbortController();
    for (let due = views.next(); due; due = views.next()) await views.refresh(due.id, signal);
  };
  const isStale = () =>
    needsRefresh(catalog.state, catalog.own.table({ database: 'iot', table: 'hourly' }));
  return { database, views, refreshDue, isStale, run: vi.spyOn(deps.transactions, 'run') };
}

test('settling repeats a refresh that had a conflict, and then maintains the tiles', async () => {
  const { views, refreshDue, isStale, run } = await staleView();
  run.mockRejectedValueOnce(new ServiceError('ThrottlingException', 'a conflict'));
  await refreshDue();
  const seen: boolean[] = [];
  await views.settle(async () => void seen.push(isStale()), refreshDue);
  expect(seen).toEqual([true, false]);
});

test('settling maintains the tiles again after a refresh in the background', async () => {
  const { views, refreshDue, isStale } = await staleView();
  const seen: boolean[] = [];
  const maintain = () => {
    seen.push(isStale());
    return refreshDue();
  };
  await views.settle(maintain, refreshDue);
  expect(seen).toEqual([true, false]);
});

test('settling ends although every refresh conflicts', async () => {
  const { views, refreshDue, isStale, run } = await staleView();
  run.mockRejectedValue(new ServiceError('ThrottlingException', 'a conflict'));
  await views.settle(async () => {}, refreshDue);
  expect(isStale()).toBe(true);
});

test('renaming a view during its refresh is no failure', async () => {
  const { database, refreshDue, run } = await staleView();
  const { catalog, transactions } = database.refreshDeps;
  const { id } = catalog.own.table({ database: 'iot', table: 'hourly' });
  run.mockImplementationOnce(async (request, work) => {
    await database.execute('ALTER MATERIALIZED VIEW iot.hourly RENAME TO iot.renamed');
    return await transactions.run(request, work);
  });
  await refreshDue();
  expect(catalog.tableById(id)!.materialization!.failure).toBeUndefined();
  expect(needsRefresh(catalog.state, catalog.tableById(id))).toBe(false);
});
