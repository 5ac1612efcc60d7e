/**
 * Tests a server whose objects are not on its disk. Here they are in memory; in a cluster they are
 * in a bucket. The server keeps local copies of the objects that queries read, up to a limit.
 */
import { afterEach, describe, expect, test } from 'vitest';
import {
  type ClockedServer,
  point,
  retention,
  startClockedServer,
} from '../../support/servers/clocked-server.ts';

const MINUTE = 60_000;
const TABLES = ['one', 'two', 'three', 'four', 'five', 'six'];
const started: ClockedServer[] = [];

afterEach(async () => {
  for (const { server } of started.splice(0).reverse()) await server.dispose();
});

describe('local copies of objects', () => {
  test('are fetched when a query needs them, and evicted for others', async () => {
    // Objects in the object cache would need no copies.
    const decoded = ['--object-cache-limit', '1K'];
    const args = ['--in-memory', '--disk-cache-limit', '5K', ...decoded];
    const clocked = await startClockedServer({ args });
    started.push(clocked);
    const now = await clocked.now();
    for (const table of TABLES) {
      await clocked.createTable(table, retention(1, 30));
      await clocked.write(
        table,
        Array.from({ length: 60 }, (_, at) => point('a', now - at * MINUTE, at)).flat(),
      );
    }
    await clocked.advance('3h');
    expect(await clocked.metric('tessera_memory_rows')).toBe(0);
    expect(await clocked.metric('tessera_magnetic_bytes')).toBeGreaterThan(5 * 1024);

    const count = (table: string) =>
      `SELECT count(*), sum(measure_value::bigint) FROM labs.${table}`;
    for (const table of [...TABLES, ...TABLES]) {
      expect(await clocked.rows(count(table))).toEqual([['60', '1770']]);
    }
    expect(await clocked.metric('tessera_magnetic_objects_fetched_total')).toBeGreaterThan(0);
    const counts = await clocked.rows(TABLES.map(count).join(' UNION ALL '));
    expect(counts).toEqual(TABLES.map(() => ['60', '1770']));
    const joins = TABLES.slice(1).map((table) => `JOIN labs.${table} USING (time)`);
    const joined = `SELECT count(*) FROM labs.one ${joins.join(' ')}`;
    expect(await clocked.rows(joined)).toEqual([['60']]);
  });
});
