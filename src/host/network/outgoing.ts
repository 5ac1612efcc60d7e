/**
 * The HTTP client for other processes of the cluster. Each URL selects HTTP or HTTPS, so a cluster
 * can mix both while it migrates to TLS.
 *
 * With HTTPS, the peer must present a certificate from a trusted CA, issued for the host in its URL
 * or for the name that all processes share.
 */
import { Agent, type ClientRequest, type RequestOptions, request } from 'node:http';
import { Agent as SecureAgent, request as secureRequest } from 'node:https';
import type { TLSSocket } from 'node:tls';
import { urlToHttpOptions } from 'node:url';
import { secureContext } from '../tls/authorities.ts';

export interface OutgoingOptions {
  /** Returns the CA certificates, as PEM, that are trusted in addition to the system's. */
  readonly authorities: () => string;
  /** The name that certificates are for; undefined when it is the host in each address. */
  readonly name: string | undefined;
  /** Called for each rejected certificate. */
  readonly onRefusal: (origin: string, error: Error) => void;
}

/**
 * `single` gives a request a connection of its own, and `kept` uses a keep-alive pool. Probes
 * (probes.ts) have a separate pool, so that they notice when the network drops open connections.
 */
export type ConnectionUse = 'kept' | 'single' | 'probe';

export class Outgoing {
  readonly #options: OutgoingOptions | undefined;
  readonly #plain = agentsOf(Agent);
  readonly #secure = agentsOf(SecureAgent);
  /** The authorities for which the agents were set up, which takes a tenth of a second. */
  #authorities: string | undefined;

  /** Without options, only the authorities of the system are trusted. */
  constructor(options?: OutgoingOptions) {
    this.#options = options;
  }

  request(url: string, use: ConnectionUse, options: RequestOptions): ClientRequest {
    const sent = this.#send(url, use, options);
    if (use === 'probe') sent.on('error', () => this.#dropIdleConnections(url));
    return sent;
  }

  #send(url: string, use: ConnectionUse, options: RequestOptions): ClientRequest {
    if (!url.startsWith('https:')) return request(url, { ...options, agent: this.#plain[use] });
    this.#trust(this.#options?.authorities() ?? '');
    const sent = secureRequest(url, { ...options, agent: this.#secure[use] });
    sent.on('error', (error) => {
      const socket = sent.socket as TLSSocket | null;
      if (socket?.authorizationError) this.#options?.onRefusal(new URL(url).origin, error);
    });
    return sent;
  }

  close(): void {
    for (const agents of [this.#plain, this.#secure])
      for (const agent of Object.values(agents)) agent.destroy();
  }

  /** After a probe has failed, each of them might swallow a request without any error. */
  #dropIdleConnections(url: string): void {
    const { protocol, hostname, port } = urlToHttpOptions(new URL(url));
    const isSecure = protocol === 'https:';
    const { freeSockets } = (isSecure ? this.#secure : this.#plain).kept;
    // The names of an agent's pools begin with the host and the port.
    const prefix = `${hostname}:${port ?? (isSecure ? 443 : 80)}:`;
    for (const [name, sockets = []] of Object.entries(freeSockets))
      if (name.startsWith(prefix)) for (const socket of [...sockets]) socket.destroy();
  }

  #trust(authorities: string): void {
    if (authorities === this.#authorities) return;
    this.#authorities = authorities;
    const context = secureContext(authorities);
    const name = this.#options?.name;
    for (const { options } of Object.values(this.#secure)) {
      options.secureContext = context;
      if (name !== undefined) options.servername = name;
    }
  }
}

function agentsOf<A extends Agent>(
  Pool: new (options?: { readonly keepAlive: boolean }) => A,
): Readonly<Record<ConnectionUse, A>> {
  const keepAlive = true;
  return { kept: new Pool({ keepAlive }), single: new Pool(), probe: new Pool({ keepAlive }) };
}
