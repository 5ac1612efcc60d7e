/**
 * Detects client retries. The AWS SDKs and Prometheus send the attempt number in a header:
 *
 *     amz-sdk-request: attempt=2; max=3        SDKs, which count from 1
 *     Retry-Attempt: 1                         Prometheus, on retries only
 */
import { hash32 } from '../../base/bytes/hash.ts';
import { CLOCK_OFF_MS_MAX } from '../../base/limits/cluster.ts';

export function isSentAgain(
  headers: Readonly<Record<string, string | readonly string[] | undefined>>,
): boolean {
  const attempt = headers['amz-sdk-request'];
  if (typeof attempt === 'string') return LATER_ATTEMPT.test(attempt);
  return headers['retry-attempt'] !== undefined;
}

const LATER_ATTEMPT = /\battempt=(?!1\b)\d/;

/** Returns a 52-bit hash of the id that an SDK gives all attempts of a request, or 0 without one. */
export function invocationOf(headers: Parameters<typeof isSentAgain>[0]): number {
  const id = headers['amz-sdk-invocation-id'];
  return typeof id === 'string' ? hash32(id) * 2 ** 20 + (hash32(id, 1) >>> 12) : 0;
}

/** The header in which a gateway identifies its own attempts (cluster/write-fence.ts). */
export const FENCING_TOKENS = 'x-tessera-attempts';

export function fencingTokensOf(headers: Parameters<typeof isSentAgain>[0]): string {
  return String(headers[FENCING_TOKENS] ?? '');
}

/** Returns the token of a gateway's first attempt, which its later ones list as revoked. */
export function gatewayIdOf(fencingTokens: string): string | undefined {
  return /[0-9a-f-]{36}/.exec(fencingTokens)?.[0];
}

export function hasEarlierAttempts(fencingTokens: string): boolean {
  return fencingTokens.includes('!');
}

/**
 * A gateway adds the times of its first attempt and of this one in milliseconds, and then the
 * remaining microseconds of the first. Earlier releases ignore the parts that they do not know.
 */
export function withAttemptTimes(tokens: string, firstMicros: number, nowMs: number): string {
  return `${tokens};at=${Math.floor(firstMicros / 1000)}/${Math.floor(nowMs)};us=${firstMicros % 1000}`;
}

/** Returns undefined unless the gateway's clock agrees with `nowMs`, as those of members must. */
export function firstAttemptMicros(fencingTokens: string, nowMs: number): number | undefined {
  const [, firstMs, sentMs, micros = 0] = ATTEMPT_TIMES.exec(fencingTokens) ?? [];
  const agrees = Math.abs(Number(sentMs) - nowMs) <= CLOCK_OFF_MS_MAX;
  return agrees ? Number(firstMs) * 1000 + Number(micros) : undefined;
}

const ATTEMPT_TIMES = /;at=(\d{13})\/(\d{13})(?:;us=(\d{1,3}))?/;
