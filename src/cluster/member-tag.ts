/**
 * The id of a query begins with a tag of the member that runs it. So any member can forward a
 * request for the next page, or one to cancel the query.
 */
import { hash32 } from '../base/bytes/hash.ts';

const ALPHABET = 'ABCDEFGHIJKLMNOPQRSTUVWXYZ234567';
const LENGTH = 6;

export function memberTag(name: string): string {
  let tag = '';
  for (let hash = hash32(name), i = 0; i < LENGTH; i++, hash = Math.floor(hash / 32)) {
    tag += ALPHABET[hash % 32];
  }
  return tag;
}

export function tagOf(queryId: string): string {
  return queryId.slice(0, LENGTH);
}
