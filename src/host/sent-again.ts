/**
 * Detects client retries. The AWS SDKs and Prometheus send the attempt number in a header:
 *
 *     amz-sdk-request: attempt=2; max=3        SDKs, which count from 1
 *     Retry-Attempt: 1                         Prometheus, on retries only
 */
export function isSentAgain(
  headers: Readonly<Record<string, string | readonly string[] | undefined>>,
): boolean {
  const attempt = headers['amz-sdk-request'];
  if (typeof attempt === 'string') return LATER_ATTEMPT.test(attempt);
  return headers['retry-attempt'] !== undefined;
}

const LATER_ATTEMPT = /\battempt=(?!1\b)\d/;

/** The header in which a gateway identifies its own attempts (cluster/write-fence.ts). */
export const FENCING_TOKENS = 'x-tessera-attempts';

export function fencingTokensOf(headers: Parameters<typeof isSentAgain>[0]): string {
  return String(headers[FENCING_TOKENS] ?? '');
}
