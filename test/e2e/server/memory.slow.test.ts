import { QueryCommand } from '@aws-sdk/client-timestream-query';
import { afterEach, expect, test } from 'vitest';
import { startTessera, type Tessera } from '../../support/servers/tessera.ts';
import { writeRows } from '../../support/workloads/wide-lines.ts';

let server: Tessera | undefined;

afterEach(async () => {
  await server?.dispose();
  server = undefined;
});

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
