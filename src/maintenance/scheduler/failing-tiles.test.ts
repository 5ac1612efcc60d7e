import { expect, test } from 'vitest';
import { newIngest } from '../../../test/support/components/new-ingest.ts';
import type { TileId } from '../../base/brand.ts';
import { FailingTiles } from './failing-tiles.ts';

const OTHER = 999 as TileId;

async function newFailing(isFull: boolean) {
  const world = await newIngest();
  const { catalog } = world;
  const [tile] = catalog.state.tiles.within(world.table().id);
  const memory = { isFull: () => isFull };
  const failing = new FailingTiles({ catalog, memory, settings: { pressureBegin: 0.5 } });
  return { failing, id: tile!.id, write: () => failing.checkWrite(tile!) };
}

test('a tile that alone cannot be sealed gets no rows while memory is short', async () => {
  const { failing, id, write } = await newFailing(true);
  failing.failed(id, 'seal');
  // So far, the object store may be unavailable to all tiles.
  expect(write).not.toThrow();
  failing.succeeded(OTHER, 'relieve');
  failing.failed(id, 'relieve');
  expect(write).toThrow('Rows of iot.sensors in this time range cannot be moved');
  expect([...failing.byTable()]).toEqual([['iot.sensors', 1]]);
  failing.succeeded(id, 'seal');
  expect(write).not.toThrow();
  expect(failing.byTable().size).toBe(0);
});

test.each([
  { isFull: false, kind: 'seal' },
  { isFull: true, kind: 'compact' },
] as const)('it gets rows after a failed $kind if memory is full: $isFull', async (given) => {
  const { failing, id, write } = await newFailing(given.isFull);
  failing.failed(id, given.kind);
  failing.succeeded(OTHER, 'seal');
  expect(write).not.toThrow();
  // An erasure waits only for a tile whose seal fails.
  expect(failing.cannotSeal(id)).toBe(given.kind === 'seal');
});
