/**
 * Sends requests to other processes of the cluster over persistent connections. With `fetch` a
 * request of a hundred kilobytes took twice as long.
 */
import type { ConnectionUse, Outgoing } from './outgoing.ts';

export interface HttpPostResponse {
  readonly status: number;
  readonly body: Buffer;
}

export interface HttpPostOptions {
  /** They replace those of the client that have the same names. */
  readonly headers?: Readonly<Record<string, string>>;
  readonly use?: ConnectionUse;
}

/** Rejects if no complete response arrives, or if the signal is aborted first. */
export type HttpPost = (
  url: string,
  body: Uint8Array,
  signal: AbortSignal,
  options?: HttpPostOptions,
) => Promise<HttpPostResponse>;

/** The headers are sent with each request. */
export function httpPost(outgoing: Outgoing, headers: HttpPostOptions['headers'] = {}): HttpPost {
  return (url, body, signal, { headers: own, use = 'kept' } = {}) =>
    new Promise((resolve, reject) => {
      const sized = { ...headers, ...own, 'content-length': body.length };
      const sent = outgoing.request(url, use, { method: 'POST', headers: sized, signal });
      sent.on('error', reject);
      sent.on('response', (response) => {
        const pieces: Buffer[] = [];
        response.on('data', (piece: Buffer) => pieces.push(piece));
        response.on('error', reject);
        response.on('end', () => {
          resolve({ status: response.statusCode ?? 0, body: Buffer.concat(pieces) });
        });
      });
      sent.end(body);
    });
}
