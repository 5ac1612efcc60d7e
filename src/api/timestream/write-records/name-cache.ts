/**
 * Interns the names that occur in every record, keyed by their bytes. This avoids decoding, and
 * returns the same string object each time, so its hash is already computed for later lookups.
 */
import { NAMES_CACHED_MAX } from '../../../base/limits/write.ts';
import { seriesCaches } from '../../../host/memory/series-cache-limits.ts';

/** Heap memory of a cached name, apart from its characters. */
const NAME_BYTES = 350;

interface CachedName {
  readonly bytes: Uint8Array;
  readonly text: string;
  /** The next name with the same hash. */
  readonly next: CachedName | undefined;
}

export class NameCache {
  #byHash = new Map<number, CachedName>();
  #size = 0;
  #last: CachedName | undefined;
  readonly #account = seriesCaches.open(() => {
    this.#byHash = new Map();
    this.#size = 0;
  });

  /** The string whose valid UTF-8 is `bytes[start, end)`. */
  find(bytes: Buffer, start: number, end: number): string {
    const last = this.#last;
    if (last !== undefined && isSame(last.bytes, bytes, start, end)) return last.text;
    let hash = 0x811c_9dc5;
    for (let at = start; at < end; at++) hash = Math.imul(hash ^ bytes[at]!, 0x0100_0193);
    let name = this.#byHash.get(hash);
    while (name !== undefined && !isSame(name.bytes, bytes, start, end)) name = name.next;
    name ??= this.#add(hash, bytes.subarray(start, end));
    this.#last = name;
    return name.text;
  }

  #add(hash: number, bytes: Buffer): CachedName {
    if (this.#size === NAMES_CACHED_MAX) this.#account.clear();
    const next = this.#byHash.get(hash);
    const name = { bytes: Uint8Array.from(bytes), text: bytes.toString('utf8'), next };
    this.#byHash.set(hash, name);
    this.#size++;
    this.#account.charge(NAME_BYTES + 2 * bytes.length);
    return name;
  }
}

function isSame(known: Uint8Array, bytes: Uint8Array, start: number, end: number): boolean {
  if (known.length !== end - start) return false;
  for (let i = 0; i < known.length; i++) if (known[i] !== bytes[start + i]) return false;
  return true;
}
