/** Tests who checks a request, in which order requests go on, and what a dead thread leaves. */
import { Registry } from 'prom-client';
import { afterEach, describe, expect, test } from 'vitest';
import { createLogger } from '../../../host/logger.ts';
import { writeThreadCounter } from '../../../http/metrics.ts';
import { WriteThreads } from './write-threads.ts';

/** Answers after as many milliseconds as the request's path says, or ends without a word. */
const THREAD = `
  import { parentPort } from 'node:worker_threads';
  parentPort.on('message', ({ slotId, head }) => {
    const waitMs = Number(head.url);
    if (Number.isNaN(waitMs)) process.exit(1);
    const principal = { accessKeyId: head.url, region: '' };
    setTimeout(() => parentPort.postMessage({ kind: 'unread', slotId, principal }), waitMs);
  });`;

const request = (url: string, bytes = 20_000) => ({
  method: 'POST',
  url,
  headers: {},
  body: new Uint8Array(bytes),
});

describe('WriteThreads', () => {
  let threads: WriteThreads;

  async function start(count: number): Promise<Registry> {
    const registry = new Registry();
    threads = new WriteThreads({
      threads: count,
      secretOf: undefined,
      logger: createLogger({ level: 'silent', format: 'json' }),
      requests: writeThreadCounter(registry),
      module: new URL(`data:text/javascript,${encodeURIComponent(THREAD)}`),
    });
    await started(count);
    return registry;
  }

  /** Waits until so many threads have started. The main thread takes all requests before. */
  async function started(count: number): Promise<void> {
    const checkAll = () => Array.from({ length: count }, () => threads.check(request('0'), 'a'));
    await expect.poll(checkAll).not.toContain(undefined);
    await Promise.all(checkAll());
  }

  afterEach(() => threads.stop());

  test('lets requests go on in the order in which they came', async () => {
    await start(2);
    const order: string[] = [];
    const checks = ['60', '0', '30', '1'].map(async (url) => {
      const checked = await threads.check(request(url), 'a');
      order.push(checked?.principal?.accessKeyId ?? 'none');
      checked?.release();
    });
    await Promise.all(checks);
    expect(order).toEqual(['60', '0', '30', '1']);
  });

  test('leaves small and very large requests to the main thread, and those it has no time for', async () => {
    const registry = await start(1);
    expect(threads.check(request('0', 100), 'a')).toBeUndefined();
    expect(threads.check(request('0', 2 ** 21), 'a')).toBeUndefined();
    const given = Array.from({ length: 20 }, () => threads.check(request('20'), 'a'));
    expect(given.filter((checking) => checking !== undefined).length).toBe(12);
    await Promise.all(given);
    const { values } = await writeCounts(registry);
    expect(values.find(({ labels }) => labels.by === 'main')?.value).toBeGreaterThanOrEqual(8);
  });

  test('lets no account wait for the requests of another', async () => {
    await start(1);
    const slow = threads.check(request('100'), 'a');
    expect(threads.check(request('0'), 'b')).toBeUndefined();
    await slow;
    expect(threads.check(request('0'), 'b')).toBeDefined();
  });

  test('gives requests of a thread that died to the main thread, and starts another', async () => {
    await start(1);
    const checks = [threads.check(request('1000'), 'a'), threads.check(request('die'), 'a')];
    expect(checks[1]).toBeDefined();
    expect(await Promise.all(checks)).toEqual([undefined, undefined]);
    await started(1);
    expect((await threads.check(request('0'), 'a'))?.principal).toEqual({
      accessKeyId: '0',
      region: '',
    });
  });

  test('are none when none are wanted', async () => {
    threads = new WriteThreads({
      threads: 0,
      secretOf: undefined,
      logger: createLogger({ level: 'silent', format: 'json' }),
      requests: writeThreadCounter(new Registry()),
    });
    expect(threads.check(request('0'), 'a')).toBeUndefined();
  });
});

async function writeCounts(registry: Registry) {
  const metric = registry.getSingleMetric('tessera_write_requests_decoded_total');
  return (await metric?.get()) as { values: { labels: { by?: string }; value: number }[] };
}
