/**
 * The two kinds of tokens in the Query API, which statements/service/query-service.ts uses.
 * PageTokens are those with which a client requests the next page of a result.
 *
 * ClientTokens make Query calls idempotent. For five minutes, the same ClientToken with the same
 * request refers to the same query. The token is rejected with a different request, or after five
 * minutes, until it is forgotten after four hours. A statement that changes a table can be repeated
 * for longer, as long as its outcome is known.
 *
 * SDKs generate a new token for every call and reuse it when they retry the call.
 */
import { createHmac, randomBytes, timingSafeEqual } from 'node:crypto';
import { LRUCache } from 'lru-cache';
import type { Caller } from '../../../base/caller.ts';
import { validation } from '../../../base/errors.ts';
import type { Clock } from '../../../host/clock.ts';

interface TokenUse {
  readonly sql: string;
  readonly maxRows: number | undefined;
  readonly insights: boolean;
  readonly queryId: string;
  readonly atMs: number;
}

interface TokenRequest {
  readonly sql: string;
  readonly caller: Pick<Caller, 'accessKeyId'>;
  readonly maxRows: number | undefined;
  readonly insights: boolean;
  readonly clientToken: string | undefined;
}

const SAME_QUERY_MS = 5 * 60_000;
const FORGOTTEN_MS = 4 * 3_600_000;
/** Bytes of all tokens: about a hundred thousand, with statements of the usual length. */
const BYTES_MAX = 96 * 1024 * 1024;
/** Bytes that a token takes besides its statement, approximately. */
const TOKEN_BYTES = 700;

export class ClientTokens {
  readonly #clock: Pick<Clock, 'nowMs'>;
  /**
   * The cache is limited by bytes only. With a limit on the number of entries, LRUCache would
   * allocate memory for all of them at once.
   */
  readonly #uses = new LRUCache<string, TokenUse>({
    maxSize: BYTES_MAX,
    sizeCalculation: (use) => use.sql.length + TOKEN_BYTES,
  });

  constructor(clock: Pick<Clock, 'nowMs'>) {
    this.#clock = clock;
  }

  get bytes(): number {
    return this.#uses.calculatedSize;
  }

  /**
   * Returns the id of the query that an earlier call with this token has begun, or undefined if the
   * token is new. Throws ValidationException if the token may not be used. `isKnownChange` says
   * whether that query has changed a table or is doing so, and the repeated call would get its
   * result. The token then stays usable after five minutes.
   */
  earlier(request: TokenRequest, isKnownChange?: (queryId: string) => boolean): string | undefined {
    const use = this.#uses.get(keyOf(request));
    if (!use) return undefined;
    const ageMs = this.#clock.nowMs() - use.atMs;
    if (ageMs >= FORGOTTEN_MS) return undefined;
    const { sql, maxRows, insights } = request;
    if (use.sql !== sql || use.maxRows !== maxRows || use.insights !== insights) {
      throw validation('The ClientToken was used before with other parameters.');
    }
    if (ageMs >= SAME_QUERY_MS && !isKnownChange?.(use.queryId)) {
      throw validation('The ClientToken was used before and can no longer be repeated.');
    }
    return use.queryId;
  }

  remember(request: TokenRequest, queryId: string): void {
    const { sql, maxRows, insights } = request;
    const atMs = this.#clock.nowMs();
    this.#uses.set(keyOf(request), { sql, maxRows, insights, queryId, atMs });
    // Free expired tokens, least recently used first. The loop ends at the new token at the latest.
    while (atMs - this.#uses.rvalues().next().value!.atMs >= FORGOTTEN_MS) this.#uses.pop();
  }

  forgetAll(): void {
    this.#uses.clear();
  }
}

/** Tokens are scoped to the access key. */
function keyOf({ caller, clientToken }: TokenRequest): string {
  return `${caller.accessKeyId} ${clientToken}`;
}

/** The page that a token refers to. */
export interface PageToken {
  readonly queryId: string;
  readonly page: number;
}

const MAC_BYTES = 16;

/**
 * Makes and checks the tokens by which clients request the next page:
 *
 *     base64url( "<query id>.<page number>.<serial>.<mac>" ),  mac = first 16 bytes of HMAC-SHA256
 *
 * All tokens are different, even those for the same page. If a page is not ready in time, the
 * client gets a new token for it, because botocore gives up if it gets the same token twice.
 *
 * The key exists only as long as the process, as do the results.
 */
export class PageTokens {
  readonly #key = randomBytes(32);
  #issued = 0;

  issue({ queryId, page }: PageToken): string {
    const text = `${queryId}.${page}.${(this.#issued++).toString(36)}`;
    return Buffer.from(`${text}.${this.#mac(text)}`).toString('base64url');
  }

  /** Returns undefined if this process has not issued the token. */
  read(token: string): PageToken | undefined {
    const parts = Buffer.from(token, 'base64url').toString('latin1').split('.');
    const [queryId, page, serial, mac] = parts;
    if (!queryId || !page || !serial || !mac) return undefined;
    const given = Buffer.from(mac);
    const expected = Buffer.from(this.#mac(`${queryId}.${page}.${serial}`));
    if (given.length !== expected.length || !timingSafeEqual(given, expected)) return undefined;
    return { queryId, page: Number(page) };
  }

  #mac(text: string): string {
    const mac = createHmac('sha256', this.#key).update(text).digest();
    return mac.subarray(0, MAC_BYTES).toString('base64url');
  }
}
