/**
 * Reads byte ranges of objects, from a local file if there is one and otherwise from the object
 * store. Each range is verified by its checksum, and then cached in memory. Objects are immutable,
 * so an entry is never stale.
 */
import { crc32 } from 'node:zlib';
import { LRUCache } from 'lru-cache';
import { RANGED_READS_AT_ONCE_MAX } from '../base/limits/series-index.ts';
import { Semaphore } from '../base/semaphore.ts';
import { CacheCounts } from '../host/cache-counts.ts';
import { type Disk, type DiskFile, isMissing } from '../host/disk.ts';
import type { Objects } from '../substrate/objects/api.ts';
import type { CheckedRange } from '../tiles/api.ts';
import type { MagneticMetrics } from './metrics.ts';
import type { StoredFile } from './object-checks.ts';

/** What the block cache needs of the magnetic store. */
export interface RangeSource {
  readonly objects: Pick<Objects, 'getRange'>;
  readonly disk: Disk;
  readonly metrics: Pick<MagneticMetrics, 'rangesRead' | 'rangeBytesRead'>;
  /** Returns the object's file, if this machine has all of it. It may be removed at any time. */
  localPath(key: string): string | undefined;
}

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
/** Reading this many bytes more costs less than another request. */
const GAP_BYTES_MAX = 16 * 1024;

const COUNTS = new CacheCounts('block_cache');

export class BlockCache {
  readonly #source: RangeSource;
  readonly #entries: LRUCache<string, Entry>;
  readonly #reads = new Semaphore(RANGED_READS_AT_ONCE_MAX);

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

  /** False if the store can only be read whole. */
  get isUsable(): boolean {
    return this.#source.objects.getRange !== undefined;
  }

  clear(): void {
    this.#entries.clear();
  }

  /** The caller must hold the object (object-holds.ts) until it has closed the result. */
  open(object: StoredFile): ObjectBlocks {
    return new ObjectBlocks(object, this.#source, this.#entries, this.#reads);
  }
}

/** The blocks of one object. Its methods throw RangeDamaged, and the errors of the store. */
export class ObjectBlocks {
  /** The bytes that were not in the cache. */
  bytesRead = 0;
  readonly #object: StoredFile;
  readonly #source: RangeSource;
  readonly #entries: LRUCache<string, Entry>;
  readonly #reads: Semaphore;
  #local: { readonly path: string | undefined } | undefined;
  #file: Promise<DiskFile | undefined> | undefined;

  constructor(
    object: StoredFile,
    source: RangeSource,
    entries: LRUCache<string, Entry>,
    reads: Semaphore,
  ) {
    this.#object = object;
    this.#source = source;
    this.#entries = entries;
    this.#reads = reads;
  }

  /**
   * Resolves with the decoded form of each range, which is what the cache keeps. The ranges must
   * ascend. Those that are close to each other are read together.
   */
  read<T>(ranges: readonly CheckedRange[], decode: Decode<T>): Promise<readonly T[]> {
    return this.#read(ranges, decode, this.#entries);
  }

  /** Like read(), for bytes as they are. The system caches those of a local file already. */
  readBytes(ranges: readonly CheckedRange[]): Promise<readonly Uint8Array[]> {
    const entries = this.#localPath === undefined ? this.#entries : undefined;
    return this.#read(ranges, (value) => ({ value, bytes: value.length }), entries);
  }

  get #localPath(): string | undefined {
    this.#local ??= { path: this.#source.localPath(this.#object.key) };
    return this.#local.path;
  }

  async #read<T>(
    ranges: readonly CheckedRange[],
    decode: Decode<T>,
    entries: LRUCache<string, Entry> | undefined,
  ): Promise<readonly T[]> {
    const values = ranges.map(
      (range) => (entries && COUNTS.found(entries.get(this.#keyOf(range))))?.value as T,
    );
    const runs: number[][] = [];
    let end = Number.NEGATIVE_INFINITY;
    for (const [at, [offset, bytes]] of ranges.entries()) {
      if (values[at] !== undefined) continue;
      if (offset > end + GAP_BYTES_MAX) runs.push([]);
      runs.at(-1)!.push(at);
      end = offset + bytes;
    }
    if (runs.length === 0) return values;
    const readRun = async (run: readonly number[]): Promise<void> => {
      const [[first], [last, lastBytes]] = [ranges[run[0]!]!, ranges[run.at(-1)!]!];
      const all = await this.#fetch(first, last + lastBytes - first);
      for (const at of run) {
        const [offset, length, checksum] = ranges[at]!;
        const own = all.subarray(offset - first, offset - first + length);
        // An entry must not keep the bytes of its neighbours in memory.
        const bytes = entries && run.length > 1 ? own.slice() : own;
        if (crc32(bytes) !== checksum) throw new RangeDamaged(`bytes at ${offset} have changed`);
        const entry = decode(bytes);
        entries?.set(this.#keyOf(ranges[at]!), entry);
        values[at] = entry.value;
      }
    };
    await allEnded(runs.map(readRun));
    return values;
  }

  /** No read may be in flight. */
  async close(): Promise<void> {
    const file = await this.#file?.catch(() => undefined);
    await file?.close();
  }

  #keyOf([offset]: CheckedRange): string {
    return `${offset} ${this.#object.key}`;
  }

  async #fetch(offset: number, length: number): Promise<Uint8Array> {
    const { bytes: size } = this.#object;
    const { disk, metrics } = this.#source;
    // A client supplies the object and its index when it restores a table.
    if (!(offset >= 0 && length > 0 && offset + length <= size))
      throw new RangeDamaged('a range lies outside the object');
    const path = this.#localPath;
    const bytes =
      (path && disk.readAtOnce?.(path, offset, length)) ||
      (await this.#reads.run(() => this.#readLater(path, offset, length)));
    if (bytes === undefined) throw new RangeDamaged('the object is missing');
    this.bytesRead += length;
    metrics.rangesRead.inc();
    metrics.rangeBytesRead.inc(length);
    return bytes;
  }

  async #readLater(path: string | undefined, offset: number, length: number) {
    this.#file ??= this.#open(path);
    const file = await this.#file;
    if (file === undefined)
      return await this.#source.objects.getRange?.(this.#object.key, offset, length);
    const bytes = new Uint8Array(length);
    await file.read(bytes, offset);
    return bytes;
  }

  async #open(path: string | undefined): Promise<DiskFile | undefined> {
    try {
      return path === undefined ? undefined : await this.#source.disk.open(path, 'read');
    } catch (error) {
      if (isMissing(error)) return undefined;
      throw error;
    }
  }
}

/** Like Promise.all(), but rejects only when all have ended, so that their file can be closed. */
export function allEnded<T>(promises: readonly Promise<T>[]): Promise<readonly T[]> {
  return Promise.all(promises).catch(async (error: unknown) => {
    await Promise.allSettled(promises);
    throw error;
  });
}
