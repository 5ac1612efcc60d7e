/** A cluster of ingest and query members, which gets more shards while clients write and read. */
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { CreateDatabaseCommand, CreateTableCommand } from '@aws-sdk/client-timestream-write';
import { expect, onTestFinished, test } from 'vitest';
import { matrixOf, promqlClient } from '../promql/client.ts';
import { startCommonParts } from '../support/servers/cluster.ts';
import { metricOf } from '../support/servers/metric-of.ts';
import { runCommand, startTessera, type Tessera } from '../support/servers/tessera.ts';
import { rowsOf } from '../support/sql/rows.ts';
import { Traffic } from './traffic.ts';

const SOON = { timeout: 60_000, interval: 250 };
const TABLE = { DatabaseName: 'plant', TableName: 'rows' };
const BACKUP = 's3://backups/plant';

function runAt({ url, accessKeyId, secretAccessKey }: Tessera, ...args: readonly string[]) {
  const key = { AWS_ACCESS_KEY_ID: accessKeyId, AWS_SECRET_ACCESS_KEY: secretAccessKey };
  return runCommand([...args, '--endpoint', url], key);
}

async function startCell() {
  const parts = await startCommonParts();
  onTestFinished(() => parts.dispose());
  const { endpoint, credentials } = parts.s3;
  await parts.s3.newBucket('backups');
  const environment = {
    TESSERA_BACKUP_ENDPOINT: endpoint,
    TESSERA_BACKUP_ACCESS_KEY: credentials.accessKeyId,
    TESSERA_BACKUP_SECRET_KEY: credentials.secretAccessKey,
  };
  const flags = [
    ...['--shards', '1', '--tile-rows', '100', '--backup', BACKUP, '--backup-endpoint', endpoint],
    ...['--backup-access-key', credentials.accessKeyId],
    ...['--backup-secret-key', credentials.secretAccessKey],
  ];
  const start = (role: string) => parts.startProcess(role, 'a', ['--role', role, ...flags]);
  const ingest = await start('ingest');
  const query = await start('query');
  // A gateway that does not know of a query member yet sends queries to the ingest member.
  const gateway = await parts.startProcess('gateway', 'a', ['--role', 'gateway']);
  return { ingest, query, gateway, environment };
}

async function restored(environment: Record<string, string>, ...at: readonly string[]) {
  const directory = await mkdtemp(join(tmpdir(), 'tessera-roles-'));
  onTestFinished(() => rm(directory, { recursive: true, force: true }));
  const dataDir = `${directory}/data`;
  const args = ['backup', 'restore', BACKUP, '--into', dataDir, ...at];
  const { code, stderr } = await runCommand(args, environment);
  expect(code, stderr).toBe(0);
  const server = await startTessera({ dataDir });
  onTestFinished(() => server.kill());
  return server;
}

test('roles divide the work, and added shards are used and backed up', async () => {
  const { ingest, query, gateway, environment } = await startCell();
  await gateway.write.send(new CreateDatabaseCommand(TABLE));
  await gateway.write.send(new CreateTableCommand(TABLE));
  const clients = { members: () => [gateway], database: 'plant', table: 'rows', writers: 2 };
  const early = new Traffic(clients);
  await expect.poll(() => early.acknowledged.size, SOON).toBeGreaterThan(200);
  await early.stop();
  const requests = (member: Tessera, operation: string) =>
    metricOf([member], `tessera_http_requests_total{operation="${operation}"`);
  expect([await requests(ingest, 'Query'), await requests(query, 'WriteRecords')]).toEqual([0, 0]);
  expect(await requests(ingest, 'WriteRecords')).toBeGreaterThan(0);
  expect(await requests(query, 'Query')).toBeGreaterThan(0);
  await expect.poll(() => metricOf([ingest], 'tessera_backup_lag_seconds'), SOON).toBe(0);
  const before = new Date().toISOString();

  await gateway.write.send(new CreateTableCommand({ ...TABLE, TableName: 'later' }));
  const late = new Traffic({ ...clients, table: 'later' });
  const added = await runAt(gateway, 'cluster', 'add-shards', '--total', '3');
  expect(added.stdout, added.stderr).toBe('The cluster has 3 shards.\n');
  const lowered = await runAt(gateway, 'cluster', 'add-shards', '--total', '2');
  expect(lowered.stderr).toContain('their number cannot be lowered');
  const entriesOf = (log: string) => metricOf([ingest], `tessera_wal_entries_total{log="${log}"`);
  await expect.poll(() => entriesOf('shard-1'), SOON).toBeGreaterThan(0);
  await expect.poll(() => entriesOf('shard-2'), SOON).toBeGreaterThan(0);
  const placement = async () =>
    (await rowsOf(gateway.query, 'SHOW MEMBERS')).map((row) => [row.at(-1), row[4]]);
  await expect.poll(placement, SOON).toEqual([
    ['ingest', '3'],
    ['query', '0'],
  ]);

  const metrics = promqlClient(gateway, 'metrics');
  const nowMs = BigInt(Date.now());
  await metrics.write([
    {
      labels: { __name__: 'ratio' },
      samples: [
        [1, nowMs - 2n],
        [Number.NaN, nowMs - 1n],
      ],
    },
  ]);
  const [ratio] = matrixOf(await metrics.call('query', { query: 'ratio[1h]' }));
  expect(ratio?.values.map(([, value]) => value)).toEqual(['1', 'NaN']);
  expect(await metricOf([query], 'tessera_protocol_requests_total{protocol="promql"')).toBe(1);

  // The query member stands in for the only ingest member.
  await ingest.kill();
  const { size } = late.acknowledged;
  await expect.poll(() => late.acknowledged.size, SOON).toBeGreaterThan(size + 100);
  await late.stop();
  expect([...early.stale, ...late.stale, ...(await late.faultsAt(gateway))]).toEqual([]);
  const doctor = async () => (await runAt(gateway, 'doctor')).stdout;
  await expect.poll(doctor, SOON).toContain('No ingest member is running');

  expect(await query.stop()).toBe(0);
  const [old, current] = await Promise.all([
    restored(environment, '--at', before),
    restored(environment),
  ]);
  expect(await early.faultsAt(old)).toEqual([]);
  expect(await rowsOf(old.query, 'SHOW TABLES FROM plant')).toEqual([['rows']]);
  expect([...(await early.faultsAt(current)), ...(await late.faultsAt(current))]).toEqual([]);
});
