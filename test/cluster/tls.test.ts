/**
 * A cluster migrating to TLS: one member still uses plain HTTP, while the other two and the gateway
 * have certificates. All of them keep forwarding requests to each other.
 */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { QueryCommand } from '@aws-sdk/client-timestream-query';
import {
  CreateDatabaseCommand,
  CreateTableCommand,
  WriteRecordsCommand,
} from '@aws-sdk/client-timestream-write';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { newAuthority } from '../support/servers/certificates.ts';
import { CLUSTER_ZONES, type Cluster, startCluster } from '../support/servers/cluster.ts';
import type { Tessera } from '../support/servers/tessera.ts';

const DatabaseName = 'iot';

let directory: string;
let cluster: Cluster;
let gateway: Tessera;
let stranger: Tessera;
beforeAll(async () => {
  directory = mkdtempSync(join(tmpdir(), 'tessera-cluster-tls-'));
  const file = (name: string, text: string): string => {
    writeFileSync(join(directory, name), text);
    return join(directory, name);
  };
  const authority = await newAuthority();
  // Clients address the members by IP address, and members address each other by host name.
  const { cert, key } = await authority.issue(['127.0.0.1', 'members.example.com']);
  const secure = ['--tls-cert', file('cert', cert), '--tls-key', file('key', key)];
  const trust = ['--tls-ca', file('ca', authority.cert), '--tls-name', 'members.example.com'];
  cluster = await startCluster(trust, {
    argsOf: (zone) => (zone === 'a' ? [] : secure),
    authority: authority.cert,
  });
  gateway = await cluster.startGateway([...secure, ...trust]);
  stranger = await cluster.startGateway(['--zone', 'b']);
});
afterAll(async () => {
  await cluster?.dispose();
  rmSync(directory, { recursive: true, force: true });
});

async function write({ write }: Tessera, TableName: string, value: number): Promise<void> {
  const record = {
    MeasureName: 'n',
    MeasureValueType: 'BIGINT',
    MeasureValue: `${value}`,
  } as const;
  const Dimensions = [{ Name: 'host', Value: `h${value}` }];
  const Records = [{ ...record, Dimensions, Time: `${Date.now()}` }];
  await write.send(new WriteRecordsCommand({ DatabaseName, TableName, Records }));
}

/** Returns the rows of a table, requesting each page from the next member in turn. */
async function pages(members: readonly Tessera[], table: string): Promise<readonly string[]> {
  const QueryString = `SELECT measure_value::bigint FROM iot.${table} ORDER BY 1`;
  const values: string[] = [];
  let NextToken: string | undefined;
  for (let at = 0; at === 0 || NextToken !== undefined; at++) {
    const input = { QueryString, MaxRows: 1, ...(NextToken && { NextToken }) };
    const page = await members[at % members.length]!.query.send(new QueryCommand(input));
    for (const { Data } of page.Rows ?? []) values.push(Data?.[0]?.ScalarValue ?? '');
    NextToken = page.NextToken;
  }
  return values;
}

it('members with and without TLS forward writes and page requests to each other', async () => {
  const members = CLUSTER_ZONES.map((zone) => cluster.member(zone));
  const schemes = [...members, gateway].map(({ url }) => new URL(url).protocol);
  expect(schemes).toEqual(['http:', 'https:', 'https:', 'https:']);
  await gateway.write.send(new CreateDatabaseCommand({ DatabaseName }));
  for (const TableName of ['cpu', 'jobs', 'heat']) {
    await gateway.write.send(new CreateTableCommand({ DatabaseName, TableName }));
    for (const [at, door] of [...members, gateway].entries()) await write(door, TableName, at);
    const turns = members.map((_, at) => [...members.slice(at), ...members.slice(0, at)]);
    const found = await Promise.all(turns.map((turn) => pages(turn, TableName)));
    expect(found).toEqual(Array(3).fill(['0', '1', '2', '3']));
  }
});

it('a gateway reports an untrusted certificate, and uses the other members', async () => {
  await stranger.query.send(new QueryCommand({ QueryString: 'SELECT 1' }));
  expect(stranger.log()).toMatch(/"reason":"unable to verify .*the certificate of a member is/);
});
