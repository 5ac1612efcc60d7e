/** AWS's request signer, configured for this service with the hash functions of Node.js. */
import { createHash, createHmac } from 'node:crypto';
import { SignatureV4 } from '@smithy/signature-v4';

class Sha256 {
  readonly #hash;
  constructor(secret?: string | Uint8Array) {
    this.#hash = secret === undefined ? createHash('sha256') : createHmac('sha256', secret);
  }
  update(data: string | Uint8Array): void {
    this.#hash.update(data);
  }
  async digest(): Promise<Uint8Array> {
    return this.#hash.digest();
  }
  reset(): void {}
}

export function awsSigner(
  credentials: { readonly accessKeyId: string; readonly secretAccessKey: string },
  service = 'timestream',
): SignatureV4 {
  return new SignatureV4({ service, region: 'eu-central-1', credentials, sha256: Sha256 as never });
}
