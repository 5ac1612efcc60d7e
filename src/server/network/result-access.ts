/** Builds the authentication of /v1/query, which accepts secrets as well as SigV4 signatures. */
import type { Callers, KeyGuard } from '../../access/api.ts';
import { Access } from '../../api/api.ts';
import { systemClock } from '../../host/clock.ts';
import type { Config } from '../../host/config/config.ts';
import { authorizationInHeader } from '../../http/sigv4/authorization.ts';
import { SignatureVerifier } from '../../http/sigv4/sigv4.ts';

export function resultAccess(
  { region }: Config,
  { secretOf, callerOf }: Callers,
  serves: (accessKeyId?: string) => boolean,
  guard: KeyGuard,
): Access {
  const verifier = secretOf && new SignatureVerifier(secretOf);
  return new Access({
    secretOf,
    callerOf,
    guard,
    serves,
    region,
    operation: 'Query',
    signatures: {
      keyOf: (authorization) => authorizationInHeader(authorization).accessKeyId,
      checkKey: ({ url = '/', headers }) => verifier?.checkKey(url, headers['authorization']),
      verify: ({ method = 'GET', url = '/', headers }, body = new Uint8Array()) =>
        verifier?.verify({ method, url, headers, body }, systemClock.nowMs()),
    },
  });
}
