/**
 * Queries a NATS server's monitoring port, which members may be unable to reach. A server that uses
 * TLS may or may not use it on this port.
 *
 * A server can hang after its disk was full. It keeps its client connections and may remain the
 * leader, which makes the whole NATS cluster unusable, but it responds neither to requests nor on
 * its monitoring port (seen with nats-server 2.9.10).
 */
import { once } from 'node:events';
import type { IncomingMessage } from 'node:http';
import { get } from 'node:https';
import { json } from 'node:stream/consumers';
import { NATS_ATTEMPT_MS_MAX } from '../../base/limits/substrate.ts';
import type { ServerTrust } from './server-trust.ts';

export interface Varz {
  readonly server_name: string;
  readonly version: string;
  readonly jetstream?: {
    readonly config?: { readonly sync_always?: boolean; readonly max_storage?: number };
    readonly stats?: { readonly storage: number };
  };
}

/** Returns undefined if the monitoring endpoint does not respond. */
export async function fetchVarz(monitor: string, trust?: ServerTrust): Promise<Varz | undefined> {
  const body = await fetchJson<Partial<Varz>>(`${monitor}/varz`, trust);
  if (typeof body?.version !== 'string') return undefined;
  const varz = body as Varz;
  if (varz.jetstream?.stats === undefined || varz.jetstream.config !== undefined) return varz;
  // /varz reads the settings only at its first request, which may precede the start of JetStream.
  const { config } = (await fetchJson<Varz['jetstream']>(`${monitor}/jsz`, trust)) ?? {};
  return config === undefined ? varz : { ...varz, jetstream: { ...varz.jetstream, config } };
}

/** The health status of a server that does not respond. */
export const SERVER_UNRESPONSIVE = 'is not responding';

/** Returns the problem that /healthz reports, SERVER_UNRESPONSIVE, or undefined if healthy. */
export async function checkServerHealth(
  monitor: string,
  trust?: ServerTrust,
): Promise<string | undefined> {
  const body = await fetchJson<{ status?: string; error?: string }>(`${monitor}/healthz`, trust);
  if (body?.status === undefined) return SERVER_UNRESPONSIVE;
  return body.status === 'ok' ? undefined : `says “${body.error ?? body.status}”`;
}

async function fetchJson<T>(url: string, trust: ServerTrust | undefined): Promise<T | undefined> {
  for (const fetcher of trust === undefined ? [fetchPlain] : [fetchPlain, fetchOverTls(trust)]) {
    try {
      return (await fetcher(url)) as T;
    } catch {
      // The port is unreachable, belongs to another program, or expects the other protocol.
    }
  }
  return undefined;
}

async function fetchPlain(url: string): Promise<unknown> {
  const signal = AbortSignal.timeout(NATS_ATTEMPT_MS_MAX);
  return await (await fetch(url, { signal, redirect: 'error' })).json();
}

function fetchOverTls(trust: ServerTrust) {
  return async (url: string): Promise<unknown> => {
    const signal = AbortSignal.timeout(NATS_ATTEMPT_MS_MAX);
    const request = get(url.replace(/^http:/, 'https:'), { ...trust.settings(), signal });
    // An error during the response is emitted on both objects, and the body reader handles it.
    request.on('error', () => {});
    const [response] = (await once(request, 'response')) as [IncomingMessage];
    return await json(response);
  };
}
