/**
 * QueryInsights as the SDK gets them, with the last page of a result, also through its paginator.
 * The clock stands still, so that ranges of time are exact.
 */
import {
  PrepareQueryCommand,
  paginateQuery,
  QueryCommand,
  type QueryCommandInput,
  type QueryInsightsResponse,
  TimestreamQueryClient,
} from '@aws-sdk/client-timestream-query';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import {
  type ClockedServer,
  point,
  resetClockedServer,
  retention,
} from '../support/servers/clocked-server.ts';

const QueryInsights = { Mode: 'ENABLED_WITH_RATE_CONTROL' } as const;
const HOUR = 3_600_000_000_000;
const FUTURE = HOUR / 4;

let clocked: ClockedServer;
const clients: TimestreamQueryClient[] = [];
beforeAll(async () => {
  clocked = await resetClockedServer();
  await clocked.createTable('year', retention(1, 365));
  await clocked.createTable('keyed', {
    ...retention(6, 30),
    Schema: {
      CompositePartitionKey: [{ Type: 'DIMENSION', Name: 'host', EnforcementInRecord: 'REQUIRED' }],
    },
  });
  const now = await clocked.now();
  const records = ['a', 'b', 'c'].map((host, at) => point(host, now - at, at));
  await clocked.write('year', records);
  await clocked.write('keyed', records);
});
afterAll(async () => {
  for (const client of clients) client.destroy();
});

/**
 * A client for a region of its own, because the rate of QueryInsights is limited for each region.
 */
function newClient(): { readonly client: TimestreamQueryClient; readonly region: string } {
  const { url: endpoint, accessKeyId, secretAccessKey } = clocked.server;
  const region = `test-${clients.length}`;
  const credentials = { accessKeyId, secretAccessKey };
  const client = new TimestreamQueryClient({ endpoint, region, credentials, maxAttempts: 1 });
  clients.push(client);
  return { client, region };
}

async function insightsOf(QueryString: string): Promise<QueryInsightsResponse | undefined> {
  const input = { QueryString, QueryInsights };
  return (await newClient().client.send(new QueryCommand(input))).QueryInsightsResponse;
}

describe('the temporal range', () => {
  test.each([
    ['BETWEEN', 'WHERE time BETWEEN ago(24h) AND ago(1h)', 82_800_000_000_000],
    ['an end that is not included', 'WHERE time >= ago(40m) AND time < now()', 2_399_999_999_999],
    ['no predicate: all that the table keeps', '', (365 * 24 + 1) * HOUR + FUTURE],
  ])('of %s', async (_, where, nanos) => {
    const insights = await insightsOf(`SELECT * FROM labs.year ${where}`);
    expect(insights?.QueryTemporalRange?.Max?.Value).toBe(nanos);
  });
});

describe('the spatial coverage', () => {
  test.each([
    ['year', "measure_name = 'load'", 'measure_name', 2 ** -32],
    ['year', "host = 'a'", 'measure_name', 1],
    ['keyed', "host IN ('a', 'b')", 'host', 2 ** -31],
    ['keyed', "host LIKE 'a%'", 'host', 1],
    ['keyed', "measure_name = 'load'", 'host', 1],
  ])('of %s where %s', async (table, where, key, share) => {
    const insights = await insightsOf(`SELECT count(*) FROM labs.${table} WHERE ${where}`);
    const { Value, PartitionKey } = insights?.QuerySpatialCoverage?.Max ?? {};
    expect({ Value, PartitionKey }).toEqual({ Value: share, PartitionKey: [key] });
  });
});

test('a paginator gets insights with the last page, and they cover the whole result', async () => {
  const { client, region } = newClient();
  const QueryString = `SELECT a.host FROM labs.year a JOIN labs.keyed b ON a.host = b.host
    WHERE a.time > ago(1h) ORDER BY 1`;
  const pages = [];
  const input = { QueryString, QueryInsights };
  for await (const page of paginateQuery({ client, pageSize: 1 }, input)) pages.push(page);
  expect(pages.flatMap(({ Rows }) => Rows ?? []).length).toBe(3);
  expect(pages.length).toBeGreaterThan(2);
  const last = pages.pop()?.QueryInsightsResponse;
  expect(pages.map((page) => page.QueryInsightsResponse)).toEqual(pages.map(() => undefined));
  const arn = (table: string) =>
    `arn:aws:timestream:${region}:000000000000:database/labs/table/${table}`;
  expect(last).toEqual({
    QuerySpatialCoverage: {
      Max: { Value: 1, TableArn: arn('year'), PartitionKey: ['measure_name'] },
    },
    QueryTemporalRange: {
      Max: { Value: (30 * 24 + 6) * HOUR + FUTURE, TableArn: arn('keyed') },
    },
    QueryTableCount: 2,
    OutputRows: 3,
    OutputBytes: 3 * '{"Data":[{"ScalarValue":"a"}]}'.length,
  });
});

test('requests for later pages need not enable insights again', async () => {
  const { client } = newClient();
  const QueryString = 'SELECT host FROM labs.year ORDER BY host';
  const first = await client.send(new QueryCommand({ QueryString, QueryInsights, MaxRows: 2 }));
  expect(first.QueryInsightsResponse).toBeUndefined();
  const { NextToken } = first;
  const last = await client.send(new QueryCommand({ QueryString, NextToken }));
  expect(last.NextToken).toBeUndefined();
  expect(last.QueryInsightsResponse).toMatchObject({ OutputRows: 3, QueryTableCount: 1 });
});

test.each([
  ['SELECT 1', 1],
  ['SHOW TABLES FROM labs', 2],
])('a statement without tables has no ranges: %s', async (sql, rows) => {
  const { OutputBytes, ...insights } = (await insightsOf(sql)) ?? {};
  expect(OutputBytes).toBeGreaterThan(0);
  expect(insights).toEqual({ QueryTableCount: 0, OutputRows: rows });
});

test('insights are returned only on request', async () => {
  const { client } = newClient();
  const QueryString = 'SELECT host FROM labs.year';
  for (const input of [{}, { QueryInsights: { Mode: 'DISABLED' } }] as const) {
    const answer = await client.send(new QueryCommand({ QueryString, ...input }));
    expect(answer).not.toHaveProperty('QueryInsightsResponse');
  }
  const prepare = new PrepareQueryCommand({ QueryString, ValidateOnly: true });
  expect((await client.send(prepare)).Columns).toHaveLength(1);
});

test('a ClientToken identifies a query either with or without insights', async () => {
  const { client } = newClient();
  const input = { QueryString: 'SELECT 1', ClientToken: 'one-token-for-the-same-query-only' };
  await client.send(new QueryCommand(input));
  await expect(client.send(new QueryCommand({ ...input, QueryInsights }))).rejects.toThrow(
    /used before with other parameters/,
  );
});

test('insights are limited to one query per second, and other queries are not throttled', async () => {
  const { client } = newClient();
  const ask = async (more: Partial<QueryCommandInput> = { QueryInsights }) =>
    await client.send(new QueryCommand({ QueryString: 'SELECT 1', ...more }));
  const asked = await Promise.allSettled(Array.from({ length: 5 }, () => ask()));
  expect(asked.some(({ status }) => status === 'fulfilled')).toBe(true);
  const refused = asked.filter((answer) => answer.status === 'rejected');
  expect(refused.map(({ reason }) => reason.name)).toContain('ThrottlingException');
  await ask({});
  await new Promise((resolve) => setTimeout(resolve, 1100));
  expect((await ask()).QueryInsightsResponse).toBeDefined();
});
