/**
 * Finds the address that a member advertises if it listens on all addresses, as it does in a
 * container. `0.0.0.0` itself would lead every process to its own machine. The address from which
 * this machine reaches the NATS servers is in the network of the cluster.
 */
import { createSocket } from 'node:dgram';
import { lookup } from 'node:dns/promises';
import { once } from 'node:events';
import { urlToHttpOptions } from 'node:url';
import { type Config, isLoopback, isWildcard } from '../../host/config/config.ts';

/** Any port will do, because connecting a UDP socket sends nothing. */
const DISCARD_PORT = 9;

/** If all NATS servers are on this machine, so is the cluster, and loopback is advertised. */
export async function withAdvertisedHost(config: Config): Promise<Config> {
  const { cluster, host } = config;
  if (cluster === undefined || cluster.memberUrl !== undefined || !isWildcard(host)) return config;
  const family = host.includes(':') ? 0 : 4;
  const found = await Promise.allSettled(
    cluster.nats.servers.map((server) => localAddressFor(server, family)),
  );
  const addresses = found.flatMap((each) => (each.status === 'fulfilled' ? each.value : []));
  const advertisedHost = addresses.find((address) => !isLoopback(address)) ?? addresses[0];
  return { ...config, cluster: { ...cluster, advertisedHost } };
}

async function localAddressFor(server: string, family: 0 | 4): Promise<string> {
  const { hostname } = urlToHttpOptions(new URL(`http://${server}`));
  const remote = await lookup(hostname ?? '', { family });
  const socket = createSocket(remote.family === 6 ? 'udp6' : 'udp4');
  try {
    socket.connect(DISCARD_PORT, remote.address);
    await once(socket, 'connect');
    return socket.address().address;
  } finally {
    socket.close();
  }
}
