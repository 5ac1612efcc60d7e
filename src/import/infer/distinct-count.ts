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
    const hash = hashOf(text);
    if ((hash & this.#mask) !== 0) return;
    this.#kept.add(hash);
    while (this.#kept.size > KEPT_MAX) this.#keepFewer();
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
  hash = Math.imul(hash ^ (hash >>> 15), 0x2c1b3c6d);
  return (hash ^ (hash >>> 13)) >>> 0;
}
