/**
 * The token that authenticates members to each other. It is derived from their shared access keys,
 * grants access only to the member routes, and does not reveal the keys.
 */
import { createHmac, timingSafeEqual } from 'node:crypto';
import type { AccessKey } from '../host/credentials.ts';

export const MEMBER_TOKEN_HEADER = 'x-tessera-member';

export function memberToken(keys: readonly AccessKey[]): string {
  const secrets = keys.map(({ secretAccessKey }) => secretAccessKey).sort();
  return createHmac('sha256', secrets.join('\n')).update('member').digest('hex');
}

export function isMemberToken(given: string | undefined, token: string): boolean {
  const [a, b] = [Buffer.from(given ?? ''), Buffer.from(token)];
  return a.length === b.length && timingSafeEqual(a, b);
}
