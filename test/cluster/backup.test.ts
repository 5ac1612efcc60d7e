/**
 * Restores the backup of a cluster that has lost all its members, NATS servers and its object
 * store. Every write acknowledged more than ten seconds earlier is restored exactly once, both into
 * a new cluster and on a single server.
 */
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import {
  CreateDatabaseCommand,
  CreateTableCommand,
  WriteRecordsCommand,
} from '@aws-sdk/client-timestream-write';
import { afterAll, expect, test } from 'vitest';
import { CLUSTER_ZONES, type CommonParts, startCommonParts } from '../support/servers/cluster.ts';
import type { Zone } from '../support/servers/nats-servers.ts';
import { startS3Server } from '../support/servers/s3-server.ts';
import { runCommand, startTessera, type Tessera } from '../support/servers/tessera.ts';
import { rowsOf as valuesOf } from '../support/sql/rows.ts';
import { rowsOf, Traffic } from './traffic.ts';

const TARGET = 's3://backups/plant';
const COPIED_MS = 10_000;
const ending: (() => Promise<unknown>)[] = [];

afterAll(async () => {
  for (const end of ending.splice(0).reverse()) await end();
});

async function startParts(): Promise<CommonParts> {
  const parts = await startCommonParts();
  ending.push(() => parts.dispose());
  return parts;
}

async function startMembers(parts: CommonParts, args: readonly string[]) {
  const start = (zone: Zone) => parts.startProcess(`member-${zone}`, zone, args);
  const members = await Promise.all(CLUSTER_ZONES.map(start));
  return new Map(CLUSTER_ZONES.map((zone, at) => [zone, members[at]!]));
}

/** The owner of the first shard is the backup leader. */
async function copying(members: ReadonlyMap<Zone, Tessera>): Promise<Zone> {
  const copies = (zone: Zone) =>
    members.get(zone)!.log().includes('this member is the backup leader');
  await expect.poll(() => CLUSTER_ZONES.some(copies), { timeout: 60_000 }).toBe(true);
  return CLUSTER_ZONES.find(copies)!;
}

/** Backs up a running cluster into its own object store, which copies the objects server-side. */
async function expectCopiedOnce(
  { s3, argsOf }: CommonParts,
  { write, query }: Tessera,
  traffic: Traffic,
): Promise<void> {
  const names = { DatabaseName: 'plant', TableName: 'changed' };
  await write.send(new CreateTableCommand(names));
  const Records = [1, 2, 3].map((value) => ({
    Dimensions: [{ Name: 'host', Value: `h${value}` }],
    MeasureName: 'value',
    MeasureValue: String(value),
    MeasureValueType: 'BIGINT' as const,
    Time: String(Date.now()),
  }));
  await write.send(new WriteRecordsCommand({ ...names, Records }));
  // The statement moves the rows to an object.
  const deletion = `DELETE FROM plant.changed WHERE host = 'h2'`;
  expect(await valuesOf(query, deletion)).toEqual([['1']]);
  await s3.newBucket('copies');
  const environment = {
    TESSERA_BACKUP_ENDPOINT: s3.endpoint,
    TESSERA_BACKUP_ACCESS_KEY: s3.credentials.accessKeyId,
    TESSERA_BACKUP_SECRET_KEY: s3.credentials.secretAccessKey,
  };
  const due = new Set(traffic.acknowledged);
  const target = 's3://copies/once';
  const create = ['backup', 'create', target, ...argsOf('any', 'a')];
  const created = await runCommand(create, environment);
  expect(created.code, created.stderr).toBe(0);
  expect(created.stdout).toContain('copied the cluster cell as of ');

  const directory = await mkdtemp(join(tmpdir(), 'tessera-copied-'));
  ending.push(() => rm(directory, { recursive: true, force: true }));
  const restore = ['backup', 'restore', target, '--into', `${directory}/data`];
  const restored = await runCommand(restore, environment);
  expect(restored.code, restored.stderr).toBe(0);
  const server = await startTessera({ dataDir: `${directory}/data` });
  ending.push(() => server.kill());
  await expectRows(server, { due, sent: traffic.sent });
  const left = 'SELECT host FROM plant.changed ORDER BY host';
  expect(await valuesOf(server.query, left)).toEqual([['h1'], ['h3']]);
  await server.kill();
}

async function expectRows(
  { query }: Tessera,
  { due, sent }: { readonly due: ReadonlySet<number>; readonly sent: ReadonlySet<number> },
  table = 'rows',
): Promise<void> {
  const rows = await rowsOf(query, `SELECT measure_value::bigint FROM plant.${table}`);
  const values = rows.map(({ Data }) => Number(Data?.[0]?.ScalarValue));
  expect(new Set(values).size).toBe(values.length);
  expect([...due].filter((value) => !values.includes(value))).toEqual([]);
  expect(values.filter((value) => !sent.has(value))).toEqual([]);
}

const TEST_MS_MAX = 600_000;

test('acknowledged writes are restored after a cluster loses all its disks', {
  timeout: TEST_MS_MAX,
}, async () => {
  const backups = await startS3Server();
  ending.push(() => backups.dispose());
  await backups.newBucket('backups');
  const { endpoint, credentials } = backups;
  const environment = {
    TESSERA_BACKUP_ENDPOINT: endpoint,
    TESSERA_BACKUP_ACCESS_KEY: credentials.accessKeyId,
    TESSERA_BACKUP_SECRET_KEY: credentials.secretAccessKey,
  };
  const backup = [
    '--backup',
    TARGET,
    '--backup-endpoint',
    endpoint,
    '--shards',
    '3',
    '--backup-access-key',
    credentials.accessKeyId,
    '--backup-secret-key',
    credentials.secretAccessKey,
  ];
  const lost = await startParts();
  const members = await startMembers(lost, backup);
  const names = { DatabaseName: 'plant', TableName: 'rows' };
  await members.get('a')!.write.send(new CreateDatabaseCommand(names));
  await members.get('a')!.write.send(new CreateTableCommand(names));
  const there = () => [...members.values()];
  const traffic = new Traffic({
    members: there,
    database: names.DatabaseName,
    table: names.TableName,
    writers: 3,
  });
  const first = await copying(members);
  await expect.poll(timelines, { timeout: 60_000, interval: 1500 }).toBeGreaterThan(0);
  await expectCopiedOnce(lost, members.get('a')!, traffic);
  // Another member takes over when the backup leader is lost.
  await members.get(first)!.kill();
  members.delete(first);
  await sleep(COPIED_MS);
  const acknowledged = { due: new Set(traffic.acknowledged), sent: traffic.sent };
  await sleep(COPIED_MS);
  await Promise.all([...there().map((member) => member.kill()), lost.nats.dispose()]);
  await traffic.stop();
  await lost.s3.dispose();

  const directory = await mkdtemp(join(tmpdir(), 'tessera-restored-'));
  ending.push(() => rm(directory, { recursive: true, force: true }));
  expect(await timelines()).toBe(1);
  const alone = ['backup', 'restore', TARGET, '--into', `${directory}/data`];
  const restoredAlone = await runCommand(alone, environment);
  expect(restoredAlone.code, restoredAlone.stderr).toBe(0);
  const server = await startTessera({ dataDir: `${directory}/data` });
  ending.push(() => server.kill());
  await expectRows(server, acknowledged);

  const found = await startParts();
  const create = ['backup', 'create', 's3://backups/none', ...found.argsOf('any', 'a')];
  expect((await runCommand(create, environment)).stderr).toContain('no such cluster');
  const into = ['backup', 'restore', TARGET, '--into-cluster', ...found.argsOf('any', 'a')];
  const restored = await runCommand(into, environment);
  expect(restored.code, restored.stderr).toBe(0);
  const again = await startMembers(found, backup);
  for (const member of again.values()) await expectRows(member, acknowledged);
  const refused = await runCommand(into, environment);
  expect(refused.stderr).toContain('members of the cluster are running');
  // The new cluster continues with the same target, which keeps the earlier restore points.
  await expect.poll(timelines, { timeout: 60_000, interval: 1500 }).toBe(2);
  const verified = await runCommand(['backup', 'verify', TARGET], environment);
  expect(verified.code, verified.stderr).toBe(0);
  expect(verified.stdout).toContain('unchanged since');

  // A table is restored through any member, and the last members to stop archive it.
  const { url, accessKeyId, secretAccessKey } = again.get('b')!;
  const key = { AWS_ACCESS_KEY_ID: accessKeyId, AWS_SECRET_ACCESS_KEY: secretAccessKey };
  const table = ['backup', 'restore', TARGET, '--table', 'plant.rows', '--as', 'plant.copy'];
  const copied = await runCommand([...table, '--endpoint', url], { ...environment, ...key });
  expect(copied.code, copied.stderr).toBe(0);
  await expectRows(again.get('c')!, acknowledged, 'copy');
  expect(await Promise.all([...again.values()].map((member) => member.stop()))).toEqual([0, 0, 0]);
  expect((await runCommand(['backup', 'verify', TARGET], environment)).stdout).toContain(
    '3 tables',
  );

  /** A timeline gets a second chain if the first shard moves while the first one is started. */
  async function timelines(): Promise<number> {
    const listed = await runCommand(['backup', 'list', TARGET, '--json'], environment);
    const chains = listed.stdout.split('\n').filter(Boolean);
    return new Set(chains.map((line) => JSON.parse(line).timeline)).size;
  }
});
