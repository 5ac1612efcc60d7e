/**
 * Scenarios of writes and clock advances that drive a server into each kind of background work.
 *
 * Tiles hold 100 rows, late rows are sealed once there are five, and objects have about 50 rows.
 */
import { assertDefined } from '../../src/base/assert.ts';
import { BULK_ROWS_MIN } from '../../src/base/limits/bulk.ts';
import type { CrashPoint } from '../../src/maintenance/api.ts';
import type { ClockedServer } from '../support/servers/clocked-server.ts';
import {
  LARGE_ENTRY_COLUMNS,
  largeEntryRows,
  OBJECTS_TO_STAGE,
} from '../support/workloads/large-entries.ts';
import type { Ledger } from './ledger.ts';

export interface Scenario {
  readonly magneticDays: number;
  /** Number of clients that write all the time; none where tiles have to stay small. */
  readonly writers: number;
  /** Resolves when the steps are done, and rejects when the server dies. */
  readonly lead: (
    clocked: ClockedServer,
    ledger: Ledger,
    stopWriters: () => Promise<void>,
  ) => Promise<void>;
}

const SCENARIOS: Readonly<Record<string, Scenario>> = {
  cut: {
    magneticDays: 30,
    writers: 2,
    async lead(clocked, ledger) {
      await ledger.write(clocked, { rows: 60, backMinutes: 50 });
      await ledger.write(clocked, { rows: 80, backMinutes: 10 });
      await clocked.advance('2s');
    },
  },
  seal: {
    magneticDays: 30,
    writers: 2,
    async lead(clocked, ledger) {
      await ledger.write(clocked, { rows: 90, backMinutes: 50 });
      await ledger.change(clocked, 20);
      await clocked.advance('3h');
    },
  },
  expire: {
    magneticDays: 1,
    writers: 2,
    async lead(clocked, ledger, stopWriters) {
      await ledger.write(clocked, { rows: 30, backMinutes: 50 });
      await clocked.advance('3h');
      // Late rows form a generation that is compacted with the objects.
      await ledger.write(clocked, { rows: 3, backMinutes: 200 });
      // A row that arrived during the leap could extend the tile, which would then not expire.
      await stopWriters();
      await clocked.advance('2d');
    },
  },
  divide: {
    magneticDays: 30,
    writers: 0,
    async lead(clocked, ledger) {
      await ledger.write(clocked, { rows: 90, backMinutes: 50 });
      await ledger.write(clocked, { rows: 90, backMinutes: 40 });
      await clocked.advance('3h');
    },
  },
  change: {
    magneticDays: 30,
    writers: 0,
    async lead(clocked, ledger) {
      await ledger.write(clocked, { rows: 60, backMinutes: 50 });
      await clocked.advance('3h');
      await ledger.write(clocked, { rows: 30, backMinutes: 50 });
      await ledger.delete(clocked, 'h1');
    },
  },
  'change: staged': {
    magneticDays: 30,
    writers: 0,
    async lead(clocked, ledger) {
      await ledger.write(clocked, { rows: 30, backMinutes: 50 });
      // Long dimension values would not suit the ledger's table.
      // With the server's size of tiles, an object gets about 60 rows.
      const [table, rows] = [`labs.${ledger.table}_wide`, 80 * OBJECTS_TO_STAGE];
      const startMs = (await clocked.now()) - 2 * rows * 1000;
      await clocked.rows(`CREATE TABLE ${table} ${LARGE_ENTRY_COLUMNS}`);
      await clocked.rows(`INSERT INTO ${table} ${largeEntryRows(startMs, 1, rows)}`);
      ledger.expect(`SELECT count(*) FROM ${table}`, `${rows}`);
      await clocked.rows(`DELETE FROM ${table} WHERE v % 2 = 0`);
    },
  },
  load: {
    magneticDays: 30,
    writers: 2,
    async lead(clocked, ledger, stopWriters) {
      await ledger.write(clocked, { rows: 60, backMinutes: 50 });
      await clocked.advance('3h');
      // Late rows without a pause would send the load through the write path.
      await stopWriters();
      // The ledger has none of these rows, so the next server has to remove those that are stored.
      await clocked.rows(`INSERT INTO labs.${ledger.table} (host, measure_name, time, measure_value::bigint)
        SELECT 'loaded' || CAST(device AS varchar), (SELECT min(measure_name) FROM labs.${ledger.table}),
          ago(5h) + tick * 1s, tick
        FROM UNNEST(sequence(1, ${BULK_ROWS_MIN / 8})) t(tick), UNNEST(sequence(1, 10)) d(device)`);
    },
  },
  rollback: {
    magneticDays: 30,
    writers: 2,
    async lead(clocked, ledger) {
      await ledger.write(clocked, { rows: 60, backMinutes: 50 });
      await clocked.advance('3h');
      await ledger.failUpsert(clocked);
    },
  },
  retile: {
    magneticDays: 30,
    writers: 0,
    async lead(clocked, ledger) {
      await ledger.write(clocked, { rows: 700, backMinutes: 50, hosts: 140 });
      // The seal takes the first step. The next one follows when the window is complete.
      for (const by of ['3h', '40h']) await clocked.advance(by);
    },
  },
  merge: { magneticDays: 30, writers: 0, lead: writeNeighbours },
  compact: { magneticDays: 30, writers: 0, lead: writeNeighbours },
};

/** Creates consecutive tiles of a few rows each. */
async function writeNeighbours(clocked: ClockedServer, ledger: Ledger): Promise<void> {
  for (let round = 0; round < 4; round++) {
    await ledger.write(clocked, { rows: 8, backMinutes: 50 });
    await clocked.advance('3h');
  }
}

export function scenarioOf(point: CrashPoint): Scenario {
  const [prefix] = point.split(':') as [string];
  return assertDefined(SCENARIOS[point] ?? SCENARIOS[prefix], `a scenario that leads to ${prefix}`);
}
