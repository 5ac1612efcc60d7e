/** The server-side encryption that users request for files, with a mock of a store and without one. */
import { once } from 'node:events';
import { mkdir, writeFile } from 'node:fs/promises';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import { afterAll, beforeAll, beforeEach, expect, onTestFinished, test } from 'vitest';
import { OBJECT_PART_BYTES } from '../../../src/base/limits/substrate.ts';
import type { BatchLoadEntry, ScheduledQueryEntry } from '../../../src/catalog/api.ts';
import { nodeDisk } from '../../../src/host/files/node-disk.ts';
import { systemRandom } from '../../../src/host/random.ts';
import { systemTimers } from '../../../src/host/timers.ts';
import { putLoadReport } from '../../../src/jobs/batch-load/load-report.ts';
import { putReport } from '../../../src/jobs/schedules/run-report.ts';
import { bucketReports } from '../../../src/magnetic/reports/report-sink.ts';
import { S3Buckets } from '../../../src/substrate/buckets/s3-buckets.ts';
import { startTessera, type Tessera } from '../../support/servers/tessera.ts';
import { rowsOf } from '../../support/sql/rows.ts';

const WARNING = /without the requested encryption/g;

/** The algorithm and the key of each file that the store has accepted. */
let files: string[];
let buckets: S3Buckets;
let server: Tessera;

/** The bucket `plain` has no encryption, and the key `unknown` does not exist. */
const store = createServer((request, response) => {
  const { method, url = '', headers } = request;
  const algorithm = headers['x-amz-server-side-encryption'];
  const key = headers['x-amz-server-side-encryption-aws-kms-key-id'];
  const refuse = (status: number, code: string) =>
    response.writeHead(status).end(`<Error><Code>${code}</Code><Message>No.</Message></Error>`);
  request.resume().on('end', () => {
    if (algorithm && url.startsWith('/plain/')) return refuse(501, 'NotImplemented');
    if (key === 'unknown') return refuse(400, 'KMS.NotFoundException');
    const isNew = method === 'PUT' ? !url.includes('uploadId') : url.includes('?uploads');
    if (isNew) files.push([algorithm, key].join(' ').trim());
    response.setHeader('x-amz-request-id', '1');
    return response.end(method === 'PUT' ? '' : '<Result><UploadId>1</UploadId></Result>');
  });
});

beforeAll(async () => {
  await once(store.listen(0, '127.0.0.1'), 'listening');
  const endpoint = `http://127.0.0.1:${(store.address() as AddressInfo).port}`;
  const credentials = { accessKeyId: 'any', secretAccessKey: 'any' };
  const access = { endpoint, region: 'us-east-1', credentials };
  buckets = new S3Buckets({ access, disk: nodeDisk, random: systemRandom, timers: systemTimers });
  const args = ['--s3-endpoint', endpoint, '--s3-access-key', 'any', '--s3-secret-key', 'any'];
  server = await startTessera({ args });
});
beforeEach(() => {
  files = [];
});
afterAll(async () => {
  buckets?.close();
  await server?.dispose();
  store.close().closeAllConnections();
});

const unload = (bucket: string, options: string, { query } = server) =>
  rowsOf(query, `UNLOAD (SELECT 1 AS n) TO 's3://${bucket}/a' WITH (${options})`);

test.each([
  ["format = 'CSV'", ''],
  ["encryption = 'SSE_S3', kms_key = 'k'", 'AES256'],
  ["encryption = 'SSE_KMS'", 'aws:kms'],
  ["encryption = 'SSE_KMS', kms_key = 'k'", 'aws:kms k'],
  ["kms_key = 'k'", 'aws:kms k'],
])('UNLOAD with %s requests "%s" for rows, metadata and manifest', async (options, asked) => {
  await unload('files', options);
  expect(files).toEqual([asked, asked, asked]);
});

test('UNLOAD fails, and stores nothing, if the store refuses the key', async () => {
  await expect(unload('files', "kms_key = 'unknown'")).rejects.toThrow(/NotFound.*SSE_KMS/);
  expect(files).toEqual([]);
});

test('a store without encryption gets the files, and the log has a warning', async () => {
  await unload('plain', "encryption = 'SSE_S3'");
  expect(files).toEqual(['', '', '']);
  await expect.poll(() => server.log().match(WARNING)).toHaveLength(1);
});

test('the built-in buckets get the files, and the log has a warning', async () => {
  const own = await startTessera();
  onTestFinished(() => own.dispose());
  await mkdir(join(own.dataDir, 'buckets', 'files'), { recursive: true });
  expect((await unload('files', "encryption = 'SSE_S3'", own))[0]?.[0]).toBe('1');
  await expect.poll(() => own.log().match(WARNING)).toHaveLength(1);
});

test('a multipart upload requests encryption', async () => {
  const path = join(server.dataDir, 'large');
  await writeFile(path, Buffer.alloc(OBJECT_PART_BYTES + 1));
  await buckets.putFile('files', 'large', path, { kmsKeyId: 'k' });
  expect(files).toEqual(['aws:kms k']);
});

test('the report of a batch load requests encryption', async () => {
  const reportS3Configuration = { bucketName: 'files', encryptionOption: 'SSE_KMS', kmsKeyId: 'k' };
  const task = { id: 'a', definition: { reportConfiguration: { reportS3Configuration } } };
  await putLoadReport(buckets, task as BatchLoadEntry, []);
  expect(files).toEqual(['aws:kms k']);
});

test.each([
  ['SSE_KMS', 'aws:kms k'],
  [undefined, ''],
])('the report of a scheduled query with a key and %s requests "%s"', async (option, asked) => {
  const s3Configuration = { bucketName: 'files', encryptionOption: option };
  const query = {
    id: 'a',
    definition: { kmsKeyId: 'k', errorReportConfiguration: { s3Configuration } },
  };
  const objects = { putIfAbsent: () => Promise.reject(new Error('the bucket has refused')) };
  const sink = bucketReports({ buckets: () => buckets, objects, logger: { warn: () => {} } });
  const run = { invocationMs: 0, triggerMs: 0 };
  const report = { accountId: '', errors: [], trigger: 'AUTO', run, reportId: 'r' } as const;
  await putReport(sink, query as ScheduledQueryEntry, report);
  expect(files).toEqual([asked]);
});
