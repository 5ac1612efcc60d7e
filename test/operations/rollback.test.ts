/** Upgrades a single server of an earlier release and rolls it back, as docs/guides/upgrade.md says. */
import { rm } from 'node:fs/promises';
import { expect, onTestFinished, test } from 'vitest';
import { needs } from '../harness/needs.ts';
import { createDatabase, lifeOn, point, retention } from '../support/life.ts';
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
      lifeOn(await startTessera({ program, dataDir, args: [...FLAGS, ...args] }));
    let life = await start(previous);
    onTestFinished(async () => {
      await life.server.kill();
      await rm(dataDir, { recursive: true, force: true });
    });
    await createDatabase(life.server);
    await loadFleet(life);
    await life.createTable('brief', retention(1, 1));
    await life.write('brief', [point('a', await life.now(), 1)]);
    await life.rows(`CREATE MATERIALIZED VIEW life.hours AS
    SELECT bin(time, 1h), count(*) AS n FROM life.brief GROUP BY 1`);
    await life.advance('2h');
    expect(await life.metric('tessera_magnetic_offloaded_tiles')).toBeGreaterThan(16);
    expect(await life.server.stop()).toBe(0);

    // The source of the view is due to expire. After a crash, the old release reads every record.
    life = await start(PROGRAM, '--compatible-with', RELEASE_BEFORE_RETILING.version);
    await life.advance('4d');
    await life.advance('1h');
    expect(await objectsOfAHost(life)).toBeGreaterThan(16);
    await life.server.kill();
    life = await start(previous);
    expect(await sumOfFleet(life)).toBe(FLEET_ROWS);
    await life.rows('DROP MATERIALIZED VIEW life.hours');
    expect(await life.server.stop()).toBe(0);

    life = await start(PROGRAM);
    await life.advance('5d');
    await life.advance('1h');
    expect(await objectsOfAHost(life)).toBeLessThanOrEqual(2);
    const all = 'SELECT * FROM life.fleet ORDER BY host, time';
    const rows = await life.rows(all);
    expect(rows).toHaveLength(FLEET_ROWS);
    expect(await life.server.stop()).toBe(0);
    life = await start(previous);
    expect(await life.rows(all)).toEqual(rows);
    await life.rows("DELETE FROM life.fleet WHERE host = 'host-77'");
    await life.advance('6d');
    expect(await sumOfFleet(life)).toBe(FLEET_ROWS - 44);
  },
);

test(
  'the previous release reads and changes what this one has written',
  needs('history'),
  async () => {
    const dataDir = await makeDataDir();
    const args = [...FLAGS, '--compatible-with', PREVIOUS_RELEASE.version];
    let life = lifeOn(await startTessera({ dataDir, args }));
    onTestFinished(async () => {
      await life.server.kill();
      await rm(dataDir, { recursive: true, force: true });
    });
    await createDatabase(life.server);
    await loadFleet(life);
    await life.advance('5d');
    await life.advance('1h');
    await life.rows("DELETE FROM life.fleet WHERE host = 'host-76'");
    const all = 'SELECT * FROM life.fleet ORDER BY host, time';
    const rows = await life.rows(all);
    await life.server.kill();
    life = lifeOn(await startTessera({ program: previousProgram(), dataDir, args: FLAGS }));
    expect(await life.rows(all)).toEqual(rows);
    await life.rows("UNDELETE FROM life.fleet WHERE host = 'host-76'");
    await life.advance('6d');
    expect(await sumOfFleet(life)).toBe(FLEET_ROWS);
  },
);
