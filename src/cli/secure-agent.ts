/**
 * TLS certificate verification for commands.
 *
 * A local server publishes its certificate's fingerprint in running.json. Commands pin that
 * certificate, regardless of its issuer and host name. Any other server must present a certificate
 * for its address from a CA that the system trusts.
 */
import { Agent } from 'node:https';
import { type ConnectionOptions, connect } from 'node:tls';
import { secureContext } from '../host/tls/authorities.ts';
import type { RunningServer } from './running-server.ts';

interface ConnectTarget {
  readonly url: string;
  readonly running: RunningServer | undefined;
}

/** Undefined for plain HTTP. `running` is the announcement of the server at this address. */
export function agentFor({ url, running }: ConnectTarget): Agent | undefined {
  if (!url.startsWith('https:')) return undefined;
  const fingerprint = running?.certificate;
  if (fingerprint !== undefined) return new PinnedCertificateAgent(fingerprint);
  return new Agent({ secureContext: secureContext() });
}

/** Sends a request only when the server has shown the certificate with this fingerprint. */
class PinnedCertificateAgent extends Agent {
  readonly #fingerprint: string;

  constructor(fingerprint: string) {
    super({ keepAlive: true });
    this.#fingerprint = fingerprint;
  }

  override createConnection(
    options: ConnectionOptions,
    callback: (error: Error | null, socket?: unknown) => void,
  ): undefined {
    const socket = connect({ ...options, rejectUnauthorized: false });
    socket.once('error', callback);
    socket.once('secureConnect', () => {
      socket.off('error', callback);
      if (socket.getPeerX509Certificate()?.fingerprint256 === this.#fingerprint) {
        callback(null, socket);
        return;
      }
      socket.destroy();
      callback(new Error('the certificate is not that of the server that uses the data directory'));
    });
  }
}
