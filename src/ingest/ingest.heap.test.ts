/** Checks that the caches of idle tables and accounts do not keep old versions of the catalog alive. */
import { setImmediate } from 'node:timers/promises';
import { expect, test } from 'vitest';
import { type IngestWorld, newIngest } from '../../test/support/components/new-ingest.ts';
import { retainedBytes } from '../../test/support/retained-bytes.ts';

/** Changes the catalog, and returns whether the tile index from before survives a collection. */
async function keepsOldTiles({ catalog }: IngestWorld): Promise<boolean> {
  const old = new WeakRef(catalog.state.tiles);
  // The catalog itself keeps the state before its latest change.
  for (const table of ['second', 'third'])
    await catalog.own.createTable({ database: 'iot', table });
  await setImmediate();
  retainedBytes();
  return old.deref() !== undefined;
}

test('a table does not keep the tile index of its last write', async () => {
  const world = await newIngest();
  const record = {
    Dimensions: [{ Name: 'host', Value: 'a' }],
    MeasureName: 'cpu',
    MeasureValue: '1',
    Time: String(world.clock.nowMs()),
  };
  await world.write([record]);
  expect(await keepsOldTiles(world)).toBe(false);
  expect(world.rows()).toHaveLength(1);
});

test('an account does not keep the catalog of its last request', async () => {
  const world = await newIngest();
  expect(world.catalog.forAccount('222222222222').findDatabase('iot')).toBeUndefined();
  expect(await keepsOldTiles(world)).toBe(false);
});
