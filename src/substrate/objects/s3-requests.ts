/**
 * Sends requests to an S3-compatible store and retries transient failures, such as throttling, a
 * restart, a timeout or the page of a proxy (s3-responses.ts):
 *
 *   attempt ─► transient error ─► exponential backoff ─► … ─► fail after OBJECT_RETRY_MS_MAX
 *
 * Requests must be idempotent, because an attempt may have succeeded with only its response lost.
 * The SDK's retries are disabled: they do not cover reading the response body, and give up after
 * two seconds.
 */

import type { Agent } from 'node:https';
import { Readable } from 'node:stream';
import {
  DeleteObjectCommand,
  GetObjectCommand,
  HeadObjectCommand,
  type HeadObjectOutput,
  S3Client,
} from '@aws-sdk/client-s3';
import { Semaphore } from '../../base/concurrency/semaphore.ts';
import {
  OBJECT_CONNECT_MS_MAX,
  OBJECT_CONNECTIONS_MAX,
  OBJECT_PARTS_AT_ONCE_MAX,
  OBJECT_RETRY_MS_MAX,
  OBJECT_SILENCE_MS_MAX,
} from '../../base/limits/substrate.ts';
import { backoffDelayMs } from '../../host/backoff.ts';
import type { Timers } from '../../host/timers.ts';
import { isNoSuchKey, UnverifiedResponse, verifyResponses } from './s3-responses.ts';

export interface S3Access {
  /** Undefined for Amazon's own endpoint in the region. */
  readonly endpoint: string | undefined;
  readonly region: string;
  /** Undefined to find credentials as the AWS SDKs do, in the environment, a profile or a role. */
  readonly credentials:
    | { readonly accessKeyId: string; readonly secretAccessKey: string }
    | undefined;
  /** Replaces the SDK's agent, for a server whose certificate is known. */
  readonly httpsAgent?: Agent | undefined;
  /** Whether the user has asked for Amazon S3, so that endpoints in the environment do not count. */
  readonly isAmazon?: boolean;
}

// This disables the SDK's warning about versions of Node, which is meant for developers, not
// operators.
process.env['AWS_SDK_JS_NODE_VERSION_SUPPORT_WARNING_DISABLED'] ??= 'true';

/** The times after which a request fails if nothing has been sent or received. */
export interface SilenceLimits {
  readonly usualMs?: number;
  /** For requests with a large body. */
  readonly uploadMs?: number;
}

export interface S3Location {
  readonly Bucket: string;
  readonly Key: string;
}

const LARGE_BODY_BYTES = 128 * 1024;
const DELAYS = { minDelayMs: 100, maxDelayMs: 2000 };

export class S3Requests {
  readonly client: S3Client;
  /** Limits the parts of all multipart uploads that are in memory. */
  readonly parts = new Semaphore(OBJECT_PARTS_AT_ONCE_MAX);
  /** Whether the last attempt of any request got no answer from the store itself. */
  isFailing = false;
  readonly #uploadClient: S3Client;
  readonly #timers: Timers;

  constructor(access: S3Access, timers: Timers, silence: SilenceLimits = {}) {
    this.#timers = timers;
    const { usualMs = OBJECT_SILENCE_MS_MAX, uploadMs } = silence;
    this.client = newClient(access, usualMs);
    this.#uploadClient = uploadMs === undefined ? this.client : newClient(access, uploadMs);
  }

  /** Returns the client for a request with this body. */
  clientFor({ length }: Uint8Array): S3Client {
    return length < LARGE_BODY_BYTES ? this.client : this.#uploadClient;
  }

  /** Returns the result of the last attempt, or throws its error. */
  async try<T>(attempt: () => Promise<T>): Promise<T> {
    let isLate = false;
    const stopTimer = this.#timers.after(OBJECT_RETRY_MS_MAX, () => {
      isLate = true;
    });
    try {
      for (let failures = 0; ; failures++) {
        try {
          const result = await attempt();
          this.isFailing = false;
          return result;
        } catch (error) {
          const hasAnswered = errorStatusOf(error) && !(error instanceof UnverifiedResponse);
          if (hasAnswered || isTransient(error)) this.isFailing = !hasAnswered;
          if (isLate || !isTransient(error)) throw error;
        }
        await this.#timers.sleep(backoffDelayMs(DELAYS, failures));
      }
    } finally {
      stopTimer();
    }
  }

  /** Returns the metadata of an object, or undefined if the store says that it does not exist. */
  head(target: S3Location): Promise<HeadObjectOutput | undefined> {
    return this.#tryUnlessAbsent(target, () => this.client.send(new HeadObjectCommand(target)));
  }

  /** Amazon S3 reports success for a missing key, whereas other stores answer 404. */
  async delete(target: S3Location): Promise<void> {
    await this.#tryUnlessAbsent(target, () => this.client.send(new DeleteObjectCommand(target)));
  }

  close(): void {
    this.client.destroy();
    this.#uploadClient.destroy();
  }

  /**
   * Like try(), but returns undefined if the object does not exist. It is for requests whose
   * responses may have no body, and so no error code. A GET then decides, because its 404 has one.
   */
  #tryUnlessAbsent<T>(target: S3Location, attempt: () => Promise<T>): Promise<T | undefined> {
    return this.try(async () => {
      try {
        return await attempt();
      } catch (error) {
        if (isNoSuchKey(error)) return undefined;
        if (error instanceof UnverifiedResponse && (await this.#isAbsent(target))) return undefined;
        throw error;
      }
    });
  }

  async #isAbsent(target: S3Location): Promise<boolean> {
    try {
      const command = new GetObjectCommand({ ...target, Range: 'bytes=0-0' });
      const { Body } = await this.client.send(command);
      // A store may ignore the range, and send the whole object.
      if (Body instanceof Readable) Body.destroy();
      return false;
    } catch (error) {
      if (isNoSuchKey(error)) return true;
      // An empty object has no first byte.
      if (errorStatusOf(error) === RANGE_NOT_SATISFIABLE) return false;
      throw error;
    }
  }
}

function newClient(access: S3Access, silenceMs: number): S3Client {
  const { endpoint, region, credentials, httpsAgent, isAmazon } = access;
  const client = new S3Client({
    region,
    ...(endpoint && { endpoint }),
    ...(credentials && { credentials }),
    ...(isAmazon && { ignoreConfiguredEndpointUrls: true }),
    // Some stores lack virtual-hosted buckets or do not support the SDK's newer checksums.
    forcePathStyle: true,
    // A user's bucket may be in another Amazon S3 region.
    followRegionRedirects: true,
    requestChecksumCalculation: 'WHEN_REQUIRED',
    responseChecksumValidation: 'WHEN_REQUIRED',
    maxAttempts: 1,
    // By default the SDK sends `Expect: 100-continue` for bodies of 2 MiB or more. That costs six
    // seconds with stores that ignore the header and proxies that drop it.
    expectContinueHeader: false,
    // The SDK's `requestTimeout` is a deadline, which would also end an upload that is moving.
    requestHandler: {
      connectionTimeout: OBJECT_CONNECT_MS_MAX,
      socketTimeout: silenceMs,
      httpAgent: { maxSockets: OBJECT_CONNECTIONS_MAX },
      httpsAgent: httpsAgent ?? { maxSockets: OBJECT_CONNECTIONS_MAX },
    },
  });
  return verifyResponses(client);
}

/** What the SDK adds to an error if it has received a response. */
interface ResponseError {
  readonly $metadata?: { readonly httpStatusCode?: number; readonly clockSkewCorrected?: boolean };
}

/**
 * Returns the HTTP status of an error response, or undefined for any other failure. The body need
 * not be an error of S3, because a proxy may have sent it.
 */
export function errorStatusOf(error: unknown): number | undefined {
  const status = (error as ResponseError | undefined)?.$metadata?.httpStatusCode;
  return status !== undefined && status >= REDIRECTION ? status : undefined;
}

/** Returns the token for the next page of a listing. Some stores end the last page with an empty one. */
export function continuationOf(page: {
  readonly IsTruncated?: boolean | undefined;
  readonly NextContinuationToken?: string | undefined;
}): string | undefined {
  return page.IsTruncated === false ? undefined : page.NextContinuationToken || undefined;
}

const REDIRECTION = 300;
const FORBIDDEN = 403;
export const RANGE_NOT_SATISFIABLE = 416;
const NOT_IMPLEMENTED = 501;
/** A timeout, concurrent conditional puts, or throttling. */
const TRANSIENT_STATUSES = [408, 409, 429];
/**
 * Transient errors whatever their status: a body that arrived too slowly, clock skew on this
 * machine, and failures that a copy reports after its 200. After skew, the SDK signs the next
 * attempt with the time from the response.
 */
const TRANSIENT_ERRORS = ['RequestTimeout', 'RequestTimeTooSkewed', 'InternalError', 'SlowDown'];
const CONNECTION_FAILURES = [
  'ECONNREFUSED',
  'ECONNRESET',
  'EHOSTUNREACH',
  'ENETUNREACH',
  'EPIPE',
  'ETIMEDOUT',
  // DNS is unreachable, or has no record for the store while it restarts.
  'EAI_AGAIN',
  'ENOTFOUND',
];

/** Whether the same request may succeed later. */
export function isTransient(error: unknown): boolean {
  if (!(error instanceof Error)) return false;
  if (error instanceof UnverifiedResponse) return true;
  const status = errorStatusOf(error);
  if (TRANSIENT_ERRORS.includes(error.name)) return true;
  if (status === undefined) {
    const { code = '' } = error as NodeJS.ErrnoException;
    return error.name === 'TimeoutError' || CONNECTION_FAILURES.includes(code);
  }
  // A failed HEAD response has no error code, but the SDK reports whether it corrected for skew.
  if (status === FORBIDDEN) return (error as ResponseError).$metadata?.clockSkewCorrected === true;
  return TRANSIENT_STATUSES.includes(status) || (status >= 500 && status !== NOT_IMPLEMENTED);
}
