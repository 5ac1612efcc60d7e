/** Types for looking up a caller by access key and request origin. */
import type { Caller } from '../base/caller.ts';

/** Where a request comes from, for conditions of policies. */
export interface Origin {
  /** The region in the credential scope of the signature, else the configured default. */
  readonly region: string;
  /** The IP address of the client, or of the proxy in front of it. */
  readonly address: string;
  readonly scheme: 'http' | 'https';
}

/**
 * The access key is undefined for an unsigned request. A cluster member may first have to catch up
 * on changes to users.
 */
export type CallerOf = (
  accessKeyId: string | undefined,
  origin: Origin,
) => Caller | Promise<Caller>;
