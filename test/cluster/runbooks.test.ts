/**
 * Follows the runbooks for the second day of a cluster (docs/guides/cluster-changes.md), one after
 * the other, while clients write and read through a gateway. They may see only errors that they
 * retry.
 */
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { CreateAccessKeyCommand, CreateUserCommand, IAMClient } from '@aws-sdk/client-iam';
import { CreateDatabaseCommand, CreateTableCommand } from '@aws-sdk/client-timestream-write';
import { connect } from '@nats-io/transport-node';
import { afterAll, beforeAll, expect, test, vi } from 'vitest';
import { freePorts } from '../../src/cli/processes/free-ports.ts';
import { serversOf, streamInfo, streamNames } from '../../src/substrate/nats/api.ts';
import { connectNats } from '../../src/substrate/nats/connect.ts';
import { newAuthority } from '../support/servers/certificates.ts';
import { CLUSTER_KEY, type CommonParts, startCommonParts } from '../support/servers/cluster.ts';
import { clientsOf, runCommand, type Tessera } from '../support/servers/tessera.ts';
import { rowsOf } from '../support/sql/rows.ts';
import { Traffic } from './traffic.ts';

const NEW_KEY = { accessKeyId: 'TSRAROTATED', secretAccessKey: 'the-new-secret-of-the-cluster' };
const SYSTEM = { user: 'system', pass: 'dummy-password' };
const SETTLED = { timeout: 90_000, interval: 500 };
const RETRYABLE = /ServiceUnavailableException|ThrottlingException|AbortError/;
const TLS_NAME = 'members.example.com';

let parts: CommonParts;
let directory: string;
let gateway: Tessera;
/** The gateway with the key that the clients use at the moment. */
let door: Tessera;
let key = CLUSTER_KEY;
let oldAuthority: string;
const members = new Map<string, Tessera>();
/** The addresses of the present and the future NATS servers, which all processes are given. */
let natsList: string[];
let spare: Record<'c' | 'd', { client: number; cluster: number; monitor: number }>;

const file = (name: string) => join(directory, name);
const flags = () => [
  ...['--nats', natsList.join(), '--shards', '3', '--tile-rows', '400'],
  ...['--tls-ca', file('ca'), '--tls-name', TLS_NAME],
];

async function start(zone: string): Promise<void> {
  const secure = ['--tls-cert', file('cert'), '--tls-key', file('key')];
  const args = [...flags(), ...secure];
  members.set(zone, await parts.startProcess(`member-${zone}`, zone, args, { key }));
}

async function restartAll(): Promise<void> {
  for (const [zone, member] of [...members]) {
    expect(await member.stop()).toBe(0);
    await start(zone);
  }
}

async function issueCertificate(authority: Awaited<ReturnType<typeof newAuthority>>) {
  const issued = await authority.issue(['127.0.0.1', TLS_NAME]);
  await writeFile(file('key'), issued.key);
  await writeFile(file('cert'), issued.cert);
}

function run(...args: readonly string[]) {
  const environment = {
    AWS_ACCESS_KEY_ID: key.accessKeyId,
    AWS_SECRET_ACCESS_KEY: key.secretAccessKey,
    NODE_EXTRA_CA_CERTS: file('ca'),
  };
  return runCommand([...args, '--endpoint', gateway.url], environment);
}

/** Runs the steps under writes and reads of a new table, and checks what the clients have seen. */
async function underTraffic(table: string, steps: () => Promise<void>): Promise<void> {
  await door.write.send(new CreateTableCommand({ DatabaseName: 'plant', TableName: table }));
  const traffic = new Traffic({ members: () => [door], database: 'plant', table, writers: 2 });
  await steps();
  const before = traffic.acknowledged.size;
  await expect.poll(() => traffic.acknowledged.size, SETTLED).toBeGreaterThan(before);
  await traffic.stop();
  console.log(`${table}: ${traffic}; the longest stall took ${Math.round(traffic.takeStall())} ms`);
  expect(traffic.failures.filter((failure) => !RETRYABLE.test(failure))).toEqual([]);
  expect([traffic.stale, await traffic.faultsAt(door)]).toEqual([[], []]);
}

/** Waits until every stream has current replicas on exactly these servers. */
async function untilReplicatedOn(names: string): Promise<void> {
  const connection = await connectNats({ servers: natsList, name: 'test' });
  await vi
    .waitFor(async () => {
      for (const stream of await streamNames(connection)) {
        const { leader, ready, behind } = serversOf(await streamInfo(connection, stream));
        expect([[leader, ...ready].sort().join(''), behind], stream).toEqual([names, []]);
      }
    }, SETTLED)
    .finally(() => connection.close());
}

beforeAll(async () => {
  directory = await mkdtemp(join(tmpdir(), 'tessera-runbooks-'));
  const authority = await newAuthority();
  oldAuthority = authority.cert;
  await writeFile(file('ca'), oldAuthority);
  await issueCertificate(authority);
  const users = `[{ user: ${SYSTEM.user}, password: ${SYSTEM.pass} }]`;
  parts = await startCommonParts({ natsSettings: `accounts { $SYS { users: ${users} } }` });
  const [c, d] = [await freePorts(6)].flatMap((free) =>
    [0, 3].map((at) => ({ client: free[at]!, cluster: free[at + 1]!, monitor: free[at + 2]! })),
  );
  spare = { c: c!, d: d! };
  natsList = [...parts.nats.addresses, `127.0.0.1:${c!.client}`, `127.0.0.1:${d!.client}`];
  await Promise.all(['a', 'b', 'c'].map(start));
  gateway = await parts.startProcess('gateway', 'a', [...flags(), '--role', 'gateway']);
  door = gateway;
  await door.write.send(new CreateDatabaseCommand({ DatabaseName: 'plant' }));
}, 300_000);

afterAll(async () => {
  await parts?.dispose();
  await rm(directory, { recursive: true, force: true });
});

test('the access key and the certificate authority are replaced', async () => {
  const iam = new IAMClient({ endpoint: door.url, region: 'us-east-1', credentials: { ...key } });
  await iam.send(new CreateUserCommand({ UserName: 'reader' }));
  const { AccessKey } = await iam.send(new CreateAccessKeyCommand({ UserName: 'reader' }));
  const user = {
    accessKeyId: AccessKey!.AccessKeyId!,
    secretAccessKey: AccessKey!.SecretAccessKey!,
  };
  const setKeys = (...keys: readonly object[]) =>
    writeFile(parts.credentialsFile, JSON.stringify({ keys }));
  const authority = await newAuthority();
  await underTraffic('rotated', async () => {
    await setKeys(CLUSTER_KEY, NEW_KEY);
    await writeFile(file('ca'), `${oldAuthority}\n${authority.cert}`);
    await restartAll();
    key = NEW_KEY;
    door = { ...gateway, ...key, ...clientsOf({ ...key, url: gateway.url }) };
    await issueCertificate(authority);
    // Every process loads the files within a few seconds.
    await sleep(4000);
    await writeFile(file('ca'), authority.cert);
    await setKeys(NEW_KEY);
    await restartAll();
  });
  await expect(rowsOf(gateway.query, 'SELECT 1')).rejects.toThrow('token');
  // The user's secret has survived, and it has no permissions.
  const { query } = clientsOf({ ...user, url: gateway.url });
  await expect(rowsOf(query, 'SELECT * FROM plant.rotated')).rejects.toThrow('not authorized');
});

test('a NATS server moves to another machine', async () => {
  await underTraffic('moved', async () => {
    await parts.nats.stop('c');
    await parts.nats.join('c', spare.c);
    await untilReplicatedOn('abc');
  });
});

test('a zone is replaced by one with another name, and its member is forgotten', async () => {
  await underTraffic('renamed', async () => {
    await parts.nats.join('d', spare.d);
    await start('d');
    expect((await run('cluster', 'forget', 'member-b')).stderr).toContain('is running');
    expect(await members.get('b')!.stop()).toBe(0);
    members.delete('b');
    await parts.nats.stop('b');
    const system = await connect({ servers: natsList[0]!, ...SYSTEM });
    await vi.waitFor(async () => {
      const answer = await system.request('$JS.API.SERVER.REMOVE', JSON.stringify({ peer: 'b' }));
      expect(answer.json()).toMatchObject({ success: true });
    }, SETTLED);
    await system.close();
    await untilReplicatedOn('acd');
    expect(await run('cluster', 'forget', 'member-b')).toMatchObject({ code: 0 });
    // The other members learn of this a moment later.
    await vi.waitFor(async () => {
      const { stdout } = await run('doctor');
      expect(stdout).toContain('member-d');
      expect(stdout).not.toMatch(/cannot be reached|zone b|member-b|server b/);
    }, SETTLED);
    // The new zone has to carry its part when another one fails.
    await Promise.all([members.get('a')!.kill(), parts.nats.kill('a')]);
  });
  const listed = await rowsOf(door.query, 'SHOW MEMBERS');
  expect(listed.map(([name]) => name)).toEqual(['member-a', 'member-c', 'member-d']);
  expect((await run('cluster', 'forget', 'member-x')).stderr).toContain('no member knows member-x');
  expect(await rowsOf(door.query, 'SELECT count(*) > 0 FROM plant.rotated')).toEqual([['true']]);
});
