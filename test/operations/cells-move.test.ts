/** `tessera cells move` between single servers, as seen by clients that keep their address. */
import { randomBytes } from 'node:crypto';
import {
  AttachUserPolicyCommand,
  CreateAccessKeyCommand,
  CreateUserCommand,
  IAMClient,
} from '@aws-sdk/client-iam';
import {
  CreateBucketCommand,
  GetObjectCommand,
  PutObjectCommand,
  S3Client,
} from '@aws-sdk/client-s3';
import {
  CreateScheduledQueryCommand,
  DescribeEndpointsCommand,
  DescribeScheduledQueryCommand,
  QueryCommand,
} from '@aws-sdk/client-timestream-query';
import { afterAll, beforeAll, expect, onTestFinished, test, vi } from 'vitest';
import { type Account, accountsOf, cellsOf, changeCells } from '../support/servers/cells.ts';
import { clientsOf, runCommand, startTessera, type Tessera } from '../support/servers/tessera.ts';
import { rowsOf } from '../support/sql/rows.ts';
import { writeDuring } from '../support/workloads/moving-writers.ts';

const WAIT = { timeout: 30_000, interval: 200 };
const SCHEDULE = {
  Name: 'hourly',
  QueryString:
    "SELECT 'all' AS host, @scheduled_runtime AS time, count(*) AS n FROM plant.readings",
  ScheduleConfiguration: { ScheduleExpression: 'rate(1 hour)' },
  NotificationConfiguration: { SnsConfiguration: { TopicArn: 'none' } },
  ScheduledQueryExecutionRoleArn: 'none',
  ErrorReportConfiguration: { S3Configuration: { BucketName: 'files' } },
};
let cells: Tessera;
let moves: Account;
let stays: Account;

const command = (...args: readonly string[]) =>
  runCommand(['cells', ...args, '--data', cells.dataDir]);
const sql = async (text: string, signer = moves) =>
  (await rowsOf(clientsOf(signer).query, text)).join(' ');
const settings = () => ({ endpoint: cells.url, region: 'us-east-1', credentials: { ...moves } });

async function moveTo(cell: string): Promise<void> {
  expect(await command('move', moves.id, '--to', cell, '--max-pause', '9')).toMatchObject({
    code: 0,
  });
}

beforeAll(async () => {
  cells = await startTessera({
    args: ['--cells', '2', '--query-workers', '1'],
    startMsMax: 90_000,
  });
  [moves, stays] = accountsOf(cells) as [Account, Account];
});
afterAll(() => cells.dispose());

test('tables, views, users, schedules and files go along, and no client sees an error', async () => {
  await sql('CREATE SCHEMA plant');
  await sql(
    "CREATE TABLE plant.readings AS SELECT ago(9d) + r * 1m AS time, 'h' || CAST(r % 100 AS varchar) AS host, r AS v FROM UNNEST(sequence(1, 9000)) AS a(r)",
  );
  await sql(
    'CREATE MATERIALIZED VIEW plant.daily AS SELECT bin(time, 1d) AS day, count(*) AS n FROM plant.readings GROUP BY 1',
  );
  await sql("DELETE FROM plant.readings WHERE host = 'h1'");
  await sql('ALTER TABLE plant.readings RENAME COLUMN host TO device');
  await sql('CREATE TABLE plant.counts (time timestamp, host varchar, n bigint)');
  const { query } = clientsOf(moves);
  const { Arn } = await query.send(
    new CreateScheduledQueryCommand({
      ...SCHEDULE,
      TargetConfiguration: {
        TimestreamConfiguration: {
          DatabaseName: 'plant',
          TableName: 'counts',
          TimeColumn: 'time',
          DimensionMappings: [{ Name: 'host', DimensionValueType: 'VARCHAR' }],
          MixedMeasureMappings: [{ SourceColumn: 'n', MeasureValueType: 'BIGINT' }],
        },
      },
    }),
  );
  const schedule = async () =>
    (await query.send(new DescribeScheduledQueryCommand({ ScheduledQueryArn: Arn })))
      .ScheduledQuery;
  const before = await schedule();
  const [iam, UserName] = [new IAMClient(settings()), 'reader'];
  await iam.send(new CreateUserCommand({ UserName }));
  await iam.send(
    new AttachUserPolicyCommand({
      UserName,
      PolicyArn: 'arn:aws:iam::aws:policy/AmazonTimestreamReadOnlyAccess',
    }),
  );
  const { AccessKey: key } = await iam.send(new CreateAccessKeyCommand({ UserName }));
  const user = {
    ...moves,
    url: cells.url,
    accessKeyId: key!.AccessKeyId!,
    secretAccessKey: key!.SecretAccessKey!,
  };
  const s3 = new S3Client({ ...settings(), forcePathStyle: true });
  const [file, Body] = [{ Bucket: 'files', Key: 'a b/ü.bin' }, randomBytes(9_000_000)];
  await s3.send(new CreateBucketCommand(file));
  await s3.send(new PutObjectCommand({ ...file, Key: 'empty', Body: '' }));
  const { ETag } = await s3.send(new PutObjectCommand({ ...file, Body, ContentType: 'x/y' }));

  await writeDuring(stays, () => writeDuring(moves, () => moveTo('cell2')));

  expect(cellsOf(cells).accounts?.[moves.id]).toBe('cell2');
  expect((await command('list')).stdout).toMatch(
    /^cell1 .*\n.*1 {2}tables: 5 .* old copy.*\ncell2 .*\n.*1 {2}tables: 5 .* served/,
  );
  expect(await sql('SELECT sum(n) FROM plant.daily', user)).toBe('8910');
  await expect(sql('DROP TABLE plant.counts', user)).rejects.toThrow('not authorized');
  const { Endpoints } = await clientsOf(user).query.send(new DescribeEndpointsCommand({}));
  expect(stays.url).toContain(Endpoints![0]!.Address);
  expect(await schedule()).toEqual(before);
  const copy = await s3.send(new GetObjectCommand(file));
  expect(copy).toMatchObject({ ETag, ContentType: 'x/y' });
  expect(Body.equals(await copy.Body!.transformToByteArray())).toBe(true);
  await sql("UNDELETE FROM plant.readings WHERE device = 'h1'");
  expect(await sql('SELECT sum(n) FROM plant.daily')).toBe('9000');
});

test('the account can move back while its old copy is kept, and retries are still recognized', async () => {
  await sql('CREATE TABLE plant.log (time timestamp, n bigint)');
  const sendOnce = async () => {
    const { query } = clientsOf({ ...moves, url: cells.url });
    const statements = [
      'INSERT INTO plant.log VALUES (now(), 1)',
      'UPDATE plant.log SET n = n + 1 WHERE true',
    ];
    for (const [at, QueryString] of statements.entries())
      await query.send(new QueryCommand({ QueryString, ClientToken: `${at}`.repeat(32) }));
  };
  await sendOnce();
  await writeDuring({ ...moves, url: cells.url }, () => moveTo('cell1'));
  await sendOnce();
  expect(await sql('SELECT n FROM plant.log')).toBe('2');
  expect(await sql('SELECT count(*) FROM plant.readings')).toBe('9000');
  await vi.waitFor(() => expect(cells.log()).toContain('removed the copy of an account'), WAIT);
  expect(cells.log()).not.toContain('"level":50');
});

test('a move neither restarts the FOR of an alert, nor fires an alert again', async () => {
  const signer = { ...moves, url: cells.url };
  const history = () =>
    sql('SELECT alert, state, time FROM plant.alert_history ORDER BY 1', signer);
  await sql("CREATE ALERT plant.firing EVERY 1s AS SELECT 'a' AS device", signer);
  await sql("CREATE ALERT plant.pending EVERY 1s FOR 1h AS SELECT 'a' AS device", signer);
  await expect.poll(history, WAIT).toMatch(/^firing,firing,[^,]* pending,pending,[^,]*$/);
  const before = await history();
  await moveTo('cell2');
  // This alert shows that the other cell has evaluated the rules.
  await sql("CREATE ALERT plant.there EVERY 1s FOR 2s AS SELECT 'a' AS device", signer);
  await expect.poll(history, WAIT).toContain('there,firing');
  expect((await history()).split(' there')[0]).toBe(before);
  await moveTo('cell1');
});

test('mistakes are refused, and so is a caller without the credentials file', async () => {
  expect((await command('move', moves.id, '--to', 'cell9')).stderr).toContain(
    "has no cell 'cell9'",
  );
  expect((await command('remove', moves.id, '--from', 'cell1')).stderr).toContain(
    'cell1 serves the account',
  );
  expect((await fetch(`${moves.url}/cell/keys`, { method: 'POST', body: '{}\n' })).status).toBe(
    403,
  );
  await expect(
    sql('SELECT 1', { ...moves, url: cells.url, accessKeyId: 'TSRAUNKNOWN' }),
  ).rejects.toThrow('token');
});

test('a cell refuses an account that only the file has moved away from its tables', async () => {
  await sql('CREATE SCHEMA office', stays);
  await sql('CREATE TABLE office.rooms AS SELECT now() AS time, 21 AS celsius', stays);
  const path = `${cells.dataDir}/cells.json`;
  const assign = (cell: string) =>
    changeCells(path, (file) => ({ ...file, accounts: { ...file.accounts, [stays.id]: cell } }));
  const cause = `assigns account ${stays.id} to cell1, but its tables are in cell2`;
  const write = async () => {
    const headers = { authorization: `Token ${stays.accessKeyId}:${stays.secretAccessKey}` };
    const request = { method: 'POST', headers, body: 'rooms celsius=22i' };
    const response = await fetch(`${cells.url}/api/v2/write?bucket=office`, request);
    return `${response.status} ${await response.text()}`;
  };
  assign('cell1');
  await expect.poll(write, WAIT).toMatch(new RegExp(`^503 .*${cause}`));
  expect((await command('move', stays.id, '--to', 'cell1')).stderr).toContain(cause);
  assign('cell2');
  await expect.poll(write, WAIT).toBe('204 ');
});

test('the former cell refuses the account even without its cells file', async () => {
  await cells.stop();
  const args = [
    '--credentials-file',
    `${cells.dataDir}/credentials.json`,
    '--account-id',
    stays.id,
  ];
  const former = await startTessera({ dataDir: `${cells.dataDir}/cells/cell2`, args, key: moves });
  onTestFinished(() => former.dispose());
  await expect(rowsOf(former.query, 'SHOW DATABASES')).rejects.toThrow('has moved to another cell');
});
