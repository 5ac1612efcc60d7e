/** Certificates for tests, signed by an authority that only the test knows. */
import { generate } from 'selfsigned';

export interface KeyPair {
  /** In PEM format, like the key. */
  readonly cert: string;
  readonly key: string;
}

export interface Authority extends KeyPair {
  /** A certificate for these host names and IP addresses. */
  issue(hosts: readonly string[], validity?: Validity): Promise<KeyPair>;
}

export interface Validity {
  readonly notBeforeDate: Date;
  readonly notAfterDate: Date;
}

const KIND = { keyType: 'ec', algorithm: 'sha256' } as const;
const IP_ADDRESS = /^[\d.]+$|:/;

export async function newAuthority(name = 'authority of a test'): Promise<Authority> {
  const own = await generate([{ name: 'commonName', value: name }], {
    ...KIND,
    extensions: [
      { name: 'basicConstraints', cA: true, critical: true },
      { name: 'keyUsage', keyCertSign: true, critical: true },
    ],
  });
  const ca = { cert: own.cert, key: own.private };
  return {
    ...ca,
    async issue(hosts, validity = {} as Validity) {
      const altNames = hosts.map((host) =>
        IP_ADDRESS.test(host) ? { type: 7 as const, ip: host } : { type: 2 as const, value: host },
      );
      const issued = await generate([{ name: 'commonName', value: hosts[0] ?? '' }], {
        ...KIND,
        ...validity,
        ca,
        extensions: [{ name: 'subjectAltName', altNames }],
      });
      return { cert: issued.cert, key: issued.private };
    },
  };
}
