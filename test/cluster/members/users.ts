/**
 * Users in a cluster. A change made on one member applies to the next request on all of them,
 * including a member that was unreachable at the time.
 */
import { once } from 'node:events';
import { type IncomingMessage, request } from 'node:http';
import { text } from 'node:stream/consumers';
import { setTimeout as sleep } from 'node:timers/promises';
import * as iam from '@aws-sdk/client-iam';
import { QueryCommand, TimestreamQueryClient } from '@aws-sdk/client-timestream-query';
import {
  CreateDatabaseCommand,
  CreateTableCommand,
  TagResourceCommand,
  TimestreamWriteClient,
  WriteRecordsCommand,
} from '@aws-sdk/client-timestream-write';
import { beforeAll, describe, expect, test } from 'vitest';
import { attributesOf, exportOf, gauge, postOtlp } from '../../support/clients/otlp.ts';
import { signedHeaders } from '../../support/clients/sign.ts';
import { CLUSTER_ZONES } from '../../support/servers/cluster.ts';
import { runCommand, type Tessera } from '../../support/servers/tessera.ts';
import { rowsOf } from '../../support/sql/rows.ts';
import { cluster, network } from '../shared-cluster.ts';

interface Keys {
  readonly accessKeyId: string;
  readonly secretAccessKey: string;
}

const names = { DatabaseName: 'plant', TableName: 'motors' };
const ResourceARN = 'arn:aws:timestream:us-east-1:000000000000:database/plant/table/motors';
const REFUSED = 'AccessDeniedException';
const UNKNOWN = 'UnrecognizedClientException';
/** One delay is shorter than the failure timeout for an unresponsive member, and one is longer. */
const LATE_MS = 300;
const AWAY_MS = 1500;

let ann: Keys;
const members = (): readonly Tessera[] => CLUSTER_ZONES.map((zone) => cluster.member(zone));

/** `tessera user` on the machine of a member. Returns what it prints. */
async function userCommand({ dataDir }: Tessera, ...args: readonly string[]): Promise<string> {
  const { code, stdout, stderr } = await runCommand(['user', ...args, '--data', dataDir]);
  expect(code, stderr).toBe(0);
  return stdout;
}

async function createUser(member: Tessera, name: string): Promise<Keys> {
  return JSON.parse(await userCommand(member, 'create', name, '--json')) as Keys;
}

async function asOwner<T>(member: Tessera, act: (client: iam.IAMClient) => Promise<T>): Promise<T> {
  const { url: endpoint, ...credentials } = member;
  const client = new iam.IAMClient({ endpoint, region: 'us-east-1', credentials, maxAttempts: 1 });
  return await act(client).finally(() => client.destroy());
}

/** Replaces the user's policy. */
async function allow(
  member: Tessera,
  Action: string,
  { UserName = 'ann', Condition = {} }: { UserName?: string; Condition?: object } = {},
): Promise<void> {
  const Statement = { Effect: 'Allow', Action, Resource: '*', Condition };
  const PolicyDocument = JSON.stringify({ Version: '2012-10-17', Statement });
  const policy = { UserName, PolicyName: 'test', PolicyDocument };
  await asOwner(member, (client) => client.send(new iam.PutUserPolicyCommand(policy)));
}

/** The outcomes of a write to a table and a query of it: 'done', or the name of the error. */
async function attempts(
  { url: endpoint }: Tessera,
  credentials: Keys,
  TableName = names.TableName,
): Promise<readonly string[]> {
  const settings = { endpoint, region: 'us-east-1', credentials, maxAttempts: 1 };
  const write = new TimestreamWriteClient(settings);
  const query = new TimestreamQueryClient(settings);
  const Records = [
    {
      Dimensions: [{ Name: 'host', Value: 'a' }],
      MeasureName: 'load',
      MeasureValue: '1.5',
      Time: String(Date.now()),
    },
  ];
  const QueryString = `SELECT count(*) FROM plant.${TableName}`;
  const outcomes = await Promise.all([
    outcome(write.send(new WriteRecordsCommand({ ...names, TableName, Records }))),
    outcome(query.send(new QueryCommand({ QueryString }))),
  ]);
  write.destroy();
  query.destroy();
  return outcomes;
}

async function outcome(call: Promise<unknown>): Promise<string> {
  return await call.then(
    () => 'done',
    (error: Error) => error.name,
  );
}

async function everywhere(keys: Keys): Promise<readonly (readonly string[])[]> {
  return await Promise.all(members().map((member) => attempts(member, keys)));
}

function thrice(...outcomes: readonly string[]): readonly (readonly string[])[] {
  return members().map(() => outcomes);
}

describe('users', () => {
  beforeAll(async () => {
    const { write } = cluster.member('a');
    await write.send(new CreateDatabaseCommand({ DatabaseName: 'plant' }));
    await write.send(new CreateTableCommand(names));
    ann = await createUser(cluster.member('a'), 'ann');
  });

  test('a key, a policy and a tag apply to the next request on every member', async () => {
    expect(await everywhere(ann)).toEqual(thrice(REFUSED, REFUSED));
    const Condition = { StringEquals: { 'aws:ResourceTag/team': 'red' } };
    for (const member of members()) {
      await allow(member, 'timestream:*');
      expect(await everywhere(ann)).toEqual(thrice('done', 'done'));
      await allow(member, 'timestream:WriteRecords');
      expect(await everywhere(ann)).toEqual(thrice('done', REFUSED));
      await allow(member, 'timestream:*', { Condition });
      for (const [Value, expected] of [['red', 'done'] as const, ['blue', REFUSED] as const]) {
        const Tags = [{ Key: 'team', Value }];
        await member.write.send(new TagResourceCommand({ ResourceARN, Tags }));
        expect(await everywhere(ann)).toEqual(thrice(expected, expected));
      }
    }
  });

  test('a change completes only once a lagging member has applied it', async () => {
    const [a, b] = members() as [Tessera, Tessera];
    await allow(a, 'timestream:*');
    expect(await attempts(b, ann)).toEqual(['done', 'done']);
    network.cut((_, to) => to === 'member-b');
    const healed = sleep(LATE_MS).then(() => network.heal({ givenUp: false }));
    await allow(a, 'timestream:ListDatabases');
    expect(await attempts(b, ann)).toEqual([REFUSED, REFUSED]);
    await healed;
  });

  test('tags authorize a new table on a member that has not seen it yet', async () => {
    const [a, b] = members() as [Tessera, Tessera];
    await allow(a, 'timestream:*', {
      Condition: { StringEquals: { 'aws:ResourceTag/team': 'new' } },
    });
    const TableName = 'pumps';
    network.cut((_, to) => to === 'member-b');
    const healed = sleep(LATE_MS).then(() => network.heal({ givenUp: false }));
    const Tags = [{ Key: 'team', Value: 'new' }];
    await a.write.send(new CreateTableCommand({ ...names, TableName, Tags }));
    expect(await attempts(b, ann, TableName)).toEqual(['done', 'done']);
    await healed;
  });

  test('a partitioned member catches up on changes before it authorizes requests', async () => {
    const [a, b] = members() as [Tessera, Tessera];
    await allow(a, 'timestream:*');
    expect(await attempts(b, ann)).toEqual(['done', 'done']);
    network.cut((...ends) => ends.includes('member-b'));
    await sleep(AWAY_MS);
    await allow(a, 'timestream:ListDatabases');
    network.heal({ givenUp: true });
    expect(await attempts(b, ann)).toEqual([REFUSED, REFUSED]);
  });

  test('a result page that is no longer authorized is denied, and logged once', async () => {
    const [a, b] = members() as [Tessera, Tessera];
    const bob = await createUser(a, 'bob');
    await allow(a, 'timestream:*', { UserName: 'bob' });
    const page = async (member: Tessera, NextToken?: string) => {
      const settings = { endpoint: member.url, region: 'us-east-1', credentials: bob };
      const client = new TimestreamQueryClient(settings);
      const QueryString = 'SELECT time FROM plant.motors';
      const command = new QueryCommand({
        QueryString,
        MaxRows: 1,
        ...(NextToken && { NextToken }),
      });
      return await client.send(command).finally(() => client.destroy());
    };
    const { NextToken } = await page(a);
    await allow(a, 'timestream:WriteRecords', { UserName: 'bob' });
    expect(await outcome(page(b, NextToken))).toBe(REFUSED);
    const isOfBob = (line: string) => line.includes('"refusal"') && line.includes(bob.accessKeyId);
    const lines = () => [a, b].map(({ log }) => log().split('\n').filter(isOfBob).length);
    await expect.poll(lines).toEqual([0, 1]);
  });

  test('a deleted user is rejected immediately, even by a restarted member', async () => {
    const [a, , c] = members() as [Tessera, Tessera, Tessera];
    await allow(a, 'timestream:*');
    expect(await attempts(c, ann)).toEqual(['done', 'done']);
    await c.stop();
    await userCommand(a, 'delete', 'ann');
    await cluster.start('c');
    expect(await everywhere(ann)).toEqual(thrice(UNKNOWN, UNKNOWN));
  });

  test('a gateway forwards OTLP requests and their responses', async () => {
    const gateway = await cluster.startGateway();
    const points = Array.from({ length: 30 }, (_, at) => ({
      timeUnixNano: `${Date.now()}000000`,
      asInt: '9007199254740993',
      attributes: attributesOf({ host: `h${at}` }),
    }));
    expect((await postOtlp(gateway, exportOf(gauge('bytes', ...points)))).body).toEqual({});
    const sql = 'SELECT count(*), min(measure_value::bigint) FROM otel.metrics';
    expect(await rowsOf(gateway.query, sql)).toEqual([['60', '9007199254740993']]);
    const unknown = await postOtlp(gateway, {}, { authorization: '' });
    expect(unknown).toMatchObject({ status: 401, body: { code: 16 } });
    await gateway.stop();
  });

  test('a member behind a gateway knows which client sent an invalid signature', async () => {
    const { url, accessKeyId } = await cluster.startGateway();
    const forger = { url, accessKeyId, secretAccessKey: 'a wrong one' };
    const body = Buffer.from('{}');
    const headers = signedHeaders(forger, 'Timestream_20181101.ListDatabases', body);
    // Addresses like this one belong to this machine, too.
    const sent = request(url, { method: 'POST', headers, localAddress: '127.0.0.2' }).end(body);
    const [answer] = (await once(sent, 'response')) as [IncomingMessage];
    expect(await text(answer)).toContain('InvalidSignatureException');
    const logs = () =>
      members()
        .map(({ log }) => log())
        .join('');
    await expect
      .poll(logs)
      .toMatch(/"trail":"refusal","operation":"ListDatabases".*"127\.0\.0\.2"/);
  });
});
