/**
 * Tests clients that time out before their query finishes. The query keeps running, and they get
 * its result when they retry.
 */
import { setTimeout } from 'node:timers/promises';
import { CancelQueryCommand, QueryCommand } from '@aws-sdk/client-timestream-query';
import { afterAll, afterEach, beforeAll, describe, expect, test } from 'vitest';
import { metric } from '../support/servers/metric.ts';
import { startTessera, type Tessera } from '../support/servers/tessera.ts';

let server: Tessera;

beforeAll(async () => {
  server = await startTessera({ args: ['--auth', 'none'] });
});
afterAll(() => server?.dispose());

/** This query takes a minute or more. */
const SLOW = `SELECT sum(sin(x * y + z)) FROM UNNEST(sequence(1, 10000)) AS a(x)
  CROSS JOIN UNNEST(sequence(1, 10000)) AS b(y) CROSS JOIN UNNEST(sequence(1, 100)) AS c(z)`;

const active = (): Promise<number> => metric(server.url, 'tessera_query_active');

/** A client that disconnected earlier gets a response after one second, and this is shorter. */
const HANG_UP_MS = 500;

async function askAndHangUp(members: object): Promise<void> {
  const asked = fetch(server.url, {
    method: 'POST',
    headers: { 'x-amz-target': 'Timestream_20181101.Query' },
    body: JSON.stringify({ QueryString: SLOW, ...members }),
    signal: AbortSignal.timeout(HANG_UP_MS),
  });
  await expect(asked).rejects.toThrow(/aborted/);
  // SDKs also wait briefly before they retry a call.
  await setTimeout(200);
}

/** Returns the time to the first response. The query is then cancelled. */
async function ask(ClientToken: string): Promise<number> {
  const askedMs = Date.now();
  const command = new QueryCommand({ QueryString: SLOW, ClientToken });
  const { NextToken, QueryId, Rows } = await server.query.send(command);
  const tookMs = Date.now() - askedMs;
  expect(NextToken).toBeDefined();
  expect(Rows).toEqual([]);
  expect(await active()).toBe(1);
  await server.query.send(new CancelQueryCommand({ QueryId }));
  return tookMs;
}

describe('a query that outlasts its client', () => {
  afterEach(() => expect.poll(active).toBe(0));

  test('is still running when the call is retried, and responds early', async () => {
    const ClientToken = 'a-client-that-does-not-wait-for-long';
    await askAndHangUp({ ClientToken });
    await askAndHangUp({ ClientToken });
    expect(await active()).toBe(1);
    // The server answers before the client is likely to hang up again.
    expect(await ask(ClientToken)).toBeLessThan(5000);
  });

  test('returns a new token after each poll that yields no rows', async () => {
    const ClientToken = 'a-client-that-stops-at-the-same-token';
    await askAndHangUp({ ClientToken });
    const first = await server.query.send(new QueryCommand({ QueryString: SLOW, ClientToken }));
    const { NextToken, QueryId } = first;
    const more = new QueryCommand({ QueryString: SLOW, NextToken });
    const tokens = [first, await server.query.send(more), await server.query.send(more)];
    expect(new Set(tokens.map((answer) => answer.NextToken)).size).toBe(3);
    await server.query.send(new CancelQueryCommand({ QueryId }));
  });

  test('is cancelled if the client cannot retry it', async () => {
    await askAndHangUp({});
    await expect.poll(active).toBe(0);
  });
});
