/**
 * Request routing in a cluster. Any member accepts any request, and the others continue without it.
 */

import { CancelQueryCommand, QueryCommand } from '@aws-sdk/client-timestream-query';
import {
  CreateDatabaseCommand,
  CreateTableCommand,
  WriteRecordsCommand,
} from '@aws-sdk/client-timestream-write';
import { describe, expect, it, vi } from 'vitest';
import { shardLogName } from '../../../src/server/storage/data-directory.ts';
import { JetStreamLogs } from '../../../src/substrate/wal/api.ts';
import { signedHeaders } from '../../support/clients/sign.ts';
import { trinoCall, trinoHeaders } from '../../support/clients/trino-call.ts';
import { CLUSTER_ZONES } from '../../support/servers/cluster.ts';
import { metric } from '../../support/servers/metric.ts';
import type { Tessera } from '../../support/servers/tessera.ts';
import { rowsOf } from '../../support/sql/rows.ts';
import { cluster } from '../shared-cluster.ts';

const DatabaseName = 'iot';
/** The number of shards that startCluster() sets. */
const SHARDS = 3;

const RECORD = {
  Dimensions: [{ Name: 'host', Value: 'h1' }],
  MeasureName: 'n',
  Time: String(Date.now()),
};

/** Each value has its own timestamp, starting from this one. */
const START_MS = Date.now();

async function makeTable(member: Tessera, TableName: string): Promise<void> {
  await member.write.send(new CreateTableCommand({ DatabaseName, TableName }));
}

/** Retries rejected requests, as the AWS SDKs do, because shards may still be changing owners. */
async function write(member: Tessera, TableName: string, values: readonly number[]) {
  const Records = values.map((value) => ({
    Dimensions: [{ Name: 'host', Value: `h${value % 7}` }],
    MeasureName: 'n',
    MeasureValueType: 'BIGINT' as const,
    MeasureValue: String(value),
    Time: String(START_MS - value),
  }));
  const command = new WriteRecordsCommand({ DatabaseName, TableName, Records });
  // One attempt alone may wait for READ_BARRIER_MS_MAX while NATS elects a leader.
  await vi.waitFor(() => member.write.send(command), { timeout: 60_000, interval: 100 });
}

async function decodedByThreads(members: readonly Tessera[]): Promise<number> {
  const name = 'tessera_write_requests_decoded_total{by="thread"}';
  const counts = await Promise.all(members.map(({ url }) => metric(url, name)));
  return counts.reduce((all, count) => all + count, 0);
}

async function sum(member: Tessera, table: string): Promise<string | undefined> {
  const QueryString = `SELECT count(*), sum(measure_value::bigint) FROM iot.${table}`;
  const { Rows } = await member.query.send(new QueryCommand({ QueryString }));
  return Rows?.[0]?.Data?.map(({ ScalarValue }) => ScalarValue).join(' ');
}

describe('members of a cluster', () => {
  it('forward writes to each other, and all see them immediately', async () => {
    const [a, b, c] = CLUSTER_ZONES.map((zone) => cluster.member(zone));
    if (!a || !b || !c) throw new Error('three members');
    await a.write.send(new CreateDatabaseCommand({ DatabaseName }));
    for (const table of ['cpu', 'jobs', 'heat', 'rain']) {
      await makeTable(a, table);
      await write(a, table, [1, 2, 3]);
      expect(await sum(b, table)).toBe('3 6');
      await write(b, table, [4, 5]);
      await write(c, table, [6]);
      expect(await Promise.all([a, b, c].map((member) => sum(member, table)))).toEqual(
        Array(3).fill('6 21'),
      );
    }
  });

  it('forward many large writes, which are decoded on threads', async () => {
    const members = CLUSTER_ZONES.map((zone) => cluster.member(zone));
    const [a] = members;
    if (!a) throw new Error('a member');
    await makeTable(a, 'bulk');
    const before = await decodedByThreads(members);
    for (let round = 0; round < 5; round++) {
      await Promise.all(
        Array.from({ length: 12 }, (_, at) => {
          const first = (round * 12 + at) * 100;
          const values = Array.from({ length: 100 }, (_, i) => first + i);
          return write(members[at % 3] ?? a, 'bulk', values);
        }),
      );
    }
    expect(await sum(a, 'bulk')).toBe(`6000 ${(5999 * 6000) / 2}`);
    expect(await decodedByThreads(members)).toBeGreaterThan(before);
  });

  it('serve the pages of a query from any member', async () => {
    const [a, b, c] = CLUSTER_ZONES.map((zone) => cluster.member(zone));
    if (!a || !b || !c) throw new Error('three members');
    const QueryString = 'SELECT measure_value::bigint FROM iot.cpu ORDER BY 1';
    const first = await a.query.send(new QueryCommand({ QueryString, MaxRows: 2 }));
    const { NextToken } = first;
    const second = await b.query.send(new QueryCommand({ QueryString, MaxRows: 2, NextToken }));
    const rows = [...(first.Rows ?? []), ...(second.Rows ?? [])];
    expect(rows.map(({ Data }) => Data?.[0]?.ScalarValue)).toEqual(['1', '2', '3', '4']);
    const seen = await rowsOf(b.query, 'SHOW QUERIES');
    expect(seen.map(([id, , , , , , sql]) => [id, sql])).toContainEqual([
      first.QueryId,
      QueryString,
    ]);
    const cancel = new CancelQueryCommand({ QueryId: first.QueryId });
    expect((await c.query.send(cancel)).CancellationMessage).toContain('has been cancelled');
  });

  it('serve pages to Trino clients from any member', async () => {
    const [a, b, c] = CLUSTER_ZONES.map((zone) => cluster.member(zone));
    if (!a || !b || !c) throw new Error('three members');
    const headers = trinoHeaders(a);
    const begun = async (body: string): Promise<string> => {
      const answer = await fetch(`${a.url}/v1/statement`, { method: 'POST', headers, body });
      return new URL(((await answer.json()) as { nextUri: string }).nextUri).search;
    };
    const page = async (member: Tessera, search: string) =>
      await (await fetch(`${member.url}/v1/statement${search}`, { headers })).json();
    const search = await begun('SELECT count(*), sum(measure_value::bigint) FROM iot.cpu');
    expect(await page(b, search)).toMatchObject({ data: [[6, 21]] });
    const left = await begun(`SELECT sum(sin(x * y + z)) FROM UNNEST(sequence(1, 10000)) AS a(x)
      CROSS JOIN UNNEST(sequence(1, 10000)) AS b(y) CROSS JOIN UNNEST(sequence(1, 100)) AS c(z)`);
    expect(await page(a, left)).toMatchObject({ stats: { state: 'RUNNING' } });
    const url = `${c.url}/v1/statement${left}`;
    expect((await fetch(url, { method: 'DELETE', headers })).status).toBe(204);
    await vi.waitFor(async () =>
      expect(await page(a, left)).toMatchObject({ error: { errorName: 'USER_CANCELED' } }),
    );
  });

  it('pass on the warnings and the long statements of Trino clients', async () => {
    const [a, b] = CLUSTER_ZONES.map((zone) => cluster.member(zone));
    if (!a || !b) throw new Error('two members');
    const headers = trinoHeaders(a);
    await trinoCall(a, 'CREATE TABLE iot.sales (time timestamp, article varchar, price double)');
    const rows = Array(10_000).fill("(TIMESTAMP '2025-03-02 09:15:00', 'coffee', 2.5)");
    const body = `INSERT INTO iot.sales VALUES ${rows}`;
    const begun = await fetch(`${a.url}/v1/statement`, { method: 'POST', headers, body });
    let page = (await begun.json()) as { nextUri?: string };
    while (page.nextUri !== undefined) {
      const url = `${b.url}/v1/statement${new URL(page.nextUri).search}`;
      page = (await (await fetch(url, { headers })).json()) as typeof page;
    }
    const message = expect.stringContaining('9999 rows were left out');
    expect(page).toMatchObject({ updateCount: 1, warnings: [{ message }] });
    await trinoCall(a, 'DROP TABLE iot.sales');
  });

  it('list the rejections counted by every member', async () => {
    const [a, b, c] = CLUSTER_ZONES.map((zone) => cluster.member(zone));
    if (!a || !b || !c) throw new Error('three members');
    const TableName = 'strict';
    await makeTable(a, TableName);
    const names = { DatabaseName, TableName };
    for (const member of [a, b]) {
      const ancient = { ...RECORD, MeasureValue: '1', Time: '1' };
      const command = new WriteRecordsCommand({ ...names, Records: [ancient] });
      await expect(member.write.send(command)).rejects.toThrow('have been rejected');
    }
    const body = Buffer.from(JSON.stringify(names));
    const headers = signedHeaders(c, 'Timestream_20181101.ListRejections', body);
    const answer = await fetch(c.url, { method: 'POST', headers, body });
    const { Rows } = (await answer.json()) as { Rows: readonly { Records: number }[] };
    expect(Rows.map(({ Records }) => Records).sort()).toEqual([0, 1, 1]);
  });

  it('notify each other when a client disconnects', async () => {
    const [a, b] = CLUSTER_ZONES.map((zone) => cluster.member(zone));
    if (!a || !b) throw new Error('two members');
    const QueryString = `SELECT sum(sin(x * y + z)) FROM UNNEST(sequence(1, 10000)) AS a(x)
      CROSS JOIN UNNEST(sequence(1, 10000)) AS b(y) CROSS JOIN UNNEST(sequence(1, 100)) AS c(z)`;
    const abortSignal = () => AbortSignal.timeout(1000);
    const first = new QueryCommand({ QueryString, ClientToken: 'x'.repeat(32) });
    await expect(a.query.send(first, { abortSignal: abortSignal() })).rejects.toThrow();
    const { NextToken } = await a.query.send(first);
    expect(await metric(a.url, 'tessera_query_active')).toBe(1);
    // The request has no ClientToken, while SDKs always send one.
    const body = Buffer.from(JSON.stringify({ QueryString, NextToken }));
    const call = fetch(b.url, {
      method: 'POST',
      headers: signedHeaders(b, 'Timestream_20181101.Query', body),
      // The time limit is short. A client that had hung up before would be answered after a second,
      // with another token.
      body,
      signal: AbortSignal.timeout(500),
    });
    await expect(call).rejects.toThrow();
    await expect.poll(() => metric(a.url, 'tessera_query_active')).toBe(0);
  });

  it('report a query as its first call requested, whichever member serves the last page', async () => {
    const [a, b] = CLUSTER_ZONES.map((zone) => cluster.member(zone));
    if (!a || !b) throw new Error('two members');
    const QueryString = 'SELECT host FROM iot.cpu';
    const QueryInsights = { Mode: 'ENABLED_WITH_RATE_CONTROL' } as const;
    const first = await a.query.send(new QueryCommand({ QueryString, QueryInsights, MaxRows: 2 }));
    const { NextToken } = first;
    expect(first.QueryInsightsResponse).toBeUndefined();
    for (const input of [{}, { QueryInsights }]) {
      const last = await b.query.send(new QueryCommand({ QueryString, NextToken, ...input }));
      expect(last.QueryInsightsResponse).toMatchObject({
        QueryTemporalRange: {
          Max: { TableArn: expect.stringMatching(/^arn:aws:.*iot\/table\/cpu$/) },
        },
        QueryTableCount: 1,
        OutputRows: 6,
      });
    }
  });

  it('forward writes in any JSON formatting, with common attributes', async () => {
    const hosts = ['plain', 'a "quoted" one', 'zwölf'];
    await makeTable(cluster.member('a'), 'spelled');
    for (const [at, zone] of CLUSTER_ZONES.entries()) {
      const MeasureValue = at === 2 ? 'the "last" word' : 'a word';
      const Records = hosts.map((Value) => ({
        Dimensions: [{ Name: 'host', Value }],
        MeasureValue,
      }));
      const { MeasureName, Time } = RECORD;
      const CommonAttributes = {
        MeasureName,
        Time,
        MeasureValueType: 'VARCHAR',
        Version: at + 1,
      } as const;
      const input = { DatabaseName, TableName: 'spelled', CommonAttributes, Records } as const;
      await cluster.member(zone).write.send(new WriteRecordsCommand(input));
      await cluster.member(zone).write.send(new WriteRecordsCommand(input));
    }
    const sql = 'SELECT host, measure_value::varchar FROM iot.spelled ORDER BY host';
    for (const zone of CLUSTER_ZONES) {
      const found = await rowsOf(cluster.member(zone).query, sql);
      expect(found).toEqual(hosts.toSorted().map((host) => [host, 'the "last" word']));
    }
  });

  it('reclaim shards from a member that died during a takeover', async () => {
    const logs = new JetStreamLogs({ connection: await cluster.nats.connect(), space: 'cell' });
    for (let shard = 0; shard < SHARDS; shard++) {
      await (await logs.open(shardLogName(shard), { writer: 'gone' })).close();
    }
    for (const zone of CLUSTER_ZONES) expect(await sum(cluster.member(zone), 'cpu')).toBe('6 21');
  });

  it('relay API errors from other members unchanged', async () => {
    const wrong = { ...RECORD, MeasureValueType: 'DOUBLE' as const, MeasureValue: 'many' };
    for (const zone of CLUSTER_ZONES) {
      const command = new WriteRecordsCommand({ DatabaseName, TableName: 'cpu', Records: [wrong] });
      await expect(cluster.member(zone).write.send(command)).rejects.toThrow(/many/);
    }
  });
});
