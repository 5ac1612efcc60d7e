/** `--compatible-with` holds back what ends a rollback, and everything resumes without it. */
import { rm } from 'node:fs/promises';
import { expect, onTestFinished, test } from 'vitest';
import { createDatabase, startClockedServer } from '../../support/servers/clocked-server.ts';
import { makeDataDir, runCommand } from '../../support/servers/tessera.ts';
import {
  FLEET_ROWS,
  loadFleet,
  objectsOfAHost,
  sumOfFleet,
} from '../../support/workloads/small-fleet.ts';

const CREATE_VIEW =
  'CREATE MATERIALIZED VIEW labs.days AS SELECT bin(time, 1d), count(*) AS n FROM labs.fleet GROUP BY 1';

test('tiles that were offloaded while re-tiling was held back are re-tiled afterwards', async () => {
  const dataDir = await makeDataDir();
  const start = (...args: string[]) =>
    startClockedServer({ tileRows: 1000, dataDir, args: ['--resident-tiles', '0', ...args] });
  const doctor = async () => (await runCommand(['doctor', '--data', dataDir])).stdout;
  let clocked = await start('--compatible-with', '0.4.0');
  onTestFinished(async () => {
    await clocked.server.kill();
    await rm(dataDir, { recursive: true, force: true });
  });
  await createDatabase(clocked.server);
  await loadFleet(clocked);
  await clocked.advance('1h');
  expect(await objectsOfAHost(clocked)).toBeGreaterThan(16);
  expect(await clocked.metric('tessera_magnetic_offloaded_tiles')).toBeGreaterThan(16);
  await expect(clocked.rows(CREATE_VIEW)).rejects.toThrow('without --compatible-with');
  expect(clocked.server.log()).toContain('compatible-with is set');
  expect(await doctor()).toContain('It stays compatible with 0.4.0');
  expect(await clocked.server.stop()).toBe(0);

  clocked = await start();
  await clocked.advance('3h');
  await clocked.advance('1h');
  expect(await objectsOfAHost(clocked)).toBeLessThanOrEqual(2);
  expect(await sumOfFleet(clocked)).toBe(FLEET_ROWS);
  expect(clocked.server.log().match(/inlined a manifest to re-tile/g)).toHaveLength(1);
  await clocked.rows(CREATE_VIEW);
  expect(await doctor()).not.toContain('compatible');
});
