/**
 * Tests the module for test suites: a server that can be reset between tests, has a manual clock,
 * and exits with the process that started it.
 */
import { execFileSync, spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { mkdirSync, mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import {
  CreateScheduledQueryCommand,
  DescribeAccountSettingsCommand,
  ListScheduledQueriesCommand,
  QueryCommand,
  TimestreamQueryClient,
  UpdateAccountSettingsCommand,
} from '@aws-sdk/client-timestream-query';
import {
  CreateDatabaseCommand,
  CreateTableCommand,
  ListDatabasesCommand,
  TimestreamWriteClient,
  WriteRecordsCommand,
} from '@aws-sdk/client-timestream-write';
import { afterAll, beforeAll, beforeEach, describe, expect, test } from 'vitest';
import { freePorts } from '../../src/cli/processes/free-ports.ts';
import { startServer, type TestServer } from '../../src/testing.ts';

const ROOT = join(import.meta.dirname, '..', '..');
const LIBRARY = join(ROOT, 'dist', 'testing.js');
const table = { DatabaseName: 'plant', TableName: 'sensors' };
let server: TestServer;
let write: TimestreamWriteClient;
let query: TimestreamQueryClient;

beforeAll(async () => {
  server = await startServer();
  const { url: endpoint, region, ...credentials } = server;
  write = new TimestreamWriteClient({ endpoint, region, credentials });
  query = new TimestreamQueryClient({ endpoint, region, credentials });
});
beforeEach(async () => {
  await server.reset();
});
afterAll(() => server?.stop());

async function createTable(): Promise<void> {
  await write.send(new CreateDatabaseCommand({ DatabaseName: 'plant' }));
  const RetentionProperties = {
    MemoryStoreRetentionPeriodInHours: 6,
    MagneticStoreRetentionPeriodInDays: 1,
  };
  await write.send(new CreateTableCommand({ ...table, RetentionProperties }));
}

async function writeNow(value: number): Promise<void> {
  const Dimensions = [{ Name: 'host', Value: 'a' }];
  const measure = { MeasureName: 'load', MeasureValue: String(value) };
  const Records = [{ Dimensions, ...measure, Time: String(Date.now()) }];
  await write.send(new WriteRecordsCommand({ ...table, Records }));
}

async function loads(ClientToken?: string): Promise<readonly unknown[]> {
  const QueryString = 'SELECT measure_value::double FROM plant.sensors';
  const { Rows = [] } = await query.send(new QueryCommand({ QueryString, ClientToken }));
  return Rows.map(({ Data }) => Number(Data?.[0]?.ScalarValue));
}

describe('reset', () => {
  test('leaves nothing from the previous test, not even results or the time', async () => {
    const sameToken = 'a-token-of-at-least-32-characters-1';
    for (const value of [1, 2]) {
      await createTable();
      await writeNow(value);
      expect(await loads(sameToken)).toEqual([value]);
      await server.advance('30d');
      const now = await server.reset();
      expect(Math.abs(now.getTime() - Date.now())).toBeLessThan(60_000);
      expect((await write.send(new ListDatabasesCommand({}))).Databases).toEqual([]);
    }
  });

  test('deletes scheduled queries, and resets the account settings', async () => {
    await createTable();
    await writeNow(1);
    await query.send(new UpdateAccountSettingsCommand({ MaxQueryTCU: 4 }));
    await query.send(
      new CreateScheduledQueryCommand({
        Name: 'each-minute',
        QueryString: 'SELECT max(time) AS newest, 1e0 AS load FROM plant.sensors',
        ScheduleConfiguration: { ScheduleExpression: 'rate(1 minute)' },
        NotificationConfiguration: { SnsConfiguration: { TopicArn: 'arn:aws:sns:::t' } },
        ScheduledQueryExecutionRoleArn: 'arn:aws:iam::000000000000:role/r',
        ErrorReportConfiguration: { S3Configuration: { BucketName: 'errors' } },
        TargetConfiguration: {
          TimestreamConfiguration: {
            ...table,
            TimeColumn: 'newest',
            DimensionMappings: [],
            MultiMeasureMappings: {
              TargetMultiMeasureName: 'newest',
              MultiMeasureAttributeMappings: [{ SourceColumn: 'load', MeasureValueType: 'DOUBLE' }],
            },
          },
        },
      }),
    );
    await server.reset();
    const { ScheduledQueries } = await query.send(new ListScheduledQueriesCommand({}));
    expect(ScheduledQueries).toEqual([]);
    const { MaxQueryTCU } = await query.send(new DescribeAccountSettingsCommand({}));
    expect(MaxQueryTCU).toBe(200);
  });
});

test('advance expires rows, and reports an invalid argument with a clear message', async () => {
  await createTable();
  await writeNow(1);
  const before = await server.advance('0s');
  const after = await server.advance('6h');
  expect(after.getTime() - before.getTime()).toBe(6 * 3_600_000);
  expect(await loads()).toEqual([1]);
  await server.advance('2d');
  expect(await loads()).toEqual([]);
  await expect(server.advance('soon')).rejects.toThrow('units are ms, s, m, h, d');
});

test('a server with a directory keeps its data, and listens on the given port', async () => {
  const dataDir = mkdtempSync(join(tmpdir(), 'tessera-lasting-'));
  try {
    const [port = 0] = await freePorts(1);
    for (const known of [[], ['plant']]) {
      const lasting = await startServer({ port, dataDir });
      expect(lasting.url).toBe(`http://127.0.0.1:${port}`);
      const { url: endpoint, region, ...credentials } = lasting;
      const client = new TimestreamWriteClient({ endpoint, region, credentials });
      const { Databases = [] } = await client.send(new ListDatabasesCommand({}));
      expect(Databases.map(({ DatabaseName }) => DatabaseName)).toEqual(known);
      if (known.length === 0) await client.send(new CreateDatabaseCommand(table));
      await lasting.stop();
    }
  } finally {
    rmSync(dataDir, { recursive: true, force: true });
  }
});

describe('the server exits with its parent process', () => {
  const program = `import { startServer } from ${JSON.stringify(LIBRARY)};
    console.log((await startServer()).url);`;
  const isGone = async (url: string) => await fetch(url).then(...[() => false, () => true]);

  test('when the parent exits without stopping it', async () => {
    const args = ['--input-type=module', '--eval', program];
    const { stdout, status } = spawnSync(process.execPath, args, { encoding: 'utf8' });
    expect(status).toBe(0);
    await expect.poll(() => isGone(stdout.trim())).toBe(true);
  });

  test('when the parent is killed', async () => {
    const running = `${program} setInterval(() => {}, 1000);`;
    const args = ['--input-type=module', '--eval', running];
    const child = spawn(process.execPath, args, { stdio: ['ignore', 'pipe', 'inherit'] });
    const url = String((await once(child.stdout, 'data'))[0]).trim();
    expect(await isGone(url)).toBe(false);
    child.kill('SIGKILL');
    await expect.poll(() => isGone(url)).toBe(true);
  });
});

test('the example of the guide runs with the package as it is published, and has its types', () => {
  const directory = mkdtempSync(join(tmpdir(), 'tessera-suite-'));
  const run = (program: string, ...args: readonly string[]) =>
    spawnSync(program, args, { cwd: directory, encoding: 'utf8' });
  try {
    const guide = readFileSync(join(ROOT, 'docs', 'guides', 'testing.md'), 'utf8');
    writeFileSync(join(directory, 'plant.test.ts'), /```ts\n([\s\S]*?)```/.exec(guide)?.[1] ?? '');
    writeFileSync(join(directory, 'package.json'), '{ "type": "module" }');
    installPackage(join(directory, 'node_modules'));

    const compiler = join(ROOT, 'node_modules', 'typescript', 'bin', 'tsc');
    const options = ['--noEmit', '--strict', '--module', 'nodenext', '--target', 'es2023'];
    const types = ['--skipLibCheck', '--types', 'node'];
    const checked = run(process.execPath, compiler, ...options, ...types, 'plant.test.ts');
    expect(checked.stdout).toBe('');
    const tested = run(process.execPath, join(ROOT, 'node_modules', 'vitest', 'vitest.mjs'), 'run');
    expect(tested.status, `${tested.stdout}${tested.stderr}`).toBe(0);
    expect(tested.stdout).toContain('1 passed');
  } finally {
    rmSync(directory, { recursive: true, force: true });
  }
});

/**
 * Installs the files that npm would publish, beside the packages that they and the example need.
 */
function installPackage(modules: string): void {
  mkdirSync(join(modules, 'tessera-db'), { recursive: true });
  const pack = ['pack', '--ignore-scripts', '--silent', '--pack-destination', modules];
  const file = execFileSync('npm', pack, { cwd: ROOT, encoding: 'utf8' }).trim();
  const unpacked = join(modules, 'tessera-db');
  execFileSync('tar', ['-xzf', join(modules, file), '--strip-components=1', '-C', unpacked]);
  for (const name of ['@aws-sdk', '@duckdb', '@types', 'vitest']) {
    symlinkSync(join(ROOT, 'node_modules', name), join(modules, name));
  }
}
