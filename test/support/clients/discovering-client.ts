/**
 * An SDK client as an unmodified application uses it. Its endpoint comes from the environment, so
 * it performs endpoint discovery and caches the address for the advertised period.
 */
import { TimestreamWriteClient } from '@aws-sdk/client-timestream-write';
import { vi } from 'vitest';
import type { Account } from '../servers/cells.ts';

/** Longer than the one-minute cache period of a file that moves accounts. */
const LATER_MS = 61_000;

/** Call vi.unstubAllEnvs() after the last request. */
export function discoveringClient(url: string, account: Account): TimestreamWriteClient {
  const { accessKeyId, secretAccessKey } = account;
  vi.stubEnv('AWS_ENDPOINT_URL_TIMESTREAM_WRITE', url);
  const credentials = { accessKeyId, secretAccessKey };
  return new TimestreamWriteClient({ region: 'us-east-1', credentials, maxAttempts: 1 });
}

/** Moves the SDK's clock on, so that no test has to wait for a minute. */
export function expireAddresses(): void {
  const { now } = Date;
  vi.spyOn(Date, 'now').mockImplementation(() => now() + LATER_MS);
}
