/**
 * The disk cache of objects that are stored in a bucket or in memory. It keeps the ranges that have
 * been read, in one sparse file for each object (cached-file.ts), within a limit.
 *
 *   pin() ─► fetch() ─► readers use path() ─► release()
 *                                             └ idle; evicted in LRU order
 *
 * Pinned files are never evicted. A pin is never refused and never waits for space, so they may
 * exceed the limit. Readers keep that excess small: they pin many objects at once only if fits()
 * says so, and otherwise one at a time.
 *
 * The limit falls when other files need the disk (host/files/disk-space.ts).
 */
import { allEnded } from '../../base/concurrency/all-ended.ts';
import { SerialQueue } from '../../base/concurrency/serial-queue.ts';
import { WHOLE_OBJECT_BYTES_MAX } from '../../base/limits/range-reads.ts';
import type { Interval } from '../../base/numbers/intervals.ts';
import { type Disk, isDiskFull, removeIfThere } from '../../host/files/disk.ts';
import type { EvictableFiles } from '../../host/files/disk-space.ts';
import type { Logger } from '../../host/logger.ts';
import type { FileRead, ObjectPin } from '../cache/object-pins.ts';
import type { ObjectChecks, StoredFile } from '../collection/object-checks.ts';
import type { MagneticMetrics } from '../metrics.ts';
import type { ObjectParts } from '../read/object-parts.ts';
import { CachedFile, type CachedFileDeps, type FetchOptions } from './cached-file.ts';
import { ReadScheduler, type ReadSchedulerOptions } from './read-scheduler.ts';
import type { Requester } from './requester.ts';

export interface ObjectFilesOptions extends ReadSchedulerOptions {
  /** An existing directory for the exclusive use of this cache. */
  readonly directory: string;
  readonly bytesMax: number;
  /** Objects of at most this size are fetched whole. The default is WHOLE_OBJECT_BYTES_MAX. */
  readonly wholeBytesMax?: number | undefined;
  readonly checks: Pick<ObjectChecks, 'settle'>;
  readonly disk: Disk;
  readonly metrics: MagneticMetrics;
  readonly logger: Pick<Logger, 'warn'>;
}

/** A pinned file for a reader that verifies what it reads. */
export interface UncheckedFile {
  readonly path: string;
  exists(): boolean;
  /** As CachedFile.fill(). It is absent if the file is the object itself. */
  readonly fill?: (wrong: readonly Interval[], more: readonly Interval[]) => Promise<boolean>;
  release(): void;
}

interface Entry {
  readonly name: string;
  readonly file: CachedFile;
  readonly queue: SerialQueue;
  pins: number;
  /** The pins whose parts have not arrived. They reserve `size`, that of the whole object. */
  growing: number;
  size: number;
  /** What it has of the space for pinned files. */
  reserved: number;
}

export class ObjectFiles implements EvictableFiles {
  readonly #options: ObjectFilesOptions;
  readonly #deps: CachedFileDeps;
  /** The files by name, in LRU order. */
  readonly #entries = new Map<string, Entry>();
  /** The removals under way, by name. A new file of that name continues their queue. */
  readonly #removals = new Map<string, { queue: SerialQueue; removal: Promise<void> }>();
  #bytes = 0;
  /** The configured limit, or less if the disk has no room for it. */
  #bytesMax: number;
  #reservedBytes = 0;
  /** The size of the ranges that are being downloaded. */
  #comingBytes = 0;

  private constructor(options: ObjectFilesOptions) {
    const { disk, metrics, wholeBytesMax = WHOLE_OBJECT_BYTES_MAX } = options;
    this.#options = options;
    this.#bytesMax = options.bytesMax;
    const onResized = (file: CachedFile, by: number): void => {
      const name = file.path.slice(options.directory.length + 1);
      const entry = this.#entries.get(name);
      if (entry?.file !== file) return;
      this.#bytes += by;
      this.#reserve(entry);
    };
    const [scheduler, withRoom] = [new ReadScheduler(options), this.#withRoom.bind(this)];
    this.#deps = { disk, metrics, wholeBytesMax, onResized, scheduler, withRoom };
  }

  static async open(options: ObjectFilesOptions): Promise<ObjectFiles> {
    const files = new ObjectFiles(options);
    for (const { name } of await options.disk.list(options.directory))
      files.#entryOf(name).file.notice();
    files.#makeSpace();
    return files;
  }

  get directory(): string {
    return this.#options.directory;
  }

  get bytes(): number {
    return this.#bytes;
  }

  get idleBytes(): number {
    return Math.max(0, this.#bytes - this.#reservedBytes);
  }

  limitTo(bytes: number): void {
    this.#bytesMax = Math.min(bytes, this.#options.bytesMax);
    this.#makeSpace(this.#comingBytes);
  }

  path(key: string): string {
    return `${this.#options.directory}/${nameOf(key)}`;
  }

  pin(reads: readonly FileRead[], options: FetchOptions): ObjectPin {
    const entries = reads.map(({ object }) => this.#pin(object));
    const isMissing = ({ parts }: FileRead, at: number) =>
      options.forceVerify || !entries[at]!.file.has(parts);
    const missing = new Set([...reads.keys()].filter((at) => isMissing(reads[at]!, at)));
    for (const at of missing) this.#reserve(entries[at]!, 1);
    const arrived = (at: number): void => {
      if (missing.delete(at)) this.#reserve(entries[at]!, -1);
    };
    const fetch = async (): Promise<void> => {
      await allEnded(
        [...missing].map((at) => this.#fetch(reads[at]!, options).then(() => arrived(at))),
      );
    };
    return {
      fetch: missing.size === 0 ? undefined : fetch,
      release: () => {
        for (const at of [...missing]) arrived(at);
        for (const entry of entries) this.#release(entry);
        this.#makeSpace();
      },
    };
  }

  pinUnchecked(object: StoredFile, requester: Requester): UncheckedFile {
    const entry = this.#pin(object);
    const { file } = entry;
    return {
      path: file.path,
      exists: () => file.exists,
      fill: (wrong, more) => file.fill(object, wrong, more, requester),
      release: () => {
        this.#release(entry);
        this.#makeSpace();
      },
    };
  }

  /**
   * Whether the pinned files would stay within the limit if all of these objects were among them.
   */
  fits(objects: readonly StoredFile[]): boolean {
    const sizes = new Map(objects.map(({ key, bytes }) => [nameOf(key), bytes]));
    let more = 0;
    for (const [name, bytes] of sizes)
      more += Math.max(0, bytes - (this.#entries.get(name)?.reserved ?? 0));
    return more === 0 || this.#reservedBytes + more <= this.#bytesMax;
  }

  /**
   * Whether the parts can be read now. The file may be removed at any time, unless it is pinned.
   */
  has(key: string, parts?: ObjectParts): boolean {
    return this.#entries.get(nameOf(key))?.file.has(parts) === true;
  }

  /**
   * Caches an object by hard-linking its staging file. `upload` consumes that file, which changes
   * the stamp of the link.
   */
  async add<T>(object: StoredFile, path: string, upload: () => Promise<T>): Promise<T> {
    const entry = this.#pin(object);
    try {
      await this.#options.disk.link(path, entry.file.path);
      return await upload().finally(() => entry.file.trust(object));
    } finally {
      this.#release(entry);
      this.#makeSpace();
    }
  }

  /** Removes the file of an object that will never be pinned again. */
  drop(key: string): void {
    const entry = this.#entries.get(nameOf(key));
    if (entry?.pins === 0) this.#remove(entry);
  }

  /** Removes the idle files of objects that are not live. */
  async dropStrays(isLive: (key: string) => boolean): Promise<void> {
    for (const [name, entry] of [...this.#entries]) {
      if (entry.pins === 0 && !isLive(keyOf(name))) this.#remove(entry);
    }
    await this.settled();
  }

  /** The keys of the objects that have a copy. */
  get keys(): readonly string[] {
    return [...this.#entries.keys()].map(keyOf);
  }

  /** Resolves when all removals that have begun are done. */
  async settled(): Promise<void> {
    await Promise.all([...this.#removals.values()].map(({ removal }) => removal));
  }

  /** It has a pin of its own, because the reader may release its pin meanwhile. */
  async #fetch({ object, parts }: FileRead, options: FetchOptions): Promise<void> {
    const entry = this.#pin(object);
    this.#reserve(entry, 1);
    try {
      this.#options.checks.settle(object, await entry.file.fetch(object, parts, options));
    } finally {
      this.#reserve(entry, -1);
      this.#release(entry);
      this.#makeSpace();
    }
  }

  #entryOf(name: string): Entry {
    let entry = this.#entries.get(name);
    if (entry === undefined) {
      const queue = this.#removals.get(name)?.queue ?? new SerialQueue();
      const file = new CachedFile(`${this.#options.directory}/${name}`, queue, this.#deps);
      entry = { name, file, queue, pins: 0, growing: 0, size: 0, reserved: 0 };
      this.#entries.set(name, entry);
    }
    return entry;
  }

  #pin({ key, bytes }: StoredFile): Entry {
    const entry = this.#entryOf(nameOf(key));
    entry.pins += 1;
    entry.size = bytes;
    this.#reserve(entry);
    return entry;
  }

  #release(entry: Entry): void {
    entry.pins -= 1;
    if (entry.pins > 0) return;
    this.#reserve(entry);
    this.#entries.delete(entry.name);
    this.#entries.set(entry.name, entry);
    if (!entry.file.exists) this.#remove(entry);
  }

  #reserve(entry: Entry, growing = 0): void {
    entry.growing += growing;
    const reserved = entry.growing > 0 ? entry.size : entry.pins > 0 ? entry.file.bytes : 0;
    this.#reservedBytes += reserved - entry.reserved;
    entry.reserved = reserved;
  }

  async #withRoom<T>(bytes: number, download: () => Promise<T>): Promise<T> {
    this.#comingBytes += bytes;
    try {
      this.#makeSpace(this.#comingBytes);
      if (this.#removals.size > 0) await this.settled();
      return await download().catch(async (error: unknown) => {
        if (!isDiskFull(error)) throw error;
        // Something else has filled the disk since it was last measured.
        this.#makeSpace(Number.POSITIVE_INFINITY);
        await this.settled();
        return await download();
      });
    } finally {
      this.#comingBytes -= bytes;
    }
  }

  #makeSpace(extraBytes = 0): void {
    for (const entry of this.#entries.values()) {
      if (this.#bytes + extraBytes <= this.#bytesMax) return;
      if (entry.pins === 0) this.#remove(entry);
    }
  }

  /** A response that has arrived for a cancelled reader is written first, and so removed too. */
  #remove({ name, file, queue }: Entry): void {
    const { disk, logger } = this.#options;
    this.#entries.delete(name);
    this.#bytes -= file.bytes;
    if (!file.exists && queue.isIdle) return;
    const removal: Promise<void> = queue
      .run(() => removeIfThere(disk, file.path))
      .catch((err) =>
        logger.warn({ err, file: name }, 'failed to remove the local file of an object'),
      )
      .then(() => {
        if (this.#removals.get(name)?.removal === removal) this.#removals.delete(name);
      });
    this.#removals.set(name, { queue, removal });
  }
}

function nameOf(key: string): string {
  return key.replaceAll('/', '-');
}

/** The keys of objects have no hyphens. */
function keyOf(name: string): string {
  return name.replaceAll('-', '/');
}
