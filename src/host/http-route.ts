/**
 * An HTTP route that is not an AWS operation: health, metrics, console, other write protocols. The
 * type is declared in this low layer, so that the modules that define routes and the one that
 * serves them do not depend on each other.
 */

export interface HttpPage {
  readonly status: number;
  readonly contentType: string;
  readonly body: string | Uint8Array;
  readonly headers?: Readonly<Record<string, string>>;
}

/** A request without its body. */
export interface RequestHead {
  readonly query: URLSearchParams;
  /** Names are in lower case. The values of a repeated header are joined. */
  readonly headers: Readonly<Record<string, string | undefined>>;
  /** The IP address that the request comes from. */
  readonly address?: string;
  readonly scheme?: 'http' | 'https';
  readonly method?: string;
  /** The path and the query string as received. */
  readonly url?: string;
}

export interface HttpRoute {
  readonly method: 'GET' | 'POST' | 'DELETE';
  /** The whole path. A segment such as `{table}` matches any one segment that is not empty. */
  readonly path: string;
  /**
   * Largest body, both as sent and decompressed; REQUEST_BODY_BYTES_MAX when absent. A route
   * without `admit` is open to anybody, so its limit is always UNAUTHENTICATED_BODY_BYTES_MAX.
   */
  readonly bodyBytesMax?: number;
  /** A Content-Encoding that the route decodes itself. For all other routes gzip is decoded. */
  readonly ownEncoding?: string;
  /**
   * Authenticates the caller before the body is read. If it returns a page, the request is rejected
   * with that page.
   */
  admit?(head: RequestHead): HttpPage | undefined | Promise<HttpPage | undefined>;
  /**
   * The body's memory is reused as soon as the promise has settled. `signal` returns a signal that
   * is aborted when the client has closed the connection.
   */
  handle(
    body: Uint8Array,
    head: RequestHead,
    signal: () => AbortSignal,
  ): Promise<HttpPage> | HttpPage;
  /**
   * Converts an error from `handle`, or from reading the body, into a response. Defaults to an AWS
   * error.
   */
  refuse?(thrown: unknown): HttpPage;
}
