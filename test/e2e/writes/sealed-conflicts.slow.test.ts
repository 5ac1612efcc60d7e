/** Tests writes that meet rows outside the memory store: sealed rows, and deleted ones. */
import { truncate } from 'node:fs/promises';
import { join } from 'node:path';
import {
  type _Record,
  TimestreamWriteClient,
  WriteRecordsCommand,
} from '@aws-sdk/client-timestream-write';
import { afterAll, beforeAll, expect, test } from 'vitest';
import {
  type ClockedServer,
  point,
  retention,
  startClockedServer,
} from '../../support/servers/clocked-server.ts';

const LATE = {
  ...retention(1, 30),
  MagneticStoreWriteProperties: { EnableMagneticStoreWrites: true },
};
let clocked: ClockedServer;

beforeAll(async () => {
  clocked = await startClockedServer({ tileRows: 1000, args: ['--object-cache-limit', '1K'] });
  await clocked.advance('1m');
});
afterAll(() => clocked?.server.dispose());

/**
 * Resolves with the index and the reason of each rejected record. `headers` are added to the
 * request, and `losesFirst` makes the SDK retry a request that the server has never seen.
 */
async function write(
  table: string,
  records: _Record[],
  { headers = {}, losesFirst = false }: { headers?: object; losesFirst?: boolean },
): Promise<readonly string[]> {
  const { url: endpoint, accessKeyId, secretAccessKey } = clocked.server;
  const credentials = { accessKeyId, secretAccessKey };
  const client = new TimestreamWriteClient({ endpoint, region: 'us-east-1', credentials });
  let attempts = 0;
  client.middlewareStack.add(
    (next) => (args) => {
      if (losesFirst && attempts++ === 0)
        throw Object.assign(new Error('the request is lost'), { code: 'ECONNRESET' });
      return next(args);
    },
    { step: 'finalizeRequest', priority: 'low' },
  );
  // Like Prometheus, such a client gives its requests no id.
  if ('retry-attempt' in headers) {
    const retries = { name: 'retryMiddleware', step: 'finalizeRequest', priority: 'high' } as const;
    client.middlewareStack.add((next) => next, { ...retries, override: true });
  }
  client.middlewareStack.add(
    (next) => (args) => {
      Object.assign((args.request as { headers: object }).headers, headers);
      return next(args);
    },
    { step: 'build' },
  );
  const input = { DatabaseName: 'labs', TableName: table, Records: records };
  return await client.send(new WriteRecordsCommand(input)).then(
    () => [],
    (error) => {
      if (error.RejectedRecords === undefined) throw error;
      return error.RejectedRecords.map(Object.values).map((each: unknown[]) => each.join(' '));
    },
  );
}

test('rows are compared with an object that is too large for the cache', async () => {
  await clocked.createTable('large', LATE);
  const now = await clocked.now();
  const at = (step: number, value = step) => point(`h${step % 3}`, now - step * 10_000, value, 2);
  await clocked.write(
    'large',
    Array.from({ length: 300 }, (_, step) => at(step)),
  );
  await clocked.advance('3h');
  const headers = { 'x-tessera-outcomes': 'all' };
  const between = point('h1', now - 15_000, 1);
  const rejected = await write('large', [at(7), at(8, -1), between, at(299, -1)], { headers });
  expect(rejected).toEqual([expect.stringMatching(/^1 .* exists/), expect.stringMatching(/^3 /)]);
  await clocked.rows('DELETE FROM labs.large WHERE measure_value::bigint = 20');
  const others = [at(20, -1), at(23, -1), point('new', now - 15_000, 1)];
  expect(await write('large', others, { headers })).toEqual([expect.stringMatching(/^1 /)]);
  expect(await write('large', [point('other', now - 15_000, 1)], { headers })).toEqual([]);
  expect(await clocked.rows('SELECT count(*) FROM labs.large')).toEqual([['303']]);
});

test('a retry stores deleted rows if its request began after the DELETE, and never drops them silently', async () => {
  await clocked.createTable('again');
  const records = [point('a', await clocked.now(), 1)];
  await clocked.write('again', records);
  await clocked.rows('DELETE FROM labs.again WHERE true');
  const count = async () => `${await clocked.rows('SELECT count(*) FROM labs.again')}`;
  const anonymous = await write('again', records, { headers: { 'retry-attempt': '1' } });
  expect([anonymous, await count()]).toEqual([[expect.stringMatching(/in a new request/)], '0']);
  expect([await write('again', records, { losesFirst: true }), await count()]).toEqual([[], '1']);
});

test('records and lines give a point the same fields wherever its earlier writes are stored', async () => {
  // A step is a record of that version, or a line (0). Each writes a field named by its position.
  const versions = [0, 1, 2, 3];
  const histories = versions.flatMap((a) =>
    versions.flatMap((b) => versions.map((c) => [a, b, c])),
  );
  const { url, accessKeyId, secretAccessKey } = clocked.server;
  const now = await clocked.now();
  const send = async (table: string, step: number) => {
    const hosts = histories.map((history) => [`h${history.join('')}`, history[step]!] as const);
    const records = hosts.flatMap(([host, Version]): _Record[] => {
      const MeasureValues = [{ Name: `f${step}`, Value: '1', Type: 'DOUBLE' as const }];
      const Dimensions = [{ Name: 'host', Value: host }];
      const common = { MeasureName: 'm', MeasureValueType: 'MULTI' as const, Time: `${now}` };
      return Version === 0 ? [] : [{ ...common, Dimensions, MeasureValues, Version }];
    });
    await write(table, records, {});
    const lines = hosts.filter(([, version]) => version === 0);
    const response = await fetch(`${url}/api/v2/write?bucket=labs/${table}&precision=ms`, {
      method: 'POST',
      headers: { authorization: `Token ${accessKeyId}:${secretAccessKey}` },
      body: lines.map(([host]) => `m,host=${host} f${step}=1 ${now}`).join('\n'),
    });
    expect(response.status).toBe(204);
  };
  const rowsOf = (table: string) =>
    clocked.rows(`SELECT host, f0, f1, f2 FROM labs.${table} ORDER BY host`);
  for (const table of ['hot', 'cold']) await clocked.createTable(table, LATE);
  for (const step of [0, 1, 2]) await send('hot', step);
  await send('cold', 0);
  await clocked.advance('3h');
  for (const step of [1, 2]) await send('cold', step);
  const expected = await rowsOf('hot');
  expect(expected).toContainEqual(['h320', '1.0', null, '1.0']);
  expect(await rowsOf('cold')).toEqual(expected);
  await clocked.advance('3h');
  expect(await rowsOf('cold')).toEqual(expected);
});

test('a row is not reported as stored if the object that may have its key is unreadable', async () => {
  const before = await clocked.objects('tiles/');
  await clocked.createTable('harmed', LATE);
  const now = await clocked.now();
  await clocked.write('harmed', [point('a', now, 1)]);
  await clocked.advance('3h');
  const headers = { 'x-tessera-outcomes': 'all' };
  expect(await write('harmed', [point('a', now, 1)], { headers })).toEqual([]);
  for (const key of await clocked.objects('tiles/')) {
    if (!before.includes(key)) await truncate(join(clocked.server.dataDir, 'objects', key), 100);
  }
  await expect(write('harmed', [point('a', now, 2)], { headers })).rejects.toThrow(/damaged/);
});
