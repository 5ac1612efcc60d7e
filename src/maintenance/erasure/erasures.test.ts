import { expect, onTestFinished, test } from 'vitest';
import { newCatalog } from '../../../test/support/components/new-catalog.ts';
import type { Nanos } from '../../base/brand.ts';
import { readSetOf, referencedFiles } from '../../catalog/api.ts';
import { systemTimers } from '../../host/timers.ts';
import { tileObjectToJson } from '../../tiles/api.ts';
import { Erasures, type ErasuresOptions } from './erasures.ts';

test('an erasure discards what other mutations have staged, which may have its rows', async () => {
  const { catalog, clock, metadata } = await newCatalog();
  await catalog.own.createDatabase({ name: 'iot', region: 'us-east-1' });
  const { id: table } = await catalog.own.createTable({ database: 'iot', table: 'raw' });
  const file = {
    key: 'copy',
    rows: 1,
    bytes: 1,
    crc32: 0,
    minTime: 0n as Nanos,
    maxTime: 0n as Nanos,
  };
  const contents = {
    dimensions: [0],
    columns: [],
    measureNames: [],
    dimensionValues: new Map([[0, ['secret']]]),
  };
  const { id: tile } = catalog.state.tiles.resident(table)[0]!;
  const tiles = [{ tile, removed: [], added: [tileObjectToJson({ ...file, ...contents })] }];
  const read = readSetOf(catalog.state, { table, tiles: [] });
  const header = { id: 'update', table, member: 'a', atMs: 0 };
  const stage = () => catalog.commit(() => ({ kind: 'changes-staged', ...header, tiles, read }));
  const effect = { kind: 'erasure', table } as const;
  await catalog.commit(() => ({ kind: 'mutation-committed', rows: 1, atMs: 0, tiles: [], effect }));
  expect(await stage()).toBe(true);

  let spared: readonly unknown[] | undefined;
  const options = {
    catalog,
    clock,
    metadata,
    memory: { isOwned: () => true, usageOf() {}, trimLogs() {}, releaseEntries: () => () => true },
    magnetic: {
      watchReaders: () => () => true,
      dropCopiesOf() {},
      beginErasure() {
        spared = referencedFiles(catalog.state).objects;
        return () => true;
      },
    },
    member: 'a',
    runningMembers: () => ['a'],
    catalogBarrier() {},
    timers: systemTimers,
    isOurs: () => true,
    logger: { info() {}, warn: expect.unreachable },
  };
  const erasures = new Erasures(options as unknown as ErasuresOptions);
  onTestFinished(() => erasures.stop());
  erasures.start();
  await expect.poll(() => catalog.state.erasures, { timeout: 10_000 }).toEqual([]);
  expect(spared).toEqual([]);
  expect(catalog.state.staged.get('update')?.tiles.size).toBe(0);
  expect(await stage()).toBe(false);
});
