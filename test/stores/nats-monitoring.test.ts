/** What members learn from the monitoring port of a real NATS server. */
import { once } from 'node:events';
import { rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { findNatsServer, spawnNats, waitForNats } from '../../src/cli/cluster/nats-server.ts';
import { freePorts } from '../../src/cli/processes/free-ports.ts';
import { fetchVarz } from '../../src/substrate/nats/monitoring.ts';
import { makeDataDir } from '../support/servers/tessera.ts';

test('the settings of JetStream are known even if a server was polled before it had started', async () => {
  const directory = await makeDataDir();
  const file = join(directory, 'nats.conf');
  const [client, monitor] = (await freePorts(2)) as [number, number];
  const configure = (isEnabled: boolean) =>
    writeFile(
      file,
      `listen: "127.0.0.1:${client}"
      http: "127.0.0.1:${monitor}"
      jetstream { enabled: ${isEnabled}, store_dir: ${JSON.stringify(directory)}, max_file: 1GB }`,
    );
  await configure(false);
  const server = spawnNats(findNatsServer()!, file, 'pipe');
  onTestFinished(async () => {
    server.kill('SIGKILL');
    await once(server, 'exit');
    await rm(directory, { recursive: true });
  });
  expect(await waitForNats(server, { client, monitor, cluster: 0 }, '/varz')).toBe(true);

  await configure(true);
  server.kill('SIGHUP');
  await expect
    .poll(async () => (await fetchVarz(`http://127.0.0.1:${monitor}`))?.jetstream)
    .toMatchObject({ stats: { storage: 0 }, config: { max_storage: 2 ** 30 } });
});
