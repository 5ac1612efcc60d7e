/**
 * NATS servers and whole zones fail while clients write and read. Acknowledged rows are stored
 * exactly once, and no query misses a row that was acknowledged before it started.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import {
  CreateDatabaseCommand,
  CreateTableCommand,
  WriteRecordsCommand,
} from '@aws-sdk/client-timestream-write';
import { beforeAll, describe, expect, it } from 'vitest';
import { METADATA_LOG } from '../../src/server/storage/data-directory.ts';
import { guardedStreamServers } from '../../src/substrate/metadata/api.ts';
import { someOf } from '../harness/scale.ts';
import { CLUSTER_ZONES } from '../support/servers/cluster.ts';
import type { Zone } from '../support/servers/nats-servers.ts';
import type { Tessera } from '../support/servers/tessera.ts';
import { cluster, shareCluster } from './shared-cluster.ts';
import { Traffic } from './traffic.ts';

shareCluster([]);

const DatabaseName = 'zones';
const STEADY_MS = 1000;
/** The other members have taken over by then. */
const AWAY_MS = 2500;
/** The value of a rejected write, which may still be stored later. */
const REFUSED = 0;

async function startTraffic(TableName: string, members: () => readonly Tessera[]) {
  await cluster.member('a').write.send(new CreateTableCommand({ DatabaseName, TableName }));
  return new Traffic({ members, database: DatabaseName, table: TableName, writers: 3 });
}

/** Clients normally retry after a rejection or a lost response, but this one does not. */
async function isRefused(zone: Zone, TableName: string): Promise<boolean> {
  const record = {
    Dimensions: [{ Name: 'writer', Value: 'nobody' }],
    MeasureName: 'm0',
    MeasureValueType: 'BIGINT' as const,
    MeasureValue: String(REFUSED),
    Time: String(Date.now()),
  };
  const command = new WriteRecordsCommand({ DatabaseName, TableName, Records: [record] });
  const abortSignal = AbortSignal.timeout(4000);
  const written = cluster.member(zone).write.send(command, { abortSignal });
  return await written.then(
    () => false,
    () => true,
  );
}

describe('acknowledged rows are stored exactly once when', () => {
  beforeAll(async () => {
    await cluster.member('a').write.send(new CreateDatabaseCommand({ DatabaseName }));
  });

  it.each(
    someOf(
      [
        ['a whole zone dies and comes back', true],
        ['a NATS server dies and comes back', false],
      ],
      1,
    ),
  )('%s', async (name, withMember) => {
    const down = new Set<Zone>();
    const there = () => CLUSTER_ZONES.filter((zone) => !down.has(zone));
    const members = () => there().map((zone) => cluster.member(zone));
    const traffic = await startTraffic(name.replaceAll(' ', '_'), members);
    // Members own rows outside the zone of the metadata leader, so losing one zone has different
    // effects than losing the other.
    const connection = await cluster.nats.connect();
    const servers = await guardedStreamServers(connection, `cell-${METADATA_LOG}`);
    const leading = servers.leader as Zone;
    const owning = CLUSTER_ZONES.find((zone) => zone !== leading)!;
    const stalls: number[] = [];
    for (const zone of [owning, leading]) {
      await sleep(STEADY_MS);
      traffic.takeStall();
      if (withMember) down.add(zone);
      await Promise.all([withMember && cluster.member(zone).kill(), cluster.nats.kill(zone)]);
      await sleep(AWAY_MS);
      await cluster.nats.start(zone);
      // A server that has not caught up yet must not be one of the two that are left after the next
      // fault.
      await Promise.all([withMember && cluster.start(zone), cluster.nats.healthy()]);
      down.delete(zone);
      stalls.push(Math.round(traffic.takeStall()));
    }
    await sleep(STEADY_MS);
    await traffic.stop();
    console.log(`${name}: ${traffic}; writes stood still for ${stalls.join(', ')} ms`);
    expect(traffic.stale).toEqual([]);
    for (const zone of CLUSTER_ZONES) {
      expect(await traffic.faultsAt(cluster.member(zone))).toEqual([]);
    }
  });

  it('two zones fail: writes are rejected until one of them is back', async () => {
    const table = 'two_zones';
    const traffic = await startTraffic(table, () => [cluster.member('a')]);
    await sleep(STEADY_MS);
    for (const zone of ['b', 'c'] as const) {
      await Promise.all([cluster.member(zone).kill(), cluster.nats.kill(zone)]);
    }
    await sleep(STEADY_MS);
    const before = traffic.acknowledged.size;
    traffic.sent.add(REFUSED);
    expect(await isRefused('a', table)).toBe(true);
    const unnamed = new CreateDatabaseCommand({ DatabaseName: 'without_majority' });
    await Promise.all([
      expect(cluster.member('a').write.send(unnamed)).rejects.toMatchObject({
        name: 'ServiceUnavailableException',
        message: expect.stringMatching(/^NATS did not .* within 30 seconds\. Retry the request\.$/),
      }),
      expect(cluster.start('b')).rejects.toThrow(
        /NATS did not describe the stream tessera-cell-metadata within 30 .* restart these .* is not/,
      ),
    ]);
    expect(traffic.acknowledged.size).toBe(before);
    await cluster.nats.start('b');
    await expect.poll(() => traffic.acknowledged.size, { timeout: 60_000 }).toBeGreaterThan(before);
    await traffic.stop();
    await cluster.nats.start('c');
    await Promise.all([cluster.start('b'), cluster.start('c')]);
    for (const zone of CLUSTER_ZONES) {
      expect(await traffic.faultsAt(cluster.member(zone))).toEqual([]);
    }
  });
});
