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
  /** The operation under which rejected keys are logged. The default is WriteRecords. */
  readonly operation?: string;
}

/** Checks requests that are signed with SigV4. All functions throw ServiceError. */
interface Signatures {
  /**
   * The access key in an Authorization header. It must be parsed exactly as `verify` parses it, or
   * a request could be verified with one key and then act as another.
   */
  keyOf(authorization: string): string;
  /** Checks that the signature is well-formed and names an access key that exists. */
  checkKey?(head: RequestHead): void;
  /** Verifies the signature of a request, and the hash of its body if that is given. */
  verify(head: RequestHead, body?: Uint8Array): void;
}

export class Access {
  readonly #options: AccessOptions;

  constructor(options: AccessOptions) {
    this.#options = options;
  }

  /** Throws ThrottlingException for a client that has sent many wrong secrets. */
  allows(head: RequestHead, body?: Uint8Array): boolean {
    const { secretOf, guard, signatures } = this.#options;
    if (secretOf === undefined) return true;
    const signer = this.#signerOf(head);
    if (signer !== undefined) {
      this.#watch(head, signer, () => signatures?.verify(head, body));
      return true;
    }
    const presented = presentedBy(head);
    if (presented === undefined) return false;
    const claim = this.#claimOf(head, presented.id);
    guard?.admit(claim);
    const secret = secretOf(presented.id);
    // Compare a secret even for an unknown id, so that rejection takes the same time.
    const isSame = timingSafeEqual(digestOf(presented.secret), digestOf(secret ?? ''));
    if (isSame && secret !== undefined) return true;
    guard?.refused(claim, 'unauthorized access');
    return false;
  }

  /**
   * Whether the body of a request is worth reading. A signature covers the body, so this checks
   * only its access key, and `allows` must be called afterwards.
   */
  admits(head: RequestHead): boolean {
    const { secretOf, signatures } = this.#options;
    const signer = secretOf && this.#signerOf(head);
    if (signer === undefined) return this.allows(head);
    this.#watch(head, signer, () => signatures?.checkKey?.(head));
    return true;
  }

  /** Whether the key of an authenticated request has since been deleted or deactivated. */
  isRevoked(head: RequestHead): boolean {
    const { secretOf } = this.#options;
    return secretOf !== undefined && secretOf(this.#idIn(head) ?? '') === undefined;
  }

  /** Whether the account of a valid key belongs to another cell. */
  belongsElsewhere(head: RequestHead): boolean {
    const { secretOf, serves } = this.#options;
    return !serves(secretOf && (this.#idIn(head) ?? ''));
  }

  /** Returns the caller of an authenticated request. */
  callerOf(head: RequestHead): Caller | Promise<Caller> {
    const { secretOf, callerOf, region } = this.#options;
    const accessKeyId = secretOf && this.#idIn(head);
    const { address = '', scheme = 'http' } = head;
    return callerOf(accessKeyId, {
      region,
      address,
      forwardedFor: head.headers['x-forwarded-for'],
      scheme,
    });
  }

  #watch(head: RequestHead, signer: string, check: () => void): void {
    const { guard } = this.#options;
    if (guard === undefined) check();
    else guard.watch(this.#claimOf(head, signer), check);
  }

  #claimOf({ address = '', headers }: RequestHead, accessKeyId: string): Claim {
    const { operation = 'WriteRecords' } = this.#options;
    return { operation, accessKeyId, address, forwardedFor: headers['x-forwarded-for'] };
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

export function presentedBy({ headers, query }: RequestHead): Presented | undefined {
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
