/**
 * Sends requests to a bucket of an S3-compatible store, and repeats them after temporary failures:
 * the store is busy, restarts, or does not answer for a while.
 *
 *   try ─► failed, may pass ─► pause, longer each time ─► try … ─► OBJECT_RETRY_MS_MAX: failed
 *
 * A request must therefore do no harm if it is carried out twice, also when the first attempt
 * succeeded and only its answer was lost. The SDK's own retries are disabled, because they do not
 * include the body of an answer, and end after two seconds.
 */
import { S3Client, S3ServiceException } from '@aws-sdk/client-s3';
import {
  OBJECT_CONNECT_MS_MAX,
  OBJECT_RETRY_MS_MAX,
  OBJECT_SILENCE_MS_MAX,
} from '../../base/limits/substrate.ts';
import type { Timers } from '../../host/timers.ts';

export interface S3Access {
  /** Undefined for Amazon's own endpoint in the region. */
  readonly endpoint: string | undefined;
  readonly region: string;
  /** Undefined to find credentials as the AWS SDKs do, in the environment, a profile or a role. */
  readonly credentials:
    | { readonly accessKeyId: string; readonly secretAccessKey: string }
    | undefined;
}

// This disables the SDK's warning about versions of Node, which is meant for developers, not
// operators.
process.env['AWS_SDK_JS_NODE_VERSION_SUPPORT_WARNING_DISABLED'] ??= 'true';

const PAUSE_MS_MIN = 100;
const PAUSE_MS_MAX = 2000;

export class S3Requests {
  readonly client: S3Client;
  readonly #timers: Timers;

  constructor({ endpoint, region, credentials }: S3Access, timers: Timers) {
    this.#timers = timers;
    this.client = new S3Client({
      region,
      ...(endpoint && { endpoint }),
      ...(credentials && { credentials }),
      // Some stores have no host name for each bucket, or do not know the SDK's newer checksums.
      forcePathStyle: true,
      // A bucket of a user may be in another region of Amazon S3.
      followRegionRedirects: true,
      requestChecksumCalculation: 'WHEN_REQUIRED',
      responseChecksumValidation: 'WHEN_REQUIRED',
      maxAttempts: 1,
      // Otherwise the SDK would ask before it sends 2 MiB or more. This takes six seconds with
      // stores that do not answer the question, and with proxies that drop it.
      expectContinueHeader: false,
      requestHandler: {
        connectionTimeout: OBJECT_CONNECT_MS_MAX,
        requestTimeout: OBJECT_SILENCE_MS_MAX,
        socketTimeout: OBJECT_SILENCE_MS_MAX,
        throwOnRequestTimeout: true,
      },
    });
  }

  /** Returns the result of the last attempt, or throws its error. */
  async try<T>(attempt: () => Promise<T>): Promise<T> {
    let isLate = false;
    const stopTimer = this.#timers.after(OBJECT_RETRY_MS_MAX, () => {
      isLate = true;
    });
    try {
      for (let pauseMs = PAUSE_MS_MIN; ; pauseMs = Math.min(2 * pauseMs, PAUSE_MS_MAX)) {
        try {
          return await attempt();
        } catch (error) {
          if (isLate || !mayPass(error)) throw error;
        }
        await this.#timers.sleep(pauseMs);
      }
    } finally {
      stopTimer();
    }
  }

  close(): void {
    this.client.destroy();
  }
}

/** The HTTP status with which the store has refused a request; undefined for all other failures. */
export function refusal(error: unknown): number | undefined {
  return error instanceof S3ServiceException ? error.$metadata.httpStatusCode : undefined;
}

/** Returns the token for the next page of a listing. Some stores end the last page with an empty one. */
export function continuationOf(page: {
  readonly IsTruncated?: boolean | undefined;
  readonly NextContinuationToken?: string | undefined;
}): string | undefined {
  return page.IsTruncated === false ? undefined : page.NextContinuationToken || undefined;
}

const FORBIDDEN = 403;
const NOT_IMPLEMENTED = 501;
/** A time-out, two conditional puts at once, or too many requests. */
const PASSING = [408, 409, 429];
/**
 * These errors have the status of client errors, but are temporary: a body that arrived too slowly,
 * and a wrong clock on this machine. The SDK reads the time from the answer, and signs the next
 * attempt with it.
 */
const PASSING_REFUSALS = ['RequestTimeout', 'RequestTimeTooSkewed'];
const CONNECTION_FAILURES = [
  'ECONNREFUSED',
  'ECONNRESET',
  'EHOSTUNREACH',
  'ENETUNREACH',
  'EPIPE',
  'ETIMEDOUT',
  // The name server is not reachable, or does not know the store while this restarts.
  'EAI_AGAIN',
  'ENOTFOUND',
];

/** Whether the same request may succeed later. */
export function mayPass(error: unknown): boolean {
  if (error instanceof S3ServiceException) {
    const { httpStatusCode: status = 0 } = error.$metadata;
    if (PASSING_REFUSALS.includes(error.name) || PASSING.includes(status)) return true;
    if (status === FORBIDDEN) return isClockCorrected(error);
    return status >= 500 && status !== NOT_IMPLEMENTED;
  }
  if (!(error instanceof Error)) return false;
  const { code } = error as NodeJS.ErrnoException;
  return error.name === 'TimeoutError' || CONNECTION_FAILURES.includes(code ?? '');
}

/**
 * The answer to a refused HEAD request has no reason. The SDK reports whether it has corrected the
 * clock.
 */
function isClockCorrected({ $metadata }: S3ServiceException): boolean {
  return 'clockSkewCorrected' in $metadata && $metadata.clockSkewCorrected === true;
}
