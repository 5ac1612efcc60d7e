/** Sends an HTTP request exactly as given. `fetch` would normalise the path and some headers. */
import { request } from 'node:http';

export interface RawRequest {
  readonly method: string;
  /** The path and the query string. */
  readonly path: string;
  readonly headers?: Readonly<Record<string, string>>;
  readonly body?: string | Uint8Array;
}

export interface RawResponse {
  readonly status: number;
  readonly text: string;
}

export function rawRequest(url: string, given: RawRequest): Promise<RawResponse> {
  const { method, path, body = '' } = given;
  const headers = { 'content-length': `${Buffer.byteLength(body)}`, ...given.headers };
  return new Promise((resolve, reject) => {
    const sent = request(url, { method, path, headers }, (response) => {
      let text = '';
      response.on('data', (chunk) => (text += String(chunk)));
      response.on('end', () => resolve({ status: response.statusCode ?? 0, text }));
    });
    sent.on('error', reject).end(body);
  });
}
