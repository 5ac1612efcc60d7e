/**
 * Reads the blocks of series indexes, and the pages that they list, without blocking the thread.
 * Each range is verified by its own checksum. One that the local file lacks is fetched into it.
 * Decoded blocks are cached in memory. Objects are immutable, so an entry is never stale.
 */
import { crc32 } from 'node:zlib';
import { LRUCache } from 'lru-cache';
import { allEnded } from '../../base/concurrency/all-ended.ts';
import { WHOLE_INDEX_BYTES_MAX, WHOLE_OBJECT_BYTES_MAX } from '../../base/limits/range-reads.ts';
import { covers, type Interval } from '../../base/numbers/intervals.ts';
import { type Disk, readRange } from '../../host/files/disk.ts';
import { CacheCounts } from '../../host/metrics/cache-counts.ts';
import type { CheckedRange, TileObject } from '../../tiles/api.ts';
import type { StoredFile } from '../collection/object-checks.ts';
import type { UncheckedFile } from '../disk-cache/object-files.ts';
import type { Requester } from '../disk-cache/requester.ts';
import type { MagneticMetrics } from '../metrics.ts';

/** What the block cache needs of the magnetic store. */
export interface RangeSource {
  readonly disk: Disk;
  readonly metrics: Pick<MagneticMetrics, 'rangesRead' | 'rangeBytesRead'>;
  pin(object: StoredFile, requester: Requester): UncheckedFile;
}

type IndexedFile = StoredFile & Pick<TileObject, 'index'>;

/** A range is missing or has other bytes than were written. */
class RangeDamaged extends Error {
  override readonly name = 'RangeDamaged';
}

type Decode<T> = (bytes: Uint8Array) => { readonly value: T; readonly bytes: number };

interface Entry {
  readonly value: unknown;
  readonly bytes: number;
}

/** The memory of an entry besides its value. */
const ENTRY_BYTES = 250;
/** Reading this many bytes more from a file costs less than another call. */
const GAP_BYTES_MAX = 16 * 1024;
/** A range that is wrong after so many downloads is damaged in the store. */
const FILLS_MAX = 2;
/** The share of an object that is taken for its index if the tile index does not say. */
const GUESSED_INDEX_SHARE = 1 / 32;

const COUNTS = new CacheCounts('block_cache');

export class BlockCache {
  readonly #source: RangeSource;
  readonly #entries: LRUCache<string, Entry>;

  constructor(source: RangeSource, bytesMax: number) {
    this.#source = source;
    this.#entries = new LRUCache<string, Entry>({
      maxSize: Math.max(1, Math.floor(bytesMax)),
      sizeCalculation: ({ bytes }) => bytes + ENTRY_BYTES,
      disposeAfter: COUNTS.disposeAfter,
    });
  }

  get bytes(): number {
    return this.#entries.calculatedSize;
  }

  clear(): void {
    this.#entries.clear();
  }

  /**
   * The caller must hold the object (magnetic/collection/object-holds.ts) until it has closed the
   * result.
   */
  open(object: IndexedFile, requester: Requester): ObjectBlocks {
    return new ObjectBlocks(object, this.#source, { entries: this.#entries, requester });
  }
}

/** The blocks of one object. Its methods throw RangeDamaged, and the errors of the store. */
export class ObjectBlocks {
  /** The bytes that were not in the cache. */
  bytesRead = 0;
  readonly #object: IndexedFile;
  readonly #source: RangeSource;
  readonly #entries: LRUCache<string, Entry>;
  readonly #requester: Requester;
  #file: UncheckedFile | undefined;

  constructor(
    object: IndexedFile,
    source: RangeSource,
    {
      entries,
      requester,
    }: { readonly entries: LRUCache<string, Entry>; readonly requester: Requester },
  ) {
    this.#object = object;
    this.#source = source;
    this.#entries = entries;
    this.#requester = requester;
  }

  /**
   * Resolves with the decoded form of each range, which is what the cache keeps. They must ascend.
   */
  async read<T>(ranges: readonly CheckedRange[], decode: Decode<T>): Promise<readonly T[]> {
    const keyOf = ([offset]: CheckedRange) => `${offset} ${this.#object.key}`;
    const values = ranges.map((range) => COUNTS.found(this.#entries.get(keyOf(range)))?.value as T);
    const missing = [...ranges.keys()].filter((at) => values[at] === undefined);
    if (missing.length === 0) return values;
    const found = await this.readBytes(missing.map((at) => ranges[at]!));
    for (const [nth, at] of missing.entries()) {
      const entry = decode(found[nth]!);
      this.#entries.set(keyOf(ranges[at]!), entry);
      values[at] = entry.value;
    }
    return values;
  }

  /** Like read(), for bytes as they are, which the operating system caches. */
  async readBytes(ranges: readonly CheckedRange[]): Promise<readonly Uint8Array[]> {
    const { bytes: size } = this.#object;
    // A client supplies the object and its index when it restores a table.
    if (!ranges.every(([offset, length]) => offset >= 0 && length > 0 && offset + length <= size))
      throw new RangeDamaged('a range lies outside the object');
    this.#file ??= this.#source.pin(this.#object, this.#requester);
    const file = this.#file;
    const found = new Map<CheckedRange, Uint8Array>();
    for (let fills = 0, left = ranges; ; fills++) {
      if (file.exists())
        await allEnded(runsOf(left).map((run) => this.#readRun(file.path, run, found)));
      left = left.filter((range) => !found.has(range));
      if (left.length === 0) return ranges.map((range) => found.get(range)!);
      if (file.fill === undefined || fills === FILLS_MAX)
        throw new RangeDamaged(`bytes at ${left[0]![0]} are missing or have changed`);
      const wrong = left.map(([offset, length]): Interval => [offset, offset + length]);
      const index = indexOf(this.#object);
      if (!(await file.fill(wrong, covers(index, wrong) ? index : [])))
        throw new RangeDamaged('the object is missing');
    }
  }

  /** No read may be in flight. */
  close(): void {
    this.#file?.release();
    this.#file = undefined;
  }

  /** Adds the ranges that have their checksums to `found`. */
  async #readRun(path: string, run: readonly CheckedRange[], found: Map<CheckedRange, Uint8Array>) {
    const { disk, metrics } = this.#source;
    const [[first], [last, lastBytes]] = [run[0]!, run.at(-1)!];
    const length = last + lastBytes - first;
    const all = await readRange(disk, path, first, length);
    const before = found.size;
    for (const range of run) {
      const [offset, bytes, checksum] = range;
      const own = all.subarray(offset - first, offset - first + bytes);
      if (crc32(own) === checksum) found.set(range, own);
    }
    if (found.size === before) return;
    this.bytesRead += length;
    metrics.rangesRead.inc();
    metrics.rangeBytesRead.inc(length);
  }
}

/** Groups ranges that are close to each other. */
function runsOf(ranges: readonly CheckedRange[]): readonly (readonly CheckedRange[])[] {
  const runs: CheckedRange[][] = [];
  let end = Number.NEGATIVE_INFINITY;
  for (const range of ranges) {
    if (range[0] > end + GAP_BYTES_MAX) runs.push([]);
    runs.at(-1)!.push(range);
    end = range[0] + range[1];
  }
  return runs;
}

/** Returns what to fetch of an index whenever a block of it is missing: all, unless it is large. */
function indexOf({ index, tail, bytes }: IndexedFile): readonly Interval[] {
  if (index === undefined) return [];
  const end = index[0] + index[1];
  const guessed = Math.max(WHOLE_OBJECT_BYTES_MAX, Math.ceil(bytes * GUESSED_INDEX_SHARE));
  const size = tail?.indexBytes ?? Math.min(guessed, WHOLE_INDEX_BYTES_MAX);
  return size > WHOLE_INDEX_BYTES_MAX ? [] : [[Math.max(0, end - size), end]];
}
