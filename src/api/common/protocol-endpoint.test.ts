import { PassThrough } from 'node:stream';
import { expect, test, vi } from 'vitest';
import { accessOf } from '../../../test/support/components/access-of.ts';
import { ACCOUNT } from '../../../test/support/components/new-catalog.ts';
import { createRegistry } from '../../host/metrics/metrics.ts';
import { nextTurn } from '../../host/timers.ts';
import { BodyBuffers } from '../../http/body-buffers.ts';
import { buffered } from '../../http/buffered-route.ts';
import type { Exchange } from '../../http/exchange.ts';
import { endpointMetrics } from './metrics.ts';
import { type EndpointDeps, endpointRoute, type ProtocolEndpoint } from './protocol-endpoint.ts';
import { WriteQueues } from './write-queues.ts';

test('a queued request whose client has disconnected passes its admission on', async () => {
  let nowMs = 0;
  const timers = { after: () => () => {} };
  const queues = new WriteQueues({ clock: { elapsedMs: () => nowMs }, timers });
  const queue = queues.forRequest({ headers: {} });
  const start = () => queue.enter({ account: ACCOUNT, bytes: 1e6, isGone: () => false });
  // After a slow request, only one body at a time is admitted.
  const slow = await start();
  nowMs += 500;
  slow.leave();
  await nextTurn();
  expect(queue.admit(ACCOUNT)).toBeUndefined();

  const endpoint = { protocol: 'line_protocol', path: '/write', bodyBytesMax: 100 };
  const [route] = buffered([
    endpointRoute(endpoint as ProtocolEndpoint, {
      access: accessOf(),
      metrics: endpointMetrics(createRegistry()),
      forAccount: () => ({ queues }) as EndpointDeps,
    }),
  ]);
  const request = Object.assign(new PassThrough(), { headers: {}, socket: {} });
  const exchange = { request, bodies: new BodyBuffers() } as unknown as Exchange;
  const served = Promise.resolve(route!.handler.serve(exchange)).catch((error) => error);
  await nextTurn();
  const onAdmitted = vi.fn();
  void queue.admit(ACCOUNT)?.then(onAdmitted);
  request.destroy();

  (await start()).leave();
  expect(await served).toMatchObject({ name: 'RequestAbortedException' });
  await nextTurn();
  expect(onAdmitted).toHaveBeenCalled();
});
