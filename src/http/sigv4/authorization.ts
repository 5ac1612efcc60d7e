/**
 * Parses a request's SigV4 parameters from either of their two locations:
 *
 *   the Authorization header   AWS4-HMAC-SHA256 Credential=<key>/<yyyymmdd>/<region>/<service>/
 *                              aws4_request, SignedHeaders=<a;b;c>, Signature=<64 hex digits>
 *   the query string           X-Amz-Algorithm, X-Amz-Credential, X-Amz-Date, X-Amz-Expires,
 *                              X-Amz-SignedHeaders, X-Amz-Signature: a presigned URL
 */
import { ServiceError } from '../../base/errors.ts';
import type { QueryParameters } from './query-parameters.ts';

export interface Authorization {
  readonly accessKeyId: string;
  /** yyyymmdd */
  readonly date: string;
  readonly region: string;
  readonly service: string;
  readonly signedHeaders: readonly string[];
  readonly signature: string;
  /** Set only for presigned URLs. */
  readonly presigned?: {
    readonly stamp: string | undefined;
    /** How long the URL is valid; undefined means as long as any other request. */
    readonly validMs: number | undefined;
  };
}

/** Matches the unverified access key in either location, or in a Signature Version 2 URL. */
const CLAIMED = /(?:\bCredential=|[?&]X-Amz-Credential=|[?&]AWSAccessKeyId=)([^/%&,\s]*)/i;
const ALGORITHM = 'AWS4-HMAC-SHA256';
const PARAMETERS = ['Credential', 'Signature', 'SignedHeaders'] as const;
/** As in AWS, a presigned URL is valid for at most a week. */
const EXPIRES_SECONDS_MAX = 604_800;

/** The access key that a request names, whether it exists or not; empty if it names none. */
export function claimedKey(url: string, authorization: string | undefined): string {
  return CLAIMED.exec(authorization ?? url)?.[1] ?? '';
}

/** Throws IncompleteSignatureException, which names every part that is missing. */
export function authorizationInHeader(header: string): Authorization {
  if (!header.startsWith(`${ALGORITHM} `)) {
    throw incomplete(
      `Unsupported or missing signature algorithm, expected '${ALGORITHM}'.`,
      header,
    );
  }
  const parameters = new Map<string, string>();
  for (const part of header.slice(ALGORITHM.length).split(',')) {
    const equals = part.indexOf('=');
    if (equals > 0) parameters.set(part.slice(0, equals).trim(), part.slice(equals + 1).trim());
  }
  const missing = PARAMETERS.filter((name) => !parameters.get(name));
  if (missing.length > 0) {
    const sentences = missing.map((name) => `Authorization header requires '${name}' parameter.`);
    throw incomplete(sentences.join(' '), header);
  }
  return {
    ...scopeOf(parameters.get('Credential') ?? '', header),
    signedHeaders: signedHeadersIn(parameters.get('SignedHeaders')),
    signature: parameters.get('Signature') ?? '',
  };
}

/** Parses a presigned URL; undefined for other URLs. Throws IncompleteSignatureException. */
export function authorizationInQuery(query: QueryParameters): Authorization | undefined {
  if (query.get('X-Amz-Algorithm') === undefined && query.get('X-Amz-Signature') === undefined) {
    return undefined;
  }
  const needed = ['Algorithm', ...PARAMETERS, 'Date'].map((name) => `X-Amz-${name}`);
  const missing = needed.filter((name) => !query.get(name));
  if (missing.length > 0 || query.get('X-Amz-Algorithm') !== ALGORITHM) {
    throw new ServiceError(
      'IncompleteSignatureException',
      missing.length > 0
        ? `AWS query-string parameters must include ${missing.map((name) => `'${name}'`).join(', ')}.`
        : `Unsupported signature algorithm, expected '${ALGORITHM}'.`,
    );
  }
  const expires = query.get('X-Amz-Expires');
  const seconds = /^\d{1,9}$/.test(expires ?? '') ? Number(expires) : Number.NaN;
  if (expires !== undefined && !(seconds >= 1 && seconds <= EXPIRES_SECONDS_MAX)) {
    throw new ServiceError(
      'IncompleteSignatureException',
      `X-Amz-Expires must be a number of seconds from 1 to ${EXPIRES_SECONDS_MAX}.`,
    );
  }
  const credential = query.get('X-Amz-Credential') ?? '';
  return {
    ...scopeOf(credential, credential),
    signedHeaders: signedHeadersIn(query.get('X-Amz-SignedHeaders')),
    signature: query.get('X-Amz-Signature') ?? '',
    presigned: {
      stamp: query.get('X-Amz-Date'),
      validMs: expires === undefined ? undefined : seconds * 1000,
    },
  };
}

/**
 * The canonical request has the value of every listed header. If names could repeat, its size would
 * be quadratic in the size of the headers.
 */
function signedHeadersIn(list = ''): readonly string[] {
  const names = list.toLowerCase().split(';');
  if (new Set(names).size === names.length) return names;
  throw new ServiceError(
    'IncompleteSignatureException',
    'SignedHeaders lists a header more than once.',
  );
}

function scopeOf(credential: string, given: string) {
  const parts = credential.split('/');
  const [date, region, service, terminator] = parts.slice(-4);
  const accessKeyId = parts.slice(0, -4).join('/');
  if (!accessKeyId || !date || !region || !service || terminator !== 'aws4_request') {
    throw incomplete(
      "Credential must have exactly 5 slash-delimited elements, e.g. keyid/date/region/service/'aws4_request'.",
      given,
    );
  }
  return { accessKeyId, date, region, service };
}

function incomplete(message: string, given: string): ServiceError {
  const redacted = given.replace(/Signature=[^,\s]+/, 'Signature=…').slice(0, 300);
  return new ServiceError('IncompleteSignatureException', `${message} Authorization=${redacted}`);
}
