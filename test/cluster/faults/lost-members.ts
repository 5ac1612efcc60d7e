/**
 * Members fail while clients write and read. Clients that connect to members directly see errors,
 * but never a wrong result. Clients of a gateway see no errors, even without retries.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { QueryCommand } from '@aws-sdk/client-timestream-query';
import { CreateDatabaseCommand, CreateTableCommand } from '@aws-sdk/client-timestream-write';
import { beforeAll, describe, expect, it } from 'vitest';
import { signedHeaders } from '../../support/clients/sign.ts';
import { CLUSTER_ZONES } from '../../support/servers/cluster.ts';
import type { Zone } from '../../support/servers/nats-servers.ts';
import type { Tessera } from '../../support/servers/tessera.ts';
import { cluster } from '../shared-cluster.ts';
import { Traffic } from '../traffic.ts';

const DatabaseName = 'members';
const STEADY_MS = 1000;
/** Longer than a gateway and the other members wait for an unresponsive member. */
const AWAY_MS = 2000;

/**
 * Each fault happens in one zone after the other. The gateway is in zone a, so it sends requests to
 * the member of that zone.
 */
const FAULTS: readonly (readonly [string, readonly Zone[], (zone: Zone) => Promise<void>])[] = [
  [
    'dies and comes back',
    ['a', 'b'],
    async (zone) => {
      await cluster.member(zone).kill();
      await sleep(STEADY_MS);
      await cluster.start(zone);
    },
  ],
  [
    'is stopped in order and comes back',
    ['a', 'c'],
    async (zone) => {
      await cluster.member(zone).stop();
      await cluster.start(zone);
    },
  ],
  [
    'stands still for a while',
    ['a', 'b', 'c'],
    async (zone) => {
      process.kill(cluster.member(zone).pid, 'SIGSTOP');
      await sleep(AWAY_MS);
      process.kill(cluster.member(zone).pid, 'SIGCONT');
    },
  ],
];

describe('a member', () => {
  let gateway: Tessera;
  beforeAll(async () => {
    gateway = await cluster.startGateway();
    await gateway.write.send(new CreateDatabaseCommand({ DatabaseName }));
  });

  async function startTraffic(table: string, members: () => readonly Tessera[]): Promise<Traffic> {
    await gateway.write.send(new CreateTableCommand({ DatabaseName, TableName: table }));
    const clients = { writers: 3, timeoutMs: 10_000 };
    return new Traffic({ members, database: DatabaseName, table, ...clients });
  }

  it.each(FAULTS)('%s', async (name, zones, befall) => {
    const down = new Set<Zone>();
    const there = () => CLUSTER_ZONES.filter((zone) => !down.has(zone));
    const table = name.replaceAll(' ', '_');
    const direct = await startTraffic(table, () => there().map((zone) => cluster.member(zone)));
    const forwarded = await startTraffic(`${table}_behind_gateway`, () => [gateway]);
    const stalls: number[] = [];
    for (const zone of zones) {
      await sleep(STEADY_MS);
      direct.takeStall();
      down.add(zone);
      await befall(zone);
      down.delete(zone);
      stalls.push(Math.round(direct.takeStall()));
    }
    await sleep(STEADY_MS);
    await Promise.all([direct.stop(), forwarded.stop()]);
    console.log(`a member ${name}: ${direct}; writes stood still for ${stalls.join(', ')} ms`);
    expect(forwarded.failures).toEqual([]);
    for (const traffic of [direct, forwarded]) {
      expect(traffic.acknowledged.size).toBeGreaterThan(100);
      expect(traffic.stale).toEqual([]);
      for (const zone of CLUSTER_ZONES) {
        expect(await traffic.faultsAt(cluster.member(zone))).toEqual([]);
      }
    }
  });

  it('that holds the next page is paused, and a gateway waits for it', async () => {
    const QueryString = 'SELECT x FROM UNNEST(sequence(1, 4)) AS t (x)';
    const page = async (NextToken?: string) => {
      const input = { QueryString, MaxRows: 1, ...(NextToken && { NextToken }) };
      const { Rows, NextToken: next } = await gateway.query.send(new QueryCommand(input));
      return { value: Rows?.[0]?.Data?.[0]?.ScalarValue, next };
    };
    const first = await page();
    const { pid } = cluster.member('a');
    process.kill(pid, 'SIGSTOP');
    const second = page(first.next);
    await sleep(AWAY_MS);
    process.kill(pid, 'SIGCONT');
    expect([first.value, (await second).value]).toEqual(['1', '2']);
  });

  it('is hidden from discovery by the gateway, which drains its requests on shutdown', async () => {
    const body = Buffer.from('{}');
    const headers = signedHeaders(gateway, 'Timestream_20181101.DescribeEndpoints', body);
    const discovered = await fetch(gateway.url, { method: 'POST', headers, body });
    const Address = new URL(gateway.url).host;
    expect(await discovered.json()).toMatchObject({ Endpoints: [{ Address }] });
    const numbers = 'UNNEST(sequence(1, 10000))';
    const QueryString = `SELECT count(*) FROM ${numbers} AS a (x) CROSS JOIN ${numbers} AS b (y)`;
    const answer = gateway.query.send(new QueryCommand({ QueryString }));
    const inFlight = async () => await (await fetch(`${gateway.url}/metrics`)).text();
    await expect.poll(inFlight).toContain('tessera_http_requests_in_flight 1');
    const code = gateway.stop();
    expect((await answer).Rows?.[0]?.Data?.[0]?.ScalarValue).toBe('100000000');
    expect(await code).toBe(0);
  });
});
