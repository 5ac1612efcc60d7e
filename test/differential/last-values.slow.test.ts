/**
 * Tests queries for the newest row of each series against the reference mode while their table
 * changes, and that their work does not grow with its history.
 */
import { basename } from 'node:path';
import { afterAll, afterEach, beforeAll, expect, test, vi } from 'vitest';
import { ObjectReader } from '../../src/magnetic/api.ts';
import { TileIndex } from '../../src/tiles/api.ts';
import { writeLines } from '../support/components/line-reader.ts';
import { Database, EXECUTORS } from './database.ts';

const DAY_SECONDS = 86_400;
let database: Database;
let startMs: number;

beforeAll(async () => {
  database = await Database.open();
  startMs = Math.floor(database.world.clock.nowMs()) - 2 * DAY_SECONDS * 1000;
});
afterEach(() => vi.restoreAllMocks());
afterAll(() => database.close());

type Row = readonly [host: string, second: number, measures: Record<string, number | string>];

class Table {
  readonly name: string;

  constructor(name: string) {
    this.name = name;
  }

  async create(): Promise<this> {
    const retention = { memoryHours: 30 * 24, magneticDays: 30 };
    await database.world.catalog.own.createTable({ database: 'iot', table: this.name, retention });
    return this;
  }

  async write(rows: readonly Row[], Version = 1): Promise<void> {
    for (let from = 0; from < rows.length; from += 100) {
      const Records = rows.slice(from, from + 100).map(([host, second, measures]) => ({
        Dimensions: [{ Name: 'host', Value: host }],
        MeasureName: 'cpu',
        Time: String(startMs + second * 1000),
        Version,
        MeasureValueType: 'MULTI',
        MeasureValues: Object.entries(measures).map(([Name, value]) => {
          return { Name, Value: `${value}`, Type: Name === 's' ? 'VARCHAR' : 'DOUBLE' };
        }),
      }));
      const request = JSON.stringify({ DatabaseName: 'iot', TableName: this.name, Records });
      expect(await database.world.post(request)).toHaveProperty('RecordsIngested');
    }
  }

  /** Writes a point in line protocol, which amends the stored row. */
  async amend(host: string, second: number, fields: string): Promise<void> {
    const { ingest, catalog } = database.world;
    await writeLines(
      this.name,
      `cpu,host=${host} ${fields} ${startMs + second * 1000}`,
      async (batch) => {
        expect(await ingest.write(batch, catalog.own.accountId)).toMatchObject({
          kind: 'ingested',
        });
      },
    );
  }

  seal(cut = true): Promise<void> {
    return database.seal(this.name, { cut });
  }

  sql(text: string): string {
    return text.replace('$t', `iot.${this.name}`);
  }

  execute(text: string): Promise<void> {
    return database.execute(this.sql(text));
  }

  async rows(text: string, executor = EXECUTORS[0]) {
    const result = await database.query(this.sql(text), executor);
    if ('error' in result) throw new Error(`${text}: ${result.error}`);
    return result.rows;
  }

  async explain(text: string): Promise<string> {
    return (await this.rows(`EXPLAIN ${text}`)).join('\n');
  }

  /** Returns the plan of a query that has been run before. */
  async explainWarm(text: string): Promise<string> {
    await this.rows(text);
    await database.settle();
    return await this.explain(text);
  }
}

const at = (second: number): string => `from_milliseconds(${startMs + second * 1000})`;

/** Enough rows of each host for an object to have a summary. */
function history(hosts: readonly string[], from: number, count = 120): readonly Row[] {
  return hosts.flatMap((host) =>
    Array.from({ length: count }, (_, row): Row => {
      return [host, from + row, { x: from + row, y: -row, s: `${host} ${row}` }];
    }),
  );
}

const LAST = 'SELECT host, max(time), max_by(x, time) FROM $t GROUP BY host ORDER BY host';
const RANKED = 'SELECT *, row_number() OVER (PARTITION BY host ORDER BY time DESC) AS n FROM $t';

test('the newest rows are those of the reference after every kind of change', async () => {
  const table = await new Table('changing').create();
  let values = 'max_by(x, time), max_by(y, time), max_by(s, time)';
  let turn = 0;
  const compare = async (step: string): Promise<void> => {
    const grouped = (where: string) =>
      `SELECT host, max(time), ${values} FROM $t WHERE ${where} GROUP BY host ORDER BY host`;
    // Each executor has its own cache, which follows the changes without being queried.
    const executor = (['thread', 'cold', 'remote'] as const)[turn++ % 3];
    for (const sql of [
      grouped('true'),
      grouped(`time > ${at(1100)} AND time <= now() AND host <> 'b' AND measure_name = 'cpu'`),
      grouped(`time < ${at(1050)}`),
      `SELECT * FROM (${RANKED}) WHERE n = 1 ORDER BY host`,
    ]) {
      const expected = await table.rows(`/*+ NO_FAST_PATHS */ ${sql}`);
      expect(await table.rows(sql, executor), `${step}, ${executor}: ${sql}`).toEqual(expected);
    }
  };
  const steps: Record<string, () => Promise<unknown>> = {
    'first rows': () => table.write(history(['a', 'b', 'c', 'silent'], 0)),
    'first seal': () => table.seal(),
    'newer rows': () => table.write(history(['a', 'b', 'c'], 1000)),
    'NULL measures in the newest row': () => table.write([['c', 1200, { y: 1 }]]),
    'second seal': () => table.seal(false),
    'late rows': () =>
      table.write([
        ['a', 500, { x: -1 }],
        ['silent', 600, { x: -2 }],
      ]),
    upsert: () => table.write([['a', 1119, { x: -3 }]], 3),
    amendment: () => table.amend('b', 1119, 'y=77'),
    'seal of replaced rows': () => table.seal(false),
    'version that loses': () => table.write([['a', 1119, { x: -4 }]], 2),
    'DELETE of the newest row': () =>
      table.execute(`DELETE FROM $t WHERE host = 'b' AND time >= ${at(1119)}`),
    'DELETE back to an older object': () =>
      table.execute(`DELETE FROM $t WHERE host = 'c' AND time >= ${at(110)}`),
    'DELETE of a series': () => table.execute("DELETE FROM $t WHERE host = 'a'"),
    compaction: () => database.compact(table.name),
    UNDELETE: () => table.execute("UNDELETE FROM $t WHERE host <> 'b'"),
    UPDATE: () => table.execute("UPDATE $t SET x = x + 0.5, s = NULL WHERE host <> 'c'"),
    'swapped column names': async () => {
      for (const names of ['x TO z', 'y TO x', 'z TO y']) {
        await table.execute(`ALTER TABLE $t RENAME COLUMN ${names}`);
      }
    },
    'dropped column': () => {
      values = 'max_by(x, time), max_by(y, time)';
      return table.execute('ALTER TABLE $t DROP COLUMN s');
    },
    retention: async () => database.world.clock.set(startMs + (30 * DAY_SECONDS + 700) * 1000),
  };
  for (const [step, change] of Object.entries(steps)) {
    await database.withoutUpdates(async () => {
      await change();
      await compare(`${step}, outdated cache`);
    });
    await compare(step);
    if (step !== 'first rows')
      expect(await table.explainWarm(LAST), step).toContain('last_value_cache');
  }
  database.world.clock.set(startMs + 2 * DAY_SECONDS * 1000);
});

test('of series that are tied, all values come from the same row', async () => {
  const table = await new Table('tied').create();
  await table.write([
    ['a', 5, { x: 1, y: 1 }],
    ['b', 5, { x: 2, y: 2 }],
  ]);
  await table.seal(false);
  await table.write([['c', 5, { x: 3, y: 3 }]]);
  const sql = 'SELECT max_by(x, time) - max_by(y, time) FROM $t';
  expect(await table.explainWarm(sql)).toContain('last_value_cache');
  expect(await table.rows(sql)).toEqual([[0]]);
  const ranked = 'SELECT host, rank() OVER (ORDER BY time DESC) AS n FROM $t';
  expect(await table.rows(`SELECT host FROM (${ranked}) WHERE n = 1`)).toHaveLength(3);
});

test.each([2, 12])('the work is the same with %i sealed tiles', async (tiles) => {
  const table = await new Table(`history${tiles}`).create();
  const addTile = async (tile: number): Promise<void> => {
    await table.write(history(['a', 'b'], tile * 1000, 300));
    await table.seal();
  };
  for (let tile = 0; tile < tiles; tile++) await addTile(tile);
  await table.write(history(['a'], 50_000, 200 * tiles));
  const plan = await table.explainWarm(LAST);
  expect(plan).toContain(`${tiles} objects answered by the last-value cache; 3 hot series, 3 rows`);

  const searches = vi.spyOn(TileIndex.prototype, 'within');
  const files = vi.spyOn(ObjectReader, 'open');
  expect(await table.rows(LAST)).toHaveLength(2);
  expect([searches.mock.calls.length, files.mock.calls.length]).toEqual([0, 0]);

  const uses = async () => {
    const counts = await database.fastPathCounts();
    return [counts.get('request_threads') ?? 0, counts.get('last_value_cache') ?? 0] as const;
  };
  await table.rows(LAST, 'thread');
  await database.settle();
  const [inThread, cached] = await uses();
  // This executor runs the statement in the main thread, and then in a request thread.
  await table.rows(LAST, 'thread');
  expect(await uses()).toEqual([inThread + 1, cached + 2]);
  files.mockClear();

  // A seal adds its object without a query, and the other objects are not read again.
  const { catalog } = database.world;
  const { id } = catalog.own.table({ database: 'iot', table: table.name });
  const earlier = catalog.state.tiles
    .within(id)
    .flatMap(({ objects }) => objects.map(({ key }) => basename(key)));
  await table.seal();
  await database.settle();
  expect(files).toHaveBeenCalled();
  expect(files.mock.calls.filter(([path]) => earlier.some((key) => path.endsWith(key)))).toEqual(
    [],
  );
  expect(await table.explain(LAST)).toContain('last-value cache; 2 hot series, 2 rows');
});

test('of the objects that have the same series, only the latest is read', async () => {
  const table = await new Table('steady').create();
  const hosts = Array.from({ length: 100 }, (_, host) => `h${host}`);
  for (let tile = 0; tile < 6; tile++) {
    await table.write(history(tile === 0 ? [...hosts, 'silent'] : hosts, tile * 1000, 3));
    await table.seal();
  }
  const uncached = '/*+ NO_FAST_PATHS(last_value_cache, object_cache) */';
  const dropDown =
    "SELECT DISTINCT host FROM $t WHERE host LIKE '%1%' OR host = 'silent' ORDER BY 1";
  const before = LAST.replace('GROUP', `WHERE time < ${at(5001)} GROUP`);
  const compare = async (step: string): Promise<void> => {
    for (const sql of [
      LAST,
      dropDown,
      before,
      `SELECT * FROM (${RANKED}) WHERE n = 1 ORDER BY 1`,
    ]) {
      const expected = await table.rows(`/*+ NO_FAST_PATHS */ ${sql}`);
      for (const executor of ['default', 'thread', 'cold', 'remote'] as const)
        expect(await table.rows(sql, executor), `${step}, ${executor}: ${sql}`).toEqual(expected);
      await database.settle();
    }
  };
  const objectsRead = async (sql: string) =>
    Number(/(\d+) of \d+ objects/.exec(await table.explain(`${uncached} ${sql}`))?.[1]);

  await compare('steady');
  expect(await Promise.all([LAST, dropDown, before].map(objectsRead))).toEqual([2, 2, 3]);
  await table.explainWarm(LAST);
  const searches = vi.spyOn(TileIndex.prototype, 'within');
  expect(await table.rows(LAST)).toHaveLength(101);
  expect(searches).not.toHaveBeenCalled();

  await table.execute(`DELETE FROM $t WHERE host = 'h1' AND time >= ${at(4000)}`);
  await compare('a deletion list');
  await database.compact(table.name);
  await compare('rewritten objects');
  await table.write([['h10', 3001, { x: -1 }]], 2);
  await compare('an upsert of an older row');
  await table.execute(`DELETE FROM $t WHERE time >= ${at(3000)}`);
  await compare('no later objects');
});

test('the cache stays within its size, and frees the rows of a deleted table', async () => {
  const table = await new Table('freed').create();
  const cache = database.lastValueCache('default');
  cache.clear();
  await table.write(history(['a'], 0));
  await table.seal();
  await table.rows(LAST, 'cold-default');
  await table.explainWarm(LAST);
  expect(database.lastValueCache('cold-default').bytes).toBe(0);
  expect(cache.bytes).toBeGreaterThan(0);
  await database.world.catalog.own.deleteTable({ database: 'iot', table: table.name });
  expect(cache.bytes).toBe(0);
});

test('only queries that depend on nothing but the last rows take the fast path', async () => {
  const table = await new Table('shapes').create();
  await table.write(history(['a'], 0, 3));
  const ranked = (from: string, to: string) => RANKED.replace(from, to);
  const taken = [
    'SELECT measure_name, max(time) FROM $t WHERE time > ago(9d) GROUP BY 1',
    "SELECT upper(host), max(time) FROM $t WHERE host LIKE 'a%' GROUP BY 1",
    `WITH r AS (${RANKED} WHERE time > ago(9d)) SELECT x FROM r WHERE n <= 1 AND x > 0`,
    'SELECT * FROM $t QUALIFY row_number() OVER (PARTITION BY host ORDER BY time DESC) = 1',
  ];
  const declined = [
    `/*+ NO_FAST_PATHS(last_rows) */ ${LAST}`,
    'SELECT host, max_by(x, time) FROM $t WHERE x IS NOT NULL GROUP BY 1',
    'SELECT host, max_by(x, time), count(*) FROM $t GROUP BY 1',
    'SELECT host, max(x) FROM $t GROUP BY 1',
    'SELECT bin(time, 1s), max_by(x, time) FROM $t GROUP BY 1',
    `SELECT x FROM (${RANKED}) WHERE n <= 2`,
    `SELECT x FROM (${RANKED}) WHERE n = 1 OR x = 0`,
    `SELECT x FROM (${RANKED} WHERE x < 1) WHERE n = 1`,
    `SELECT x FROM (${ranked(' DESC', '')}) WHERE n = 1`,
    `SELECT x FROM (${ranked('BY host', 'BY s')}) WHERE n = 1`,
    `SELECT c FROM (${ranked('*', 'count(*) OVER () AS c')}) WHERE n = 1`,
    `SELECT c FROM (${ranked('*', 'CAST(s AS bigint) AS c')}) WHERE n = 1`,
    `WITH r AS (${RANKED}) SELECT x FROM r WHERE n = 1 UNION ALL SELECT x FROM r`,
  ];
  for (const sql of [...taken, ...declined]) {
    const isTaken = /Fast paths: .*last_rows/.test(await table.explain(sql));
    expect.soft(isTaken, sql).toBe(taken.includes(sql));
  }
});
