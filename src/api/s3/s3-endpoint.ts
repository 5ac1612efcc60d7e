/**
 * The S3 endpoint, through which clients upload files for the server and download files that it has
 * written. It shares the API's port and access keys:
 *
 *   signed for s3, by header or URL ──► this endpoint ──► operation ──► DirectoryBuckets
 *   anything else                   ──► handled as if there were no buckets
 *
 * With `--auth none`, it is also the fallback for requests that nothing else handles.
 *
 * Uploaded content must not run in the server's origin when a browser displays it, so every
 * response disables scripts.
 */

import { Readable } from 'node:stream';
import { pipeline } from 'node:stream/promises';
import type { CallerOf, Claim, KeyGuard } from '../../access/api.ts';
import type { Origin } from '../../base/caller.ts';
import { BUCKET_SILENCE_MS_MAX } from '../../base/limits/buckets.ts';
import { BUCKET_REQUESTS_BEGUN_MAX } from '../../base/limits/requests.ts';
import { systemClock } from '../../host/clock.ts';
import type { Logger } from '../../host/logger.ts';
import { type BegunRequest, RequestOrder } from '../../host/network/request-order.ts';
import { closeWhenSilent } from '../../host/network/silent-socket.ts';
import { randomId } from '../../host/random-id.ts';
import { nextTurn, systemTimers } from '../../host/timers.ts';
import type { Exchange } from '../../http/exchange.ts';
import type { HttpRequest, HttpResponse } from '../../http/messages.ts';
import { discardBody } from '../../http/read-body.ts';
import { claimOf, originOf } from '../../http/request-info.ts';
import type { RouteHandler } from '../../http/route.ts';
import {
  type SecretLookup,
  SignatureVerifier,
  type SignedHead,
  type Signing,
} from '../../http/sigv4/sigv4.ts';
import type { DirectoryBucketsOf, OpenFile } from '../../substrate/buckets/api.ts';
import type { S3Response } from './call.ts';
import { Uploads } from './open-uploads.ts';
import { operationOf, requireOperation } from './operations.ts';
import { presignedByVersion2, signedByVersion2 } from './presigned-v2.ts';
import { getObject, headObject } from './read-file.ts';
import { ReceivedBody } from './received-body.ts';
import { isFormUpload, isS3Request } from './request-match.ts';
import { allHeaders, requireObeyed } from './request-rule.ts';
import { S3Error, s3ErrorOf } from './s3-error.ts';
import { targetOf } from './target.ts';
import { xmlOf } from './xml.ts';

export interface S3EndpointOptions {
  /** Secrets of access keys; undefined if authentication is off (`--auth none`). */
  readonly secretOf: SecretLookup | undefined;
  readonly callerOf: CallerOf;
  /** Absent where no signatures are verified. */
  readonly guard?: KeyGuard;
  /** Whether the account of an access key belongs to this cell. */
  readonly serves: (accessKeyId?: string) => boolean;
  /** The region in which the buckets are. */
  readonly region: string;
  /** Host names of this server that may be prefixed with a bucket name. */
  readonly hosts: readonly string[];
  readonly logger: Pick<Logger, 'error'>;
  readonly given?: GivenBucket;
}

/** A read-only internal bucket with its own dedicated keys. */
export interface GivenBucket {
  readonly bucket: string;
  secretOf(accessKeyId: string): string | undefined;
  /** Throws ServiceError unless the request is a permitted GET or HEAD of a file. */
  authorize(request: GivenRequest): Promise<void>;
  openFile(key: string): Promise<OpenFile | undefined>;
}

export interface GivenRequest {
  readonly method: string;
  /** The key of the file in the bucket. */
  readonly key: string;
  /** The key with which the request is signed; undefined if no signatures are verified. */
  readonly accessKeyId: string | undefined;
  readonly origin: Origin;
  readonly claim: Claim;
}

/** The store of a development cluster provides this too, without an ApiServer. */
type S3Exchange = Pick<Exchange, 'request' | 'response' | 'operation' | 'closeIfDraining'>;

/** Audited operations, which change a bucket. Changes to files are too frequent to log. */
const BUCKET_CHANGES = new Set(['CreateBucket', 'DeleteBucket']);
const REQUEST_ID_LENGTH = 16;
const EXTERNAL_MESSAGE =
  'This server has its buckets in the S3 store of its --s3-endpoint; use that.';
const INTERNAL_MESSAGE = 'We encountered an internal error. The log of the server has the reason.';
const SAFE_HEADERS = {
  'content-security-policy': 'sandbox',
  'x-content-type-options': 'nosniff',
} as const;

export class S3Endpoint implements RouteHandler {
  readonly operation = 's3';
  readonly allowsSlowRequests = true;
  readonly #options: S3EndpointOptions;
  readonly #verifier: SignatureVerifier | undefined;
  readonly #uploads = new Uploads();
  readonly #order = new RequestOrder({
    clock: systemClock,
    timers: systemTimers,
    underWayMax: BUCKET_REQUESTS_BEGUN_MAX,
  });
  #buckets: DirectoryBucketsOf | 'starting' | 'external' = 'starting';

  constructor(options: S3EndpointOptions) {
    this.#options = options;
    const { secretOf, given } = options;
    const secrets = (id: string) => given?.secretOf(id) ?? secretOf?.(id);
    this.#verifier = secretOf && new SignatureVerifier(secrets, 's3');
  }

  /**
   * Starts serving. Until then, clients get a retryable error. If the server has no buckets of its
   * own, clients get an error saying that the buckets are in an external store.
   */
  open(buckets: DirectoryBucketsOf | undefined): void {
    this.#buckets = buckets ?? 'external';
  }

  async serve(exchange: S3Exchange): Promise<undefined> {
    const { request, response } = exchange;
    const requestId = randomId(REQUEST_ID_LENGTH);
    // Processing the received body may then take any amount of time.
    closeWhenSilent(request.socket, BUCKET_SILENCE_MS_MAX);
    request.once('end', () => closeWhenSilent(request.socket, 0));
    response.setHeader('x-amz-request-id', requestId);
    const claim = claimOf(request, requestId, 's3');
    const { accessKeyId: account = '' } = claim;
    let result: S3Response;
    let begun: BegunRequest | undefined;
    try {
      begun = await this.#order.enter({ account, bytes: 0, isGone: () => response.destroyed });
      void nextTurn().then(begun.next);
      result = await this.#run(exchange, claim);
    } catch (thrown) {
      result = this.#errorResponse(thrown, { requestId, operation: exchange.operation, request });
    }
    exchange.closeIfDraining();
    await send(request, response, result).finally(begun?.leave);
  }

  async #run(exchange: S3Exchange, claim: Claim): Promise<S3Response> {
    const { request } = exchange;
    const { guard } = this.#options;
    const { method = 'GET', url = '/' } = request;
    if (isFormUpload(request)) {
      const message =
        'The buckets of this server do not take forms of browsers (POST policies). ' +
        'Upload the file with PUT, to a presigned URL.';
      throw new S3Error('NotImplemented', message);
    }
    const signed = headersOf(request);
    const head = { method, url, headers: signed };
    const verify = () => this.#verify(head);
    const { accessKeyId, signing } = guard ? guard.watch(claim, verify) : verify();
    const given = await this.#fromGiven(request, head, { accessKeyId, claim });
    if (given !== undefined) return given;
    await this.#requireBucketIfUnsigned(request);
    const bucketsOf = this.#openBuckets();
    const { region, hosts, callerOf, serves } = this.#options;
    const requireHere = (): void => {
      if (!serves(accessKeyId))
        throw new S3Error('ServiceUnavailable', 'Another cell serves this account.');
    };
    requireHere();
    const target = targetOf(url, signed['host'], hosts);
    const headers = allHeaders(target, signed);
    const operation = operationOf(method, target, headers);
    const name = `s3:${operation.name}`;
    exchange.operation = name;
    const origin = originOf(request, signing?.principal.region ?? region);
    const caller = await callerOf(accessKeyId, origin);
    const event = { ...claim, ...caller, operation: name, resource: target.bucket };
    const isAllowed = () => requireOperation(operation, target, caller);
    if (guard === undefined) isAllowed();
    else guard.auditLog.watch(event, isAllowed);
    requireObeyed(operation, { query: target.query, headers }, caller);
    // Keep the connection open, so that the client can read why its file was rejected.
    const raw = request.iterator({ destroyOnReturn: false }) as AsyncIterable<Uint8Array>;
    const result = await operation.run({
      ...target,
      headers,
      body: new ReceivedBody(raw, headers, signing),
      buckets: bucketsOf(caller.accountId),
      uploads: this.#uploads,
      caller,
      region,
    });
    // A change that ends after the fence of a move may not have been copied.
    if (method !== 'GET' && method !== 'HEAD') requireHere();
    if (BUCKET_CHANGES.has(operation.name)) guard?.auditLog.changed(event);
    return result;
  }

  /** Undefined for requests about other buckets. */
  async #fromGiven(
    request: HttpRequest,
    { method, url, headers }: SignedHead,
    sender: Pick<GivenRequest, 'accessKeyId' | 'claim'>,
  ): Promise<S3Response | undefined> {
    const { given, hosts, region } = this.#options;
    const target = targetOf(url, headers['host'], hosts);
    if (given === undefined || target.bucket !== given.bucket) return undefined;
    const origin = originOf(request, region);
    await given.authorize({ ...sender, method, key: target.key, origin });
    const read = method === 'HEAD' ? headObject : getObject;
    const buckets = {
      openFile: (_: string, key: string) => given.openFile(key),
      has: async () => true,
    };
    return await read({ ...target, headers, buckets });
  }

  #openBuckets(): DirectoryBucketsOf {
    if (this.#buckets === 'starting') {
      throw new S3Error('ServiceUnavailable', 'The server is starting. Please try again.');
    }
    if (this.#buckets !== 'external') return this.#buckets;
    throw new S3Error('NotImplemented', EXTERNAL_MESSAGE);
  }

  /**
   * An unsigned request gets here only because no route matches its path, so it may not be meant
   * for S3. Return 404 unless it creates a bucket or names an existing one.
   */
  async #requireBucketIfUnsigned(request: HttpRequest): Promise<void> {
    if (isS3Request(request)) return;
    if (this.#buckets === 'external') throw new S3Error('NoSuchBucket', EXTERNAL_MESSAGE);
    const { region, hosts, callerOf } = this.#options;
    const { bucket, key } = targetOf(request.url ?? '/', request.headers.host, hosts);
    if (bucket === '' || (request.method === 'PUT' && key === '')) return;
    const { accountId } = await callerOf(undefined, originOf(request, region));
    await this.#openBuckets()(accountId).requireBucket(bucket);
  }

  #verify(head: {
    readonly method: string;
    readonly url: string;
    readonly headers: Readonly<Record<string, string | undefined>>;
  }): { readonly accessKeyId?: string; readonly signing?: Signing } {
    const { secretOf, hosts } = this.#options;
    const verifier = this.#verifier;
    if (secretOf === undefined || verifier === undefined) return {};
    const nowMs = systemClock.nowMs();
    if (signedByVersion2(head.url)) {
      return { accessKeyId: presignedByVersion2(head, { secretOf, hosts, nowMs }) };
    }
    const signing = verifier.verifyHead(head, nowMs);
    return { accessKeyId: signing.principal.accessKeyId, signing };
  }

  #errorResponse(
    thrown: unknown,
    about: {
      readonly requestId: string;
      readonly operation: string | undefined;
      readonly request: HttpRequest;
    },
  ): S3Response {
    const { requestId, operation, request } = about;
    const known = s3ErrorOf(thrown);
    if (known === undefined && !request.destroyed) {
      this.#options.logger.error({ requestId, operation, err: thrown }, 'request failed');
    }
    const error = known ?? new S3Error('InternalError', INTERNAL_MESSAGE);
    const [Resource = ''] = (request.url ?? '').split('?');
    const members = { Code: error.code, Message: error.message, Resource, RequestId: requestId };
    return { status: error.status, headers: error.headers, body: xmlOf('Error', members, '') };
  }
}

async function send(
  request: HttpRequest,
  response: HttpResponse,
  { status = 200, headers, body = '', release }: S3Response,
): Promise<void> {
  try {
    if (!request.complete && !request.destroyed) await discardBody(request);
    if (response.destroyed) return;
    if (!request.complete) response.setHeader('connection', 'close');
    const isXml = typeof body === 'string' && body !== '';
    const own = isXml ? { 'content-type': 'application/xml' } : {};
    const length = typeof body === 'string' && status !== 204 && status !== 304;
    const isHead = request.method === 'HEAD';
    response.writeHead(status, {
      ...SAFE_HEADERS,
      ...own,
      ...(length && !isHead && { 'content-length': Buffer.byteLength(body) }),
      ...headers,
    });
    if (isHead || typeof body === 'string') response.end(isHead ? undefined : body);
    else {
      closeWhenSilent(request.socket, BUCKET_SILENCE_MS_MAX);
      await pipeline(Readable.from(body), response);
    }
  } catch (error) {
    // The client disconnected or the disk failed. The client sees a truncated file.
    response.destroy();
    if (!isHangUp(error)) throw error;
  } finally {
    await release?.();
  }
}

function isHangUp(error: unknown): boolean {
  const { code } = error as NodeJS.ErrnoException;
  return code === 'ERR_STREAM_PREMATURE_CLOSE' || code === 'ECONNRESET' || code === 'EPIPE';
}

/** A header that came twice has its values joined by a comma. */
function headersOf(request: HttpRequest): Readonly<Record<string, string | undefined>> {
  const joined = Object.entries(request.headersDistinct).map(
    ([name, values = []]) => [name, values.join(',')] as const,
  );
  return Object.fromEntries(joined);
}
