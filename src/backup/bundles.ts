/**
 * Puts small parts of a backup together. A quiet server makes thousands of them a day, and reading
 * each from a store takes longer than all their entries.
 *
 *   bundles/<chain>/<first number>-<last number>
 *
 *   4 bytes for each part, its length, little-endian; then the parts as they were
 *
 * The number of parts follows from the name. They are deleted when the bundle is there. Large parts
 * stay as they are, and so does the last one. The key of a bundled part is free again, so a member
 * of a cluster that puts a part has to look whether another one has bundled a part of that number.
 */
import { BACKUP_BUNDLE_BYTES, BACKUP_PARTS_AHEAD } from '../base/limits/substrate.ts';
import type { Objects } from '../substrate/objects/api.ts';
import { BackupDamaged } from './backup-damaged.ts';
import { type BundleName, bundleKey, bundlesOf, parsePartsKey, partKey } from './layout.ts';
import type { StoredBackup } from './target.ts';

const LENGTH_BYTES = 4;

/** Puts these parts together, as far as they follow each other. */
export async function bundleParts(
  objects: Objects,
  chain: string,
  numbers: readonly number[],
): Promise<void> {
  for (let at = 0; at < numbers.length; ) {
    const parts: Uint8Array[] = [];
    const first = numbers[at] ?? 0;
    let bytes = 0;
    while (numbers[at] === first + parts.length && bytes < BACKUP_BUNDLE_BYTES) {
      const part = await objects.get(partKey(chain, first + parts.length));
      if (part === undefined) break;
      parts.push(part);
      bytes += part.length;
      at += 1;
    }
    if (parts.length === 0) at += 1;
    if (parts.length < 2) continue;
    const lengths = Buffer.alloc(parts.length * LENGTH_BYTES);
    for (const [place, { length }] of parts.entries()) {
      lengths.writeUInt32LE(length, place * LENGTH_BYTES);
    }
    const last = first + parts.length - 1;
    await objects.putIfAbsent(
      bundleKey({ chain, first, last }),
      Buffer.concat([lengths, ...parts]),
    );
    for (let number = first; number <= last; number++) await objects.delete(partKey(chain, number));
  }
}

/** Whether the part is in a bundle, and others have therefore been put after it. */
export async function isBundled(objects: Objects, chain: string, number: number): Promise<boolean> {
  for await (const key of objects.list(bundlesOf(chain))) {
    const { first, last } = parsePartsKey(key) ?? { first: 0, last: -1 };
    if (first <= number && number <= last) return true;
  }
  return false;
}

/** Reads the parts of a chain, in bundles or not. */
export class PackedParts {
  readonly #stored: Pick<StoredBackup, 'get' | 'list'>;
  readonly #chain: string;
  #bundles: readonly BundleName[] | undefined;
  /** The parts of the bundle that was read last. */
  #open: { readonly first: number; readonly parts: readonly Uint8Array[] } | undefined;
  /** Parts that are on their way, by number. */
  readonly #ahead = new Map<number, Promise<Uint8Array | undefined>>();

  constructor(stored: Pick<StoredBackup, 'get' | 'list'>, chain: string) {
    this.#stored = stored;
    this.#chain = chain;
  }

  /** Numbers have to ascend. Undefined if there is no such part. */
  async get(number: number): Promise<Uint8Array | undefined> {
    const inBundle = await this.#inBundle(number);
    if (inBundle !== undefined) return inBundle;
    for (let next = number; next < number + BACKUP_PARTS_AHEAD; next++) {
      if (!this.#ahead.has(next)) this.#ahead.set(next, this.#read(next));
    }
    const found = await this.#ahead.get(number);
    this.#ahead.delete(number);
    if (found !== undefined) return found;
    // The part may have been bundled just now, or have come since it was asked for.
    this.#bundles = undefined;
    return (await this.#inBundle(number)) ?? (await this.#read(number));
  }

  #read(number: number): Promise<Uint8Array | undefined> {
    const packed = this.#stored.get(partKey(this.#chain, number));
    packed.catch(() => {}); // The error is thrown when the part is wanted.
    return packed;
  }

  async #inBundle(number: number): Promise<Uint8Array | undefined> {
    const open = this.#open?.parts[number - this.#open.first];
    if (open !== undefined) return open;
    this.#bundles ??= await this.#list();
    const bundle = this.#bundles.find(({ first, last }) => first <= number && number <= last);
    if (bundle === undefined) return undefined;
    const key = bundleKey(bundle);
    const bytes = await this.#stored.get(key);
    if (bytes === undefined) throw new BackupDamaged(`${key} is missing`);
    this.#open = { first: bundle.first, parts: partsIn(bundle, bytes) };
    return this.#open.parts[number - bundle.first];
  }

  async #list(): Promise<readonly BundleName[]> {
    const found: BundleName[] = [];
    for await (const key of this.#stored.list(bundlesOf(this.#chain))) {
      const name = parsePartsKey(key);
      if (name !== undefined) found.push(name);
    }
    return found;
  }
}

function partsIn({ first, last }: BundleName, bytes: Uint8Array): readonly Uint8Array[] {
  const count = last - first + 1;
  const lengths = new DataView(bytes.buffer, bytes.byteOffset, count * LENGTH_BYTES);
  let at = count * LENGTH_BYTES;
  return Array.from({ length: count }, (_, place) => {
    const from = at;
    at += lengths.getUint32(place * LENGTH_BYTES, true);
    return bytes.subarray(from, at);
  });
}
