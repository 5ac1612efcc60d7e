/**
 * Estimates the number of distinct strings in bounded memory, by adaptive sampling.
 *
 * It keeps all hashes until there are too many, then only those with one trailing zero bit, then
 * two, and so on. Each bit doubles the number of strings that a kept hash represents. The count is
 * exact up to KEPT_MAX strings, with an error of about 2 % above that.
 */

const KEPT_MAX = 4096;

export class DistinctCount {
  readonly #kept = new Set<number>();
  /** A hash is kept only if it has none of these bits set. */
  #mask = 0;
  #last = '';

  add(text: string): void {
    // Fast path: a file that is sorted by this column has runs of equal values.
    if (text === this.#last) return;
    this.#last = text;
    this.addHash(hashOf(text));
  }

  /** Returns whether the hash is new, and is of those that the count is based on. */
  addHash(hash: number): boolean {
    if ((hash & this.#mask) !== 0 || this.#kept.has(hash)) return false;
    this.#kept.add(hash);
    while (this.#kept.size > KEPT_MAX) this.#keepFewer();
    return true;
  }

  get count(): number {
    return this.#kept.size * (this.#mask + 1);
  }

  #keepFewer(): void {
    this.#mask = 2 * this.#mask + 1;
    for (const hash of this.#kept) if ((hash & this.#mask) !== 0) this.#kept.delete(hash);
  }
}

/** FNV-1a with a final mixing step, because the low bits decide which hashes are kept. */
function hashOf(text: string): number {
  let hash = 0x811c9dc5;
  for (let at = 0; at < text.length; at++) {
    hash = Math.imul(hash ^ text.charCodeAt(at), 0x01000193);
  }
  return mixed(hash);
}

/** ASCII has the same hash as its string. */
export function hashOfBytes(bytes: Uint8Array, start: number, end: number): number {
  let hash = 0x811c9dc5;
  for (let at = start; at < end; at++) hash = Math.imul(hash ^ bytes[at]!, 0x01000193);
  return mixed(hash);
}

/** The result has 30 bits, so that the runtime needs no object for it. */
function mixed(hash: number): number {
  const spread = Math.imul(hash ^ (hash >>> 15), 0x2c1b3c6d);
  return (spread ^ (spread >>> 13)) & 0x3fffffff;
}
