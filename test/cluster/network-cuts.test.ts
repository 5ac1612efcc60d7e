/**
 * Network partitions while clients write and read on all members. Partitioned members reject
 * requests, and never return a wrong result. The cluster recovers by itself when the partition
 * heals.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { QueryCommand } from '@aws-sdk/client-timestream-query';
import {
  CreateDatabaseCommand,
  CreateTableCommand,
  WriteRecordsCommand,
} from '@aws-sdk/client-timestream-write';
import { afterEach, beforeAll, describe, expect, it, vi } from 'vitest';
import { point } from '../support/servers/clocked-server.ts';
import { CLUSTER_ZONES } from '../support/servers/cluster.ts';
import type { Zone } from '../support/servers/nats-servers.ts';
import type { Tessera } from '../support/servers/tessera.ts';
import { CUTS } from './cuts.ts';
import { cluster, network, shareCluster } from './shared-cluster.ts';
import { rowsOf, Traffic } from './traffic.ts';

shareCluster([], { network });

const DatabaseName = 'cuts';
const STEADY_MS = 1000;
/** Longer than an owner trusts its ownership, and than others wait until they take over. */
const CUT_MS = 2000;
/**
 * When a partitioned NATS server returns, the others hold new leader elections. That takes up to
 * nine seconds, and longer on a busy machine.
 */
const SETTLED = { timeout: 60_000, interval: 250 };

/**
 * Shards that a member started to take over while it was partitioned and all others seemed lost,
 * and that it acquired after healing, from owners that had never failed.
 */
function takenFrom(member: Tessera, healedAt: number): readonly string[] {
  return member
    .log()
    .split('\n')
    .filter((line) => line.includes('"shard taken over"'))
    .filter((line) => {
      const { time, ms } = JSON.parse(line) as { readonly time: number; readonly ms: number };
      return time > healedAt && time - ms < healedAt;
    });
}

describe('acknowledged rows are stored exactly once, and never missed, when', () => {
  beforeAll(async () => {
    await cluster.member('a').write.send(new CreateDatabaseCommand({ DatabaseName }));
  });
  afterEach(() => network.heal({ givenUp: true }));

  it.each(CUTS)('%s', async (name, { isCut, lonely, givenUp }) => {
    const TableName = name.replaceAll(/\W/g, '_');
    await cluster.member('a').write.send(new CreateTableCommand({ DatabaseName, TableName }));
    const table = `${DatabaseName}.${TableName}`;
    const count = (zone: Zone) =>
      rowsOf(cluster.member(zone).query, `SELECT count(*) FROM ${table}`);
    const members = () => CLUSTER_ZONES.map((zone) => cluster.member(zone));
    const traffic = new Traffic({ members, database: DatabaseName, table: TableName, writers: 6 });
    await sleep(STEADY_MS);
    network.cut(isCut);
    await sleep(CUT_MS);
    if (lonely !== undefined) {
      await expect(count(lonely)).rejects.toMatchObject({ name: 'ServiceUnavailableException' });
    }
    const before = traffic.acknowledged.size;
    await expect.poll(() => traffic.acknowledged.size, SETTLED).toBeGreaterThan(before);
    network.heal({ givenUp });
    const healedMs = performance.now();
    const healedAt = Date.now();
    const heals = CLUSTER_ZONES.map(async (zone) => {
      await vi.waitFor(() => count(zone), SETTLED);
      return Math.round(performance.now() - healedMs);
    });
    const tookMs = await Promise.all(heals);
    await traffic.stop();
    console.log(`${name}: ${traffic}; members answer ${tookMs.join(', ')} ms after it has healed`);
    expect(traffic.stale).toEqual([]);
    if (lonely !== undefined) expect(takenFrom(cluster.member(lonely), healedAt)).toEqual([]);
    for (const zone of CLUSTER_ZONES) {
      expect(await vi.waitFor(() => traffic.faultsAt(cluster.member(zone)), SETTLED)).toEqual([]);
    }
  });

  it('a DELETE runs, which deletes all of its rows or none', async () => {
    const { write, query } = cluster.member('a');
    const TableName = 'deleted';
    await write.send(new CreateTableCommand({ DatabaseName, TableName }));
    const nowMs = Date.now();
    const rows = Array.from({ length: 100 }, (_, at) => point(`h${at}`, nowMs - at, at));
    await write.send(new WriteRecordsCommand({ DatabaseName, TableName, Records: rows }));
    const command = {
      QueryString: `DELETE FROM ${DatabaseName}.${TableName} WHERE measure_value::bigint < 40`,
      ClientToken: 'd'.repeat(40),
    };
    const deleting = query.send(new QueryCommand(command)).catch((error: Error) => error);
    network.cut((from, to) => from !== '' && from.at(-1) !== to.at(-1));
    await sleep(CUT_MS);
    network.heal({ givenUp: true });
    const answer = await deleting;
    const count = async (zone: Zone) => {
      const sql = `SELECT count(*) FROM ${DatabaseName}.${TableName}`;
      const found = await vi.waitFor(() => rowsOf(cluster.member(zone).query, sql), SETTLED);
      return found[0]?.Data?.[0]?.ScalarValue;
    };
    const left = await count('a');
    expect(answer instanceof Error ? ['60', '100'] : ['60']).toContain(left);
    for (const zone of CLUSTER_ZONES) expect(await count(zone)).toBe(left);
    // The client retries a failed call, and the rows are deleted once.
    const again = await vi.waitFor(() => query.send(new QueryCommand(command)), SETTLED);
    expect(again.Rows?.[0]?.Data?.[0]?.ScalarValue).toBe('40');
    for (const zone of CLUSTER_ZONES) expect(await count(zone)).toBe('60');
  });
});
