/** Finds free local ports for servers that need theirs before they start. */
import { createServer, type Server } from 'node:net';
import { systemRandom } from '../../host/random.ts';

/**
 * Below the ephemeral range, where an outgoing connection could take a restarting server's port.
 */
const PORTS = { from: 12_000, count: 20_000 };

/** Distinct ports of 127.0.0.1 that were free a moment ago. */
export async function freePorts(count: number): Promise<readonly number[]> {
  const chosen = new Set<number>();
  while (chosen.size < count) {
    const port = PORTS.from + systemRandom.integer(PORTS.count);
    if ((await portAt('127.0.0.1', port)) !== undefined) chosen.add(port);
  }
  return [...chosen];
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
