/**
 * Follows the guide for migrating from Amazon Timestream word for word. AWS is a strict stand-in
 * with another account and key. Applications write and correct rows throughout, and the command of
 * each step is killed before it is run to its end.
 */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, statSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import * as iam from '@aws-sdk/client-iam';
import * as queries from '@aws-sdk/client-timestream-query';
import * as writes from '@aws-sdk/client-timestream-write';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { MINIMAL_ENVIRONMENT } from '../../harness/environment.ts';
import { scaled } from '../../harness/scale.ts';
import { guideBlocks } from '../../support/clients/guide-blocks.ts';
import { seededRandom } from '../../support/seeded-random.ts';
import { clockedServerOf } from '../../support/servers/clocked-server.ts';
import {
  type StrictTimestream,
  startStrictTimestream,
} from '../../support/servers/strict-timestream.ts';
import { PROGRAM, runCommand, startTessera, type Tessera } from '../../support/servers/tessera.ts';
import { rowsOf } from '../../support/sql/rows.ts';
import { testSeed } from '../../support/test-seed.ts';

const GUIDE = join(process.cwd(), 'docs', 'guides', 'migrate-from-timestream.md');
const SENSORS = { DatabaseName: 'plant', TableName: 'sensors' };
const [MINUTE_MS, HOUR_MS, DAY_MS] = [60_000, 3_600_000, 86_400_000];
const [AWS_ACCOUNT, OWN_ACCOUNT] = ['123456789012', '210987654321'];
const AWS_KEY = {
  accessKeyId: 'AKIDOFTHEOLDSERVICE0',
  secretAccessKey: 'secret-of-the-old-service',
};
const HISTORY_ROWS = 60_000;
const Tags = [{ Key: 'team', Value: 'press shop' }];
const ALL_SENSORS =
  'SELECT site, measure_name, time, load, state FROM plant.sensors ORDER BY time, site';

const random = seededRandom(testSeed);
const startMs = Math.floor(Date.now() / HOUR_MS) * HOUR_MS + 20 * MINUTE_MS;
let nowMs = startMs;
let [aws, own, rehearsal] = [] as unknown as [Tessera, Tessera, Tessera];
let standIn: StrictTimestream;
let directory: string;

const settingsOf = (server: Tessera, credentials: typeof AWS_KEY = server) => ({
  endpoint: server.url,
  region: 'eu-west-1',
  credentials: {
    accessKeyId: credentials.accessKeyId,
    secretAccessKey: credentials.secretAccessKey,
  },
});
const policyOf = (...Statement: readonly object[]) => ({ Version: '2012-10-17', Statement });
const tablesOf = (database: string) =>
  `arn:aws:timestream:eu-west-1:${AWS_ACCOUNT}:database/${database}/table/*`;

beforeAll(async () => {
  directory = mkdtempSync(join(tmpdir(), 'tessera-migrate-'));
  const clock = ['--clock', 'manual', '--clock-start', `${startMs}`];
  const key = {
    accessKeyId: 'AKIDOFTHENEWSERVER00',
    secretAccessKey: 'secret-of-the-new-server-0123456789',
  };
  const environment = {
    TESSERA_ACCESS_KEY: key.accessKeyId,
    TESSERA_SECRET_KEY: key.secretAccessKey,
  };
  [aws, own, rehearsal] = await Promise.all([
    startTessera({ args: [...clock, '--auth', 'none', '--account-id', AWS_ACCOUNT], key: AWS_KEY }),
    startTessera({ args: [...clock, '--account-id', OWN_ACCOUNT], environment, key }),
    startTessera({ args: [...clock, '--in-memory'], environment, key }),
  ]);
  const reading = policyOf({ Effect: 'Allow', Action: 'timestream:Select', Resource: '*' });
  standIn = await startStrictTimestream({
    behind: aws.url,
    ...AWS_KEY,
    group: { member: 'grafana', policy: reading },
  });
  mkdirSync(join(aws.dataDir, 'buckets', 'my-staging'), { recursive: true });
  await createTables();
  await createUsers();
});

afterAll(async () => {
  standIn?.close();
  await Promise.all([aws, own, rehearsal].map((server) => server?.dispose()));
  rmSync(directory, { recursive: true, force: true });
});

async function createTables(): Promise<void> {
  for (const DatabaseName of ['plant', 'billing', 'attic'])
    await aws.write.send(new writes.CreateDatabaseCommand({ DatabaseName, Tags }));
  await aws.write.send(
    new writes.CreateTableCommand({
      DatabaseName: 'plant',
      TableName: 'hourly',
      // The cut-over has to write results that are older than this.
      RetentionProperties: {
        MemoryStoreRetentionPeriodInHours: 1,
        MagneticStoreRetentionPeriodInDays: 400,
      },
    }),
  );
  await aws.write.send(
    new writes.CreateTableCommand({ DatabaseName: 'billing', TableName: 'prices' }),
  );
  await aws.write.send(
    new writes.CreateTableCommand({
      ...SENSORS,
      Tags,
      RetentionProperties: {
        MemoryStoreRetentionPeriodInHours: 30,
        MagneticStoreRetentionPeriodInDays: 400,
      },
      MagneticStoreWriteProperties: { EnableMagneticStoreWrites: true },
      Schema: {
        CompositePartitionKey: [
          { Type: 'DIMENSION', Name: 'site', EnforcementInRecord: 'REQUIRED' },
        ],
      },
    }),
  );
  await write(aws, 'north', nowMs, 1);
  await rowsOf(
    aws.query,
    `INSERT INTO plant.sensors (site, measure_name, time, load, state)
     SELECT 'old ' || CAST(a AS varchar), 'metrics', from_milliseconds(${startMs - 2 * DAY_MS} - b * 600000), b / 7e0, 'a "b",\nç'
     FROM UNNEST(sequence(1, 60)) AS x (a), UNNEST(sequence(1, ${HISTORY_ROWS / 60})) AS y (b)`,
  );
  const MagneticStoreWriteProperties = { EnableMagneticStoreWrites: false };
  await aws.write.send(new writes.UpdateTableCommand({ ...SENSORS, MagneticStoreWriteProperties }));
  await aws.query.send(
    new queries.CreateScheduledQueryCommand({
      Name: 'sums',
      Tags,
      QueryString: `SELECT 'all' AS sites, bin(time, 1h) AS hour, sum(load) AS load FROM plant.sensors
        WHERE time >= bin(@scheduled_runtime, 1h) - 1h AND time < bin(@scheduled_runtime, 1h) GROUP BY 2`,
      ScheduleConfiguration: { ScheduleExpression: 'cron(5 * * * ? *)' },
      TargetConfiguration: {
        TimestreamConfiguration: {
          DatabaseName: 'plant',
          TableName: 'hourly',
          TimeColumn: 'hour',
          DimensionMappings: [{ Name: 'sites', DimensionValueType: 'VARCHAR' }],
          MixedMeasureMappings: [{ SourceColumn: 'load', MeasureValueType: 'DOUBLE' }],
        },
      },
      NotificationConfiguration: { SnsConfiguration: { TopicArn: 'arn:aws:sns:x:1:t' } },
      ErrorReportConfiguration: { S3Configuration: { BucketName: 'reports' } },
      ScheduledQueryExecutionRoleArn: 'arn:aws:iam::1:role/queries',
    }),
  );
}

async function createUsers(): Promise<void> {
  const client = new iam.IAMClient(settingsOf(aws));
  const shared = policyOf({
    Effect: 'Allow',
    Action: ['timestream:WriteRecords', 'kms:Decrypt'],
    Resource: tablesOf('plant'),
  });
  const { Policy } = await client.send(
    new iam.CreatePolicyCommand({ PolicyName: 'writers', PolicyDocument: JSON.stringify(shared) }),
  );
  for (const UserName of ['grafana', 'gateway', 'unrelated']) {
    await client.send(new iam.CreateUserCommand({ UserName }));
    await client.send(new iam.CreateAccessKeyCommand({ UserName }));
  }
  await client.send(
    new iam.AttachUserPolicyCommand({ UserName: 'gateway', PolicyArn: Policy!.Arn }),
  );
  const PolicyDocument = JSON.stringify(
    policyOf({ Effect: 'Deny', Action: 'timestream:*', Resource: tablesOf('billing') }),
  );
  await client.send(
    new iam.PutUserPolicyCommand({ UserName: 'grafana', PolicyName: 'no-billing', PolicyDocument }),
  );
}

async function write(
  { write: client }: Pick<Tessera, 'write'>,
  site: string,
  timeMs: number,
  load: number,
  Version = 1,
) {
  const MeasureValues = [
    { Name: 'load', Value: `${load}`, Type: 'DOUBLE' },
    { Name: 'state', Value: 'on', Type: 'VARCHAR' },
  ] as const;
  const Dimensions = [{ Name: 'site', Value: site }];
  const record = { Dimensions, MeasureName: 'metrics', Time: `${timeMs}`, Version };
  const Records = [
    { ...record, MeasureValueType: 'MULTI' as const, MeasureValues: [...MeasureValues] },
  ];
  await client.send(new writes.WriteRecordsCommand({ ...SENSORS, Records }));
}

async function advance(minutes: number): Promise<void> {
  nowMs += minutes * MINUTE_MS;
  for (const server of [aws, own]) await clockedServerOf(server).advance(`${minutes}m`);
}

/**
 * Types in a step after the guide's settings. Only addresses, keys and the day are the test's own.
 */
async function follow(
  step: string,
  options: { killAt?: number; meanwhile?: () => Promise<void> } = {},
) {
  const settings = guideBlocks(GUIDE)[0]!
    .script.replace(
      'AWS_PROFILE=work',
      `AWS_ACCESS_KEY_ID=${AWS_KEY.accessKeyId} AWS_SECRET_ACCESS_KEY=${AWS_KEY.secretAccessKey}`,
    )
    .replace('…', own.accessKeyId)
    .replace('…', own.secretAccessKey)
    .replace('https://tessera.example.com:8453', own.url);
  const command = step
    .replace('http://127.0.0.1:8453', rehearsal.url)
    .replace(
      'npx tessera import timestream',
      `exec "${process.execPath}" "${PROGRAM}" import timestream --source ${standIn.url}`,
    )
    .replace('2026-12-18', new Date(startMs - 3 * DAY_MS).toISOString().slice(0, 10));
  const env = { ...MINIMAL_ENVIRONMENT, AWS_EC2_METADATA_DISABLED: 'true' };
  const child = spawn('bash', ['--norc', '-e', '-c', `${settings}\n${command}`], {
    cwd: directory,
    env,
  });
  let requests = 0;
  standIn.onRequest = async () => {
    if (++requests === options.killAt) child.kill('SIGKILL');
    if (requests % 5 === 0) await options.meanwhile?.();
  };
  const [told, [code]] = await Promise.all([text(child.stderr), once(child, 'exit')]);
  return { told, code, requests };
}

/** Runs the step until it is killed at some request, a few times, and then to its end. */
async function followWithKills(step: string, meanwhile?: () => Promise<void>): Promise<string> {
  for (let kill = 0; kill < scaled(3, 1); kill++) {
    const killAt = 1 + random.integer(kill === 0 ? 25 : 120);
    const { code } = await follow(step, { killAt, ...(meanwhile && { meanwhile }) });
    if (kill === 0) expect(code).toBeNull();
  }
  const { told, code } = await follow(step, meanwhile && { meanwhile });
  expect(code, told).toBe(0);
  return told;
}

async function stateOfQuery(): Promise<string | undefined> {
  return (await own.query.send(new queries.ListScheduledQueriesCommand({}))).ScheduledQueries?.[0]
    ?.State;
}

test("the guide's steps move rows, settings, users and scheduled queries", {
  timeout: 900_000,
}, async () => {
  const [, plan, rehearse, copy, repeat, cutOver, verify, ...others] = guideBlocks(GUIDE).map(
    ({ script }) => script,
  ) as string[];
  expect(others).toEqual([]);
  let written = 0;
  let version = 1;
  const writeAndCorrect = async () => {
    await write(aws, 'south', nowMs - ++written, 1);
    const next = ++version;
    // An earlier correction may be overtaken.
    await write(aws, 'north', startMs, next, next).catch(() => {});
  };

  const planned = await followWithKills(plan!, writeAndCorrect);
  expect(planned).toMatch(/^plant\.sensors +60,0\d\d +0 +60,0\d\d +0 +0 +\d[\d.]* MiB$/m);
  expect(planned).toContain('2 users would be copied: gateway, grafana.');
  expect(await rowsOf(own.query, 'SHOW DATABASES')).toEqual([]);

  expect(await followWithKills(rehearse!, writeAndCorrect)).toContain(
    'Scheduled query sums is not copied: it uses plant.hourly',
  );
  expect(await rowsOf(rehearsal.query, 'SHOW TABLES FROM plant')).toEqual([['sensors']]);

  for (const statement of [/^UNLOAD/, /xxhash64.*"sensors"/]) standIn.timeouts.add(statement);
  const copied = await followWithKills(copy!, writeAndCorrect);
  expect(copied).toMatch(/^plant\.sensors +(60,\d+) +\1 +equal$/m);
  expect(copied).toContain('4 tags and 1 scheduled queries are copied');
  expect(copied).toMatch(
    /Groups are not copied: analysts\..*Roles are not copied: ingest-lambda\./s,
  );
  expect(standIn.statements.filter((sql) => sql.startsWith('UNLOAD')).length).toBeGreaterThan(1);
  const staged = readdirSync(join(aws.dataDir, 'buckets', 'my-staging'), {
    recursive: true,
    withFileTypes: true,
  });
  expect(staged.filter((entry) => entry.isFile()).map(({ name }) => name)).toEqual([]);
  expect(await stateOfQuery()).toBe('DISABLED');
  const gateway = await checkUsers();
  const PolicyDocument = JSON.stringify(policyOf({ Effect: 'Deny', Action: '*', Resource: '*' }));
  const tightened = { UserName: 'grafana', PolicyName: 'no-billing' };
  const ownIam = new iam.IAMClient(settingsOf(own));
  await ownIam.send(new iam.PutUserPolicyCommand({ ...tightened, PolicyDocument }));

  // The gateway of the east has switched, so the sums of AWS lack its rows.
  for (let hour = 0; hour < 3; hour++) {
    await advance(60);
    await write(gateway, 'east', nowMs, 1000);
    await writeAndCorrect();
  }
  expect(await followWithKills(repeat!, writeAndCorrect)).toMatch(
    /^plant\.sensors .* complete; 3 only here$[\s\S]*other access here than in the source: grafana\./m,
  );
  const kept = await ownIam.send(new iam.GetUserPolicyCommand(tightened));
  expect(decodeURIComponent(kept.PolicyDocument!)).toBe(PolicyDocument);
  const early = await follow(cutOver!, { meanwhile: writeAndCorrect });
  expect([early.code, early.told]).toEqual([1, expect.stringContaining('still gets rows')]);
  expect(await stateOfQuery()).toBe('DISABLED');

  await writeAndCorrect();
  await followWithKills(cutOver!);
  expect(await stateOfQuery()).toBe('ENABLED');
  await advance(60);
  const sums = `SELECT bin(time, 1h), sum(load) FROM plant.sensors
    WHERE time >= from_milliseconds(${startMs + HOUR_MS - 20 * MINUTE_MS}) GROUP BY 1 ORDER BY 1`;
  const results = 'SELECT time, measure_value::double FROM plant.hourly ORDER BY 1';
  const stored = await rowsOf(own.query, results);
  expect(stored.slice(1)).toEqual(await rowsOf(own.query, sums));
  expect(stored).toHaveLength(4);
  // A forgotten writer still uses AWS. The sum of its hour is computed again.
  await write(aws, 'west', nowMs - 2 * HOUR_MS, 50_000);
  expect((await follow(verify!)).told).toMatch(
    /Copied \d+ rows?\..*runs of scheduled queries are repeated/s,
  );
  expect((await rowsOf(own.query, results)).slice(1)).toEqual(await rowsOf(own.query, sums));

  expect(await followWithKills(verify!)).toMatch(
    /^plant\.hourly .* complete; 3 changed here and kept\n(?:.*\n)*Copied 0 rows\.$/m,
  );
  expect(JSON.parse(readFileSync(join(directory, 'evidence.json'), 'utf8'))).toMatchObject({
    succeeded: true,
    target: own.url,
  });
  const [there, here] = await Promise.all(
    [aws, own].map(({ query }) => rowsOf(query, ALL_SENSORS)),
  );
  expect(here!.filter(([site]) => site !== 'east')).toEqual(there);
  await checkSettings();
  // The application goes on correcting its row.
  await write(gateway, 'north', startMs, 0, version + 1);
  // Only a source that is not Amazon is asked for this, and may refuse it.
  expect([...new Set(standIn.refused)]).toEqual(['IncludeMetrics']);
});

/** Returns the client of the user that writes. */
async function checkUsers() {
  const file = join(directory, 'timestream-import', 'access-keys.jsonl');
  expect(statSync(file).mode & 0o777).toBe(0o600);
  const keys = readFileSync(file, 'utf8')
    .trim()
    .split('\n')
    .map((line) => JSON.parse(line));
  expect(keys.map(({ user }) => user)).toEqual(['gateway', 'grafana']);
  const grafana = new queries.TimestreamQueryClient(settingsOf(own, keys[1]));
  expect(await rowsOf(grafana, 'SELECT count(*) > 0 FROM plant.sensors')).toEqual([['true']]);
  await expect(rowsOf(grafana, 'SELECT count(*) FROM billing.prices')).rejects.toThrow(
    /explicit deny/,
  );
  return { write: new writes.TimestreamWriteClient(settingsOf(own, keys[0])) };
}

async function checkSettings(): Promise<void> {
  const [old, copied] = await Promise.all(
    [aws, own].map(async ({ write: client, query }) => {
      const { Table } = await client.send(new writes.DescribeTableCommand(SENSORS));
      const { RetentionProperties, MagneticStoreWriteProperties, Schema, Arn } = Table!;
      const { ScheduledQueries } = await query.send(new queries.ListScheduledQueriesCommand({}));
      const tags = [];
      for (const ResourceARN of [Arn, ScheduledQueries![0]!.Arn])
        tags.push((await client.send(new writes.ListTagsForResourceCommand({ ResourceARN }))).Tags);
      const databases = await rowsOf(query, 'SHOW DATABASES');
      return { RetentionProperties, MagneticStoreWriteProperties, Schema, tags, databases };
    }),
  );
  expect(copied).toEqual(old);
}

test('a server is not compared with itself', async () => {
  const viaVariables = await runCommand(['import', 'timestream', '--data', own.dataDir], {
    AWS_ENDPOINT_URL_TIMESTREAM_QUERY: own.url,
    AWS_ENDPOINT_URL_TIMESTREAM_WRITE: own.url,
    AWS_ACCESS_KEY_ID: own.accessKeyId,
    AWS_SECRET_ACCESS_KEY: own.secretAccessKey,
    AWS_EC2_METADATA_DISABLED: 'true',
  });
  expect(viaVariables).toMatchObject({
    code: 2,
    stderr: expect.stringContaining('sends the requests for AWS to'),
  });
  const named = await runCommand([
    'import',
    'timestream',
    '--data',
    own.dataDir,
    '--source',
    own.url,
  ]);
  expect(named).toMatchObject({ code: 2, stderr: expect.stringContaining('both sides are') });
  const viaProxy = await runCommand(
    ['import', 'timestream', '--source', standIn.url, '--endpoint', aws.url],
    {
      AWS_ACCESS_KEY_ID: AWS_KEY.accessKeyId,
      AWS_SECRET_ACCESS_KEY: AWS_KEY.secretAccessKey,
    },
  );
  expect(viaProxy).toMatchObject({ code: 2, stderr: expect.stringContaining('the same server') });
});

test('a source that does not respond is named by its own flag', async () => {
  const sides = ['--source', 'http://127.0.0.1:1', '--data', own.dataDir];
  const { code, stderr } = await runCommand(['import', 'timestream', ...sides, '--dry-run']);
  expect(stderr).toContain('no server answers at http://127.0.0.1:1 (from --source)');
  expect(code).toBe(3);
});
