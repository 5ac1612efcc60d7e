import { expect, test } from 'vitest';
import { START_MS } from '../../../test/support/components/new-catalog.ts';
import { newIngest } from '../../../test/support/components/new-ingest.ts';
import type { Nanos } from '../../base/brand.ts';
import { manifestTotalsOf } from '../../tiles/api.ts';
import { ExpiringTiles } from './expiring-tiles.ts';

const hour = (at: number) => (BigInt(START_MS + at * 3_600_000) * 1_000_000n) as Nanos;

/** A table that keeps rows for 25 hours, with tiles that end at hour 0 and at hour 10. */
async function newTable({ offloadsFirst = false } = {}) {
  const { catalog, table, update } = await newIngest();
  await update({ retention: { memoryHours: 1, magneticDays: 1 } });
  const ids = () => catalog.state.tiles.within(table().id).map(({ id }) => id);
  for (const at of [hour(0), hour(10)]) {
    const tile = ids().at(-1)!;
    await catalog.commit(({ next }) => {
      return { kind: 'tile-cut', tile, at: String(at), spaceCuts: [], above: [next.tile] };
    });
  }
  let { tiles } = catalog.state;
  if (offloadsFirst) {
    const { id: tile, active, rectangle } = tiles.within(table().id)[0]!;
    const file = { key: 'manifests/1', bytes: 1, crc32: 1 };
    tiles = tiles.withSealed({ tile, generations: [active!], removed: [], added: [] });
    const totals = manifestTotalsOf([tiles.tile(tile)!]);
    tiles = tiles.withOffloaded({ ...file, table: table().id, rectangle, totals });
  }
  const expiring = new ExpiringTiles({ state: { ...catalog.state, tiles } });
  expiring.reset(table().id);
  const at = (now: number, trusted = now) => [
    expiring.take({ now: hour(now), expiryNow: hour(trusted) }).length,
    expiring.keptTiles,
  ];
  return at;
}

test('a table is listed when its next tile expires, and not in between', async () => {
  const at = await newTable();
  expect([0, 24, 25, 34, 35, 1000].map((now) => at(now)[0])).toEqual([0, 0, 1, 0, 2, 0]);
});

test('tiles are counted as kept until the trusted time catches up', async () => {
  const at = await newTable();
  expect([at(0), at(40, 1), at(41, 25), at(42)]).toEqual([
    [0, 0],
    [0, 2],
    [1, 1],
    [2, 0],
  ]);
});

test('no tile is kept after the clock has been corrected, and they expire in time', async () => {
  const at = await newTable();
  expect([at(40, 1), at(2), at(25)]).toEqual([
    [0, 2],
    [0, 0],
    [1, 0],
  ]);
});

test('a resident tile expires although an older one is in a manifest', async () => {
  const at = await newTable({ offloadsFirst: true });
  expect([0, 25, 34, 35].map((now) => at(now)[0])).toEqual([0, 0, 0, 1]);
});
