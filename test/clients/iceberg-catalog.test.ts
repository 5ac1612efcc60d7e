/** The Iceberg catalog as unmodified clients see it, and as the OpenAPI document describes it. */
import { spawnSync } from 'node:child_process';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from 'vitest';
import { needs } from '../harness/needs.ts';
import { ICEBERG_PACKAGES, startReader } from '../support/clients/iceberg-reader.ts';
import { startJavaClient, startPyIceberg } from '../support/clients/iceberg-refresh.ts';
import { pythonPackages } from '../support/clients/installed-tools.ts';
import {
  type ClockedServer,
  point,
  retention,
  startClockedServer,
} from '../support/servers/clocked-server.ts';

const HOUR_MS = 3_600_000;
const PROPERTIES = {
  ...retention(1, 30),
  MagneticStoreWriteProperties: { EnableMagneticStoreWrites: true },
};

let clocked: ClockedServer;

beforeAll(async () => {
  clocked = await startClockedServer({
    args: ['--keep-deleted', '0', '--iceberg-snapshot-ttl', '3600'],
  });
});
afterAll(() => clocked.server.dispose());

test('every operation of the OpenAPI document matches its schema', needs('python'), async () => {
  const { url, accessKeyId, secretAccessKey } = clocked.server;
  await clocked.createTable('one');
  await clocked.write('one', [point('a', await clocked.now(), 7)]);
  const env = { ...process.env, ...pythonPackages(['apache-polaris==1.9.1']) };
  const script = join('test', 'clients', 'programs', 'iceberg-openapi.py');
  const args = [script, url, `${accessKeyId}:${secretAccessKey}`, 'labs', 'one'];
  const { status, stdout, stderr } = spawnSync('python3', args, { encoding: 'utf8', env });
  expect(status, stderr).toBe(0);
  // The statuses are for existing names, for missing names, and for an unknown key.
  const all = Object.entries<number[]>(JSON.parse(stdout));
  const supported = all.filter(([, statuses]) => statuses.some((each) => each !== 406));
  expect(Object.fromEntries(supported)).toEqual({
    getConfig: [200, 200, 401],
    getToken: [200, 200, 401],
    listNamespaces: [200, 200, 401],
    loadNamespaceMetadata: [200, 404, 401],
    namespaceExists: [204, 404, 401],
    listTables: [200, 404, 401],
    loadTable: [200, 404, 401],
    tableExists: [204, 404, 401],
    loadCredentials: [200, 404, 401],
    reportMetrics: [204, 404, 401],
  });
  expect(all).toHaveLength(35);
});

describe.each([
  { client: 'PyIceberg', options: needs('python'), start: startPyIceberg },
  { client: 'Java', options: needs('maven'), start: startJavaClient },
])('the unmodified client $client', ({ client, options, start }) => {
  test('sees each change when it refreshes', options, async () => {
    await clocked.createTable(client, PROPERTIES);
    const { refresh, stop } = start(clocked.server, `labs.${client}`);
    onTestFinished(stop);
    expect(await refresh()).toMatchObject({ rows: 0 });
    const now = await clocked.now();
    await clocked.write(
      client,
      ['a', 'b', 'c'].map((host, at) => point(host, now - (at + 1) * 24 * HOUR_MS, at)),
    );
    await clocked.advance('11m');
    await clocked.write(client, [point('recent', await clocked.now(), 1)]);
    // Of the two data files, only the sealed one has expired rows, and so a delete file.
    await clocked.updateTable(client, retention(1, 1));
    expect(await refresh()).toMatchObject({ rows: 2, deleteFiles: 1 });
    await clocked.rows(`DELETE FROM labs.${client} WHERE host = 'recent'`);
    expect(await refresh()).toMatchObject({ rows: 1 });
    await clocked.rows(`ALTER TABLE labs.${client} RENAME COLUMN host TO machine`);
    const columns = 'machine,measure_name,time,measure_value::bigint';
    expect(await refresh()).toMatchObject({ rows: 1, columns });
  });
});

test(
  'PyIceberg sees the same bins of a materialized view as a query',
  needs('python'),
  async () => {
    await clocked.createTable('raw', PROPERTIES);
    const firstMs = (Math.floor((await clocked.now()) / HOUR_MS) - 8) * HOUR_MS;
    const records = Array.from({ length: 8 }, (_, step) =>
      ['1', '2'].map((host) => point(host, firstMs + (step * HOUR_MS) / 2, step)),
    );
    await clocked.write('raw', records.flat());
    await clocked.rows(`CREATE MATERIALIZED VIEW labs.hourly AS
    SELECT bin(time, 1h) AS hour, host, sum(measure_value::bigint) AS total FROM labs.raw GROUP BY 1, 2`);
    await clocked.advance('11m');
    await clocked.write('raw', [point('1', await clocked.now(), 100), point('2', firstMs + 1, 50)]);
    const bins = await clocked.rows('SELECT to_milliseconds(hour), host, total FROM labs.hourly');
    expect(bins).toHaveLength(9);
    const reader = startReader(clocked.server, 'labs.hourly', pythonPackages(ICEBERG_PACKAGES));
    const { rows } = await reader.read().finally(reader.stop);
    const seen = rows.map(({ time, host, total }) => `${Number(time) / 1000},${host},${total}`);
    expect(seen.sort()).toEqual(bins.map(String).sort());
  },
);
