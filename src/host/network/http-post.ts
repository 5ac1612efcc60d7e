/**
 * Sends requests to other processes of the cluster over persistent connections. With `fetch` a
 * request of a hundred kilobytes took twice as long.
 */
import type { Outgoing } from './outgoing.ts';

export interface HttpPostResponse {
  readonly status: number;
  readonly body: Buffer;
}

/** Rejects if no complete response arrives, or if the signal is aborted first. */
export type HttpPost = (
  url: string,
  body: Uint8Array,
  signal: AbortSignal,
) => Promise<HttpPostResponse>;

/** The headers are sent with each request. */
export function httpPost(outgoing: Outgoing, headers: Readonly<Record<string, string>>): HttpPost {
  return (url, body, signal) =>
    new Promise((resolve, reject) => {
      const sized = { ...headers, 'content-length': body.length };
      const sent = outgoing.request(url, 'kept', { method: 'POST', headers: sized, signal });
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
