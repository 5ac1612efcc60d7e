/**
 * Tests two accounts on one server: a flood from one does not starve the other, and the audit log
 * records who changed something or was denied.
 */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import {
  CancelQueryCommand,
  QueryCommand,
  TimestreamQueryClient,
  UpdateAccountSettingsCommand,
} from '@aws-sdk/client-timestream-query';
import { CreateDatabaseCommand, CreateTableCommand } from '@aws-sdk/client-timestream-write';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { metric } from '../../support/servers/metric.ts';
import { makeDataDir, startTessera, type Tessera } from '../../support/servers/tessera.ts';
import { rowsOf } from '../../support/sql/rows.ts';

const KEYS = {
  busy: { accessKeyId: 'TSRABUSY', secretAccessKey: 'busy-secret', accountId: '111111111111' },
  quiet: { accessKeyId: 'TSRAQUIET', secretAccessKey: 'quiet-secret', accountId: '222222222222' },
};
/** Counts a billion triples, which takes a worker some seconds. */
const HEAVY = `SELECT COUNT(*) FROM UNNEST(SEQUENCE(1, 10000)) AS a(x)
  CROSS JOIN UNNEST(SEQUENCE(1, 10000)) AS b(y) CROSS JOIN UNNEST(SEQUENCE(1, 10)) AS c(z)
  WHERE x % 7 = (y + z) % 11`;
const SMALL = 'SELECT COUNT(*) FROM UNNEST(SEQUENCE(1, 5000)) AS a(x) WHERE x % 7 = 1';

let tessera: Tessera;

beforeAll(async () => {
  const dataDir = await makeDataDir();
  const keys = JSON.stringify({ keys: Object.values(KEYS) });
  writeFileSync(join(dataDir, 'credentials.json'), keys, { mode: 0o600 });
  tessera = await startTessera({ dataDir, args: ['--query-workers', '1'] });
});

afterAll(() => tessera.dispose());

function clientOf(credentials: (typeof KEYS)['busy']): TimestreamQueryClient {
  return new TimestreamQueryClient({
    endpoint: tessera.url,
    region: 'us-east-1',
    credentials,
    maxAttempts: 1,
  });
}

/** The audit log lines about changes or denials. */
function auditLog(kind: 'change' | 'refusal'): readonly unknown[] {
  const lines = tessera
    .log()
    .split('\n')
    .filter((line) => line.includes(`"trail":"${kind}"`));
  return lines.map((line) => JSON.parse(line));
}

test('the audit log records who changed which resource, and whose change was denied', async () => {
  const { write } = tessera;
  const { accessKeyId, accountId } = KEYS.busy;
  const table = { DatabaseName: 'garden', TableName: 'beds' };
  await write.send(new CreateDatabaseCommand(table));
  await write.send(new CreateTableCommand(table));
  await expect(write.send(new CreateTableCommand(table))).rejects.toThrow('exists');
  const who = { accountId, accessKeyId, address: '127.0.0.1', requestId: expect.any(String) };
  const resource = 'database/garden/table/beds';
  await expect
    .poll(() => auditLog('refusal'))
    .toEqual([
      expect.objectContaining({
        ...who,
        operation: 'CreateTable',
        resource,
        outcome: 'ConflictException',
      }),
    ]);
  expect(auditLog('change')).toEqual([
    expect.objectContaining({ ...who, operation: 'CreateDatabase', resource: 'database/garden' }),
    expect.objectContaining({ ...who, operation: 'CreateTable', resource, outcome: 'done' }),
  ]);
});

test('a flood of bad signatures is rejected unverified, and does not lock out the owner', async () => {
  const { accessKeyId } = KEYS.quiet;
  const scope = `${accessKeyId}/20261220/us-east-1/timestream/aws4_request`;
  const authorization =
    `AWS4-HMAC-SHA256 Credential=${scope}, SignedHeaders=host;x-amz-date;x-amz-target, ` +
    `Signature=${'0'.repeat(64)}`;
  const ask = async (): Promise<number> => {
    const headers = {
      authorization,
      'x-forwarded-for': '203.0.113.7',
      'x-amz-date': '20261220T000000Z',
      'x-amz-target': 'Timestream_20181101.ListDatabases',
    };
    return (await fetch(tessera.url, { method: 'POST', headers, body: '{}' })).status;
  };
  const statuses = await Promise.all(Array.from({ length: 400 }, ask));
  expect(new Set(statuses)).toEqual(new Set([403, 429]));
  expect(auditLog('refusal').slice(1)).toEqual([
    expect.objectContaining({ accessKeyId, address: '203.0.113.7', operation: 'ListDatabases' }),
  ]);
  const owner = clientOf(KEYS.quiet);
  await owner.send(new QueryCommand({ QueryString: 'SELECT 1' }));
  owner.destroy();
});

test("a statement is served while another account's backlog is queued and throttled in time", async () => {
  const [busy, quiet] = [clientOf(KEYS.busy), clientOf(KEYS.quiet)];
  // This lets one of its statements run at a time.
  await busy.send(new UpdateAccountSettingsCommand({ MaxQueryTCU: 4 }));
  let refused = 0;
  const ask = async (QueryString: string, ClientToken: string) => {
    return await busy.send(new QueryCommand({ QueryString, ClientToken }));
  };
  const flood = Array.from({ length: 39 }, (_, at) => ask(HEAVY, tokenOf(at)));
  const last = ask(SMALL, tokenOf(39));
  const ended = Promise.allSettled(
    [...flood, last].map((answer) =>
      answer.catch(({ name }: Error) => (refused += name === 'ThrottlingException' ? 1 : 0)),
    ),
  );
  const waiting = () => metric(tessera.url, 'tessera_query_waiting');
  await expect.poll(waiting).toBeGreaterThan(0);
  const { Rows } = await quiet.send(new QueryCommand({ QueryString: SMALL }));
  expect(Rows).toEqual([{ Data: [{ ScalarValue: '715' }] }]);
  await expect.poll(() => refused).toBe(39);
  // The one that runs is not cut off, however many have waited.
  const running = await rowsOf(busy, 'SHOW QUERIES');
  expect(running).toHaveLength(1);
  await busy.send(new CancelQueryCommand({ QueryId: String(running[0]?.[0]) }));
  await ended;
  // SDKs retry a throttled call with the same token.
  expect((await ask(SMALL, tokenOf(39))).Rows).toEqual(Rows);
  busy.destroy();
  quiet.destroy();
});

function tokenOf(at: number): string {
  return `statement-with-the-number-${String(at).padStart(6, '0')}`;
}
