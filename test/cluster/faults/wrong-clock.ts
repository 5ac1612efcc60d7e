/** Clock skew on one member, which clients of a gateway must not notice. */
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { QueryCommand } from '@aws-sdk/client-timestream-query';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { metric } from '../../support/servers/metric.ts';
import { cluster } from '../shared-cluster.ts';

/** The skew exceeds the 15 minutes that request signatures allow. */
const AHEAD_MS = 20 * 60_000;
let directory: string;
/** While this file exists, the member's clock is ahead. */
const wrong = () => join(directory, 'is-wrong');

beforeAll(async () => {
  directory = await mkdtemp(join(tmpdir(), 'tessera-clock-'));
  await writeFile(
    join(directory, 'ahead.cjs'),
    `const { existsSync } = require('node:fs');
    const now = Date.now;
    Date.now = () => now() + (existsSync(${JSON.stringify(wrong())}) ? ${AHEAD_MS} : 0);`,
  );
  await writeFile(wrong(), '');
});
afterAll(() => rm(directory, { recursive: true, force: true }));

it('a member reports its clock skew, and gateways avoid it until the clock is fixed', async () => {
  // It is in the gateway's zone, so it would get all requests.
  await cluster.member('a').stop();
  const NODE_OPTIONS = `${process.env['NODE_OPTIONS']} --require=${join(directory, 'ahead.cjs')}`;
  const member = await cluster.start('a', { environment: { NODE_OPTIONS } });
  const gateway = await cluster.startGateway();
  const ready = async () => {
    const answer = await fetch(`${member.url}/ready`);
    return { code: answer.status, ...((await answer.json()) as object) };
  };
  await expect.poll(ready).toMatchObject({
    code: 503,
    status: 'unfit',
    reason: expect.stringMatching(/^the clock of this machine is 1200 s ahead of those of most/),
  });
  expect(member.log()).toContain('the clock of this machine is 1200 s ahead');
  expect(await metric(member.url, 'tessera_cluster_clock_ahead_seconds')).toBeCloseTo(1200, 0);
  const QueryString = 'SELECT 1';
  const ask = () => gateway.query.send(new QueryCommand({ QueryString }));
  await expect(member.query.send(new QueryCommand({ QueryString }))).rejects.toThrow(/Signature/);
  for (let at = 0; at < 20; at++) await ask();

  await rm(wrong());
  await expect.poll(ready).toMatchObject({ code: 200, status: 'ready' });
  await member.query.send(new QueryCommand({ QueryString }));
  await gateway.stop();
});
