/**
 * Authenticates requests between the processes of a cluster.
 *
 * Each member and worker draws a random token when it starts, and publishes it in its heartbeats.
 * A request to that process must carry the token. So whoever may use the NATS servers, which have
 * the WAL and the metadata anyway, may call members. No secret is configured or depends on the
 * access keys of users, and a restart replaces the token without a moment at which it is unknown.
 */
import { createHmac, timingSafeEqual } from 'node:crypto';
import type { AccessKey } from '../host/credentials.ts';
import { type Random, randomHex } from '../host/random.ts';

export const MEMBER_TOKEN_HEADER = 'x-tessera-member';
/** Every release begins its refusal of a token with these words. */
export const TOKEN_REFUSAL = 'This is for members only.';

const TOKEN_BYTES = 32;

export function newMemberToken(random: Random): string {
  return randomHex(random, TOKEN_BYTES);
}

/** Returns the token that all members share up to release 0.6.0. It is used only during an upgrade. */
export function sharedMemberToken(keys: readonly AccessKey[]): string {
  const secrets = keys.map(({ secretAccessKey }) => secretAccessKey).sort();
  return createHmac('sha256', secrets.join('\n')).update('member').digest('hex');
}

export function isSameToken(given: string | undefined, token: string): boolean {
  const [a, b] = [Buffer.from(given ?? ''), Buffer.from(token)];
  return a.length === b.length && timingSafeEqual(a, b);
}
