/** The races between refreshes and changes of the source, which records decide. */
import { beforeEach, expect, test } from 'vitest';
import { newCatalog } from '../../../test/support/components/new-catalog.ts';
import type { MsRange } from '../../base/time/ms-ranges.ts';
import { type Catalog, catalogModel, type RefreshStarted, readSetOf } from '../api.ts';
import type { MutationCommitted } from '../operations.ts';
import { pendingBins } from './materialized-views.ts';

const HOUR_MS = 3_600_000;
const [RAW, VIEW] = [
  { database: 'iot', table: 'raw' },
  { database: 'iot', table: 'hourly' },
];

let catalog: Catalog;

const hours = (from: number, until: number): MsRange => [from * HOUR_MS, until * HOUR_MS];
const pending = () => pendingBins(catalog.own.table(VIEW).materialization!);
const refresh = (number: number, bins: MsRange) => ({
  view: catalog.own.table(VIEW).id,
  number,
  bins,
});

function commit(fields: Partial<MutationCommitted>): Promise<boolean> {
  return catalog.commit((state) => {
    const read = readSetOf(state, { table: catalog.own.table(RAW).id, tiles: [] });
    return { kind: 'mutation-committed', rows: 0, atMs: 0, tiles: [], read, ...fields };
  });
}

const start = (refresh: RefreshStarted) =>
  catalog.commit(() => ({ kind: 'refresh-started', refresh, atMs: 0 }));
const finish = (refresh: RefreshStarted) => commit({ effect: { kind: 'view-refreshed', refresh } });

beforeEach(async () => {
  ({ catalog } = await newCatalog());
  await catalog.own.createDatabase({ name: 'iot', region: 'us-east-1' });
  await catalog.own.createTable(RAW);
  const materialized = { source: RAW, sourceColumns: ['time'], binMs: HOUR_MS };
  const definition = { sql: '', columns: [], comment: undefined, materialized };
  await catalog.own.alterTable({
    ...VIEW,
    change: { kind: 'create-view', ifExists: 'fail', ...definition },
  });
  await commit({ changed: [[1, 3 * HOUR_MS + 1]] });
});

test('a change during a refresh leaves its bin stale', async () => {
  expect(pending()).toEqual([hours(0, 4)]);
  await start(refresh(1, hours(0, 3)));
  expect(pending()).toEqual([hours(0, 4)]);
  await commit({ changed: [[HOUR_MS + 5, HOUR_MS + 6]] });
  expect(await finish(refresh(1, hours(0, 3)))).toBe(true);
  expect(pending()).toEqual([hours(1, 2), hours(3, 4)]);
});

test('only the latest refresh commits, and only once', async () => {
  await start(refresh(1, hours(0, 3)));
  expect(await start(refresh(1, hours(0, 3)))).toBe(false);
  await start(refresh(2, hours(0, 1)));
  const outcomes = [];
  for (const number of [1, 2, 2]) outcomes.push(await finish(refresh(number, hours(0, 1))));
  expect(outcomes).toEqual([false, true, false]);
  expect(pending()).toEqual([hours(1, 4)]);
});

test('snapshots need version 11 only while there is a view', async () => {
  const version = () => catalogModel.snapshot.versionOf?.(catalog.state);
  expect(version()).toBe(11);
  await catalog.own.deleteTable(VIEW);
  expect(version()).toBe(9);
  expect(catalog.own.table(RAW)).not.toHaveProperty('dependents');
});
