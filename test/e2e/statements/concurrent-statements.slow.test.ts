/**
 * Whatever concurrent clients are told is explained by some order of the committed statements, also
 * while the server is killed. The model is in test/statement-model/concurrent.
 */
import { rm } from 'node:fs/promises';
import { setTimeout as sleep } from 'node:timers/promises';
import { expect, onTestFinished, test } from 'vitest';
import { scaled } from '../../harness/scale.ts';
import { ConcurrentClients } from '../../statement-model/concurrent/clients.ts';
import { execute, type Site } from '../../statement-model/concurrent/site.ts';
import { seededRandom } from '../../support/seeded-random.ts';
import { makeDataDir, runCommand, startTessera } from '../../support/servers/tessera.ts';
import { testSeed } from '../../support/test-seed.ts';

const ARGS = ['--auth', 'none', '--tile-rows', '5000'];
const KEY = { AWS_ACCESS_KEY_ID: 'unchecked', AWS_SECRET_ACCESS_KEY: 'unchecked' };

test(`concurrent clients see one order (seed ${testSeed})`, { timeout: 900_000 }, async () => {
  const random = seededRandom(testSeed);
  const [dataDir, backups] = [await makeDataDir(), await makeDataDir()];
  let server = await startTessera({ dataDir, args: ARGS });
  onTestFinished(async () => {
    await server.kill();
    for (const path of [dataDir, backups]) await rm(path, { recursive: true, force: true });
  });
  let starting: Promise<unknown> = Promise.resolve();
  const site: Site = {
    random,
    database: 'plant',
    paceMs: 30,
    nowMs: Date.now,
    sleep,
    era: () => 0,
    endpoint() {
      const chosen = server;
      return {
        isUnchanged: () => server === chosen,
        async post({ path, headers, body }) {
          try {
            const request = { method: 'POST', headers, body: Uint8Array.from(body) };
            const response = await fetch(chosen.url + path, request);
            return { status: response.status, body: await response.text() };
          } catch {
            await starting;
            return { status: 0, body: '' };
          }
        },
      };
    },
    async restoreAs(table, copy) {
      const backup = `${backups}/${copy}`;
      const into = ['--table', `plant.${table}`, '--as', `plant.${copy}`, '--endpoint', server.url];
      for (const args of [
        ['create', backup, '--data', dataDir],
        ['restore', backup, ...into],
      ]) {
        const { code, stderr } = await runCommand(['backup', ...args], KEY);
        expect(code, stderr).toBe(0);
      }
      return true;
    },
  };
  const restart = async () => {
    await server.kill();
    server = await startTessera({ dataDir, args: ARGS });
  };
  await execute(site, 'CREATE SCHEMA plant');
  const clients = new ConcurrentClients(site, { bulkRows: 6000 });
  for (let round = 0; round < scaled(14, 3); round++) {
    const backsUp = round % 6 === 1;
    const killing =
      round % 3 === 2 && sleep(100 + random.integer(500)).then(() => (starting = restart()));
    await Promise.all([clients.round({ backsUp }), killing]);
    expect(clients.violations, clients.violations.join('\n')).toEqual([]);
  }
  await clients.check();
  expect(clients.violations, clients.violations.join('\n')).toEqual([]);
  expect(Object.keys(clients.counts)).toEqual(
    expect.arrayContaining(['read', 'insert', 'delete', 'backup']),
  );
});
