/**
 * Verifies NATS server certificates and supplies this process's client certificate. Both reflect
 * changes to their files from the next connection on.
 *
 * A certificate may be issued for the name of any server. Servers advertise each other by IP
 * address, which few certificates cover, and every server holds all rows anyway.
 */
import { checkServerIdentity, type PeerCertificate, type SecureContext } from 'node:tls';
import type { TlsOptions } from '@nats-io/transport-node';
import { secureContext } from '../../host/tls/authorities.ts';
import type { Certificate } from '../../host/tls/certificate.ts';

export interface ServerTrustOptions {
  /** Returns CA certificates in PEM format, trusted in addition to the system's. */
  readonly authorities: () => string;
  /** Returns the certificate of this process, if it has one. */
  readonly certificate: () => Certificate | undefined;
  /** Host names and IP addresses. A server's certificate must match one of them. */
  readonly names: readonly string[];
}

/** Options for `tls.connect`. The NATS client passes through options it does not know. */
export interface TlsSettings extends TlsOptions {
  readonly secureContext: SecureContext;
  readonly checkServerIdentity: (name: string, certificate: PeerCertificate) => Error | undefined;
}

export class ServerTrust {
  readonly #options: ServerTrustOptions;
  #cached:
    | { authorities: string; own: Certificate | undefined; context: SecureContext }
    | undefined;

  constructor(options: ServerTrustOptions) {
    this.#options = options;
  }

  get hasCertificate(): boolean {
    return this.#options.certificate() !== undefined;
  }

  settings(): TlsSettings {
    const authorities = this.#options.authorities();
    const own = this.#options.certificate();
    if (this.#cached?.authorities !== authorities || this.#cached.own !== own) {
      this.#cached = { authorities, own, context: secureContext(authorities, own) };
    }
    return {
      secureContext: this.#cached.context,
      checkServerIdentity: (_, certificate) => this.#checkNames(certificate),
    };
  }

  #checkNames(certificate: PeerCertificate): Error | undefined {
    const { names } = this.#options;
    if (names.some((name) => checkServerIdentity(name, certificate) === undefined))
      return undefined;
    const { subjectaltname = 'no host' } = certificate;
    return new Error(`its certificate is for ${subjectaltname}, and not for ${names.join(' or ')}`);
  }
}
