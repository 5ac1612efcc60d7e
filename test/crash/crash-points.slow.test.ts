/**
 * Tests that a crash at any step of background work neither loses nor duplicates rows.
 *
 * The servers run one after another on the same data directory. Each is driven to one of
 * CRASH_POINTS, where it kills itself while clients are writing. The next server must have every
 * acknowledged row, and resumes the unfinished work. The last one finishes all work, leaves no file
 * behind and accepts writes.
 *
 * The test seed sets the order of the points, and TESSERA_CRASHES the number of crashes.
 */
import { readdir } from 'node:fs/promises';
import { join } from 'node:path';
import { setTimeout } from 'node:timers/promises';
import { afterAll, expect, test } from 'vitest';
import { CRASH_POINTS, type CrashPoint } from '../../src/maintenance/api.ts';
import { testSetting } from '../harness/environment.ts';
import { scaled } from '../harness/scale.ts';
import { seededRandom } from '../support/seeded-random.ts';
import {
  type ClockedServer,
  clockedServerOf,
  createDatabase,
  retention,
} from '../support/servers/clocked-server.ts';
import { expectNoErrorsIn } from '../support/servers/logged-errors.ts';
import { makeDataDir, startTessera } from '../support/servers/tessera.ts';
import { testSeed } from '../support/test-seed.ts';
import { Ledger } from './ledger.ts';
import { scenarioOf } from './scenarios.ts';

const HOUR = 3_600_000;
const PAUSE_MS = 30;
const crashCount = Number(testSetting('TESSERA_CRASHES') ?? scaled(CRASH_POINTS.length, 8));
/** After a crash, this many of the newest tables are checked. The last server checks all. */
const CHECKED_TABLES = scaled(crashCount, 2);

/** The rows that each server has written, and the retention of its table. */
const written: {
  readonly ledger: Ledger;
  readonly magneticDays: number;
  readonly point: CrashPoint;
}[] = [];
const dataDir = makeDataDir();
let clocked: ClockedServer | undefined;
afterAll(() => clocked?.server.dispose());

/** All points in turn, each time in a new order. */
function pointsToMeet(): readonly CrashPoint[] {
  const random = seededRandom(testSeed);
  const points: CrashPoint[] = [];
  while (points.length < crashCount) {
    const left: CrashPoint[] = [...CRASH_POINTS];
    while (left.length > 0) points.push(...left.splice(random.integer(left.length), 1));
  }
  return points.slice(0, crashCount);
}

async function start(...args: readonly string[]): Promise<ClockedServer> {
  const flags = ['--clock', 'manual', '--tile-rows', '100', '--query-workers', '1', ...args];
  clocked = clockedServerOf(await startTessera({ dataDir: await dataDir, args: flags }));
  if (written.length === 0) await createDatabase(clocked.server);
  return clocked;
}

/** The differences between the tables and what was acknowledged. */
async function faults(
  of: ClockedServer,
  sinceMs: (magneticDays: number) => number | undefined,
  tables = written,
) {
  const found: string[] = [];
  for (const { ledger, magneticDays } of tables) {
    const keptMs = sinceMs(magneticDays);
    const some = keptMs === undefined ? [] : await ledger.faults(of, keptMs);
    found.push(...some.map((fault) => `${ledger.table}: ${fault}`));
  }
  return found;
}

/**
 * A new server starts with the system clock, which is behind the time that earlier servers reached.
 * Rows that had expired by that time may or may not remain.
 */
const unlessExpired = (magneticDays: number) => (magneticDays === 1 ? undefined : 0);

test.each(pointsToMeet().map((point, at) => [point, at] as const))(
  'a crash at "%s" loses nothing (server %i)',
  async (point, at) => {
    const { magneticDays, lead, writers: count } = scenarioOf(point);
    const ledger = new Ledger(`rows_${at}`);
    const writers: Promise<void>[] = [];
    const writing = new AbortController();
    let found: readonly string[] = [];
    const live = async (): Promise<void> => {
      const server = await start('--crash-at', point);
      found = await faults(server, unlessExpired, written.slice(-CHECKED_TABLES));
      await server.createTable(ledger.table, {
        ...retention(1, magneticDays),
        MagneticStoreWriteProperties: { EnableMagneticStoreWrites: true },
      });
      written.push({ ledger, magneticDays, point });
      for (let writer = 0; writer < count; writer++)
        writers.push(writeOn(server, ledger, writing.signal));
      await lead(server, ledger, async () => {
        writing.abort();
        await Promise.all(writers);
      });
    };
    // A server may also crash early, while it resumes the work of its predecessor.
    const end = await live().catch((error: Error) => error);
    if (!/ended with null while starting/.test(String(end))) {
      const signal = await clocked?.server.ended().catch((error: Error) => error.message);
      // A server that has not crashed would keep the data directory from all later ones.
      if (signal !== 'SIGKILL') await clocked?.server.kill();
      expect(signal, String(end)).toBe('SIGKILL');
    }
    await Promise.all(writers);
    expect(found).toEqual([]);
  },
);

test('the next server finishes all work', async () => {
  const last = await start();
  expect(written.filter(({ ledger }) => ledger.size > 0).length).toBeGreaterThan(crashCount / 2);
  expect(await faults(last, unlessExpired)).toEqual([]);
  await last.advance('60h');
  const kept = async () => {
    const now = await last.now();
    return (magneticDays: number) => now - (magneticDays * 24 + 1) * HOUR;
  };
  expect(await faults(last, await kept())).toEqual([]);
  const files = await last.objects('tiles/');
  expect(await last.metric('tessera_magnetic_objects')).toBe(files.length);
  expect(await readdir(join(last.server.dataDir, 'magnetic', 'drafts'))).toEqual([]);
  expect(await last.metric('tessera_memory_rows')).toBe(0);
  // A later server may have crashed in the re-tiling of this table, before it had all of its own.
  const fleet = written.find(({ point }) => point.startsWith('retile'));
  if (crashCount >= CRASH_POINTS.length) {
    const objects = await last.rows(`SHOW OBJECTS FROM labs.${fleet?.ledger.table}`);
    expect(objects.map((row) => `${row.at(-2)}`)).toContain('true');
    const table = `labs.${fleet?.ledger.table}`;
    const [[host] = []] = await last.rows(`SELECT min(host) FROM ${table}`);
    const sql = `SELECT * FROM ${table} WHERE host = '${host}' ORDER BY time`;
    const indexed = `/*+ NO_FAST_PATHS(object_cache) */ ${sql}`;
    expect(await last.explain(indexed)).toContain('series_index');
    expect(await last.rows(indexed)).toEqual(await last.rows(`/*+ NO_FAST_PATHS */ ${sql}`));
  }

  for (const { ledger, magneticDays } of written.slice(-2)) {
    await ledger.write(last, { rows: 130, backMinutes: 40 });
    if (magneticDays > 1) await ledger.change(last, 140);
  }
  await last.advance('2h');
  expect(await faults(last, await kept())).toEqual([]);
  expectNoErrorsIn(last.server.log());
});

/** Writes until the signal, or until the server is gone. */
async function writeOn(of: ClockedServer, ledger: Ledger, signal: AbortSignal): Promise<void> {
  try {
    while (!signal.aborted) {
      await ledger.write(of, { rows: 2, backMinutes: 1 });
      await setTimeout(PAUSE_MS);
    }
  } catch {
    // The outcome of in-flight requests stays undecided in the ledger.
  }
}
