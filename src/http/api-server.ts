/** Serves a routing table on a port, in the main thread and in any request threads. */
import { expiryOf, type OwnCertificate } from '../host/tls/certificate.ts';
import { Acceptor, type OtherThreads } from './acceptor.ts';
import { Dispatcher, type DispatcherOptions } from './dispatcher.ts';

/** The request threads of a server. */
export interface ServingThreads extends OtherThreads {
  /** Resolves when the threads have closed their connections, and have ended. */
  drain(): Promise<void>;
  /** Closes all connections of the threads. */
  abort(): void;
}

export interface ApiServerOptions extends DispatcherOptions {
  readonly certificate?: OwnCertificate | undefined;
  readonly connectionsMax: number;
  readonly threads?: ServingThreads | undefined;
}

export class ApiServer {
  readonly dispatcher: Dispatcher;
  /** Undefined for plain HTTP. */
  readonly certificate: OwnCertificate | undefined;
  readonly #acceptor: Acceptor;
  readonly #threads: ServingThreads | undefined;

  constructor(options: ApiServerOptions) {
    const { certificate, metrics } = options;
    this.dispatcher = new Dispatcher(options);
    this.certificate = certificate;
    this.#acceptor = new Acceptor(this.dispatcher.server, options);
    this.#threads = options.threads;
    if (certificate === undefined) return;
    metrics.expiry.set(expiryOf(certificate.current()));
    certificate.onRenewal((next) => metrics.expiry.set(expiryOf(next)));
  }

  /** Listens, and resolves with the actual port (useful when `port` is 0). */
  listen(port: number, host: string): Promise<number> {
    return this.#acceptor.listen(port, host);
  }

  /** Stops accepting connections and waits for in-flight requests, until `deadline` aborts them. */
  async drain(deadline: AbortSignal): Promise<void> {
    const abortAll = () => {
      this.dispatcher.abort();
      this.#threads?.abort();
    };
    deadline.addEventListener('abort', abortAll, { once: true });
    this.#acceptor.close();
    await Promise.all([this.dispatcher.server.close(), this.#threads?.drain()]);
    deadline.removeEventListener('abort', abortAll);
  }
}
