/** Finds free local ports for servers that need theirs before they start. */
import { createSocket } from 'node:dgram';
import { createServer, type Server } from 'node:net';
import { systemRandom } from '../../host/random.ts';

/**
 * Below the ephemeral range, where an outgoing connection could take a restarting server's port.
 */
const PORTS = { from: 12_000, count: 20_000 };

/**
 * Returns TCP ports of 127.0.0.1 that were free a moment ago. Until this process ends, no other
 * call returns them, in any process, even while their servers have not started or are restarting.
 */
export async function freePorts(count: number): Promise<readonly number[]> {
  const chosen: number[] = [];
  while (chosen.length < count) {
    const port = PORTS.from + systemRandom.integer(PORTS.count);
    if ((await reserve(port)) && (await portAt('127.0.0.1', port)) !== undefined) chosen.push(port);
  }
  return chosen;
}

/** The UDP port of the same number serves as a lock, which the system releases on exit. */
function reserve(port: number): Promise<boolean> {
  const socket = createSocket('udp4').unref();
  return new Promise((resolve) => {
    socket.once('error', () => socket.close(() => resolve(false)));
    socket.bind(port, '127.0.0.1', () => resolve(true));
  });
}

/** The port, or a free one for port 0; undefined when this process cannot listen there. */
export async function portAt(host: string, port: number): Promise<number | undefined> {
  const server = createServer();
  const isListening = await new Promise<boolean>((resolve) => {
    server.once('error', () => resolve(false));
    server.listen(port, host, () => resolve(true));
  });
  return isListening ? await closed(server) : undefined;
}

async function closed(server: Server): Promise<number> {
  const address = server.address();
  await new Promise((resolve) => server.close(resolve));
  return typeof address === 'object' && address !== null ? address.port : 0;
}
