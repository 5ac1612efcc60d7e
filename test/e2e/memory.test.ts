/**
 * Tests a server's memory use in a container that is smaller than its host, with a WAL that is
 * larger than its memory store, and with clients that abandon partly read results.
 */
import { setTimeout } from 'node:timers/promises';
import { QueryCommand } from '@aws-sdk/client-timestream-query';
import { afterAll, afterEach, expect, test } from 'vitest';
import { newMemoryGroup } from '../support/memory-group.ts';
import { rowsOf } from '../support/rows.ts';
import { makeDataDir, startTessera, type Tessera } from '../support/tessera.ts';

const MB = 2 ** 20;
/** They take about 30 MB of a memory store. */
const ROWS = 300_000;
const COUNT = 'SELECT count(*), count(DISTINCT time) FROM plant.log';
const group = newMemoryGroup(768 * MB);

let server: Tessera | undefined;

afterEach(async () => {
  await server?.dispose();
  server = undefined;
});

afterAll(() => group?.remove());

/** Writes lines with ten values each. `timeOf` gives the time of each line in microseconds. */
async function writeRows(
  { url }: Tessera,
  rows: { readonly from: number; readonly until: number },
  timeOf: (row: number) => number,
): Promise<void> {
  const fields = Array.from({ length: 10 }, (_, at) => `f${at}=${at}.5`).join(',');
  for (let from = rows.from; from < rows.until; from += 5000) {
    const lines = Array.from({ length: Math.min(5000, rows.until - from) }, (_, at) => {
      const row = from + at;
      return `m,host=h${row % 20} ${fields} ${timeOf(row)}`;
    });
    const target = `${url}/api/v2/write?bucket=plant/log&create=all&precision=us`;
    const write = () => fetch(target, { method: 'POST', body: lines.join('\n') });
    let response = await write();
    // A store that is briefly full asks clients to retry.
    for (let tries = 0; response.status === 503 && tries < 10; tries++) {
      await setTimeout(500);
      response = await write();
    }
    expect(response.status, await response.text()).toBe(204);
  }
}

test.skipIf(group === undefined)(
  'a container starts with more rows in the WAL than fit in its memory store',
  async () => {
    const dataDir = await makeDataDir();
    const now = Date.now() * 1000;
    const roomy = await startTessera({
      dataDir,
      args: ['--auth', 'none', '--tile-rows', '100000', '--memory-store-limit', '2G'],
    });
    await writeRows(roomy, { from: 0, until: ROWS }, (row) => now - 600_000_000 + row);
    await roomy.kill();

    server = await startTessera({
      dataDir,
      args: ['--auth', 'none', '--memory-store-limit', '20M'],
      startMsMax: 120_000,
      started: (pid) => group?.take(pid),
    });
    expect(await rowsOf(server.query, COUNT)).toEqual([[`${ROWS}`, `${ROWS}`]]);
    const told = /"memory":(\{.*?\})/.exec(server.log())?.[1] ?? '{}';
    expect(JSON.parse(told)).toMatchObject({ memoryStore: '20 MB', sealing: '128 MB' });
    expect(Number.parseInt(JSON.parse(told).process, 10)).toBeLessThanOrEqual(768);
    await server.dispose();
    expect(group?.hasKilled()).toBe(false);
  },
  240_000,
);

test('abandoned results do not block writes', async () => {
  server = await startTessera({ args: ['--auth', 'none', '--memory-store-limit', '80M'] });
  const now = Date.now() * 1000;
  // Late rows make the store rewrite chunks while results are open.
  const late = (row: number): number => now - ((row * 7919) % 3_400_000) * 1000 - (row % 1000);
  await writeRows(server, { from: 0, until: 20_000 }, late);
  const QueryString = 'SELECT * FROM plant.log';
  const begun = () => server?.query.send(new QueryCommand({ QueryString, MaxRows: 10 }));
  const first = await begun();
  for (let page = 1; page <= 30; page++) {
    await begun();
    const from = 20_000 + page * 5000;
    await writeRows(server, { from, until: from + 5000 }, late);
  }
  const next = server.query.send(new QueryCommand({ QueryString, NextToken: first?.NextToken }));
  await expect(next).rejects.toMatchObject({
    name: 'ValidationException',
    message: 'Invalid pagination token',
  });
}, 240_000);
