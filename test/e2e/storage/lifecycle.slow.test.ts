/**
 * Tests the lifecycle of rows on a real server, from the memory store to objects to expiry, as the
 * table's retention and changes to it require. None of the transitions may be visible to queries.
 */
import { QueryCommand } from '@aws-sdk/client-timestream-query';
import {
  DeleteDatabaseCommand,
  DeleteTableCommand,
  ListTablesCommand,
  RejectedRecordsException,
} from '@aws-sdk/client-timestream-write';
import { afterAll, afterEach, beforeAll, describe, expect, test } from 'vitest';
import {
  type ClockedServer,
  createDatabase,
  point,
  retention,
  startClockedServer,
} from '../../support/servers/clocked-server.ts';
import { runCommand } from '../../support/servers/tessera.ts';
import { valueIn } from '../../support/sql/rows.ts';

const MINUTE = 60_000;
const HOUR = 60 * MINUTE;
/** All tests use this one in turn. */
/** Deleted tables free their files at once. */
const ARGS = ['--keep-deleted', '0'];

let clocked: ClockedServer;
beforeAll(async () => {
  clocked = await startClockedServer({ args: ARGS });
});
afterAll(() => clocked?.server.dispose());

/** Leaves nothing to the next test but the time. */
afterEach(async () => {
  const { write } = clocked.server;
  const { Tables = [] } = await write.send(new ListTablesCommand({}));
  for (const { DatabaseName, TableName } of Tables) {
    await write.send(new DeleteTableCommand({ DatabaseName, TableName }));
  }
  await clocked.advance('1s');
  await expect.poll(() => clocked.objects('tiles/')).toEqual([]);
});

/**
 * Stops the server cleanly and restarts it on the same directory, which resets its clock to the
 * system time.
 */
async function restart(): Promise<void> {
  expect(await clocked.server.stop()).toBe(0);
  clocked = await startClockedServer({ args: ARGS, dataDir: clocked.server.dataDir });
}

/** Writes one point a minute for each host, up to now. */
async function writeMinutes(table: string, minutes: number): Promise<void> {
  const now = await clocked.now();
  const records = Array.from({ length: minutes }, (_, at) =>
    ['a', 'b'].map((host) => point(host, now - at * MINUTE, at)),
  );
  await clocked.write(table, records.flat());
}

const COUNT = (table: string) => `SELECT count(*), sum(measure_value::bigint) FROM labs.${table}`;
const totals = (minutes: number) => [[`${minutes * 2}`, `${minutes * (minutes - 1)}`]];

describe('aging rows', () => {
  test('leave the WAL, whose segments are deleted once they are no longer needed', async () => {
    await clocked.createTable('logged', retention(1, 30));
    await writeMinutes('logged', 60);
    const logged = async () => {
      const directory = clocked.server.dataDir;
      const args = ['inspect', 'log', directory, '--log', 'shard-0', '--entries', '9', '--json'];
      const { stdout } = await runCommand(args);
      return stdout
        .trim()
        .split('\n')
        .map((line) => JSON.parse(line) as { kind: string; index?: number })
        .flatMap(({ kind, index }) => (kind === 'entry' ? [index] : []));
    };
    expect(await logged()).toEqual([0, 1]);
    // Each start begins a segment. The first segment is needed until its rows are sealed.
    await restart();
    await clocked.write('logged', [point('c', await clocked.now(), 1)]);
    expect(await logged()).toEqual([0, 1, 2]);
    await clocked.advance('3h');
    expect(await logged()).toEqual([2]);
    expect(await clocked.rows(COUNT('logged'))).toEqual([['121', '3541']]);
  });

  test('move from memory and the WAL into objects without affecting queries', async () => {
    await clocked.createTable('moving', retention(1, 30));
    await writeMinutes('moving', 60);
    expect(await clocked.objects('tiles/')).toEqual([]);
    expect(await clocked.metric('tessera_memory_rows')).toBe(120);

    await clocked.advance('3h');
    expect(await clocked.rows(COUNT('moving'))).toEqual(totals(60));
    const files = await clocked.objects('tiles/');
    expect(files.length).toBeGreaterThan(0);
    expect(await clocked.metric('tessera_magnetic_objects')).toBe(files.length);
    expect(await clocked.metric('tessera_memory_rows')).toBe(0);
    expect(await clocked.metric('tessera_seal_rows_written_total')).toBeGreaterThanOrEqual(120);
    expect(await clocked.explain(COUNT('moving'))).toMatch(/; \d+ of \d+ objects, 0 pruned/);

    // The start does not replay sealed rows, and begins a new segment, so that the old one can be
    // deleted.
    await restart();
    expect(clocked.server.log()).toMatch(/"rows":0,"msg":"ready"/);
    expect(await clocked.rows(COUNT('moving'))).toEqual(totals(60));
    expect(await clocked.objects('tiles/')).toEqual(files);
  });

  test('are deleted with their objects when the magnetic retention has passed', async () => {
    await clocked.createTable('going', retention(1, 1));
    await writeMinutes('going', 50);
    await clocked.advance('3h');
    const old = await clocked.objects('tiles/');
    await writeMinutes('going', 20);
    await clocked.advance('23h');
    expect(await clocked.rows(COUNT('going'))).toEqual(totals(20));
    const isOld = async () => (await clocked.objects('tiles/')).some((key) => old.includes(key));
    await expect.poll(isOld).toBe(false);
    const left = await clocked.objects('tiles/');
    expect(left.length).toBeGreaterThan(0);
    await clocked.advance('5h');
    expect(await clocked.rows(COUNT('going'))).toEqual([['0', null]]);
    await expect.poll(() => clocked.objects('tiles/')).toEqual([]);
    expect(await clocked.metric('tessera_magnetic_objects')).toBe(0);
    await restart();
    expect(await clocked.rows(COUNT('going'))).toEqual([['0', null]]);
  });

  test('also expire from memory if they were never sealed', async () => {
    await clocked.createTable('late', retention(1, 1));
    await writeMinutes('late', 10);
    await clocked.advance('10d');
    expect(await clocked.metric('tessera_memory_rows')).toBe(0);
    await expect.poll(() => clocked.objects('tiles/')).toEqual([]);
  });
});

describe('a change of retention takes effect at once', () => {
  test('for the memory store: shortening seals rows, extending moves none back', async () => {
    await clocked.createTable('changing', retention(12, 30));
    await writeMinutes('changing', 40);
    await clocked.advance('4h');
    expect(await clocked.objects('tiles/')).toEqual([]);
    await clocked.updateTable('changing', retention(1, 30));
    await clocked.advance('1s');
    const files = await clocked.objects('tiles/');
    expect(files.length).toBeGreaterThan(0);
    expect(await clocked.metric('tessera_memory_rows')).toBe(0);
    await clocked.updateTable('changing', retention(12, 30));
    await clocked.advance('1s');
    expect(await clocked.objects('tiles/')).toEqual(files);
    expect(await clocked.metric('tessera_memory_rows')).toBe(0);
    expect(await clocked.rows(COUNT('changing'))).toEqual(totals(40));
  });

  test('for the magnetic store: shortening removes rows, extending applies from then on', async () => {
    await clocked.createTable('changing', retention(1, 30));
    await writeMinutes('changing', 40);
    await clocked.advance('3d');
    await writeMinutes('changing', 20);
    expect(await clocked.rows(COUNT('changing'))).toEqual([['120', '1940']]);
    await clocked.updateTable('changing', retention(1, 1));
    // No background work has run yet, so the query alone decides what it shows.
    expect(await clocked.rows(COUNT('changing'))).toEqual(totals(20));
    await clocked.advance('1s');
    await expect.poll(() => clocked.objects('tiles/')).toEqual([]);
    await clocked.updateTable('changing', retention(1, 30));
    expect(await clocked.rows(COUNT('changing'))).toEqual(totals(20));
    await clocked.advance('5d');
    expect(await clocked.rows(COUNT('changing'))).toEqual(totals(20));
  });
});

describe('magnetic store writes', () => {
  test('when disabled, reject late records and nothing else', async () => {
    const on = (EnableMagneticStoreWrites: boolean) => ({
      MagneticStoreWriteProperties: { EnableMagneticStoreWrites },
    });
    await clocked.createTable('toggled', { ...retention(1, 30), ...on(true) });
    const old = (await clocked.now()) - 50 * HOUR;
    await clocked.write('toggled', [point('a', old, 7)]);
    await writeMinutes('toggled', 10);
    await clocked.updateTable('toggled', on(false));
    const refused = clocked.write('toggled', [point('a', old + 1, 8)]);
    await expect(refused).rejects.toThrow(RejectedRecordsException);
    await clocked.advance('3h');
    expect(await clocked.metric('tessera_memory_rows')).toBe(0);
    expect(await clocked.rows(COUNT('toggled'))).toEqual([['21', '97']]);
    await clocked.updateTable('toggled', on(true));
    await clocked.write('toggled', [point('a', old + 1, 8)]);
    expect(await clocked.rows(COUNT('toggled'))).toEqual([['22', '105']]);
  });
});

describe('deletion', () => {
  test('frees the objects of the table, and of no other', async () => {
    for (const table of ['kept', 'deleted']) {
      await clocked.createTable(table, retention(1, 30));
      await writeMinutes(table, 20);
    }
    await clocked.advance('3h');
    const before = await clocked.objects('tiles/');
    await writeMinutes('deleted', 5);
    const names = { DatabaseName: 'labs' };
    await clocked.server.write.send(new DeleteTableCommand({ ...names, TableName: 'deleted' }));
    await clocked.advance('1s');
    // Files are deleted shortly after the record that replaces them.
    const count = async () => (await clocked.objects('tiles/')).length;
    await expect.poll(count).toBeLessThan(before.length);
    const after = await clocked.objects('tiles/');
    expect(after.length).toBeGreaterThan(0);
    expect(await clocked.metric('tessera_magnetic_objects')).toBe(after.length);
    expect(await clocked.metric('tessera_memory_rows')).toBe(0);
    expect(await clocked.rows(COUNT('kept'))).toEqual(totals(20));

    await restart();
    expect(await clocked.rows(COUNT('kept'))).toEqual(totals(20));
    await clocked.server.write.send(new DeleteTableCommand({ ...names, TableName: 'kept' }));
    await clocked.server.write.send(new DeleteDatabaseCommand(names));
    await clocked.advance('1s');
    await expect.poll(() => clocked.objects('tiles/')).toEqual([]);
    await createDatabase(clocked.server);
  });
});

describe('rows in objects', () => {
  test('have NULL for a dimension or attribute that was added later', async () => {
    await clocked.createTable('grown', retention(1, 30));
    const record = async (extra: object, values: readonly [string, string, string][]) => ({
      ...extra,
      MeasureName: 'state',
      MeasureValueType: 'MULTI' as const,
      MeasureValues: values.map(([Name, Value, Type]) => ({ Name, Value, Type: Type as 'BIGINT' })),
      Time: String(await clocked.now()),
    });
    const host = { Name: 'host', Value: 'a' };
    await clocked.write('grown', [await record({ Dimensions: [host] }, [['x', '1', 'BIGINT']])]);
    await clocked.advance('3h');
    const wider = { Dimensions: [host, { Name: 'site', Value: 's' }] };
    const values: [string, string, string][] = [
      ['x', '2', 'BIGINT'],
      ['y', 'new', 'VARCHAR'],
    ];
    await clocked.write('grown', [await record(wider, values)]);
    const all = 'SELECT host, site, x, y FROM labs.grown ORDER BY time';
    const expected = [
      ['a', null, '1', null],
      ['a', 's', '2', 'new'],
    ];
    const filtered = async () => [
      ...(await clocked.rows(all)),
      ...(await clocked.rows(`SELECT x FROM labs.grown WHERE site IS NULL`)),
      ...(await clocked.rows(`SELECT x FROM labs.grown WHERE y = 'new' AND site = 's'`)),
    ];
    expect(await filtered()).toEqual([...expected, ['1'], ['2']]);
    await clocked.advance('3h');
    expect(await clocked.metric('tessera_memory_rows')).toBe(0);
    expect(await filtered()).toEqual([...expected, ['1'], ['2']]);
  });

  test('have the nanoseconds and values that were written', async () => {
    await clocked.createTable('exact', retention(1, 73_000));
    const nanos = BigInt(await clocked.now()) * 1_000_000n;
    const dimensions = [{ Name: 'Straße ß', Value: "🦆, 'x'" }];
    const single = (type: string, value: string, at: bigint) => ({
      Dimensions: dimensions,
      MeasureName: `m ${type}`,
      MeasureValue: value,
      MeasureValueType: type as 'DOUBLE',
      Time: String(nanos + at),
      TimeUnit: 'NANOSECONDS' as const,
      Version: Number.MAX_SAFE_INTEGER,
    });
    const texts = ['~', ' a\u0000b\n', 'ü'.repeat(1000)];
    const doubles = ['4.9E-324', '-1.7976931348623157E308', '0.1', '0.0', '123456789.125'];
    await clocked.write('exact', [
      ...['9223372036854775807', '-9223372036854775808', '0'].map((value, at) =>
        single('BIGINT', value, BigInt(at)),
      ),
      ...doubles.map((value, at) => single('DOUBLE', value, BigInt(at))),
      ...texts.map((value, at) => single('VARCHAR', value, BigInt(at))),
      ...['true', 'false'].map((value, at) => single('BOOLEAN', value, BigInt(at))),
      {
        ...single('MULTI', '', 999n),
        MeasureValue: undefined,
        MeasureValues: [
          { Name: 'a', Value: '9007199254740993', Type: 'BIGINT' as const },
          { Name: 'b', Value: '9223372036854775806', Type: 'TIMESTAMP' as const },
          { Name: 'c', Value: 'false', Type: 'BOOLEAN' as const },
          { Name: 'd', Value: '1E-300', Type: 'DOUBLE' as const },
          { Name: 'e', Value: 'e', Type: 'VARCHAR' as const },
        ],
      },
    ]);
    const all = 'SELECT * FROM labs.exact ORDER BY measure_name, time';
    const before = await clocked.rows(all);
    expect(before).toHaveLength(3 + doubles.length + texts.length + 2 + 1);
    expect(before.flat()).toContain('9223372036854775807');
    expect(before.flat()).toContain('2262-04-11 23:47:16.854775806');
    await clocked.advance('3h');
    expect(await clocked.metric('tessera_memory_rows')).toBe(0);
    expect(await clocked.rows(all)).toEqual(before);
    await restart();
    expect(await clocked.rows(all)).toEqual(before);
  });
});

test('a negative zero keeps its sign in an object, and no other zero gets it', async () => {
  await clocked.createTable('zeros', retention(1, 30));
  const now = await clocked.now();
  const zero = (MeasureValue: string, at: number) => ({
    ...point('a', now + at, 0),
    MeasureValue,
    MeasureValueType: 'DOUBLE' as const,
  });
  await clocked.write('zeros', [zero('-0.0', 0), zero('0.0', 1)]);
  const all = 'SELECT measure_value::double FROM labs.zeros ORDER BY time';
  expect(await clocked.rows(all)).toEqual([['-0.0'], ['0.0']]);
  await clocked.advance('3h');
  expect(await clocked.rows(all)).toEqual([['-0.0'], ['0.0']]);
});

describe('a result that is being read', () => {
  test('continues while its rows are sealed, and while their objects expire', async () => {
    await clocked.createTable('read', retention(1, 1));
    await writeMinutes('read', 50);
    const open = async () => {
      const sql = 'SELECT host, time, measure_value::bigint FROM labs.read ORDER BY 1, 2';
      const rows: unknown[] = [];
      let token: string | undefined;
      const next = async () => {
        const page = await clocked.server.query.send(
          new QueryCommand({ QueryString: sql, MaxRows: 7, NextToken: token }),
        );
        token = page.NextToken;
        rows.push(...(page.Rows ?? []).map((row) => (row.Data ?? []).map(valueIn)));
        return token !== undefined;
      };
      await next();
      return { rows, next };
    };
    const expected = await clocked.rows(
      'SELECT host, time, measure_value::bigint FROM labs.read ORDER BY 1, 2',
    );
    const ofHot = await open();
    await clocked.advance('3h');
    await ofHot.next();
    const ofObjects = await open();
    expect(await clocked.metric('tessera_memory_rows')).toBe(0);
    await clocked.advance('3d');
    expect(await clocked.rows(COUNT('read'))).toEqual([['0', null]]);
    expect((await clocked.objects('tiles/')).length).toBeGreaterThan(0);
    for (const { rows, next } of [ofHot, ofObjects]) {
      while (await next());
      expect(rows).toEqual(expected);
    }
    await expect.poll(() => clocked.objects('tiles/')).toEqual([]);
  });
});
