/** A member whose machine has a wrong clock, which clients of a gateway must not notice. */
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { QueryCommand } from '@aws-sdk/client-timestream-query';
import { afterAll, afterEach, beforeAll, expect, it, vi } from 'vitest';
import { metric } from '../../support/metric.ts';
import { cluster } from '../shared-cluster.ts';

/** The clock is off by more than the 15 minutes that signatures may be. */
const AHEAD_MS = 20 * 60_000;
let folder: string;
/** While this file exists, the member's clock is ahead. */
const wrong = () => join(folder, 'is-wrong');

beforeAll(async () => {
  folder = await mkdtemp(join(tmpdir(), 'tessera-clock-'));
  await writeFile(
    join(folder, 'ahead.cjs'),
    `const { existsSync } = require('node:fs');
    const now = Date.now;
    Date.now = () => now() + (existsSync(${JSON.stringify(wrong())}) ? ${AHEAD_MS} : 0);`,
  );
  await writeFile(wrong(), '');
});
afterEach(() => vi.unstubAllEnvs());
afterAll(() => rm(folder, { recursive: true, force: true }));

it('a member whose clock is wrong says so, and gateways spare it until it is right', async () => {
  // It is in the gateway's zone, so it would get all requests.
  await cluster.member('a').stop();
  vi.stubEnv('NODE_OPTIONS', `--require=${join(folder, 'ahead.cjs')}`);
  const member = await cluster.start('a');
  vi.unstubAllEnvs();
  const gateway = await cluster.startGateway();
  const ready = async () => {
    const answer = await fetch(`${member.url}/ready`);
    return { code: answer.status, ...((await answer.json()) as object) };
  };
  await expect.poll(ready, { timeout: 5000 }).toMatchObject({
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
  await expect.poll(ready, { timeout: 5000 }).toMatchObject({ code: 200, status: 'ready' });
  await member.query.send(new QueryCommand({ QueryString }));
  await gateway.stop();
});
