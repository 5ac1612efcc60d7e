/** Tests that the tiles of a single server are cut only by time, however many rows arrive. */
import { afterAll, beforeAll, expect, test } from 'vitest';
import { type ClockedServer, startClockedServer } from '../../support/servers/clocked-server.ts';
import { writeWhileCut } from '../../support/workloads/write-while-cut.ts';

/** The rows of the test fill many tiles of this size. */
const TILE_ROWS = 1000;

let clocked: ClockedServer;
beforeAll(async () => {
  clocked = await startClockedServer({ tileRows: TILE_ROWS });
});
afterAll(() => clocked.server.dispose());

test('writes and queries continue while tiles are cut', async () => {
  const { rows, tiles, tilesOfOneMeasure } = await writeWhileCut(clocked);
  expect(rows).toBeGreaterThan(TILE_ROWS);
  expect(tiles).toBeGreaterThan(1);
  // Each tile covers the whole space.
  expect(tilesOfOneMeasure).toBe(tiles);
});
