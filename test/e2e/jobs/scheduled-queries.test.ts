/** Tests scheduled queries through an SDK, on a manual clock. */
import { readdir, readFile, rm } from 'node:fs/promises';
import { join } from 'node:path';
import {
  CreateScheduledQueryCommand,
  type CreateScheduledQueryCommandInput,
  DeleteScheduledQueryCommand,
  DescribeScheduledQueryCommand,
  ExecuteScheduledQueryCommand,
  ListScheduledQueriesCommand,
  ListTagsForResourceCommand,
  type ScheduledQueryDescription,
  UpdateScheduledQueryCommand,
} from '@aws-sdk/client-timestream-query';
import {
  CreateDatabaseCommand,
  CreateTableCommand,
  DeleteTableCommand,
  WriteRecordsCommand,
} from '@aws-sdk/client-timestream-write';
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from 'vitest';
import {
  makeDataDir,
  runCommand,
  startTessera,
  type Tessera,
} from '../../support/servers/tessera.ts';
import { rowsOf } from '../../support/sql/rows.ts';

let server: Tessera;
const START = Math.ceil(Date.now() / 3_600_000) * 3_600_000;

beforeAll(async () => {
  server = await startTessera({ args: ['--clock', 'manual'] });
  // The clock starts at a full hour, so that runs are easy to tell apart.
  await advance(`${START - (await nowMs())}ms`);
  await server.write.send(new CreateDatabaseCommand({ DatabaseName: 'iot' }));
  for (const TableName of ['raw', 'hourly']) {
    await server.write.send(
      new CreateTableCommand({
        DatabaseName: 'iot',
        TableName,
        RetentionProperties: {
          MemoryStoreRetentionPeriodInHours: 240,
          MagneticStoreRetentionPeriodInDays: 365,
        },
      }),
    );
  }
  // A table has no columns until its first record has come.
  await write('old', 0, 2 * 3_600_000);
});
afterAll(() => server?.dispose());

async function nowMs(): Promise<number> {
  const { now } = (await (await fetch(`${server.url}/clock`)).json()) as { now: string };
  return Date.parse(now);
}

async function advance(by: string): Promise<void> {
  const answer = await fetch(`${server.url}/clock/advance`, {
    method: 'POST',
    body: JSON.stringify({ by }),
  });
  expect(answer.status, await answer.text()).toBe(200);
}

async function write(host: string, value: number, agoMs = 0): Promise<void> {
  await server.write.send(
    new WriteRecordsCommand({
      DatabaseName: 'iot',
      TableName: 'raw',
      Records: [
        {
          Dimensions: [{ Name: 'host', Value: host }],
          MeasureName: 'load',
          MeasureValue: String(value),
          Time: String((await nowMs()) - agoMs),
        },
      ],
    }),
  );
}

test('a server with durable storage cannot be reset, whatever its clock', async () => {
  expect((await fetch(`${server.url}/reset`, { method: 'POST' })).status).toBe(404);
});

const HOURLY = `SELECT host, bin(time, 1h) AS hour, avg(measure_value::double) AS load, count(*) AS n
  FROM iot.raw WHERE time >= @scheduled_runtime - 1h AND time < @scheduled_runtime
  GROUP BY host, bin(time, 1h)`;

function definition(
  name: string,
  changes: Partial<CreateScheduledQueryCommandInput> = {},
): CreateScheduledQueryCommandInput {
  return {
    Name: name,
    QueryString: HOURLY,
    ScheduleConfiguration: { ScheduleExpression: 'rate(1 hour)' },
    NotificationConfiguration: {
      SnsConfiguration: { TopicArn: 'arn:aws:sns:us-east-1:000000000000:runs' },
    },
    ScheduledQueryExecutionRoleArn: 'arn:aws:iam::000000000000:role/schedules',
    ErrorReportConfiguration: {
      S3Configuration: { BucketName: 'reports', ObjectKeyPrefix: 'q/x' },
    },
    TargetConfiguration: {
      TimestreamConfiguration: {
        DatabaseName: 'iot',
        TableName: 'hourly',
        TimeColumn: 'hour',
        DimensionMappings: [{ Name: 'host', DimensionValueType: 'VARCHAR' }],
        MultiMeasureMappings: {
          TargetMultiMeasureName: 'hourly',
          MultiMeasureAttributeMappings: [
            { SourceColumn: 'load', MeasureValueType: 'DOUBLE' },
            {
              SourceColumn: 'n',
              MeasureValueType: 'BIGINT',
              TargetMultiMeasureAttributeName: 'samples',
            },
          ],
        },
      },
    },
    ...changes,
  };
}

async function create(input: CreateScheduledQueryCommandInput): Promise<string> {
  return (await server.query.send(new CreateScheduledQueryCommand(input))).Arn ?? '';
}

async function describeQuery(arn: string): Promise<ScheduledQueryDescription> {
  const command = new DescribeScheduledQueryCommand({ ScheduledQueryArn: arn });
  const { ScheduledQuery } = await server.query.send(command);
  if (ScheduledQuery === undefined) throw new Error('a description');
  return ScheduledQuery;
}

describe('a scheduled query', () => {
  test('fills its table as time passes', async () => {
    const asked = definition('hourly');
    const arn = await create({ ...asked, Tags: [{ Key: 'team', Value: 'a' }] });
    expect(arn).toMatch(
      /^arn:aws:timestream:[a-z0-9-]+:000000000000:scheduled-query\/hourly-[0-9a-f]{16}$/,
    );
    const made = await describeQuery(arn);
    expect(made).toMatchObject({ ...asked, Arn: arn, State: 'ENABLED' });
    expect(made.NextInvocationTime?.getTime()).toBe(START + 3_600_000);

    await advance('10m');
    await write('a', 1);
    await write('b', 7);
    await advance('10m');
    await write('a', 2);
    await advance('1h');
    await write('a', 9);
    await advance('2h');
    const rows =
      'SELECT host, time, load, samples, measure_name FROM iot.hourly ORDER BY time, host';
    const hour = (n: number) =>
      `${new Date(START + n * 3_600_000).toISOString().slice(0, 19).replace('T', ' ')}.000000000`;
    expect(await rowsOf(server.query, rows)).toEqual([
      ['a', hour(0), '1.5', '2', 'hourly'],
      ['b', hour(0), '7.0', '1', 'hourly'],
      ['a', hour(1), '9.0', '1', 'hourly'],
    ]);
    const { LastRunSummary, PreviousInvocationTime, RecentlyFailedRuns } = await describeQuery(arn);
    expect(PreviousInvocationTime?.getTime()).toBe(START + 3 * 3_600_000);
    expect(LastRunSummary).toMatchObject({ RunStatus: 'AUTO_TRIGGER_SUCCESS' });
    expect(RecentlyFailedRuns).toEqual([]);
    const tags = await server.query.send(new ListTagsForResourceCommand({ ResourceARN: arn }));
    expect(tags.Tags).toEqual([{ Key: 'team', Value: 'a' }]);
  });

  test('adds all rows of a run to an append-only table, or none', async () => {
    const run = (sql: string) => rowsOf(server.query, sql);
    await run('CREATE TABLE iot.events (time timestamp, host varchar) WITH (append_only = true)');
    const target = definition('').TargetConfiguration!.TimestreamConfiguration!;
    // The first run divides by zero after several pages.
    const firstMs = (await nowMs()) + 3_600_000;
    const ScheduledQueryArn = await create(
      definition('events', {
        QueryString: `SELECT rpad(CAST(k AS varchar), 1500, '.') AS host, @scheduled_runtime AS hour,
            1.0 AS load, 1 / (to_milliseconds(@scheduled_runtime) - ${firstMs} + 10000 - k) AS n
          FROM UNNEST(sequence(1, 10000)) AS t(k)`,
        TargetConfiguration: { TimestreamConfiguration: { ...target, TableName: 'events' } },
      }),
    );
    const outcome = async () => {
      await advance('1h');
      const { RunStatus, ExecutionStats } = (await describeQuery(ScheduledQueryArn))
        .LastRunSummary!;
      const [[rows] = []] = await run('SELECT count(*) FROM iot.events');
      return [RunStatus, ExecutionStats?.RecordsIngested, rows];
    };
    expect(await outcome()).toEqual(['AUTO_TRIGGER_FAILURE', 0, '0']);
    await server.query.send(
      new UpdateScheduledQueryCommand({ ScheduledQueryArn, State: 'ENABLED' }),
    );
    expect(await outcome()).toEqual(['AUTO_TRIGGER_SUCCESS', 10_000, '10000']);
    await server.query.send(new DeleteScheduledQueryCommand({ ScheduledQueryArn }));
  });

  test('supports slashes in its name, every rate format, and custom measure names', async () => {
    const { TargetConfiguration: target } = definition('');
    const { MultiMeasureMappings: _, ...timestream } = target?.TimestreamConfiguration ?? {};
    const arn = await create(
      definition('team/plant.1/peaks', {
        QueryString: `SELECT 'c' AS host, from_milliseconds(${START}) AS hour, 5e0 AS top`,
        ScheduleConfiguration: { ScheduleExpression: 'rate(1 minutes)' },
        TargetConfiguration: {
          TimestreamConfiguration: {
            ...(timestream as NonNullable<typeof target>['TimestreamConfiguration'] & object),
            MixedMeasureMappings: [
              { MeasureName: 'peak', SourceColumn: 'top', MeasureValueType: 'DOUBLE' },
            ],
          },
        },
      }),
    );
    await advance('1m');
    const { Name, LastRunSummary, ErrorReportConfiguration } = await describeQuery(arn);
    expect(Name).toBe('team/plant.1/peaks');
    expect(LastRunSummary?.RunStatus).toBe('AUTO_TRIGGER_SUCCESS');
    expect(ErrorReportConfiguration?.S3Configuration?.EncryptionOption).toBe('SSE_S3');
    const stored = "SELECT measure_name FROM iot.hourly WHERE host = 'c'";
    expect(await rowsOf(server.query, stored)).toEqual([['peak']]);
    await server.query.send(new DeleteScheduledQueryCommand({ ScheduledQueryArn: arn }));
    await expect(describeQuery(arn)).rejects.toMatchObject({
      name: 'ResourceNotFoundException',
      ScheduledQueryArn: arn,
    });
  });

  test('replaces the results of earlier runs, even when catching up on many at once', async () => {
    const arn = await create(
      definition('overlapping', {
        QueryString: `SELECT 'all' AS host, from_milliseconds(${START}) AS hour,
          CAST(to_milliseconds(@scheduled_runtime) AS double) AS load, 1 AS n`,
      }),
    );
    await advance('5h');
    const { LastRunSummary, RecentlyFailedRuns } = await describeQuery(arn);
    expect(RecentlyFailedRuns).toEqual([]);
    const stored = await rowsOf(server.query, "SELECT load FROM iot.hourly WHERE host = 'all'");
    expect(stored.map(([load]) => Number(load))).toEqual([
      LastRunSummary?.InvocationTime?.getTime(),
    ]);
    await server.query.send(new DeleteScheduledQueryCommand({ ScheduledQueryArn: arn }));
  });

  test('runs on demand for any time, even while it is disabled', async () => {
    const schedule = { ScheduleConfiguration: { ScheduleExpression: 'cron(0 0 1 1 ? 2150)' } };
    const arn = await create(definition('by-hand', schedule));
    const off = { ScheduledQueryArn: arn, State: 'DISABLED' } as const;
    await server.query.send(new UpdateScheduledQueryCommand(off));
    expect(await describeQuery(arn)).toMatchObject({ State: 'DISABLED' });
    await write('late', 4);
    const invocation = Math.floor((await nowMs()) / 1000) + 60;
    await server.query.send(
      new ExecuteScheduledQueryCommand({
        ScheduledQueryArn: arn,
        InvocationTime: new Date(invocation * 1000),
      }),
    );
    await expect.poll(async () => (await describeQuery(arn)).LastRunSummary).toBeDefined();
    const { LastRunSummary } = await describeQuery(arn);
    expect(LastRunSummary).toMatchObject({
      RunStatus: 'MANUAL_TRIGGER_SUCCESS',
      ExecutionStats: { RecordsIngested: 1, QueryResultRows: 1 },
    });
    expect(LastRunSummary?.InvocationTime?.getTime()).toBe(invocation * 1000);
    const loads = await rowsOf(server.query, "SELECT load FROM iot.hourly WHERE host = 'late'");
    expect(loads).toEqual([['4.0']]);
  });

  test('reports the rows that cannot be stored, and stores the others', async () => {
    const arn = await create(
      definition('partly', {
        QueryString: `SELECT x AS host, from_milliseconds(${START}) AS hour, y AS load, 1 AS n
          FROM (VALUES ('good', 1e0), ('bad', nan()), ('empty', NULL), (NULL, 2e0)) AS t(x, y)`,
      }),
    );
    await advance('1h');
    const { LastRunSummary: run } = await describeQuery(arn);
    expect(run?.RunStatus).toBe('AUTO_TRIGGER_FAILURE');
    expect(run?.ExecutionStats).toMatchObject({ RecordsIngested: 2, QueryResultRows: 4 });
    const { BucketName, ObjectKey = '' } = run?.ErrorReportLocation?.S3ReportLocation ?? {};
    expect(BucketName).toBe('reports');
    const directory = join(server.dataDir, 'buckets', 'reports');
    const { errors } = JSON.parse(await readFile(join(directory, `${ObjectKey}%`), 'utf8'));
    expect(errors).toEqual([
      {
        reason: 'The value NaN of load cannot be stored.',
        rawLine: expect.stringContaining('bad'),
      },
      {
        reason: 'At least one dimension is required for a record.',
        records: [expect.objectContaining({ dimensions: [], measureName: 'hourly' })],
      },
    ]);
    expect(await readdir(join(directory, 'q', 'x'))).toHaveLength(1);
    await server.query.send(new DeleteScheduledQueryCommand({ ScheduledQueryArn: arn }));
  });

  test('is disabled when it can no longer run', async () => {
    const TableName = 'gone';
    await server.write.send(new CreateTableCommand({ DatabaseName: 'iot', TableName }));
    const arn = await create(
      definition('of-a-table', { QueryString: HOURLY.replace('iot.raw', 'iot.gone') }),
    ).catch((error: Error) => error.message);
    expect(arn).toMatch(/host/);
    await write('a', 3);
    const { TargetConfiguration: target } = definition('');
    const timestream = target?.TimestreamConfiguration;
    if (timestream === undefined) throw new Error('a target');
    const into = { TimestreamConfiguration: { ...timestream, TableName } };
    const made = await create(definition('into-a-table', { TargetConfiguration: into }));
    await server.write.send(new DeleteTableCommand({ DatabaseName: 'iot', TableName }));
    await advance('1h');
    const { State, LastRunSummary, RecentlyFailedRuns } = await describeQuery(made);
    expect(State).toBe('DISABLED');
    expect(LastRunSummary?.FailureReason).toMatch(/gone does not exist/);
    expect(RecentlyFailedRuns).toHaveLength(1);
  });

  test('is listed until it is deleted, and survives a restart', async () => {
    const list = async (max?: number) => {
      const names: (string | undefined)[] = [];
      let NextToken: string | undefined;
      do {
        const page = new ListScheduledQueriesCommand({ MaxResults: max, NextToken });
        const answer = await server.query.send(page);
        names.push(...(answer.ScheduledQueries ?? []).map(({ Name }) => Name));
        NextToken = answer.NextToken;
      } while (NextToken !== undefined);
      return names;
    };
    const names = await list();
    expect(names).toContain('hourly');
    expect(await list(1)).toEqual(names);
    const { dataDir } = server;
    await server.stop();
    server = await startTessera({ dataDir, args: ['--clock', 'manual'] });
    expect(await list()).toEqual(names);
    const { ScheduledQueries = [] } = await server.query.send(new ListScheduledQueriesCommand({}));
    for (const { Arn } of ScheduledQueries) {
      await server.query.send(new DeleteScheduledQueryCommand({ ScheduledQueryArn: Arn }));
    }
    expect(await list()).toEqual([]);
    const again = new DeleteScheduledQueryCommand({ ScheduledQueryArn: ScheduledQueries[0]?.Arn });
    await expect(server.query.send(again)).rejects.toMatchObject({
      name: 'ResourceNotFoundException',
    });
  });

  test.each([
    [{ ScheduleConfiguration: { ScheduleExpression: 'daily' } }, /schedule "daily" is not valid/],
    [{ QueryString: 'SELECT 1 AS x' }, /no column hour/],
    [{ QueryString: `${HOURLY} HAVING count(*) > @least` }, /parameter @least is not/],
    [{ QueryString: 'SELECT' }, /line 1:7/],
    [{ TargetConfiguration: undefined }, /TargetConfiguration is needed/],
    [{ QueryString: HOURLY.replace('count(*)', "'x'") }, /column n is VARCHAR, not BIGINT/],
  ])('that is invalid is rejected: %j', async (changes, reason) => {
    const refused = create(definition('refused', changes as never));
    await expect(refused).rejects.toMatchObject({ name: 'ValidationException', message: reason });
  });

  test('is created once, however often the same request is sent', async () => {
    const input = definition('once', { ClientToken: 'a'.repeat(40) });
    expect(await create(input)).toBe(await create(input));
    const other = create({ ...input, ClientToken: 'b'.repeat(40) });
    await expect(other).rejects.toMatchObject({ name: 'ConflictException' });
  });
});

test('a scheduled query whose time range begins within a bin is reported', async () => {
  const cutting = async () => {
    const text = await (await fetch(`${server.url}/metrics`)).text();
    return [...text.matchAll(/^tessera_scheduled_queries_partial_bins\{query="(.*)-\w+"\} 1/gm)]
      .map(([, name]) => name)
      .filter((name) => name?.startsWith('bins'));
  };
  const rounded = HOURLY.replaceAll('@scheduled_runtime', 'bin(@scheduled_runtime, 1h)');
  await advance(`${3_600_000 - ((await nowMs()) % 3_600_000) + 1_200_000}ms`);
  const arn = await create(definition('bins-cut'));
  await create(definition('bins-whole', { QueryString: rounded }));
  await advance('10m');
  await write('a', 1);
  await advance('1h');
  expect(await cutting()).toEqual(['bins-cut']);
  expect(server.log()).toMatch(/"query":"bins-cut-\w+","bin":"[^"]*:00:00.000Z".*read only a part/);
  const doctor = async () => (await runCommand(['doctor', '--data', server.dataDir])).stdout;
  expect(await doctor()).toMatch(/bins-cut-\w+.* begins within a bin/s);
  await server.query.send(new DeleteScheduledQueryCommand({ ScheduledQueryArn: arn }));
  expect(await cutting()).toEqual([]);
  expect(await doctor()).not.toContain('bins-cut');
});

test('a server that sends no notifications says so when a new query names a topic', async () => {
  await create(definition('unheard'));
  await expect.poll(() => server.log()).toMatch(/"query":"unheard-\w+".*sends no notifications/);
});

test('a restore says that the copy will run scheduled queries', async () => {
  const root = await makeDataDir();
  onTestFinished(() => rm(root, { recursive: true, force: true }));
  await server.query.send(new CreateScheduledQueryCommand(definition('restored')));
  const created = await runCommand([
    'backup',
    'create',
    `${root}/target`,
    '--data',
    server.dataDir,
  ]);
  expect(created.code, created.stderr).toBe(0);
  const { stdout } = await runCommand([
    'backup',
    'restore',
    `${root}/target`,
    '--into',
    `${root}/copy`,
  ]);
  expect(stdout).toMatch(/the copy runs \d+ scheduled quer(y|ies) and sends notifications/);
});
