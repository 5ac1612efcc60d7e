/**
 * Assigns listen addresses to the cells on one machine. Each cell gets its own IP address and the
 * discovery port, because the JavaScript SDK changes only the host when it connects to a cell:
 *
 *     discovery  127.0.0.1:8453      cell1  127.0.0.2:8453      cell2  127.0.0.3:8453
 *
 * On systems with a single loopback address (macOS by default), the cells use the ports after the
 * discovery port. JavaScript clients must then be given their cell's address directly.
 */
import { portAt } from '../processes/free-ports.ts';

export interface CellAddress {
  readonly name: string;
  readonly host: string;
  readonly port: number;
}

export const DISCOVERY_HOST = '127.0.0.1';
/** The number of attempts to find a free port. */
const PORT_TRIES_MAX = 20;

export function cellAddresses(count: number, port: number, hasAddresses: boolean): CellAddress[] {
  return Array.from({ length: count }, (_, at) => ({
    name: `cell${at + 1}`,
    host: hasAddresses ? `127.0.0.${at + 2}` : DISCOVERY_HOST,
    port: hasAddresses ? port : port + at + 1,
  }));
}

/** Finds an address for each cell. Port 0 selects a port that is free on all the addresses. */
export async function findCellAddresses(
  count: number,
  port: number,
): Promise<{ readonly port: number; readonly addresses: readonly CellAddress[] }> {
  const hasAddresses = (await portAt('127.0.0.2', 0)) !== undefined;
  if (port !== 0) return { port, addresses: cellAddresses(count, port, hasAddresses) };
  for (let tries = 0; tries < PORT_TRIES_MAX; tries++) {
    const free = (await portAt(DISCOVERY_HOST, 0)) ?? 0;
    const addresses = cellAddresses(count, free, hasAddresses);
    const ports = await Promise.all(addresses.map((address) => portAt(address.host, address.port)));
    if (free !== 0 && !ports.includes(undefined)) return { port: free, addresses };
  }
  throw new Error(`no port is free at ${count + 1} addresses`);
}
