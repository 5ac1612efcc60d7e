/**
 * Verifies AWS Signature Version 4 on a received request.
 *
 * The signature is recomputed from the headers listed in SignedHeaders, the Host header as
 * received, the query string, and a hash of the received body; the client's claimed hash is never
 * trusted. If the client leaves the body unsigned, UNSIGNED-PAYLOAD replaces the hash. Signatures
 * are compared in constant time.
 *
 * Apart from the trailing signature, a client's Authorization header is constant for a day. The
 * verifier therefore caches the parsed header and derived key of accepted requests, for as long as
 * the access key keeps its secret.
 *
 * The verifier neither authorizes requests nor stores credentials.
 */
import { createHmac, createSecretKey, hash, type KeyObject, timingSafeEqual } from 'node:crypto';
import { ServiceError } from '../../base/errors.ts';
import { SIGNATURE_SKEW_MS } from '../../base/limits/requests.ts';
import {
  type Authorization,
  authorizationInHeader,
  authorizationInQuery,
} from './authorization.ts';
import { escapedPath, QueryParameters } from './query-parameters.ts';

/** A request without its body. */
export interface SignedHead {
  readonly method: string;
  /** The path and the query string as received. */
  readonly url: string;
  /** Lower-case names; a header that came twice has its values joined by a comma. */
  readonly headers: Readonly<Record<string, string | undefined>>;
}

export interface SignedRequest extends SignedHead {
  readonly body: Uint8Array;
  /** The SHA-256 of the body, if the server has computed it already (body-hash.ts). */
  readonly bodyHash?: string | undefined;
}

export interface Principal {
  readonly accessKeyId: string;
  readonly region: string;
}

/** The signing context of a request. Chunk signatures of a streamed body chain from it. */
export interface Signing {
  readonly principal: Principal;
  readonly key: KeyObject;
  /** The time in the basic form of ISO 8601. */
  readonly stamp: string;
  /** `<yyyymmdd>/<region>/<service>/aws4_request` */
  readonly scope: string;
  readonly signature: string;
}

/** Services whose requests are verified here, by their names in signatures. */
export type SignedService = 'timestream' | 's3' | 'sts' | 'iam';

/** The secret of an access key, or undefined when there is no such key. */
export type SecretLookup = (accessKeyId: string) => string | undefined;

const MISMATCH =
  'The request signature we calculated does not match the signature you provided. Check your ' +
  'AWS Secret Access Key and signing method. Consult the service documentation for details.';

/** Headers that must be signed when present: their absence would let a proxy change the request. */
const SIGNED_ALWAYS = ['host', 'x-amz-target'] as const;
const UNSIGNED_PAYLOAD = 'UNSIGNED-PAYLOAD';
/** A time in the basic form of ISO 8601. */
const STAMP = /^\d{8}T\d{6}Z$/;
/** Whitespace that signers collapse into one space. */
const LONG_BLANKS = /\s\s|[^\S ]/;

/** Hexadecimal digits of a signature. */
const SIGNATURE_LENGTH = 64;
/** Size of the signer cache. A client has one entry per day and set of signed headers. */
const SIGNERS_MAX = 1000;

/** What the requests of one client have in common. */
interface Signer {
  readonly authorization: Authorization;
  readonly principal: Principal;
  /** The access key's secret, kept to detect revocation. */
  readonly secret: string;
  /** The key of the day, region and service, which takes four hashes to derive. */
  readonly key: KeyObject;
  readonly scope: string;
  /** The names of the signed headers, as the canonical request lists them. */
  readonly headerList: string;
}

export class SignatureVerifier {
  readonly #secretOf: SecretLookup;
  readonly #service: SignedService;
  /** Signers of accepted requests, by their Authorization header without the signature. */
  readonly #signers = new Map<string, Signer>();

  constructor(secretOf: SecretLookup, service: SignedService = 'timestream') {
    this.#secretOf = secretOf;
    this.#service = service;
  }

  /** Returns the signer, or throws the ServiceError that AWS would return. */
  verify(request: SignedRequest, nowMs: number): Principal {
    return this.#verify(request, nowMs, () => {
      const bodyHash = request.bodyHash ?? hash('sha256', request.body);
      checkBodyHash(request.headers['x-amz-content-sha256'], bodyHash);
      return [bodyHash, UNSIGNED_PAYLOAD];
    }).principal;
  }

  /**
   * Verifies a request before its body arrives. The caller must check the body against the hash in
   * x-amz-content-sha256.
   */
  verifyHead(request: SignedHead, nowMs: number): Signing {
    const claimed = new QueryParameters(request.url).getAnyCase('x-amz-content-sha256');
    const payload = request.headers['x-amz-content-sha256'] ?? claimed ?? UNSIGNED_PAYLOAD;
    return this.#verify(request, nowMs, () => [payload, UNSIGNED_PAYLOAD]);
  }

  /**
   * Throws what `verify` would throw for a request that has no well-formed signature or names an
   * unknown access key. It needs no body, and passing it proves nothing about the caller.
   */
  checkKey(url: string, header = ''): void {
    if (this.#signers.has(header.slice(0, -SIGNATURE_LENGTH))) return;
    this.#secretFor(authorizationOf(url, header));
  }

  /** `payloadsOf` returns the candidate payload hashes for the canonical request. */
  #verify(request: SignedHead, nowMs: number, payloadsOf: () => readonly string[]): Signing {
    const header = request.headers['authorization'] ?? '';
    const claim = header.slice(0, -SIGNATURE_LENGTH);
    const cached = this.#signers.get(claim);
    if (cached !== undefined && this.#secretOf(cached.principal.accessKeyId) === cached.secret) {
      const signature = header.slice(-SIGNATURE_LENGTH);
      return checkSignature(request, cached, { signature, nowMs, payloadsOf });
    }
    const signer = this.#signerOf(authorizationOf(request.url, header));
    const { signature } = signer.authorization;
    const signing = checkSignature(request, signer, { signature, nowMs, payloadsOf });
    if (header === claim + signature) this.#remember(claim, signer);
    return signing;
  }

  #secretFor({ accessKeyId }: Authorization): string {
    const secret = this.#secretOf(accessKeyId);
    if (secret !== undefined) return secret;
    throw new ServiceError(
      'UnrecognizedClientException',
      'The security token included in the request is invalid.',
    );
  }

  #signerOf(authorization: Authorization): Signer {
    const { accessKeyId, region, date, service, signedHeaders } = authorization;
    const secret = this.#secretFor(authorization);
    checkScope(authorization, this.#service);
    const key = [date, region, this.#service, 'aws4_request'].reduce<string | Buffer>(
      (derived, part) => createHmac('sha256', derived).update(part).digest(),
      `AWS4${secret}`,
    );
    return {
      authorization,
      principal: { accessKeyId, region },
      secret,
      key: createSecretKey(Buffer.from(key)),
      scope: `${date}/${region}/${service}/aws4_request`,
      headerList: signedHeaders.join(';'),
    };
  }

  #remember(claim: string, signer: Signer): void {
    if (this.#signers.size >= SIGNERS_MAX) this.#signers.clear();
    this.#signers.set(claim, signer);
  }
}

function authorizationOf(url: string, header: string): Authorization {
  const authorization = header
    ? authorizationInHeader(header)
    : authorizationInQuery(new QueryParameters(url));
  if (authorization !== undefined) return authorization;
  throw new ServiceError(
    'MissingAuthenticationTokenException',
    'Request is missing Authentication Token',
  );
}

/** Throws the same ServiceError as AWS if the signature does not match or has expired. */
function checkSignature(
  request: SignedHead,
  { authorization, key, scope, headerList, principal }: Signer,
  given: {
    readonly signature: string;
    readonly nowMs: number;
    readonly payloadsOf: () => readonly string[];
  },
): Signing {
  const { signature } = given;
  const stamp = signedAt(request, authorization, given.nowMs);
  const payloads = given.payloadsOf();
  const query = new QueryParameters(request.url);
  checkSignedHeaders(request, query, authorization);
  const head = `${canonicalHead(request, query, authorization)}\n${headerList}\n`;
  const isSigned = (payload: string): boolean => {
    const text = `AWS4-HMAC-SHA256\n${stamp}\n${scope}\n${hash('sha256', head + payload)}`;
    return isSame(createHmac('sha256', key).update(text).digest('hex'), signature);
  };
  if (!payloads.some(isSigned)) throw new ServiceError('InvalidSignatureException', MISMATCH);
  return { principal, key, stamp, scope, signature };
}

/** Compares hex strings in constant time. */
export function isSame(expected: string, given: string): boolean {
  const bytes = Buffer.from(given.toLowerCase());
  return bytes.length === expected.length && timingSafeEqual(bytes, Buffer.from(expected));
}

function checkScope(authorization: Authorization, service: SignedService): void {
  if (authorization.service !== service) {
    throw new ServiceError(
      'InvalidSignatureException',
      `Credential should be scoped to correct service: '${service}'.`,
    );
  }
}

function signedAt(request: SignedHead, authorization: Authorization, nowMs: number): string {
  const { presigned } = authorization;
  const stamp = presigned
    ? presigned.stamp
    : (request.headers['x-amz-date'] ?? basicFormOf(request.headers['date']));
  const atMs = stamp === undefined ? undefined : msOf(stamp);
  if (stamp === undefined || atMs === undefined) {
    throw new ServiceError(
      'IncompleteSignatureException',
      "Authorization header requires existence of either a 'X-Amz-Date' or a 'Date' header.",
    );
  }
  const skewMinutes = SIGNATURE_SKEW_MS / 60_000;
  const validMs = presigned?.validMs ?? SIGNATURE_SKEW_MS;
  if (atMs < nowMs - validMs) {
    const bound = basicForm(nowMs - validMs);
    throw new ServiceError(
      'InvalidSignatureException',
      `Signature expired: ${stamp} is now earlier than ${bound} ` +
        `(${basicForm(nowMs)} - ${validMs / 60_000} min.)`,
    );
  }
  if (atMs > nowMs + SIGNATURE_SKEW_MS) {
    const bound = basicForm(nowMs + SIGNATURE_SKEW_MS);
    throw new ServiceError(
      'InvalidSignatureException',
      `Signature not yet current: ${stamp} is still later than ${bound} ` +
        `(${basicForm(nowMs)} + ${skewMinutes} min.)`,
    );
  }
  if (!stamp.startsWith(authorization.date)) {
    throw new ServiceError(
      'InvalidSignatureException',
      'Date in Credential scope does not match YYYYMMDD from ISO-8601 version of date from ' +
        `HTTP: '${authorization.date}' != '${stamp.slice(0, 8)}'.`,
    );
  }
  return stamp;
}

/** The time that was parsed last. Under load, many requests are signed in the same second. */
let lastTime = { stamp: '19700101T000000Z', ms: 0 };

/** Returns undefined unless `stamp` has the form yyyymmddThhmmssZ. */
function msOf(stamp: string): number | undefined {
  if (stamp === lastTime.stamp) return lastTime.ms;
  if (!STAMP.test(stamp)) return undefined;
  const part = (from: number, until: number): number => Number(stamp.slice(from, until));
  const dayMs = Date.UTC(part(0, 4), part(4, 6) - 1, part(6, 8));
  const ms = dayMs + ((part(9, 11) * 60 + part(11, 13)) * 60 + part(13, 15)) * 1000;
  lastTime = { stamp, ms };
  return ms;
}

function checkBodyHash(claimed: string | undefined, bodyHash: string): void {
  if (claimed === undefined || claimed === UNSIGNED_PAYLOAD) return;
  if (claimed.toLowerCase() !== bodyHash) {
    throw new ServiceError('InvalidSignatureException', MISMATCH);
  }
}

function checkSignedHeaders(
  { headers }: SignedHead,
  query: QueryParameters,
  { signedHeaders }: Authorization,
): void {
  for (const name of SIGNED_ALWAYS) {
    const value = headers[name];
    if (value === undefined || signedHeaders.includes(name)) continue;
    // Signers of URLs move headers into the query string.
    if (value === query.getAnyCase(name)) continue;
    throw new ServiceError('InvalidSignatureException', `'${name}' must be a signed header.`);
  }
}

/** The canonical request up to the list of signed headers. */
function canonicalHead(
  request: SignedHead,
  query: QueryParameters,
  { service, signedHeaders }: Authorization,
): string {
  const queryAt = request.url.indexOf('?');
  const given = queryAt < 0 ? request.url : request.url.slice(0, queryAt);
  const path = service === 's3' ? escapedPath(given) : given;
  let head = `${request.method}\n${path}\n${query.canonical()}\n`;
  for (const name of signedHeaders) {
    // The client chooses the name: `constructor` finds a function, and `set-cookie` an array.
    const value = Object.hasOwn(request.headers, name)
      ? `${request.headers[name] ?? ''}`.trim()
      : '';
    head += `${name}:${LONG_BLANKS.test(value) ? value.replace(/\s+/g, ' ') : value}\n`;
  }
  return head;
}

function basicForm(ms: number): string {
  return new Date(ms).toISOString().replace(/[-:]|\.\d{3}/g, '');
}

function basicFormOf(httpDate: string | undefined): string | undefined {
  const ms = httpDate === undefined ? Number.NaN : Date.parse(httpDate);
  return Number.isNaN(ms) ? undefined : basicForm(ms);
}
