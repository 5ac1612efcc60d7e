/**
 * Tests clock skew and paused servers. Neither causes data to be deleted, and the server recovers
 * without intervention.
 */
import { readdir, rm, stat } from 'node:fs/promises';
import { join } from 'node:path';
import { setTimeout } from 'node:timers/promises';
import { afterEach, describe, expect, test } from 'vitest';
import { systemClock } from '../../src/host/clock.ts';
import { lockDirectory } from '../../src/host/files/directory-lock.ts';
import { nodeDisk } from '../../src/host/files/node-disk.ts';
import { systemRandom } from '../../src/host/random.ts';
import { systemTimers } from '../../src/host/timers.ts';
import {
  type ClockedServer,
  clockedServerOf,
  createDatabase,
  point,
  retention,
} from '../support/servers/clocked-server.ts';
import { startTessera, type Tessera } from '../support/servers/tessera.ts';

const MINUTE = 60_000;
const DAY = 24 * 60 * MINUTE;
const servers: Tessera[] = [];

afterEach(async () => {
  for (const server of servers.splice(0).reverse()) await server.dispose();
});

/** Starts a server whose clock is ahead by this time, and by `leapMs` more after each SIGUSR2. */
async function startAhead(options: {
  readonly aheadMs?: number;
  readonly leapMs?: number;
  readonly dataDir?: string;
}): Promise<ClockedServer> {
  const { aheadMs = 0, leapMs = 0, dataDir } = options;
  const program =
    `let ahead=${aheadMs};const now=Date.now;Date.now=()=>now()+ahead;` +
    `process.on('SIGUSR2',()=>{ahead+=${leapMs}});`;
  const preload = `--import=data:text/javascript,${encodeURIComponent(program)}`;
  const server = await startTessera({
    ...(dataDir !== undefined && { dataDir }),
    args: ['--tile-rows', '100'],
    environment: { NODE_OPTIONS: `${process.env['NODE_OPTIONS']} ${preload}` },
  });
  servers.push(server);
  if (dataDir === undefined) await createDatabase(server);
  return clockedServerOf(server);
}

/** Writes two rows a minute, which are more than a tile takes before it is cut and can be sealed. */
async function writeHour(clocked: ClockedServer, table: string): Promise<void> {
  await clocked.createTable(table, retention(1, 30));
  for (const offsetMs of [0, MINUTE / 2]) {
    const timeOf = (at: number) => Date.now() - offsetMs - at * MINUTE;
    const records = Array.from({ length: 59 }, (_, at) => point('a', timeOf(at), at));
    await clocked.write(table, records);
  }
}

const keptTiles = (clocked: ClockedServer) => clocked.metric('tessera_tiles_kept_by_doubt');
const COUNT = 'SELECT count(*) FROM labs.kept';

describe('a clock that is ahead', () => {
  test('for one run deletes nothing', async () => {
    const right = await startAhead({});
    await writeHour(right, 'kept');
    expect(await right.server.stop()).toBe(0);

    const { dataDir } = right.server;
    const ahead = await startAhead({ dataDir, aheadMs: 60 * DAY });
    await expect.poll(() => keptTiles(ahead)).toBeGreaterThan(0);
    // The server is started once more, because it must not have recorded the wrong time.
    expect(await ahead.server.stop(), ahead.server.log()).toBe(0);
    expect(ahead.server.log()).toContain('the system clock is ahead of the last trusted time');
    const again = await startAhead({ dataDir, aheadMs: 60 * DAY });
    await expect.poll(() => keptTiles(again)).toBeGreaterThan(0);
    expect(await again.server.stop()).toBe(0);

    const after = await startAhead({ dataDir });
    expect(await after.rows(COUNT)).toEqual([['118']]);
    expect(await after.metric('tessera_clock_ahead_seconds')).toBe(0);
  });

  test('at the first start deletes nothing, although some rows are from the future', async () => {
    const right = await startAhead({});
    await writeHour(right, 'kept');
    await right.rows('CREATE TABLE labs.hosts (host varchar PRIMARY KEY, site varchar)');
    await right.rows("INSERT INTO labs.hosts VALUES ('a', 'north')");
    await right.rows(
      'CREATE TABLE labs.plans (time timestamp, v bigint) WITH (future_window = 100d)',
    );
    await right.rows('INSERT INTO labs.plans VALUES (now() + 90d, 1)');
    expect(await right.server.stop()).toBe(0);

    // A restored directory lacks this file too.
    const { dataDir } = right.server;
    await rm(join(dataDir, 'clock.json'), { force: true });
    const ahead = await startAhead({ dataDir, aheadMs: 60 * DAY });
    await expect.poll(() => keptTiles(ahead)).toBeGreaterThan(0);
    expect(await ahead.server.stop()).toBe(0);
    expect(await (await startAhead({ dataDir })).rows(COUNT)).toEqual([['118']]);
  });

  test('for some time while the server runs deletes nothing', async () => {
    const clocked = await startAhead({ leapMs: 60 * DAY });
    await writeHour(clocked, 'kept');
    process.kill(clocked.server.pid, 'SIGUSR2');
    await expect.poll(() => keptTiles(clocked)).toBeGreaterThan(0);
    await clocked.server.kill();
    const after = await startAhead({ dataDir: clocked.server.dataDir });
    expect(await after.rows(COUNT)).toEqual([['118']]);
  });
});

describe('a server that was paused', () => {
  test('resumes, and serves the requests that arrived meanwhile', async () => {
    const clocked = await startAhead({});
    await writeHour(clocked, 'kept');
    process.kill(clocked.server.pid, 'SIGSTOP');
    const written = clocked.write('kept', [point('b', Date.now(), 1)]);
    const read = clocked.rows('SELECT min(host) FROM labs.kept');
    await setTimeout(10_000);
    process.kill(clocked.server.pid, 'SIGCONT');
    await written;
    expect(await read).toEqual([['a']]);
    expect(await clocked.rows(COUNT)).toEqual([['119']]);
    expect(await clocked.server.stop()).toBe(0);
  });

  test('stops writing to a directory that another process has taken over', async () => {
    const clocked = await startAhead({});
    await writeHour(clocked, 'kept');
    const { pid, dataDir } = clocked.server;
    process.kill(pid, 'SIGSTOP');
    const written = clocked.write('kept', [point('b', Date.now(), 1)]);
    const refused = expect(written).rejects.toThrow();
    // The lock appears to belong to another machine, so only its heartbeat can be observed.
    const lock = await lockDirectory({
      disk: nodeDisk,
      clock: systemClock,
      timers: systemTimers,
      random: systemRandom,
      directory: dataDir,
      processes: {
        self: () => ({ pid: 1, startedAt: undefined, space: 'elsewhere' }),
        verdict: () => 'unknown',
      },
      onLost: () => {},
    });
    const before = await logBytes(dataDir);
    process.kill(pid, 'SIGCONT');
    await refused;
    await clocked.server.ended();
    expect(clocked.server.log()).toContain('another process took over');
    expect(await logBytes(dataDir)).toEqual(before);
    await lock.release();
    const after = await startAhead({ dataDir });
    expect(await after.rows(COUNT)).toEqual([['118']]);
  });
});

async function logBytes(dataDir: string): Promise<readonly number[]> {
  const directory = join(dataDir, 'log', 'shard-0');
  const names = (await readdir(directory)).sort();
  return await Promise.all(names.map(async (name) => (await stat(join(directory, name))).size));
}
