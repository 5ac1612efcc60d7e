/**
 * Signs requests with AWS Signature Version 4, as an SDK would. Web Crypto is not used, because it
 * is unavailable on pages served over plain HTTP from another machine.
 */
import { hmac } from '@noble/hashes/hmac.js';
import { sha256 } from '@noble/hashes/sha2.js';
import { bytesToHex, utf8ToBytes } from '@noble/hashes/utils.js';

export interface AccessKey {
  readonly id: string;
  readonly secret: string;
  readonly region: string;
}

export type RequestBody = string | Uint8Array<ArrayBuffer>;

/** The destination of a POST request. */
export interface Endpoint {
  /** Relative to the API's URL. */
  readonly path: string;
  /** The query string, in canonical form. */
  readonly query: string;
  /** The operation, for a call of the Timestream API. */
  readonly target?: string;
}

export interface RequestToSign extends Endpoint {
  readonly body: RequestBody;
  /** The value of the Host header that the browser sends. */
  readonly host: string;
  readonly atMs: number;
}

/** Returns the headers that authenticate the request with the key. */
export function signatureHeaders(
  key: AccessKey,
  { path, query, target, body, host, atMs }: RequestToSign,
): Readonly<Record<string, string>> {
  const stamp = new Date(atMs).toISOString().replaceAll(/[-:]|\.\d+/g, '');
  const scope = [stamp.slice(0, 8), key.region, 'timestream', 'aws4_request'];
  const own = { 'x-amz-date': stamp, ...(target && { 'x-amz-target': target }) };
  const signed = Object.entries({ host, ...own });
  const names = signed.map(([name]) => name).join(';');
  const headers = signed.map(([name, value]) => `${name}:${value}\n`).join('');
  // The signed path has no prefix, because a proxy strips any that it serves the API under.
  const request = `POST\n/${path}\n${query}\n${headers}\n${names}\n${digest(body)}`;
  const text = `AWS4-HMAC-SHA256\n${stamp}\n${scope.join('/')}\n${digest(request)}`;
  const signingKey = scope.reduce(
    (derived, part) => hmac(sha256, derived, utf8ToBytes(part)),
    utf8ToBytes(`AWS4${key.secret}`),
  );
  const signature = bytesToHex(hmac(sha256, signingKey, utf8ToBytes(text)));
  const credential = `${key.id}/${scope.join('/')}`;
  return {
    ...own,
    Authorization:
      `AWS4-HMAC-SHA256 Credential=${credential}, ` +
      `SignedHeaders=${names}, Signature=${signature}`,
  };
}

function digest(content: RequestBody): string {
  return bytesToHex(sha256(typeof content === 'string' ? utf8ToBytes(content) : content));
}
