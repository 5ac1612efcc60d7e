import { X509Certificate } from 'node:crypto';
import { once } from 'node:events';
import { connect as connectPlain, type Socket } from 'node:net';
import { connect } from 'node:tls';
import { pino } from 'pino';
import { expect, test } from 'vitest';
import { newAuthority } from '../../test/support/servers/certificates.ts';
import { createRegistry } from '../host/metrics/metrics.ts';
import type { OwnCertificate } from '../host/tls/certificate.ts';
import { ApiServer } from './api-server.ts';
import { wireMetrics } from './metrics.ts';

async function newCertificate(): Promise<OwnCertificate> {
  const pair = await (await newAuthority()).issue(['127.0.0.1']);
  const current = { ...pair, own: new X509Certificate(pair.cert) };
  return { current: () => current, onRenewal: () => {} };
}

test.each([
  ['plain HTTP', undefined, (port: number) => connectPlain(port, '127.0.0.1'), 'connect'],
  ['TLS', newCertificate, (port: number) => connectPlain(port, '127.0.0.1'), 'connect'],
  [
    'TLS that has begun',
    newCertificate,
    (port: number) => connect({ port, host: '127.0.0.1', rejectUnauthorized: false }),
    'secureConnect',
  ],
] as const)(
  'connections without any request do not hold up the end of a server with %s',
  async (_, certificate, open: (port: number) => Socket, event) => {
    const server = new ApiServer({
      routes: [],
      certificate: await certificate?.(),
      connectionsMax: 10,
      logger: pino({ level: 'silent' }),
      metrics: wireMetrics(createRegistry()),
    });
    const socket = open(await server.listen(0, '127.0.0.1')).on('error', () => {});
    await once(socket, event);
    const closed = once(socket, 'close');
    await server.drain(new AbortController().signal);
    await closed;
    expect(server.dispatcher.server.connections).toBe(0);
  },
  // Without this, Node.js waits for the headers of a request, which takes 20 seconds.
  15_000,
);
