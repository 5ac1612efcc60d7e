/** Tests what the server does for every route: errors, metrics and draining. */
import { pino } from 'pino';
import { expect, onTestFinished, test } from 'vitest';
import { createRegistry } from '../host/metrics/metrics.ts';
import { ApiServer } from './api-server.ts';
import { wireMetrics } from './metrics.ts';
import type { RouteHandler } from './route.ts';

const OK = { status: 200, contentType: 'text/plain', body: 'ok' };

async function serverOf(handler: RouteHandler) {
  const registry = createRegistry();
  const server = new ApiServer({
    routes: [{ method: 'GET', path: '/', handler }],
    connectionsMax: 10,
    logger: pino({ level: 'silent' }),
    metrics: wireMetrics(registry),
  });
  const url = `http://127.0.0.1:${await server.listen(0, '127.0.0.1')}`;
  onTestFinished(() => server.drain(AbortSignal.timeout(1)));
  return { server, url, registry };
}

test('a failure is counted under its operation, and its message is not revealed', async () => {
  const { url, registry } = await serverOf({
    operation: 'unknown',
    async serve(exchange) {
      exchange.operation = 'Read';
      throw new Error('internal detail');
    },
  });
  const response = await fetch(url);
  expect(response.status).toBe(500);
  expect(await response.text()).not.toContain('internal detail');
  expect((await fetch(url, { method: 'POST' })).status).toBe(404);
  const metrics = await registry.metrics();
  expect(metrics.match(/^tessera_http_requests_.*/gm)).toEqual([
    'tessera_http_requests_total{operation="Read",status="500"} 1',
    'tessera_http_requests_in_flight 0',
  ]);
});

test('a reply that cannot be sent becomes an error in the format of its handler', async () => {
  const { url } = await serverOf({
    serve: async () => ({ ...OK, headers: { invalid: 'line\nbreak' } }),
    formatError: () => ({ ...OK, status: 500, body: 'failed' }),
  });
  expect(await (await fetch(url)).text()).toBe('failed');
});

test('a failure after the response has begun breaks the connection', async () => {
  const { url } = await serverOf({
    async serve({ response }) {
      response.write('the start');
      throw new Error('the disk failed');
    },
  });
  await expect(fetch(url).then((response) => response.text())).rejects.toThrow();
});

test('a request in flight when draining begins is served, and its connection is closed', async () => {
  let drained: Promise<void> | undefined;
  const { server, url } = await serverOf({
    async serve() {
      drained = server.drain(new AbortController().signal);
      return OK;
    },
  });
  const response = await fetch(url);
  expect([await response.text(), response.headers.get('connection')]).toEqual(['ok', 'close']);
  await drained;
});
