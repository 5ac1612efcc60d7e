/** Upgrades a single server of an earlier release and rolls it back, as docs/guides/upgrade.md says. */
import { rm } from 'node:fs/promises';
import { expect, onTestFinished, test } from 'vitest';
import { needs } from '../harness/needs.ts';
import { someOf } from '../harness/scale.ts';
import { Context } from '../statement-model/context.ts';
import { continueOn, runSteps } from '../statement-model/generator.ts';
import { Server } from '../statement-model/server.ts';
import {
  clockedServerOf,
  createDatabase,
  point,
  retention,
} from '../support/servers/clocked-server.ts';
import {
  PREVIOUS_RELEASE,
  previousProgram,
  RELEASE_BEFORE_ARRIVAL,
  RELEASE_BEFORE_RETILING,
} from '../support/servers/previous-release.ts';
import {
  makeDataDir,
  PROGRAM,
  runCommand,
  startTessera,
  type Tessera,
} from '../support/servers/tessera.ts';
import { testSeed } from '../support/test-seed.ts';
import {
  FLEET_ROWS,
  loadFleet,
  objectsOfAHost,
  sumOfFleet,
} from '../support/workloads/small-fleet.ts';

const FLAGS = ['--clock', 'manual', '--tile-rows', '1000', '--resident-tiles', '0'];
const REFUSAL = /this program knows/;

test(
  'version 0.4.0 opens what was held back, and refuses the finished upgrade',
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
    expect(await sumOfFleet(clocked)).toBe(FLEET_ROWS);
    expect(await clocked.server.stop()).toBe(0);
    await expect(start(previous)).rejects.toThrow(REFUSAL);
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

/** Returns a function that ends the server on a new data directory, and starts another on it. */
async function restarts() {
  const dataDir = await makeDataDir();
  let server: Tessera | undefined;
  onTestFinished(async () => {
    await server?.kill();
    await rm(dataDir, { recursive: true, force: true });
  });
  return async (end: 'kill' | 'stop', program: string, ...args: string[]) => {
    await server?.[end]();
    server = await startTessera({ program, dataDir, args });
    return clockedServerOf(server);
  };
}

test(
  'a start marks the data directory, and earlier releases refuse it',
  needs('history'),
  async () => {
    const [previous, older] = [previousProgram(), previousProgram(RELEASE_BEFORE_ARRIVAL)];
    const restart = await restarts();
    await (await restart('stop', older)).rows('CREATE SCHEMA kept');

    const compatible = await restart(
      'stop',
      PROGRAM,
      '--compatible-with',
      PREVIOUS_RELEASE.version,
    );
    expect(compatible.server.log()).toContain('marked the data directory for 0.6.0');
    await expect(restart('kill', older)).rejects.toThrow(REFUSAL);
    await restart('kill', previous);

    const upgraded = await restart('stop', PROGRAM);
    expect(upgraded.server.log()).toContain('earlier releases refuse it from now on');
    await expect(restart('kill', previous)).rejects.toThrow('"format-marked"');

    // An erasure truncates the log, so that only snapshots have the mark.
    const late = await restart('kill', PROGRAM, '--compatible-with', PREVIOUS_RELEASE.version);
    expect(late.server.log()).not.toContain('refuse it from now on');
    const { stdout } = await runCommand(['doctor', '--data', late.server.dataDir]);
    expect(stdout).toContain('--compatible-with came too late');
    await late.rows('CREATE TABLE kept.rows AS SELECT now() AS time, 1 AS v');
    await late.rows('DELETE FROM kept.rows WHERE v = 1 PERMANENTLY');
    await expect
      .poll(() => late.server.log(), { timeout: 60_000 })
      .toContain('are in no file any more');
    await expect(restart('stop', previous)).rejects.toThrow('has version 14');
    expect(await (await restart('stop', PROGRAM)).rows('SHOW DATABASES')).toEqual([['kept']]);
  },
);

test.for(someOf([PREVIOUS_RELEASE, RELEASE_BEFORE_ARRIVAL], 1))(
  'release $version undoes an upsert and changes appended rows after a rollback',
  needs('history'),
  async (release) => {
    const restart = await restarts();
    const { rows } = await restart('stop', PROGRAM, '--compatible-with', release.version);
    await rows('CREATE SCHEMA plant');
    await rows('CREATE TABLE plant.prices (id integer PRIMARY KEY, cents bigint)');
    await rows('INSERT INTO plant.prices VALUES (1, 100), (2, 200)');
    const [upsert] = await rows(
      'INSERT INTO plant.prices VALUES (1, 0) ON CONFLICT DO UPDATE RETURNING mutation_id',
    );
    await rows(
      'CREATE TABLE plant.doors (time timestamp, door varchar, badge bigint) WITH (append_only = true)',
    );
    await rows(
      "INSERT INTO plant.doors SELECT now(), 'east', n FROM UNNEST(sequence(1, 3)) AS t (n)",
    );

    const earlier = await restart('kill', previousProgram(release));
    await earlier.rows(`UNDO IMPORT '${upsert![1]}' FROM plant.prices`);
    await earlier.rows('DELETE FROM plant.doors WHERE badge = 2');
    expect(await earlier.rows('SELECT cents FROM plant.prices ORDER BY id')).toEqual([
      ['100'],
      ['200'],
    ]);
    expect(await earlier.rows('SELECT badge FROM plant.doors ORDER BY 1')).toEqual([['1'], ['3']]);
  },
);

test(
  `the previous release continues a run of the statement model, with seed ${testSeed}`,
  needs('history'),
  async () => {
    const program = previousProgram();
    const dataDir = await makeDataDir();
    const server = new Server(dataDir);
    server.release = { args: ['--compatible-with', PREVIOUS_RELEASE.version] };
    await server.start();
    onTestFinished(async ({ task }) => {
      if (task.result?.state === 'fail') console.error(server.history.join('\n'));
      await server.end('kill');
      await rm(dataDir, { recursive: true, force: true });
    });
    const context = new Context(server, testSeed);
    await runSteps(context);
    await continueOn(context, { program });
  },
);
