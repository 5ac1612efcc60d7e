/**
 * The local copy of one object: a sparse file of the object's size, with the ranges that have been
 * read at their own offsets.
 *
 *     parts ─► the tail ─► their blocks ─► downloaded ─► written ─► read back and verified
 *
 * Nothing is synced, and nothing records which ranges a file has. In a file that an earlier process
 * has left, or that something else has changed, each block is verified when it is first needed.
 * Holes and torn writes then fail like any other damage, and are fetched.
 */
import { crc32 } from 'node:zlib';
import { allEnded } from '../../base/concurrency/all-ended.ts';
import type { SerialQueue } from '../../base/concurrency/serial-queue.ts';
import { RANGE_BYTES_MAX } from '../../base/limits/range-reads.ts';
import { sumOf } from '../../base/numbers/arithmetic.ts';
import {
  covers,
  type Interval,
  overlaps,
  unionOf,
  withoutAll,
} from '../../base/numbers/intervals.ts';
import { type Disk, type DiskFile, ifMissing, readRange } from '../../host/files/disk.ts';
import { fileStamp } from '../../host/files/file-stamp.ts';
import type { CheckedRange } from '../../tiles/api.ts';
import type { ObjectState, StoredFile } from '../collection/object-checks.ts';
import { blocksOf, tailRanges } from '../format/object-tail.ts';
import type { MagneticMetrics } from '../metrics.ts';
import { type ObjectParts, PartSet } from '../read/object-parts.ts';
import { planRequests } from './plan-requests.ts';
import { RangeRead, type ReadScheduler } from './read-scheduler.ts';
import type { Requester } from './requester.ts';

export interface CachedFileDeps {
  readonly disk: Disk;
  readonly scheduler: ReadScheduler;
  readonly metrics: Pick<MagneticMetrics, 'objectsFetched'>;
  /** Objects of at most this size are fetched whole. */
  readonly wholeBytesMax: number;
  /** Evicts idle files to make room for these bytes, and then runs their download. */
  readonly withRoom: <T>(bytes: number, download: () => Promise<T>) => Promise<T>;
  /** Called with the change of a file's `bytes`. */
  readonly onResized: (file: CachedFile, by: number) => void;
}

export interface FetchOptions {
  readonly requester: Requester;
  /** Verifies the parts again, even if they have not changed since they were last verified. */
  readonly forceVerify?: boolean | undefined;
}

/** A damaged range is fetched once more; twice means that the object itself is damaged. */
const FETCHES_MAX = 2;

export class CachedFile {
  readonly path: string;
  /** The space that it takes on the disk. */
  bytes = 0;
  readonly #deps: CachedFileDeps;
  /** Orders all writes, verifications and the removal. */
  readonly #queue: SerialQueue;
  #verified: readonly Interval[] = [];
  /** The parts that lie in the verified ranges. */
  #parts = new PartSet();
  /** Whether the file may have more than the verified ranges and what lookups have fetched. */
  #isInherited = false;
  /** The stamp after the last write; undefined if there is no file. */
  #stamp: string | undefined;
  #isWriting = false;
  #reads: readonly RangeRead[] = [];
  /** The ranges that have been downloaded, and whose verification has not ended. */
  #unverified: readonly Interval[] = [];

  /** `queue` may still be removing an earlier file of this path. */
  constructor(path: string, queue: SerialQueue, deps: CachedFileDeps) {
    this.path = path;
    this.#queue = queue;
    this.#deps = deps;
  }

  get exists(): boolean {
    return this.#stamp !== undefined;
  }

  /** Whether the parts can be read now. */
  has(parts: ObjectParts | undefined): boolean {
    return this.#parts.has(parts) && this.notice();
  }

  /**
   * Looks at the file. Returns false, and forgets what was verified, if something else has changed
   * it.
   */
  notice(): boolean {
    if (this.#isWriting || fileStamp(this.path)?.text === this.#stamp) return true;
    this.#forget([[0, Infinity]]);
    this.#restamp();
    this.#isInherited = this.exists;
    return false;
  }

  /** Declares that the file has all of the object, as this process has written it. */
  trust({ bytes }: StoredFile): void {
    this.#verified = [[0, bytes]];
    this.#parts.add(undefined);
    this.#restamp();
  }

  /** Makes the parts readable, unless it resolves with the state of a lost object. */
  async fetch(
    object: StoredFile,
    parts: ObjectParts | undefined,
    options: FetchOptions,
  ): Promise<ObjectState> {
    const { bytes, tail } = object;
    const known = this.#parts;
    const isWhole = !(parts && tail) || bytes <= this.#deps.wholeBytesMax;
    const first = isWhole ? [[0, bytes, object.crc32] as const] : tailRanges(parts, tail, bytes);
    let state = await this.#ensure(object, first, options);
    if (state === 'whole' && !isWhole) {
      const last = await this.#readVerified(first);
      if (last) state = await this.#ensure(object, await blocksOf(parts, tail, last), options);
    }
    if (state !== 'whole') return state;
    // What was verified at first may have been found changed since.
    if (this.#parts !== known) return await this.fetch(object, parts, options);
    known.add(isWhole ? undefined : parts);
    return state;
  }

  /**
   * Writes ranges without verifying them, for a reader that has their checksums and has found them
   * wrong. Resolves with false if the object does not exist.
   */
  fill(
    object: StoredFile,
    wrong: readonly Interval[],
    more: readonly Interval[],
    requester: Requester,
  ): Promise<boolean> {
    this.#forget(wrong.filter((range) => covers(this.#verified, [range])));
    return this.#download(object, [...wrong, ...more], requester);
  }

  async #ensure(
    object: StoredFile,
    blocks: readonly CheckedRange[],
    options: FetchOptions,
  ): Promise<ObjectState> {
    const { requester, forceVerify = false } = options;
    await this.#queue.run(async () => this.notice());
    let left = forceVerify ? blocks : blocks.filter((block) => !this.#isVerified(block));
    const hasArrived = left.some((block) => covers(this.#unverified, [intervalOf(block)]));
    if (this.#isInherited || hasArrived || (forceVerify && this.exists)) {
      left = await this.#verify(left);
      this.#forget(left.filter((block) => this.#isVerified(block)).map(intervalOf));
    }
    for (let fetches = 0; left.length > 0; fetches++) {
      if (fetches === FETCHES_MAX) return 'damaged';
      if (!(await this.#download(object, left.map(intervalOf), requester))) return 'missing';
      left = await this.#verify(left);
      this.#forget(left.map(intervalOf));
    }
    return 'whole';
  }

  #isVerified(block: CheckedRange): boolean {
    return covers(this.#verified, [intervalOf(block)]);
  }

  #forget(ranges: readonly Interval[]): void {
    if (!ranges.some((range) => overlaps(this.#verified, range))) return;
    this.#verified = withoutAll(this.#verified, ranges);
    this.#parts = new PartSet();
  }

  #download(
    object: StoredFile,
    ranges: readonly Interval[],
    requester: Requester,
  ): Promise<boolean> {
    const bytes = lengthOf(withoutAll(ranges, this.#verified));
    return this.#deps.withRoom(bytes, () => this.#request(object, ranges, requester));
  }

  /** Joins the reads that are under way, and begins others for the rest. */
  async #request(
    object: StoredFile,
    ranges: readonly Interval[],
    requester: Requester,
  ): Promise<boolean> {
    const { scheduler } = this.#deps;
    const missing = withoutAll(ranges, this.#verified);
    const running = this.#reads.filter(({ isOver }) => !isOver);
    const joined = running.filter((read) => overlaps(missing, spanOf(read)));
    const gapBytes = 2 * (object.tail?.blockBytes ?? 0);
    const begun = planRequests(withoutAll(missing, joined.map(spanOf)), gapBytes).map(
      (range) => new RangeRead(object.key, range, (body) => this.#write(object, range[0], body)),
    );
    this.#reads = [...running, ...begun];
    const found = await allEnded(
      [...joined, ...begun].map((read) => scheduler.wait(read, requester)),
    );
    return found.every(Boolean);
  }

  /** Other threads may be reading the verified ranges, so these are never written again. */
  #write({ bytes: size }: StoredFile, offset: number, body: Uint8Array): Promise<void> {
    const { disk, metrics } = this.#deps;
    return this.#queue.run(async () => {
      this.notice();
      this.#isWriting = true;
      let file: DiskFile | undefined;
      try {
        if (!this.exists) metrics.objectsFetched.inc();
        file = await disk.open(this.path, this.exists ? 'update' : 'create');
        if (fileStamp(this.path)?.bytes !== size) await file.truncate(size);
        for (const [from, until] of withoutAll([[offset, offset + body.length]], this.#verified))
          await file.write([body.subarray(from - offset, until - offset)], from);
        this.#unverified = unionOf([...this.#unverified, [offset, offset + body.length]]);
      } finally {
        this.#isWriting = false;
        this.#restamp();
        await file?.close();
      }
    });
  }

  /** Resolves with the blocks that do not have their checksums. They must ascend. */
  #verify(blocks: readonly CheckedRange[]): Promise<readonly CheckedRange[]> {
    return this.#queue.run(async () => {
      this.notice();
      const file =
        blocks.length > 0 && (await this.#deps.disk.open(this.path, 'read').catch(ifMissing));
      if (!file) return blocks;
      const wrong = await wrongBlocks(file, blocks).finally(() => file.close());
      const right = withoutAll(blocks.map(intervalOf), wrong.map(intervalOf));
      this.#verified = unionOf([...this.#verified, ...right]);
      this.#unverified = withoutAll(this.#unverified, blocks.map(intervalOf));
      this.#resize(this.bytes);
      return wrong;
    });
  }

  /** Reads adjacent ranges. Resolves with undefined, and forgets them, if they have changed. */
  async #readVerified(ranges: readonly CheckedRange[]): Promise<Uint8Array | undefined> {
    const [[start, end]] = unionOf(ranges.map(intervalOf)) as [Interval];
    const all = await readRange(this.#deps.disk, this.path, start, end - start);
    const isRight = ([offset, bytes, checksum]: CheckedRange) =>
      crc32(all.subarray(offset - start, offset - start + bytes)) === checksum;
    if (ranges.every(isRight)) return all;
    this.#forget([[start, end]]);
    return undefined;
  }

  #restamp(): void {
    const stamp = fileStamp(this.path);
    this.#stamp = stamp?.text;
    this.#resize(stamp ? Math.min(stamp.bytes, stamp.allocatedBytes) : 0);
  }

  /** Some file systems report the space of a write only later. */
  #resize(reported: number): void {
    const by = Math.max(reported, lengthOf(this.#verified)) - this.bytes;
    this.bytes += by;
    this.#deps.onResized(this, by);
  }
}

async function wrongBlocks(
  file: DiskFile,
  blocks: readonly CheckedRange[],
): Promise<readonly CheckedRange[]> {
  const ranges = unionOf(blocks.map(intervalOf));
  const longest = ranges.reduce((most, [from, until]) => Math.max(most, until - from), 0);
  const buffer = Buffer.allocUnsafeSlow(Math.min(RANGE_BYTES_MAX, longest));
  const wrong: CheckedRange[] = [];
  let [start, end, range] = [0, 0, 0];
  for (const block of blocks) {
    const [from, until] = intervalOf(block);
    while (ranges[range]![1] < until) range++;
    let [at, sum] = [from, 0];
    while (at < until) {
      if (at >= end)
        [start, end] = [at, at + (await file.read(buffer.subarray(0, ranges[range]![1] - at), at))];
      if (at >= end) break;
      sum = crc32(buffer.subarray(at - start, Math.min(until, end) - start), sum);
      at = Math.min(until, end);
    }
    if (at < until || sum !== block[2]) wrong.push(block);
  }
  return wrong;
}

function intervalOf([offset, bytes]: CheckedRange): Interval {
  return [offset, offset + bytes];
}

function lengthOf(ranges: readonly Interval[]): number {
  return sumOf(ranges, ([from, until]) => until - from);
}

function spanOf({ offset, bytes }: RangeRead): Interval {
  return [offset, offset + bytes];
}
