/** Tests COMMENT ON and ALTER TABLE on a manual clock, with rows in memory and in objects. */
import {
  CreateScheduledQueryCommand,
  UpdateScheduledQueryCommand,
} from '@aws-sdk/client-timestream-query';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { type ClockedServer, startClockedServer } from '../../support/servers/clocked-server.ts';

const MINUTE = 60_000;

let clocked: ClockedServer;

function reading(host: string, timeMs: number, values: Readonly<Record<string, number>>) {
  return {
    Dimensions: [{ Name: 'host', Value: host }],
    MeasureName: 'climate',
    MeasureValueType: 'MULTI' as const,
    MeasureValues: Object.entries(values).map(([Name, value]) => {
      return { Name, Value: String(value), Type: 'DOUBLE' as const };
    }),
    Time: String(timeMs),
  };
}

beforeAll(async () => {
  clocked = await startClockedServer({});
  await clocked.createTable('sensors');
  for (let day = 0; day < 3; day++) {
    const now = await clocked.now();
    const rows = Array.from({ length: 60 }, (_, at) =>
      reading(`h${at % 3}`, now - at * MINUTE, { temprature: at, humidity: 2 * at }),
    );
    await clocked.write('sensors', rows);
    if (day < 2) await clocked.advance('1d');
  }
  expect((await clocked.objects('tiles/')).length).toBeGreaterThan(0);
  expect(await clocked.metric('tessera_memory_rows')).toBeGreaterThan(0);
});
afterAll(() => clocked?.server.dispose());

async function restart(): Promise<void> {
  await clocked.server.stop();
  clocked = await startClockedServer({ dataDir: clocked.server.dataDir });
}

test('comments are shown wherever tables and columns are described', async () => {
  const plain = await clocked.rows('DESCRIBE labs.sensors');
  expect(plain[0]).toHaveLength(3);
  const answer = [['true']];
  const text = "What the hall's sensors say";
  const quoted = text.replace("'", "''");
  expect(await clocked.rows(`COMMENT ON TABLE labs.sensors IS '${quoted}'`)).toEqual(answer);
  expect(await clocked.rows("COMMENT ON COLUMN labs.sensors.HUMIDITY IS '%'")).toEqual(answer);
  await restart();
  expect(await clocked.rows('DESCRIBE labs.sensors')).toEqual(
    plain.map((row) => [...row, row[0] === 'humidity' ? '%' : null]),
  );
  const ofTables = 'SELECT table_name, comment FROM system.metadata.table_comments';
  expect(await clocked.rows(ofTables)).toEqual([['sensors', text]]);
  const ofColumns = 'SELECT column_name, comment FROM information_schema.columns';
  expect(await clocked.rows(`${ofColumns} WHERE comment IS NOT NULL`)).toEqual([['humidity', '%']]);
  const [[made] = ['']] = await clocked.rows('SHOW CREATE TABLE labs.sensors');
  expect(made).toContain(`"humidity" double COMMENT '%'`);
  expect(made).toContain(`)\nCOMMENT '${quoted}'`);
});

/** Sums a column with queries that read memory, objects and summaries, and through SQL. */
async function expectSums(column: string, of: 'host' | 'machine', sum: number, rows: number) {
  const answer = [[`${rows}`, `${sum}.0`]];
  const asked = `SELECT count(${column}), sum(${column}) FROM labs.sensors`;
  expect(await clocked.rows(asked)).toEqual(answer);
  expect(await clocked.rows(`${asked} WHERE ${column} >= 0 AND random() < 2`)).toEqual(answer);
  const groups = await clocked.rows(
    `SELECT ${of}, sum(${column}) FROM labs.sensors WHERE ${of} <> 'x' GROUP BY ${of} ORDER BY 1`,
  );
  expect(groups.map(([name]) => name)).toEqual(['h0', 'h1', 'h2']);
  expect(groups.reduce((all, [, each]) => all + Number(each), 0)).toBe(sum);
  const some = `SELECT ${column} FROM labs.sensors WHERE ${of} = 'h1' AND ${column} IS NOT NULL`;
  expect(await clocked.rows(some)).toHaveLength(rows / 3);
}

test('renaming a measure applies to stored rows at once, and clients may send the old name', async () => {
  const sum = 3 * ((59 * 60) / 2);
  await expectSums('temprature', 'host', sum, 180);
  const rename = 'ALTER TABLE labs.sensors RENAME COLUMN temprature TO temperature';
  expect(await clocked.rows(rename)).toEqual([['true']]);
  // An SDK may have retried it.
  expect(await clocked.rows(rename)).toEqual([['true']]);
  await expectSums('temperature', 'host', sum, 180);
  await expect(clocked.rows('SELECT temprature FROM labs.sensors')).rejects.toThrow(
    /Column 'temprature' does not exist/,
  );
  await expect(clocked.rows("COMMENT ON COLUMN labs.sensors.temprature IS ''")).rejects.toThrow(
    /its name is 'temperature'/,
  );
  const now = await clocked.now();
  await clocked.write('sensors', [
    reading('h0', now + 1, { temprature: 1 }),
    reading('h1', now + 1, { temperature: 2 }),
    reading('h2', now + 1, { temprature: 3, humidity: 4 }),
  ]);
  await expectSums('temperature', 'host', sum + 6, 183);
  const both = reading('h0', now + 2, { temprature: 1, temperature: 2 });
  await expect(clocked.write('sensors', [both])).rejects.toMatchObject({
    RejectedRecords: [{ Reason: expect.stringMatching(/temprature and temperature.*one column/) }],
  });
  await clocked.advance('1d');
  await restart();
  await expectSums('temperature', 'host', sum + 6, 183);
});

test('series keep their identity when a dimension is renamed', async () => {
  const before = await clocked.rows('SELECT count(*) FROM labs.sensors');
  const repeated = reading('h1', (await clocked.now()) - MINUTE, { humidity: 7 });
  await clocked.write('sensors', [repeated]);
  await clocked.rows('ALTER TABLE labs.sensors RENAME COLUMN host TO machine');
  const [host] = repeated.Dimensions;
  const renamed = { ...repeated, Dimensions: [{ ...host!, Name: 'machine' }] };
  await clocked.write('sensors', [repeated, renamed]);
  const count = [[`${Number(before[0]?.[0]) + 1}`]];
  expect(await clocked.rows('SELECT count(*) FROM labs.sensors')).toEqual(count);
  await clocked.advance('1d');
  await restart();
  expect(await clocked.rows('SELECT count(*) FROM labs.sensors')).toEqual(count);
  await expectSums('temperature', 'machine', 3 * ((59 * 60) / 2) + 6, 183);
});

test('a table cannot take the name of another', async () => {
  await clocked.createTable('empty');
  await expect(clocked.rows('ALTER TABLE labs.empty RENAME TO sensors')).rejects.toThrow(
    /already exists/,
  );
});

test('the dependencies of a scheduled query cannot be altered until it is disabled', async () => {
  const { query } = clocked.server;
  const { Arn: ScheduledQueryArn } = await query.send(
    new CreateScheduledQueryCommand({
      Name: 'hourly',
      QueryString: `SELECT machine, max(time) AS at, max(temperature) AS most FROM labs.sensors
        WHERE time <= @scheduled_runtime GROUP BY machine`,
      ScheduleConfiguration: { ScheduleExpression: 'rate(1 hour)' },
      NotificationConfiguration: { SnsConfiguration: { TopicArn: 'topic' } },
      ScheduledQueryExecutionRoleArn: 'role',
      ErrorReportConfiguration: { S3Configuration: { BucketName: 'reports' } },
      TargetConfiguration: {
        TimestreamConfiguration: {
          DatabaseName: 'labs',
          TableName: 'empty',
          TimeColumn: 'at',
          DimensionMappings: [{ Name: 'machine', DimensionValueType: 'VARCHAR' }],
          MixedMeasureMappings: [{ SourceColumn: 'most', MeasureValueType: 'DOUBLE' }],
        },
      },
    }),
  );
  const needed = [
    'ALTER TABLE labs.sensors RENAME COLUMN temperature TO heat',
    'ALTER TABLE labs.sensors DROP COLUMN temperature',
    'ALTER TABLE labs.sensors RENAME TO readings',
    'ALTER TABLE labs.empty RENAME TO results',
  ];
  for (const sql of needed) await expect(clocked.rows(sql)).rejects.toThrow(/would fail.*hourly/);
  await clocked.rows('ALTER TABLE labs.sensors RENAME COLUMN humidity TO damp');
  await clocked.rows('ALTER TABLE labs.sensors RENAME COLUMN damp TO humidity');
  await query.send(new UpdateScheduledQueryCommand({ ScheduledQueryArn, State: 'DISABLED' }));
  await clocked.rows('ALTER TABLE labs.empty RENAME TO results');
});

test('a dropped column is gone, and writing to its name creates a new column', async () => {
  const count = await clocked.rows('SELECT count(*) FROM labs.sensors');
  await clocked.rows('ALTER TABLE labs.sensors DROP COLUMN humidity');
  const names = async () => (await clocked.rows('DESCRIBE labs.sensors')).map(([name]) => name);
  expect(await names()).toEqual(['machine', 'measure_name', 'time', 'temperature']);
  const now = await clocked.now();
  const { MeasureValues: _, ...record } = reading('h0', now, {});
  const text = [{ Name: 'humidity', Value: 'damp', Type: 'VARCHAR' as const }];
  await clocked.write('sensors', [{ ...record, MeasureValues: text }]);
  const asked = 'SELECT humidity, count(*) FROM labs.sensors GROUP BY humidity ORDER BY 2';
  const groups = [
    ['damp', '1'],
    [null, `${count[0]?.[0]}`],
  ];
  expect(await clocked.rows(asked)).toEqual(groups);
  await clocked.advance('1d');
  await restart();
  expect(await clocked.rows(asked)).toEqual(groups);
  // Rows without any measure are still rows.
  await clocked.rows('ALTER TABLE labs.sensors DROP COLUMN humidity');
  await clocked.rows('ALTER TABLE labs.sensors DROP COLUMN temperature');
  await clocked.advance('1d');
  expect(await clocked.rows('SELECT count(*) FROM labs.sensors')).toEqual([
    [`${Number(count[0]?.[0]) + 1}`],
  ]);
});

test('a former name gets a column of its own when it is dropped', async () => {
  const now = await clocked.now();
  await clocked.write('sensors', [reading('h0', now, { speed: 1 })]);
  await clocked.rows('ALTER TABLE labs.sensors RENAME COLUMN speed TO rpm');
  await clocked.rows('ALTER TABLE labs.sensors DROP COLUMN speed');
  await clocked.write('sensors', [reading('h0', now + 1, { speed: 2, rpm: 3 })]);
  const asked = 'SELECT rpm, speed FROM labs.sensors WHERE rpm IS NOT NULL ORDER BY time';
  expect(await clocked.rows(asked)).toEqual([
    ['1.0', null],
    ['3.0', '2.0'],
  ]);
});

test('the audit log records who altered a table', () => {
  expect(clocked.server.log()).toMatch(
    /"trail":"change","operation":"UpdateTable".*"resource":"database\/labs\/table\/sensors"/,
  );
});

test.each([
  ["COMMENT ON TABLE labs.nowhere IS 'x'", /Table labs.nowhere does not exist/],
  ["COMMENT ON COLUMN labs.sensors.pressure IS 'x'", /Column 'pressure' does not exist/],
  [`COMMENT ON TABLE labs.sensors IS '${'x'.repeat(1001)}'`, /at most 1000 characters/],
  ['COMMENT ON TABLE labs.sensors IS 5', /syntax is invalid at line 1:34/],
  ['ALTER TABLE labs.sensors RENAME COLUMN pressure TO x', /Column 'pressure' does not exist/],
  ['ALTER TABLE labs.sensors RENAME COLUMN climate TO x', /'climate' is a measure name/],
  ['ALTER TABLE labs.sensors RENAME COLUMN time TO x', /'time' has the same name in all tables/],
  ['ALTER TABLE labs.sensors RENAME COLUMN rpm TO time', /reserved/],
  ['ALTER TABLE labs.sensors RENAME COLUMN rpm TO machine', /'machine' already exists/],
  ['ALTER TABLE labs.sensors DROP COLUMN machine', /can drop measures only/],
  ['ALTER TABLE labs.sensors RENAME TO "x y"', /characters that are not allowed/],
  ['ALTER TABLE labs.sensors RENAME TO nowhere.sensors', /nowhere/],
])('an invalid statement changes nothing: %.60s', async (sql, message) => {
  await expect(clocked.rows(sql)).rejects.toThrow(message);
});
