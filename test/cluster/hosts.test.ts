/**
 * The cluster of the guide on separate hosts, whose links fail one at a time while clients write
 * and read through the gateway and every member. The members listen on all addresses, as in a
 * container.
 */
import { type ChildProcess, spawn } from 'node:child_process';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { CreateBucketCommand, S3Client } from '@aws-sdk/client-s3';
import { CreateDatabaseCommand, CreateTableCommand } from '@aws-sdk/client-timestream-write';
import { afterAll, afterEach, beforeAll, describe, expect, test, vi } from 'vitest';
import { findNatsServer } from '../../src/cli/cluster/nats-server.ts';
import { needs } from '../harness/needs.ts';
import { scaled } from '../harness/scale.ts';
import { Hosts } from '../support/faults/hosts.ts';
import { CLUSTER_KEY as key, CLUSTER_ZONES as ZONES } from '../support/servers/cluster.ts';
import type { Zone } from '../support/servers/nats-servers.ts';
import { clientsOf, startTessera, type Tessera } from '../support/servers/tessera.ts';
import { rowsOf } from '../support/sql/rows.ts';
import { Traffic } from './traffic.ts';

const ADDRESSES = {
  a: '10.0.1.1',
  b: '10.0.2.1',
  c: '10.0.3.1',
  gateway: '10.0.1.8',
  store: '10.0.9.1',
};
type Host = keyof typeof ADDRESSES;
const PORT = 8453;
const NATS = ['--nats', ZONES.map((zone) => `${ADDRESSES[zone]}:4222`).join()];
const SETTLED = { timeout: 60_000, interval: 500 };
/** Shards are balanced after five seconds, so an assignment that lasts longer has come to rest. */
const AT_REST_MS = 7000;

let hosts: Hosts<Host>;
let directory: string;
const natsServers: ChildProcess[] = [];
const running = new Map<Host, Tessera>();
const at = (host: Host) => running.get(host)!;

/** Resolves when the process serves, with clients that reach it from outside its host. */
async function start(host: Host, url: string, args: readonly string[]): Promise<void> {
  const server = await startTessera({
    launcher: hosts.launcher(host),
    dataDir: join(directory, host),
    args: ['--host', '0.0.0.0', '--port', `${PORT}`, '--query-workers', '1', ...args],
    key,
  });
  running.set(host, { ...server, url, ...clientsOf({ ...key, url }) });
}

function startNats(zone: Zone): ChildProcess {
  const [program, ...args] = hosts.launcher(zone);
  const routes = ZONES.map((each) => `nats://${ADDRESSES[each]}:6222`);
  const env = {
    PATH: process.env['PATH'],
    NATS_ZONE: zone,
    NATS_ZONE_TAG: `zone:${zone}`,
    NATS_STORE: JSON.stringify(join(directory, `nats-${zone}`)),
    NATS_ROUTES: `[${routes.join(', ')}]`,
  };
  const command = [findNatsServer()!, '-c', 'deploy/nats-server.conf'];
  return spawn(program!, [...args, ...command], { env, stdio: 'ignore' });
}

const takeovers = () => ZONES.map((zone) => at(zone).log().split('shard taken over').length).join();
const readyPage = async (host: Host) =>
  (await (await fetch(`${at(host).url}/ready`)).json()) as { readonly status: string };

/** Resolves with the zones, those with the most shards first. */
async function byShards(): Promise<readonly [Zone, Zone, Zone]> {
  const owned = new Map<Zone, number>();
  for (const zone of ZONES) {
    const metrics = await (await fetch(`${at(zone).url}/metrics`)).text();
    owned.set(zone, Number(/^tessera_cluster_shards_owned\S* (\d+)/m.exec(metrics)![1]));
  }
  return ZONES.toSorted((one, other) => owned.get(other)! - owned.get(one)!) as never;
}

interface Fault {
  readonly name: string;
  /** Gets the zones by their shards. */
  begin(zones: readonly [Zone, Zone, Zone]): Promise<unknown>;
  /** What /ready of the member with the most shards comes to say, if anything. */
  readonly says?: RegExp;
}

const fromOthers = (zone: Zone, drop: (other: Zone) => Promise<void>) =>
  Promise.all(ZONES.filter((other) => other !== zone).map(drop));

const FAULTS: readonly Fault[] = [
  {
    name: 'the link between two zones fails in one direction',
    begin: ([owner, other]) => hosts.drop(owner, other),
    says: /link-broken/,
  },
  {
    name: 'no process reaches the port of an owner',
    begin: async ([owner]) => {
      await hosts.drop('gateway', owner, PORT);
      await fromOthers(owner, (other) => hosts.drop(other, owner, PORT));
    },
    says: /link-broken/,
  },
  {
    name: 'the zone of an owner receives nothing from the others',
    begin: ([owner]) => fromOthers(owner, (other) => hosts.drop(other, owner)),
    says: /cannot reach a majority of the NATS servers/,
  },
  {
    name: 'an owner and the zone of the metadata leader lose their link',
    begin: async ([owner, , leader]) => {
      await hosts.drop(owner, leader);
      await hosts.drop(leader, owner);
    },
    says: /link-broken/,
  },
  {
    name: 'the gateway does not reach the member of its zone',
    begin: () => hosts.drop('gateway', 'a', PORT),
  },
];

describe('on separate hosts', needs('namespaces'), () => {
  beforeAll(async () => {
    directory = await mkdtemp(join(tmpdir(), 'tessera-hosts-'));
    hosts = await Hosts.create(ADDRESSES);
    const urls = new Map<Host, string>();
    for (const host of Object.keys(ADDRESSES) as Host[])
      urls.set(host, await hosts.urlOf(host, PORT));
    const keys = ['--credentials-file', join(directory, 'keys.json')];
    await writeFile(keys[1]!, JSON.stringify({ keys: [key] }));
    natsServers.push(...ZONES.map(startNats));
    await start('store', urls.get('store')!, keys);
    const s3 = { endpoint: at('store').url, region: 'us-east-1', credentials: { ...key } };
    await new S3Client({ ...s3, forcePathStyle: true }).send(
      new CreateBucketCommand({ Bucket: 'tessera' }),
    );
    const member = [
      ...[...NATS, ...keys, '--shards', '3', '--bucket', 'tessera', '--tile-rows', '400'],
      ...['--s3-endpoint', `http://${ADDRESSES.store}:${PORT}`],
      ...['--s3-access-key', key.accessKeyId, '--s3-secret-key', key.secretAccessKey],
    ];
    await Promise.all([
      ...ZONES.map((zone) => start(zone, urls.get(zone)!, [...member, '--zone', zone])),
      start('gateway', urls.get('gateway')!, [...NATS, '--role', 'gateway', '--zone', 'a']),
    ]);
    await at('gateway').write.send(new CreateDatabaseCommand({ DatabaseName: 'plant' }));
  }, 300_000);
  afterEach(() => hosts.heal());
  afterAll(async () => {
    await Promise.all([...running.values()].map((server) => server.kill()));
    for (const server of natsServers) server.kill('SIGKILL');
    hosts?.dispose();
    await rm(directory, { recursive: true, force: true, maxRetries: 5 });
  });

  test('members advertise the addresses of their hosts, and are named after them', async () => {
    const members = await rowsOf(at('gateway').query, 'SHOW MEMBERS');
    expect(members.map((row) => row.slice(0, 3))).toEqual(
      ZONES.map((zone) => [
        `${ADDRESSES[zone]}:${PORT}`,
        zone,
        `http://${ADDRESSES[zone]}:${PORT}`,
      ]),
    );
  });

  test.each(FAULTS.slice(0, scaled(FAULTS.length, 2)))(
    'shards come to rest, and no row is lost, doubled or missed, when $name',
    async ({ name, begin, says }) => {
      const table = { DatabaseName: 'plant', TableName: name.replaceAll(/\W/g, '_') };
      await at('gateway').write.send(new CreateTableCommand(table));
      const doors = [...ZONES, 'gateway' as const].map(at);
      const where = { database: 'plant', table: table.TableName };
      const traffic = new Traffic({ members: () => doors, ...where, writers: 4 });
      const zones = await byShards();
      await begin(zones);
      if (says) {
        const said = async () => JSON.stringify(await readyPage(zones[0]));
        await expect.poll(said, SETTLED).toMatch(says);
      }
      const count = `SELECT count(*) FROM plant.${table.TableName}`;
      await vi.waitFor(async () => {
        const [before, acknowledged] = [takeovers(), traffic.acknowledged.size];
        await sleep(AT_REST_MS);
        expect(takeovers()).toBe(before);
        expect(traffic.acknowledged.size).toBeGreaterThan(acknowledged);
        // Every process that says that it is ready has to serve.
        for (const host of [...ZONES, 'gateway' as const])
          if ((await readyPage(host)).status === 'ready') await rowsOf(at(host).query, count);
      }, SETTLED);
      if (says) expect((await byShards())[0]).not.toBe(zones[0]);
      await hosts.heal();
      await traffic.stop();
      console.log(
        `${name}: ${traffic}; the longest stall took ${Math.round(traffic.takeStall())} ms`,
      );
      expect(traffic.stale).toEqual([]);
      for (const door of doors)
        expect(await vi.waitFor(() => traffic.faultsAt(door), SETTLED)).toEqual([]);
      for (const zone of ZONES) {
        const said = async () => JSON.stringify(await readyPage(zone));
        await expect.poll(said, SETTLED).not.toMatch(/link-broken|unfit/);
      }
    },
  );
});
