/** Fleets of short series, whose objects have 500 rows. A series of 23 rows is then long. */
import { afterAll, beforeAll, expect, test } from 'vitest';
import {
  type ClockedServer,
  point,
  retention,
  startClockedServer,
} from '../support/servers/clocked-server.ts';
import { expectNoErrorsIn } from '../support/servers/logged-errors.ts';

const HOSTS = 250;
const READINGS = 44;
const MINUTE = 60_000;

let clocked: ClockedServer;
beforeAll(async () => {
  clocked = await startClockedServer({ tileRows: 1000 });
});
afterAll(() => clocked.server.dispose());

const hostOf = (number: number): string => `host-${number}`;
const fleet = <T>(make: (number: number) => T): T[] =>
  Array.from({ length: HOSTS }, (_, number) => make(number));

/** Writes a value of 1 for each host and minute, and resolves with the first time. */
async function load(table: string, nameOf: (number: number, reading: number) => string = hostOf) {
  await clocked.createTable(table, {
    ...retention(1, 30),
    MagneticStoreWriteProperties: { EnableMagneticStoreWrites: true },
  });
  const fromMs = await clocked.now();
  for (let reading = 0; reading < READINGS; reading++) {
    const timeMs = fromMs + reading * MINUTE;
    await clocked.write(
      table,
      fleet((number) => point(nameOf(number, reading), timeMs, 1)),
    );
    await clocked.advance('1m');
  }
  await clocked.advance('2h');
  await clocked.advance('2d');
  return fromMs;
}

async function objectsRead(table: string, condition: string): Promise<readonly number[]> {
  const plan = await clocked.explain(`SELECT * FROM labs.${table} WHERE ${condition}`);
  return /(\d+) of (\d+) objects/.exec(plan)!.slice(1).map(Number);
}

async function totals(table: string, condition = 'true'): Promise<readonly number[]> {
  const sql = `SELECT count(*), sum(measure_value::bigint) FROM labs.${table} WHERE ${condition}`;
  return (await clocked.rows(sql)).flat().map(Number);
}

test('each device ends up in one or two objects, and each row is written three times', async () => {
  const before = await clocked.metric('tessera_seal_rows_written_total');
  await load('meters');
  const written = (await clocked.metric('tessera_seal_rows_written_total')) - before;
  expect(written).toBeLessThanOrEqual(3 * HOSTS * READINGS);
  for (const host of fleet(hostOf)) {
    const [read, all] = await objectsRead('meters', `host = '${host}'`);
    expect(read, host).toBeLessThanOrEqual(2);
    expect(all).toBeGreaterThanOrEqual(16);
    expect(await totals('meters', `host = '${host}'`)).toEqual([READINGS, READINGS]);
  }
});

test('events whose dimensions never repeat stay divided by time', async () => {
  const fromMs = await load('events', (number, reading) => `${number}-${reading}`);
  expect((await objectsRead('events', `time = from_milliseconds(${fromMs})`))[0]).toBe(1);
});

test('names that are long or beyond the basic plane are all found', async () => {
  const prefixes = ['x'.repeat(70), `${'y'.repeat(63)}😀`, '😀', 'ｚ', 'é'];
  const nameOf = (number: number): string => `${prefixes[number % prefixes.length]}${number}`;
  await load('names', nameOf);
  for (const host of fleet(nameOf)) {
    expect(await totals('names', `host = '${host}'`), host).toEqual([READINGS, READINGS]);
  }
});

test('decimals, random doubles and NULLs keep their values in either encoding', async () => {
  await clocked.createTable('doubles', retention(1, 30));
  const fromMs = await clocked.now();
  for (let reading = 0; reading < READINGS; reading++) {
    await clocked.write(
      'doubles',
      fleet((number) => {
        const record = point(hostOf(number), fromMs + reading, 1);
        const value =
          number < 200 ? (number * 977 + reading * 7) / 100 : Math.sin(number * reading);
        const double = {
          MeasureName: 'kwh',
          MeasureValueType: 'DOUBLE',
          MeasureValue: `${value}`,
        } as const;
        return number % 10 === 0 ? record : { ...record, ...double };
      }),
    );
  }
  const read = async () => [
    await clocked.rows('SELECT * FROM labs.doubles ORDER BY host, time'),
    await clocked.rows(
      'SELECT host, max(measure_value::double) FROM labs.doubles GROUP BY 1 ORDER BY 1',
    ),
  ];
  const before = await read();
  await clocked.advance('2h');
  await clocked.advance('2d');
  // The rows fill two wide tiles, and each measure name has its own range of hosts in them.
  const [some, all] = await objectsRead('doubles', "host = 'host-77'");
  expect(some).toBeLessThanOrEqual(all! / 3);
  expect(await read()).toEqual(before);
});

test('corrections, late rows and mutations keep the layout, and the window expires', async () => {
  const fromMs = await load('changed');
  await clocked.write('changed', [
    ...fleet((number) => point(hostOf(number), fromMs + MINUTE, 3, 2)),
    ...fleet((number) => point(hostOf(number), fromMs + 1, 1)),
  ]);
  const expected = [HOSTS * (READINGS + 1), HOSTS * (READINGS + 3)];
  expect(await totals('changed')).toEqual(expected);
  await clocked.advance('1h');
  expect(await totals('changed')).toEqual(expected);

  await clocked.rows("UPDATE labs.changed SET host = 'a' WHERE host = 'host-77'");
  await clocked.rows("DELETE FROM labs.changed WHERE host = 'host-30'");
  await clocked.advance('1h');
  expect(await totals('changed', "host IN ('a', 'host-30')")).toEqual([READINGS + 1, READINGS + 3]);
  await clocked.rows("UNDELETE FROM labs.changed WHERE host = 'host-30'");
  await clocked.advance('1h');
  expect(await totals('changed')).toEqual(expected);
  expect((await objectsRead('changed', "host = 'host-150'"))[0]).toBeLessThanOrEqual(3);

  await clocked.advance('33d');
  expect(await clocked.metric('tessera_magnetic_objects')).toBe(0);
  expectNoErrorsIn(clocked.server.log());
});

test('a materialized view with many series is re-tiled after a week, and follows late rows', async () => {
  const fromMs = await load('source');
  await clocked.rows(`CREATE MATERIALIZED VIEW labs.minutes AS
    SELECT bin(time, 1m) AS time, host, sum(measure_value::bigint) AS v FROM labs.source GROUP BY 1, 2`);
  const ofHost = async () => {
    const condition = `host = 'host-77' AND time < from_milliseconds(${fromMs + 60 * MINUTE})`;
    const [[sum] = []] = await clocked.rows(`SELECT sum(v) FROM labs.minutes WHERE ${condition}`);
    return { sum: Number(sum), objects: (await objectsRead('minutes', condition))[0] };
  };
  await clocked.advance('1h');
  expect((await ofHost()).objects).toBeGreaterThan(16);
  await clocked.advance('7d');
  await clocked.advance('1h');
  expect((await ofHost()).objects).toBeLessThanOrEqual(2);
  expect((await ofHost()).sum).toBe(READINGS);

  await clocked.write('source', [point('host-77', fromMs + 1, 5)]);
  await clocked.advance('1h');
  expect((await ofHost()).objects).toBeLessThanOrEqual(3);
  expect((await ofHost()).sum).toBe(READINGS + 5);
  const rows = HOSTS * READINGS;
  expect(
    (await clocked.rows('SELECT count(*), sum(v) FROM labs.minutes')).flat().map(Number),
  ).toEqual([rows, rows + 5]);
});
