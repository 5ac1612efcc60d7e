/**
 * Ids in the form of Timestream's: characters from A-Z and 2-7, with five random bits each. They
 * cannot be guessed.
 */
import { randomFillSync, randomUUID } from 'node:crypto';

const ALPHABET = 'ABCDEFGHIJKLMNOPQRSTUVWXYZ234567';
/** Random characters are made in bulk, because one system call can serve many ids. */
const pool = Buffer.alloc(8192);
let used = pool.length;

/** `length` is at most the size of the pool. */
export function randomId(length: number): string {
  if (used + length > pool.length) {
    randomFillSync(pool);
    for (let at = 0; at < pool.length; at++) pool[at] = ALPHABET.charCodeAt(pool[at]! & 31);
    used = 0;
  }
  used += length;
  return pool.toString('latin1', used - length, used);
}

export function randomUuid(): string {
  return randomUUID();
}
