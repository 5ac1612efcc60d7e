/**
 * Concatenates small WAL segments into bundles. A quiet server writes thousands of segments a day,
 * and fetching them one by one would take longer than replaying them.
 *
 *   4 bytes per segment: its length, little-endian; then the segments, unchanged
 *
 * The number of segments follows from the bundle's name. They are deleted once the bundle exists.
 * Large segments are never bundled, and neither is the newest one. The key of a bundled segment is
 * free again, so a cluster member that has stored a segment must check that no bundle contains one
 * of the same number.
 */
import { BACKUP_BUNDLE_BYTES, BACKUP_SEGMENTS_AHEAD } from '../../base/limits/backup.ts';
import type { Objects, StoredObjects } from '../../substrate/objects/api.ts';
import { BackupDamaged } from '../errors.ts';
import {
  bundleKey,
  bundlesOf,
  parseSegmentRange,
  type SegmentRange,
  segmentKey,
} from './layout.ts';

const LENGTH_BYTES = 4;

/** Bundles each run of consecutive numbers. */
export async function bundleSegments(
  objects: Objects,
  chain: string,
  numbers: readonly number[],
): Promise<void> {
  for (let at = 0; at < numbers.length;) {
    const segments: Uint8Array[] = [];
    const first = numbers[at] ?? 0;
    let bytes = 0;
    while (numbers[at] === first + segments.length && bytes < BACKUP_BUNDLE_BYTES) {
      const segment = await objects.get(segmentKey(chain, first + segments.length));
      if (segment === undefined) break;
      segments.push(segment);
      bytes += segment.length;
      at += 1;
    }
    if (segments.length === 0) at += 1;
    if (segments.length < 2) continue;
    const lengths = Buffer.alloc(segments.length * LENGTH_BYTES);
    for (const [ordinal, { length }] of segments.entries()) {
      lengths.writeUInt32LE(length, ordinal * LENGTH_BYTES);
    }
    const last = first + segments.length - 1;
    const bundle = Buffer.concat([lengths, ...segments]);
    await objects.putIfAbsent(bundleKey({ chain, first, last }), bundle);
    for (let number = first; number <= last; number++) {
      await objects.delete(segmentKey(chain, number));
    }
  }
}

/** Whether the segment is in a bundle, which implies that later segments exist. */
export async function isBundled(
  objects: StoredObjects,
  chain: string,
  number: number,
): Promise<boolean> {
  return bundleWith(await listBundles(objects, chain), number) !== undefined;
}

/** Reads the packed segments of a chain in ascending order, whether they are bundled or not. */
export class SegmentFiles {
  readonly #objects: StoredObjects;
  readonly #chain: string;
  #bundles: readonly SegmentRange[] | undefined;
  /** The bundle that was read last. */
  #open: { readonly first: number; readonly segments: readonly Uint8Array[] } | undefined;
  /** Reads that have been started ahead of time, by segment number. */
  readonly #prefetched = new Map<number, Promise<Uint8Array | undefined>>();

  constructor(objects: StoredObjects, chain: string) {
    this.#objects = objects;
    this.#chain = chain;
  }

  /** Resolves with undefined if there is no such segment. */
  async get(number: number): Promise<Uint8Array | undefined> {
    const bundled = await this.#fromBundle(number);
    if (bundled !== undefined) return bundled;
    for (let next = number; next < number + BACKUP_SEGMENTS_AHEAD; next++) {
      if (!this.#prefetched.has(next)) this.#prefetched.set(next, this.#read(next));
    }
    const found = await this.#prefetched.get(number);
    this.#prefetched.delete(number);
    if (found !== undefined) return found;
    // The segment may have been bundled just now, or stored after it was prefetched.
    this.#bundles = undefined;
    return (await this.#fromBundle(number)) ?? (await this.#read(number));
  }

  /** This is current after get() has found no such segment. */
  hasBundleAfter(number: number): boolean {
    return this.#bundles?.some(({ last }) => last > number) ?? false;
  }

  #read(number: number): Promise<Uint8Array | undefined> {
    const packed = this.#objects.get(segmentKey(this.#chain, number));
    packed.catch(() => {}); // The error is thrown when the segment is requested.
    return packed;
  }

  async #fromBundle(number: number): Promise<Uint8Array | undefined> {
    const open = this.#open?.segments[number - this.#open.first];
    if (open !== undefined) return open;
    this.#bundles ??= await listBundles(this.#objects, this.#chain);
    const bundle = bundleWith(this.#bundles, number);
    if (bundle === undefined) return undefined;
    const bytes = await this.#objects.get(bundleKey(bundle));
    if (bytes === undefined) throw new BackupDamaged(`${bundleKey(bundle)} is missing`);
    this.#open = { first: bundle.first, segments: splitBundle(bundle, bytes) };
    return this.#open.segments[number - bundle.first];
  }
}

async function listBundles(objects: StoredObjects, chain: string): Promise<SegmentRange[]> {
  const bundles: SegmentRange[] = [];
  for await (const key of objects.list(bundlesOf(chain))) {
    const range = parseSegmentRange(key);
    if (range !== undefined) bundles.push(range);
  }
  return bundles;
}

function bundleWith(bundles: readonly SegmentRange[], number: number): SegmentRange | undefined {
  return bundles.find(({ first, last }) => first <= number && number <= last);
}

function splitBundle(bundle: SegmentRange, bytes: Uint8Array): readonly Uint8Array[] {
  const count = bundle.last - bundle.first + 1;
  let at = count * LENGTH_BYTES;
  if (bytes.length < at) throw new BackupDamaged(`${bundleKey(bundle)} is truncated`);
  const lengths = new DataView(bytes.buffer, bytes.byteOffset, at);
  return Array.from({ length: count }, (_, ordinal) => {
    const from = at;
    at += lengths.getUint32(ordinal * LENGTH_BYTES, true);
    return bytes.subarray(from, at);
  });
}
