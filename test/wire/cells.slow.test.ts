/**
 * Tests several cells with clients that know only one address. The unmodified SDK for JavaScript,
 * configured only by environment variables, discovers its account's cell and follows the account
 * when it moves. A failure in one cell does not affect another.
 */
import {
  CreateDatabaseCommand,
  ListDatabasesCommand,
  type TimestreamWriteClient,
} from '@aws-sdk/client-timestream-write';
import { afterAll, afterEach, beforeAll, describe, expect, test, vi } from 'vitest';
import { assertDefined } from '../../src/base/assert.ts';
import { QUERIES_WAITING_MAX } from '../../src/base/limits/query.ts';
import { discoveringClient, expireAddresses } from '../support/clients/discovering-client.ts';
import { signedHeaders } from '../support/clients/sign.ts';
import { type Account, accountsOf, changeCells, pidsOf } from '../support/servers/cells.ts';
import { runCommand, startTessera, type Tessera } from '../support/servers/tessera.ts';

const WAIT = { timeout: 30_000, interval: 100 };
const OK = { status: 200 };
/** This query ends when no client waits for it any more. */
const ENDLESS_QUERY = `SELECT count(*) FROM UNNEST(sequence(1, 10000)) AS a (x)
  CROSS JOIN UNNEST(sequence(1, 10000)) AS b (y) CROSS JOIN UNNEST(sequence(1, 10000)) AS c (z)
  WHERE (x * y + z) % 7 = 1`;
let cells: Tessera;
let first: Account;
let second: Account;

beforeAll(async () => {
  cells = await startTessera({ args: ['--cells', '2'] });
  const [one, two] = accountsOf(cells);
  first = assertDefined(one, 'the first account');
  second = assertDefined(two, 'the second account');
});

afterAll(async () => {
  await cells.dispose();
});

afterEach(() => {
  vi.unstubAllEnvs();
  vi.restoreAllMocks();
});

async function databases(client: TimestreamWriteClient): Promise<readonly string[]> {
  const { Databases = [] } = await client.send(new ListDatabasesCommand({}));
  return Databases.map(({ Arn = '' }) => Arn.split(':').slice(4).join(':'));
}

interface Call {
  readonly request?: object;
  readonly signal?: AbortSignal;
}

/** Sends a request to an address that a client may have kept from an earlier discovery. */
async function call(
  account: Account,
  url: string,
  operation: string,
  { request = {}, signal }: Call = {},
) {
  const body = Buffer.from(JSON.stringify(request));
  const headers = signedHeaders({ ...account, url }, `Timestream_20181101.${operation}`, body);
  const response = await fetch(url, { method: 'POST', headers, body, ...(signal && { signal }) });
  return { status: response.status, answer: (await response.json()) as Record<string, unknown> };
}

describe('an account', () => {
  test('discovers its cell from the shared address, and sees only that cell', async () => {
    for (const [account, DatabaseName] of [
      [first, 'mine'],
      [second, 'yours'],
    ] as const) {
      const client = discoveringClient(cells.url, account);
      await client.send(new CreateDatabaseCommand({ DatabaseName }));
      expect(await databases(client)).toEqual([`${account.id}:database/${DatabaseName}`]);
      client.destroy();
    }
  });

  test('is served by `tessera query` from the variables that the start has printed', async () => {
    const show = (url: string, ...args: readonly string[]) =>
      runCommand(['query', 'SHOW DATABASES', ...args], {
        AWS_ENDPOINT_URL_TIMESTREAM_QUERY: url,
        AWS_REGION: 'us-east-1',
        AWS_ACCESS_KEY_ID: second.accessKeyId,
        AWS_SECRET_ACCESS_KEY: second.secretAccessKey,
      });
    expect(await show(cells.url)).toEqual({ code: 0, stdout: 'Database\nyours\n', stderr: '' });
    const nowhere = await show('http://127.0.0.1:1');
    expect(nowhere).toMatchObject({ code: 3, stderr: expect.stringContaining('ECONNREFUSED') });
    const direct = await show('', '--endpoint', cells.url);
    expect(direct.code).toBe(0);
    // A command that is given the data directory queries the first cell.
    const found = await runCommand(['query', 'SHOW DATABASES', '--data', cells.dataDir]);
    expect(found).toMatchObject({ code: 0, stdout: 'Database\nmine\n' });
  });

  test('gets InvalidEndpointException from any other cell', async () => {
    const { status, answer } = await call(first, second.url, 'ListDatabases');
    expect(status).toBe(421);
    expect(answer['__type']).toBe('com.amazonaws.timestream.v20181101#InvalidEndpointException');
    expect(answer['Message']).toMatch(/^The requested endpoint was not valid: account 0+1 is /);
  });

  test('can discover its cell from every cell, and the discovery endpoint forwards other calls', async () => {
    const { hostname } = new URL(first.url);
    for (const url of [cells.url, first.url, second.url]) {
      const { answer } = await call(first, url, 'DescribeEndpoints');
      expect(answer).toEqual({
        Endpoints: [{ Address: expect.stringContaining(hostname), CachePeriodInMinutes: 1 }],
      });
    }
    expect(await call(first, cells.url, 'ListDatabases')).toEqual(
      await call(first, first.url, 'ListDatabases'),
    );
  });

  test('writes line protocol at any address', async () => {
    const send = async (url: string) => {
      const authorization = `Token ${second.accessKeyId}:${second.secretAccessKey}`;
      const request = { method: 'POST', headers: { authorization }, body: 'lines,d=1 v=1' };
      const response = await fetch(`${url}/api/v2/write?org=o&bucket=yours`, request);
      return [response.status, response.headers.get('retry-after')];
    };
    for (const url of [second.url, first.url, cells.url])
      expect(await send(url)).toEqual([204, null]);
  });

  test('is followed by the SDK when it moves, once the cached address has expired', async () => {
    const client = discoveringClient(cells.url, first);
    expect(await databases(client)).toEqual([`${first.id}:database/mine`]);
    /** Waits until the cell and the discovery have read the file again. */
    const served = (url: string) =>
      vi.waitFor(async () => {
        expect((await call(first, url, 'ListDatabases')).status).toBe(200);
        const { answer } = await call(first, cells.url, 'DescribeEndpoints');
        expect(answer).toMatchObject({ Endpoints: [{ Address: new URL(url).host }] });
      }, WAIT);
    const moveTo = (cell: string) =>
      changeCells(`${cells.dataDir}/cells.json`, (file) => ({
        ...file,
        accounts: { ...file.accounts, [first.id]: cell },
      }));
    moveTo(second.cell);
    const refused = expect.objectContaining({ name: 'InvalidEndpointException' });
    await vi.waitFor(() => expect(databases(client)).rejects.toEqual(refused), WAIT);
    await served(second.url);
    expireAddresses();
    // What the other account has there is not shown, and the own databases were not copied.
    expect(await databases(client)).toEqual([]);
    vi.restoreAllMocks();
    client.destroy();
    moveTo(first.cell);
    await served(first.url);
  });
});

describe('a cell', () => {
  const ROUNDS = 20;
  const TableName = 'rows';
  const databaseOf = (account: Account) => (account === first ? 'mine' : 'yours');
  /** Writes rows, and queries each one after its write. */
  const answers = async (account: Account) => {
    const DatabaseName = databaseOf(account);
    const counted = `SELECT count(*) FROM ${DatabaseName}.${TableName} WHERE time = `;
    const found: unknown[] = [];
    for (let round = 0; round < ROUNDS; round++) {
      const Time = String(Date.now());
      const record = { MeasureName: 'm', MeasureValue: '1', MeasureValueType: 'BIGINT', Time };
      const Records = [{ ...record, Dimensions: [{ Name: 'round', Value: `${round}` }] }];
      const written = { request: { DatabaseName, TableName, Records } };
      const { status } = await call(account, account.url, 'WriteRecords', written);
      const QueryString = `${counted}from_milliseconds(${Time})`;
      // Workers may still be cancelling abandoned queries. Clients retry a throttled query.
      const answer = await vi.waitFor(async () => {
        const asked = await call(account, account.url, 'Query', { request: { QueryString } });
        const refused = { __type: expect.stringMatching(/#ThrottlingException$/) };
        expect(asked.answer).not.toMatchObject(refused);
        return asked.answer;
      }, WAIT);
      found.push([status, answer['Rows']]);
    }
    return found;
  };
  const allServed = Array(ROUNDS).fill([200, [{ Data: [{ ScalarValue: '1' }] }]]);

  beforeAll(async () => {
    for (const account of [first, second]) {
      const request = { DatabaseName: databaseOf(account), TableName };
      expect(await call(account, account.url, 'CreateTable', { request })).toMatchObject(OK);
    }
  });

  test('keeps serving while another one is overloaded', async () => {
    const load = new AbortController();
    const request = { QueryString: ENDLESS_QUERY };
    const queries = Array.from({ length: 2 * QUERIES_WAITING_MAX }, () =>
      call(first, first.url, 'Query', { request, signal: load.signal }),
    );
    const refused = await Promise.race(queries);
    expect(refused.answer['__type']).toMatch(/#ThrottlingException$/);
    expect(await answers(second)).toEqual(allServed);
    expect(await call(second, cells.url, 'DescribeEndpoints')).toMatchObject(OK);
    load.abort();
    await Promise.allSettled(queries);
    expect(await answers(first)).toEqual(allServed);
  });

  test('keeps serving while another one is paused', async () => {
    const pid = assertDefined(pidsOf(cells, first.cell).at(-1), 'the process of the first cell');
    process.kill(pid, 'SIGSTOP');
    try {
      expect(await answers(second)).toEqual(allServed);
    } finally {
      process.kill(pid, 'SIGCONT');
    }
    expect(await answers(first)).toEqual(allServed);
  });

  test('keeps serving while another one is killed and restarted with all its data', async () => {
    const [pid] = pidsOf(cells, first.cell);
    const neighbours = pidsOf(cells, second.cell);
    process.kill(assertDefined(pid, 'the process of the first cell'), 'SIGKILL');
    await expect(call(first, first.url, 'ListDatabases')).rejects.toThrow();
    expect(await answers(second)).toEqual(allServed);
    await vi.waitFor(() => expect(pidsOf(cells, first.cell)).toHaveLength(2), WAIT);
    const { answer } = await call(first, first.url, 'ListDatabases');
    expect(answer['Databases']).toMatchObject([{ DatabaseName: 'mine' }]);
    expect(pidsOf(cells, second.cell)).toEqual(neighbours);
  });
});

test('several cells shut down cleanly, and leave nothing running', async () => {
  const pids = [first, second].map(({ cell }) => pidsOf(cells, cell).at(-1));
  expect(await cells.stop()).toBe(0);
  for (const pid of pids) {
    expect(() => process.kill(assertDefined(pid, 'a process'), 0)).toThrow('ESRCH');
  }
});
