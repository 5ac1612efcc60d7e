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

export interface RequestToSign {
  readonly target: string;
  readonly body: RequestBody;
  /** The value of the Host header that the browser sends. */
  readonly host: string;
  readonly atMs: number;
}

const SIGNED = 'host;x-amz-date;x-amz-target';

/** Returns the headers that authenticate the request with the key. */
export function signatureHeaders(
  key: AccessKey,
  { target, body, host, atMs }: RequestToSign,
): Readonly<Record<string, string>> {
  const stamp = new Date(atMs).toISOString().replaceAll(/[-:]|\.\d+/g, '');
  const scope = [stamp.slice(0, 8), key.region, 'timestream', 'aws4_request'];
  const headers = `host:${host}\nx-amz-date:${stamp}\nx-amz-target:${target}\n`;
  // The signed path is always `/`, because a proxy strips any prefix that it serves the API under.
  const request = `POST\n/\n\n${headers}\n${SIGNED}\n${digest(body)}`;
  const text = `AWS4-HMAC-SHA256\n${stamp}\n${scope.join('/')}\n${digest(request)}`;
  const signingKey = scope.reduce(
    (derived, part) => hmac(sha256, derived, utf8ToBytes(part)),
    utf8ToBytes(`AWS4${key.secret}`),
  );
  const signature = bytesToHex(hmac(sha256, signingKey, utf8ToBytes(text)));
  const credential = `${key.id}/${scope.join('/')}`;
  return {
    'X-Amz-Date': stamp,
    'X-Amz-Target': target,
    Authorization:
      `AWS4-HMAC-SHA256 Credential=${credential}, ` +
      `SignedHeaders=${SIGNED}, Signature=${signature}`,
  };
}

function digest(content: RequestBody): string {
  return bytesToHex(sha256(typeof content === 'string' ? utf8ToBytes(content) : content));
}
