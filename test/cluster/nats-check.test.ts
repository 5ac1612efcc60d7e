import { once } from 'node:events';
import { rm, writeFile } from 'node:fs/promises';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { describe, expect, type TestContext, test } from 'vitest';
import { findNatsServer, spawnNats, waitForNats } from '../../src/cli/cluster/nats-server.ts';
import { freePorts } from '../../src/cli/processes/free-ports.ts';
import { natsCheck } from '../support/servers/nats-check.ts';
import { makeDataDir } from '../support/servers/tessera.ts';

async function startNats(onTestFinished: TestContext['onTestFinished']) {
  const directory = await makeDataDir();
  const [client = 0, monitor = 0, closed = 0] = await freePorts(3);
  const settings = [
    `listen: "127.0.0.1:${client}"`,
    `http: "127.0.0.1:${monitor}"`,
    `jetstream { store_dir: "${directory}" }`,
  ];
  await writeFile(`${directory}/nats.conf`, settings.join('\n'));
  const server = spawnNats(findNatsServer()!, `${directory}/nats.conf`, 'pipe');
  const ended = once(server, 'exit');
  onTestFinished(async () => {
    server.kill('SIGKILL');
    await ended;
    await rm(directory, { recursive: true });
  });
  expect(await waitForNats(server, { client, monitor, cluster: 0 }, '/healthz')).toBe(true);
  return {
    server,
    target: { pid: server.pid!, monitor: `http://127.0.0.1:${monitor}` },
    /** Options with which a check gets no response, without waiting for a timeout. */
    down: { monitor: `http://127.0.0.1:${closed}` },
  };
}

// The script mostly sleeps.
describe.concurrent.each(['curl', 'busybox'] as const)('with %s', (tools) => {
  test('a server is restarted only after it has been healthy, and the next one gets time again', async ({
    onTestFinished,
  }) => {
    const { server, target, down } = await startNats(onTestFinished);
    const check = await natsCheck({ ...target, tools }, onTestFinished);
    server.kill('SIGSTOP');
    expect(await check.run()).toBe('recovering');
    server.kill('SIGCONT');
    expect(await check.run()).toBe('healthy');
    expect(await check.run(down)).toBe('restarted');
    expect(await check.run({ ...down, pid: process.pid })).toBe('recovering');
  });

  test('a server whose stream cannot be written is restarted without waiting', async ({
    onTestFinished,
  }) => {
    const mock = createServer(({ url }, response) => {
      const isOn = url?.includes('js-enabled-only');
      response.writeHead(isOn ? 200 : 503).end(isOn ? '{}' : '{"error":"stream write error"}');
    });
    await once(mock.listen(0, '127.0.0.1'), 'listening');
    onTestFinished(() => void mock.close());
    const monitor = `http://127.0.0.1:${(mock.address() as AddressInfo).port}`;
    expect(
      await (await natsCheck({ monitor, pid: process.pid, tools }, onTestFinished)).run(),
    ).toBe('restarted');
  });

  test('a server that does not recover in time is restarted', async ({ onTestFinished }) => {
    const { target, down } = await startNats(onTestFinished);
    const check = await natsCheck({ ...target, tools }, onTestFinished);
    expect(await check.run({ ...down, recoverySeconds: 0 })).toBe('restarted');
  });
});
