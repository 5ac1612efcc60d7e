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
import { secureContext } from '../tls/authorities.ts';

export interface OutgoingOptions {
  /** Returns the CA certificates, as PEM, that are trusted in addition to the system's. */
  readonly authorities: () => string;
  /** The name that certificates are for; undefined when it is the host in each address. */
  readonly name: string | undefined;
  /** Called for each rejected certificate. */
  readonly onRefusal: (origin: string, error: Error) => void;
}

export class Outgoing {
  readonly #options: OutgoingOptions | undefined;
  readonly #plain = { kept: new Agent({ keepAlive: true }), single: new Agent() };
  readonly #secure = { kept: new SecureAgent({ keepAlive: true }), single: new SecureAgent() };
  /** The authorities for which the agents were set up, which takes a tenth of a second. */
  #authorities: string | undefined;

  /** Without options, only the authorities of the system are trusted. */
  constructor(options?: OutgoingOptions) {
    this.#options = options;
  }

  /** `single` gives the request a dedicated connection; `kept` uses a keep-alive pool. */
  request(url: string, use: 'kept' | 'single', options: RequestOptions): ClientRequest {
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
    for (const { kept, single } of [this.#plain, this.#secure]) {
      kept.destroy();
      single.destroy();
    }
  }

  #trust(authorities: string): void {
    if (authorities === this.#authorities) return;
    this.#authorities = authorities;
    const context = secureContext(authorities);
    const name = this.#options?.name;
    for (const { options } of [this.#secure.kept, this.#secure.single]) {
      options.secureContext = context;
      if (name !== undefined) options.servername = name;
    }
  }
}
