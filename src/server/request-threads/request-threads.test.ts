/** Tests the pool with real sockets, and with threads that only say who they are. */
import { once } from 'node:events';
import { type AddressInfo, connect, createServer, type Socket } from 'node:net';
import { pino } from 'pino';
import { describe, expect, onTestFinished, test } from 'vitest';
import { needs } from '../../../test/harness/needs.ts';
import { QUIET_CONNECTIONS_WITHOUT_THREADS } from '../../base/limits/requests.ts';
import { systemClock } from '../../host/clock.ts';
import { readConfig } from '../../host/config/config.ts';
import { createRegistry } from '../../host/metrics/metrics.ts';
import { RequestThreads, requestThreadsOf } from './request-threads.ts';
import type { ThreadDeps } from './running-thread.ts';

/** It greets each client with its id, and crashes when a client writes. */
const THREAD = `
  import { parentPort, threadId } from 'node:worker_threads';
  parentPort.on('message', ({ 0: first, socket }) => {
    if (first?.kind === 'drain') parentPort.postMessage([{ kind: 'drained' }]);
    socket?.on('error', () => {}).on('data', () => { throw new Error('crash'); });
    socket?.resume().write(String(threadId));
  });`;
const KEYS = new Map();
const DEPS = {
  callers: { signingKeys: () => KEYS },
  operations: [{ name: 'WriteRecords' }],
  lender: { createSlabFeed: () => ({}) },
  logger: pino({ level: 'silent' }),
} as unknown as ThreadDeps;

function configOf(flags: Record<string, string>) {
  return readConfig({ flags, environment: {}, machineBytes: 2 ** 34, terminal: false });
}

/** The main thread of this pool has as many connections as it always takes. */
async function newPool() {
  const context = {
    clock: systemClock,
    config: configOf({ 'request-threads': '2' }),
    certificates: { own: undefined, authorities: () => '' },
    registry: createRegistry(),
    logger: DEPS.logger,
  };
  const threads = new RequestThreads(
    context,
    new URL(`data:text/javascript,${encodeURIComponent(THREAD)}`),
  );
  let own = QUIET_CONNECTIONS_WITHOUT_THREADS;
  const server = createServer({ pauseOnConnect: true }, (socket) => {
    if (threads.offer(socket, { own, isOverLimit: false })) return;
    own += 1;
    socket.end('main');
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const clients = new Map<Socket, string>();
  onTestFinished(async () => {
    for (const socket of clients.keys()) socket.destroy();
    server.close();
    await threads.drain();
  });
  /** Opens connections one after the other, and returns who serves each. */
  const open = async (count: number): Promise<string[]> => {
    for (let opened = 0; opened < count; opened++) {
      const socket = connect((server.address() as AddressInfo).port, '127.0.0.1');
      clients.set(socket, String(await once(socket, 'data')));
    }
    return [...clients.values()].slice(-count);
  };
  return { threads, clients, open };
}

describe('the pool of request threads', needs('request-threads'), () => {
  test('leaves all connections to the main thread until the server is ready', async () => {
    const { open } = await newPool();
    expect(await open(4)).toEqual(['main', 'main', 'main', 'main']);
  });

  test('spreads connections evenly, and spares the main thread', async () => {
    const { threads, open } = await newPool();
    threads.open(DEPS);
    const servers = await open(49);
    const counts = [...new Set(servers)].map((id) => servers.filter((each) => each === id).length);
    expect(counts).toEqual([24, 24, 1]);
    expect(servers.at(-1)).toBe('main');
  });

  test('loses only the connections of a thread that crashes', async () => {
    const { threads, clients, open } = await newPool();
    threads.open(DEPS);
    const [, survivor] = await open(2);
    const doomed = [...clients.keys()][0]!.on('error', () => {});
    await once(doomed.end('x'), 'close');
    await expect.poll(() => threads.connections).toBe(1);
    expect(await open(2)).toEqual([survivor, survivor]);
  });

  test('is smaller by default if memory is short', () => {
    expect(requestThreadsOf(configOf({ 'memory-limit': '800M' }))).toBeLessThanOrEqual(1);
    expect(requestThreadsOf(configOf({ 'request-threads': '5' }))).toBe(5);
  });
});
