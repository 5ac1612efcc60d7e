/**
 * Finds the addresses of a cells file that some clients cannot use after discovering them at this
 * process. The SDK for JavaScript keeps the scheme and port of the endpoint that it was configured
 * with, and most others keep the scheme (discovery.ts). Such a client gets a connection error that
 * no server sees, so a process says beforehand which addresses are affected.
 *
 * The file is not refused, because it works in any of these cases: with boto3, with clients that
 * are given the address of their cell, or behind a load balancer with the right scheme and port.
 */
import type { CellMap } from './cell-directory.ts';

/** A process that reads the file. */
export interface DiscoveryListener {
  /** Undefined if it only directs clients to their cells. */
  readonly cell: string | undefined;
  readonly scheme: 'http' | 'https';
  readonly host: string;
  /** 0 if the system chooses it, in which case ports are not compared. */
  readonly port: number;
}

/** Returns a text such as `cells.cell2.query is http://10.0.0.2:9000` for each such address. */
export function mismatchedAddresses({ cells }: CellMap, listener: DiscoveryListener): string[] {
  // A process of a cell is compared by the cell's address in the file, and not by its own listener,
  // because its clients may connect through a gateway or a proxy.
  const own = listener.cell === undefined ? undefined : cells.get(listener.cell)?.addresses;
  return [...cells.values()].flatMap(({ name, addresses }) =>
    (['ingest', 'query'] as const).flatMap((api) => {
      const url = addresses?.[api];
      if (url === undefined) return [];
      const [from, to] = [own === undefined ? listener : partsOf(own[api]), partsOf(url)];
      // If only the port differs, a client that keeps its port connects to this process again. It
      // gets an answer: the process forwards its requests, or says that another cell serves them.
      const isAnswered = from.port === 0 || from.port === to.port || from.host === to.host;
      return from.scheme === to.scheme && isAnswered ? [] : `cells.${name}.${api} is ${url.origin}`;
    }),
  );
}

function partsOf({ protocol, hostname, port }: URL): Omit<DiscoveryListener, 'cell'> {
  const scheme = protocol === 'https:' ? 'https' : 'http';
  const defaultPort = scheme === 'https' ? 443 : 80;
  return { scheme, host: hostname.replace(/^\[|\]$/g, ''), port: Number(port) || defaultPort };
}
