/**
 * Opens enough idle connections that a server's main thread leaves further ones to its request
 * threads (src/server/request-threads).
 */
import { once } from 'node:events';
import { connect } from 'node:net';
import { setTimeout } from 'node:timers/promises';
import { connect as connectSecure } from 'node:tls';
import {
  CONNECTION_BURST_MS,
  CONNECTION_IDLE_MS_MAX,
  QUIET_CONNECTIONS_WITHOUT_THREADS,
} from '../../../src/base/limits/requests.ts';

const HEALTH = 'GET /health HTTP/1.1\r\nHost: localhost\r\n\r\n';

/** The connections end with the server. `authority` signs its certificate, if it has one. */
export async function occupyMainThread(url: string, authority?: string): Promise<void> {
  const address = { port: Number(new URL(url).port), host: '127.0.0.1' };
  for (let opened = 0; opened < QUIET_CONNECTIONS_WITHOUT_THREADS; opened++) {
    await setTimeout(1.2 * CONNECTION_BURST_MS);
    const socket = authority ? connectSecure({ ...address, ca: authority }) : connect(address);
    const keepOpen = setInterval(() => socket.write(HEALTH), CONNECTION_IDLE_MS_MAX / 2).unref();
    socket.on('error', () => {}).on('close', () => clearInterval(keepOpen));
    socket.write(HEALTH);
    await once(socket, 'data');
    socket.unref();
  }
}
