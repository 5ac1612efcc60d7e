/**
 * Tests batch loads into an append-only table from an external store whose files change. The store
 * is a second server behind a proxy, which lets a test act just before the task reads the rows of a
 * file.
 */
import { once } from 'node:events';
import { createServer, request } from 'node:http';
import type { AddressInfo } from 'node:net';
import {
  CreateBatchLoadTaskCommand,
  DescribeBatchLoadTaskCommand,
} from '@aws-sdk/client-timestream-write';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { startTessera, type Tessera } from '../../support/servers/tessera.ts';
import { rowsOf } from '../../support/sql/rows.ts';

const START_MS = Date.now() - 60_000;
let [store, server] = [] as unknown as [Tessera, Tessera];
let args: readonly string[];
/** Called once, before the store gets the request for the rows of a file named b.csv. */
let beforeRows: (() => Promise<void>) | undefined;

const proxy = createServer(async (incoming, response) => {
  const { method, headers, url = '' } = incoming;
  if (url.includes('/b.csv') && /^bytes=[1-9]/.test(headers.range ?? '')) {
    const act = beforeRows;
    beforeRows = undefined;
    await act?.();
  }
  const passed = request(store.url + url, { method, headers }, (answer) =>
    answer.pipe(response.writeHead(answer.statusCode!, answer.headers)),
  );
  incoming.pipe(passed.on('error', () => response.destroy()));
});

beforeAll(async () => {
  const key = { accessKeyId: 'any', secretAccessKey: 'any' };
  store = await startTessera({ args: ['--auth', 'none', '--in-memory'], key });
  await fetch(`${store.url}/files`, { method: 'PUT' });
  await once(proxy.listen(0, '127.0.0.1'), 'listening');
  const endpoint = `http://127.0.0.1:${(proxy.address() as AddressInfo).port}`;
  args = ['--s3-endpoint', endpoint, '--s3-access-key', 'any', '--s3-secret-key', 'any'];
  server = await startTessera({ args });
  await rowsOf(server.query, 'CREATE SCHEMA iot');
});

afterAll(async () => {
  await server?.dispose();
  proxy.close().closeAllConnections();
  await store?.dispose();
});

/** Stores a file with two equal rows, both of which an append-only table keeps. */
async function put(key: string, host: string): Promise<void> {
  const body = `time,host,cpu\n${`${START_MS},${host},1\n`.repeat(2)}`;
  expect((await fetch(`${store.url}/files/${key}`, { method: 'PUT', body })).ok).toBe(true);
}

/**
 * Loads the files a.csv and b.csv. Returns the status, the failed files and the rows of each host.
 */
async function load(table: string, change: () => Promise<void>) {
  const columns = '(time timestamp, host varchar, cpu double)';
  await rowsOf(server.query, `CREATE TABLE iot.${table} ${columns} WITH (append_only = true)`);
  for (const host of 'ab') await put(`${table}/${host}.csv`, host);
  beforeRows = change;
  const { TaskId } = await server.write.send(
    new CreateBatchLoadTaskCommand({
      TargetDatabaseName: 'iot',
      TargetTableName: table,
      DataModelConfiguration: {
        DataModel: {
          TimeColumn: 'time',
          DimensionMappings: [{ SourceColumn: 'host' }],
          MultiMeasureMappings: {
            TargetMultiMeasureName: 'load',
            MultiMeasureAttributeMappings: [{ SourceColumn: 'cpu' }],
          },
        },
      },
      DataSourceConfiguration: {
        DataSourceS3Configuration: { BucketName: 'files', ObjectKeyPrefix: `${table}/` },
        DataFormat: 'CSV',
      },
      ReportConfiguration: { ReportS3Configuration: { BucketName: 'files' } },
    }),
  );
  const status = async () =>
    (await server.write.send(new DescribeBatchLoadTaskCommand({ TaskId }))).BatchLoadTaskDescription
      ?.TaskStatus;
  await expect.poll(status, { timeout: 60_000 }).toMatch(/SUCCEEDED|FAILED/);
  const report = await fetch(`${store.url}/files/${TaskId}/error-report.json`);
  const failed = (await report.text()).match(/\w+\.csv/g) ?? [];
  const counts = `SELECT host, count(*) FROM iot.${table} GROUP BY 1 ORDER BY 1`;
  return { status: await status(), failed, rows: (await rowsOf(server.query, counts)).join(' ') };
}

/** Kills the server, and starts it again after the change. */
const duringCrash = (change: () => Promise<void>) => async () => {
  await server.kill();
  await change();
  server = await startTessera({ args, dataDir: server.dataDir });
};

test('a file that is replaced between two requests fails', async () => {
  const outcome = await load('replaced', () => put('replaced/b.csv', 'new'));
  expect(outcome).toEqual({ status: 'FAILED', failed: ['b.csv'], rows: 'a,2' });
});

test('unchanged files are loaded once after a crash', async () => {
  const outcome = await load(
    'unchanged',
    duringCrash(async () => {}),
  );
  expect(outcome).toEqual({ status: 'SUCCEEDED', failed: [], rows: 'a,2 b,2' });
});

test('a copy of a file that is added during a crash is not loaded', async () => {
  const outcome = await load(
    'copied',
    duringCrash(() => put('copied/z.csv', 'a')),
  );
  expect(outcome).toEqual({ status: 'SUCCEEDED', failed: [], rows: 'a,2 b,2' });
});
