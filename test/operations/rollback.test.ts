/** Upgrades a single server of an earlier release and rolls it back, as docs/guides/upgrade.md says. */
import { rm } from 'node:fs/promises';
import { expect, onTestFinished, test } from 'vitest';
import { needs } from '../harness/needs.ts';
import { clockedServerOf, createDatabase, point, retention } from '../support/clocked-server.ts';
import {
  PREVIOUS_RELEASE,
  previousProgram,
  RELEASE_BEFORE_RETILING,
} from '../support/previous-release.ts';
import { FLEET_ROWS, loadFleet, objectsOfAHost, sumOfFleet } from '../support/small-fleet.ts';
import { makeDataDir, PROGRAM, startTessera } from '../support/tessera.ts';

const FLAGS = ['--clock', 'manual', '--tile-rows', '1000', '--resident-tiles', '0'];

test(
  'version 0.4.0 opens what was held back, and what was re-tiled',
  needs('history'),
  async () => {
    const previous = previousProgram(RELEASE_BEFORE_RETILING);
    const dataDir = await makeDataDir();
    const start = async (program: string, ...args: string[]) =>
      clockedServerOf(await startTessera({ program, dataDir, args: [...FLAGS, ...args] }));
    let clocked = await start(previous);
    onTestFinished(async () => {
      await clocked.server.kill();
      await rm(dataDir, { recursive: true, force: true });
    });
    await createDatabase(clocked.server);
    await loadFleet(clocked);
    await clocked.createTable('brief', retention(1, 1));
    await clocked.write('brief', [point('a', await clocked.now(), 1)]);
    await clocked.rows(`CREATE MATERIALIZED VIEW labs.hours AS
    SELECT bin(time, 1h), count(*) AS n FROM labs.brief GROUP BY 1`);
    await clocked.advance('2h');
    expect(await clocked.metric('tessera_magnetic_offloaded_tiles')).toBeGreaterThan(16);
    expect(await clocked.server.stop()).toBe(0);

    // The source of the view is due to expire. After a crash, the old release reads every record.
    clocked = await start(PROGRAM, '--compatible-with', RELEASE_BEFORE_RETILING.version);
    await clocked.advance('4d');
    await clocked.advance('1h');
    expect(await objectsOfAHost(clocked)).toBeGreaterThan(16);
    await clocked.server.kill();
    clocked = await start(previous);
    expect(await sumOfFleet(clocked)).toBe(FLEET_ROWS);
    await clocked.rows('DROP MATERIALIZED VIEW labs.hours');
    expect(await clocked.server.stop()).toBe(0);

    clocked = await start(PROGRAM);
    await clocked.advance('5d');
    await clocked.advance('1h');
    expect(await objectsOfAHost(clocked)).toBeLessThanOrEqual(2);
    const all = 'SELECT * FROM labs.fleet ORDER BY host, time';
    const rows = await clocked.rows(all);
    expect(rows).toHaveLength(FLEET_ROWS);
    expect(await clocked.server.stop()).toBe(0);
    clocked = await start(previous);
    expect(await clocked.rows(all)).toEqual(rows);
    await clocked.rows("DELETE FROM labs.fleet WHERE host = 'host-77'");
    await clocked.advance('6d');
    expect(await sumOfFleet(clocked)).toBe(FLEET_ROWS - 44);
  },
);

test(
  'the previous release reads and changes what this one has written',
  needs('history'),
  async () => {
    const dataDir = await makeDataDir();
    const args = [...FLAGS, '--compatible-with', PREVIOUS_RELEASE.version];
    let clocked = clockedServerOf(await startTessera({ dataDir, args }));
    onTestFinished(async () => {
      await clocked.server.kill();
      await rm(dataDir, { recursive: true, force: true });
    });
    await createDatabase(clocked.server);
    await loadFleet(clocked);
    await clocked.advance('5d');
    await clocked.advance('1h');
    await clocked.rows("DELETE FROM labs.fleet WHERE host = 'host-76'");
    const all = 'SELECT * FROM labs.fleet ORDER BY host, time';
    const rows = await clocked.rows(all);
    await clocked.server.kill();
    clocked = clockedServerOf(
      await startTessera({ program: previousProgram(), dataDir, args: FLAGS }),
    );
    expect(await clocked.rows(all)).toEqual(rows);
    await clocked.rows("UNDELETE FROM labs.fleet WHERE host = 'host-76'");
    await clocked.advance('6d');
    expect(await sumOfFleet(clocked)).toBe(FLEET_ROWS);
  },
);
