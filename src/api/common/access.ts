/**
 * Authentication for protocols without AWS signatures. Their clients send the same access keys as a
 * token, or as a user name and password.
 *
 *   Authorization: Token  <access key id>:<secret>      also Bearer
 *   Authorization: Basic  base64(<access key id>:<secret>)
 *   ?u=<access key id>&p=<secret>                       InfluxDB 1
 *
 * Invariant: the time taken to reject a request reveals nothing about a secret.
 */
import { createHash, timingSafeEqual } from 'node:crypto';
import type { CallerOf, Claim, KeyGuard } from '../../access/api.ts';
import type { Caller } from '../../base/caller.ts';
import type { RequestHead } from '../../http/buffered-route.ts';

interface Presented {
  readonly id: string;
  readonly secret: string;
}

export interface AccessOptions {
  /** Secrets of access keys; undefined if authentication is off (`--auth none`). */
  readonly secretOf: ((accessKeyId: string) => string | undefined) | undefined;
  readonly callerOf: CallerOf;
  readonly guard?: KeyGuard;
  /** Whether the account of a key belongs to this cell. */
  readonly serves: (accessKeyId?: string) => boolean;
  /** The region to assume, since these requests name none. */
  readonly region: string;
  /** Absent for protocols that take only secrets. */
  readonly signatures?: Signatures;
}

/** Checks requests that are signed with SigV4. Both functions throw ServiceError. */
interface Signatures {
  /**
   * The access key in an Authorization header. It must be parsed exactly as `verify` parses it, or
   * a request could be verified with one key and then act as another.
   */
  keyOf(authorization: string): string;
  /** Verifies the signature of a request, without its body. */
  verify(head: RequestHead): void;
}

export class Access {
  readonly #options: AccessOptions;

  constructor(options: AccessOptions) {
    this.#options = options;
  }

  /** Throws ThrottlingException for a client that has sent many wrong secrets. */
  allows(head: RequestHead): boolean {
    const { secretOf, guard, signatures } = this.#options;
    if (secretOf === undefined) return true;
    const signer = this.#signerOf(head);
    if (signer !== undefined) {
      const check = () => signatures?.verify(head);
      if (guard === undefined) check();
      else guard.watch(claimOf(head, signer), check);
      return true;
    }
    const presented = presentedBy(head);
    if (presented === undefined) return false;
    const claim = claimOf(head, presented.id);
    guard?.admit(claim);
    const secret = secretOf(presented.id);
    // Compare a secret even for an unknown id, so that rejection takes the same time.
    const isSame = timingSafeEqual(digestOf(presented.secret), digestOf(secret ?? ''));
    if (isSame && secret !== undefined) return true;
    guard?.refused(claim, 'unauthorized access');
    return false;
  }

  /** Whether the account of a valid key belongs to another cell. */
  belongsElsewhere(head: RequestHead): boolean {
    const { secretOf, serves } = this.#options;
    return secretOf !== undefined && !serves(this.#idIn(head) ?? '');
  }

  /** Returns the caller of an authenticated request. */
  callerOf(head: RequestHead): Caller | Promise<Caller> {
    const { secretOf, callerOf, region } = this.#options;
    const accessKeyId = secretOf && this.#idIn(head);
    const { address = '', scheme = 'http' } = head;
    return callerOf(accessKeyId, { region, address, scheme });
  }

  #idIn(head: RequestHead): string | undefined {
    return this.#signerOf(head) ?? presentedBy(head)?.id;
  }

  /** The access key that a signed request names. */
  #signerOf({ headers }: RequestHead): string | undefined {
    const header = headers['authorization'] ?? '';
    if (!header.startsWith('AWS4-HMAC-SHA256 ')) return undefined;
    return this.#options.signatures?.keyOf(header);
  }
}

function claimOf({ address = '', headers }: RequestHead, accessKeyId: string): Claim {
  const forwardedFor = headers['x-forwarded-for'];
  return { operation: 'WriteRecords', accessKeyId, address, forwardedFor };
}

function presentedBy({ headers, query }: RequestHead): Presented | undefined {
  return fromHeader(headers['authorization']) ?? fromQuery(query);
}

/** Digests have a fixed length, so comparing them does not leak the secret's length. */
function digestOf(secret: string): Buffer {
  return createHash('sha256').update(secret).digest();
}

function fromHeader(header: string | undefined): Presented | undefined {
  const match = /^\s*(token|bearer|basic)\s+(\S+)\s*$/i.exec(header ?? '');
  if (match === null) return undefined;
  const [, scheme = '', text = ''] = match;
  const isBasic = scheme.toLowerCase() === 'basic';
  return split(isBasic ? Buffer.from(text, 'base64').toString('utf8') : text);
}

function split(text: string): Presented | undefined {
  const colon = text.indexOf(':');
  return colon < 0 ? undefined : { id: text.slice(0, colon), secret: text.slice(colon + 1) };
}

function fromQuery(query: URLSearchParams): Presented | undefined {
  const [id, secret] = [query.get('u'), query.get('p')];
  return id === null || secret === null ? undefined : { id, secret };
}
