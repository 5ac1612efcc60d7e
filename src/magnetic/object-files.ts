/**
 * A size-limited disk cache of objects that are stored in a bucket or in memory, for the engine to
 * read.
 *
 *   pin() ─► fetch() ─► the engine reads at path() ─► release()
 *               └ one download for all waiters         └ idle; evicted in LRU order
 *
 * Pinned files are never evicted. A pin is never refused and never waits for space, so they may
 * exceed the limit. Readers keep that excess small: they pin many objects at once only if fits()
 * says so, and otherwise one at a time.
 *
 * Files left by an earlier process are reused. Nothing is fsynced here, so a crash may
 * leave a partial file. Such files are therefore verified before they are read, as are fetched
 * files and files that have changed. A corrupt file is fetched again.
 */
import { OBJECT_FETCHES_AT_ONCE_MAX } from '../base/limits/store.ts';
import { Semaphore } from '../base/semaphore.ts';
import { type Disk, removeIfThere } from '../host/disk.ts';
import type { Logger } from '../host/logger.ts';
import type { Objects } from '../substrate/objects/api.ts';
import type { MagneticMetrics } from './metrics.ts';
import type { ObjectChecks, ObjectState, StoredFile } from './object-checks.ts';
import type { ObjectPin } from './object-pins.ts';

export interface ObjectFilesOptions {
  readonly objects: Objects;
  /** An existing directory for the exclusive use of this cache. */
  readonly directory: string;
  readonly bytesMax: number;
  readonly checks: ObjectChecks;
  readonly disk: Disk;
  readonly metrics: MagneticMetrics;
  readonly logger: Pick<Logger, 'warn'>;
}

interface LocalFile {
  readonly name: string;
  /** The size of the object. Its local file may still be shorter. */
  readonly bytes: number;
  state: 'absent' | 'unchecked' | 'whole';
  pins: number;
  /** Resolves when the file has been fetched; undefined if no fetch is in progress. */
  arrival: Promise<void> | undefined;
}

/** A damaged copy is fetched once more; twice means that the object itself is damaged. */
const FETCHES_MAX = 2;

export class ObjectFiles {
  readonly #options: ObjectFilesOptions;
  /** The files by name, in LRU order. */
  readonly #files = new Map<string, LocalFile>();
  /** Removals under way, by file name. A new file of the same name waits for them. */
  readonly #removals = new Map<string, Promise<unknown>>();
  readonly #fetches = new Semaphore(OBJECT_FETCHES_AT_ONCE_MAX);
  #bytes = 0;
  #pinnedBytes = 0;

  private constructor(options: ObjectFilesOptions) {
    this.#options = options;
  }

  static async open(options: ObjectFilesOptions): Promise<ObjectFiles> {
    const files = new ObjectFiles(options);
    for (const { name } of await options.disk.list(options.directory)) {
      const file = await options.disk.open(`${options.directory}/${name}`, 'read');
      files.#add({ name, bytes: await file.size(), state: 'unchecked' });
      await file.close();
    }
    files.#makeSpace();
    return files;
  }

  get directory(): string {
    return this.#options.directory;
  }

  path(key: string): string {
    return `${this.#options.directory}/${nameOf(key)}`;
  }

  /** Pins the files of the objects. With `forceVerify`, every file is verified again. */
  pin(objects: Iterable<StoredFile>, { forceVerify = false } = {}): ObjectPin {
    const requested = new Map([...objects].map((object) => [nameOf(object.key), object]));
    const pinned = [...requested.values()].map((object) => {
      const file = this.#pinned(object);
      if (forceVerify || !this.isHere(object.key)) markUnchecked(file);
      return { object, file };
    });
    this.#makeSpace();
    const missing = pinned.filter(({ file }) => file.state !== 'whole');
    return {
      fetch:
        missing.length === 0
          ? undefined
          : async () => {
              await Promise.all(missing.map(({ file, object }) => this.#arrival(file, object)));
            },
      release: () => {
        for (const { file } of pinned) this.#release(file);
        this.#makeSpace();
      },
    };
  }

  /** Whether the pinned files would stay within the limit if these objects were pinned too. */
  fits(objects: readonly StoredFile[]): boolean {
    const sizes = new Map(objects.map(({ key, bytes }) => [nameOf(key), bytes]));
    let more = 0;
    for (const [name, bytes] of sizes) if (!this.#files.get(name)?.pins) more += bytes;
    return more === 0 || this.#pinnedBytes + more <= this.#options.bytesMax;
  }

  /** Whether the file can be read now. It may be removed at any time, unless it is pinned. */
  isHere(key: string): boolean {
    const isWhole = this.#files.get(nameOf(key))?.state === 'whole';
    return isWhole && this.#options.checks.isTrusted(this.path(key));
  }

  /** Caches an object that is about to be put, by hard-linking its staging file. */
  async add({ key, bytes }: StoredFile, path: string): Promise<void> {
    await this.#options.disk.link(path, this.path(key));
    this.#add({ name: nameOf(key), bytes, state: 'whole' });
    this.#makeSpace();
  }

  /** Removes the file of an object that will never be pinned again. */
  drop(key: string): void {
    const file = this.#files.get(nameOf(key));
    if (file !== undefined && isIdle(file)) this.#remove(file);
  }

  /** Removes the idle files of objects that are not live. */
  async dropStrays(isLive: (key: string) => boolean): Promise<void> {
    for (const [name, file] of [...this.#files]) {
      if (isIdle(file) && !isLive(keyOf(name))) this.#remove(file);
    }
    await this.settled();
  }

  /** The keys of the objects that have a copy. */
  get keys(): readonly string[] {
    return [...this.#files.keys()].map(keyOf);
  }

  /** Resolves when all removals that have begun are done. */
  async settled(): Promise<void> {
    await Promise.all(this.#removals.values());
  }

  #pinned({ key, bytes }: StoredFile): LocalFile {
    const name = nameOf(key);
    const found = this.#files.get(name);
    // A former process may have left half of the file.
    if (found !== undefined && found.bytes !== bytes) this.#remove(found);
    const file = this.#files.get(name) ?? this.#add({ name, bytes, state: 'absent' });
    if (file.pins === 0) this.#pinnedBytes += bytes;
    file.pins += 1;
    return file;
  }

  #release(file: LocalFile): void {
    file.pins -= 1;
    if (file.pins > 0) return;
    this.#pinnedBytes -= file.bytes;
    this.#files.delete(file.name);
    this.#files.set(file.name, file);
    if (file.state === 'absent' && isIdle(file)) this.#remove(file);
  }

  #arrival(file: LocalFile, object: StoredFile): Promise<void> {
    if (file.state === 'whole') return Promise.resolve();
    file.arrival ??= this.#fetches.run(() => this.#arrive(file, object));
    return file.arrival;
  }

  async #arrive(file: LocalFile, object: StoredFile): Promise<void> {
    try {
      await this.#removals.get(file.name);
      // All pins may have been released while the fetch was queued.
      if (file.pins > 0) await this.#fetchAndVerify(file, object);
    } finally {
      file.arrival = undefined;
      if (file.state === 'absent' && isIdle(file)) this.#remove(file);
      this.#makeSpace();
    }
  }

  async #fetchAndVerify(file: LocalFile, object: StoredFile): Promise<void> {
    const { objects, checks, disk, metrics } = this.#options;
    const path = this.path(object.key);
    let found: ObjectState = 'missing';
    for (let fetches = 0; ; fetches++) {
      if (file.state === 'unchecked') found = await checks.check(path, object);
      if (found === 'whole') {
        // Nothing else writes a fetched file, so it can be trusted without waiting for a clock
        // tick.
        if (fetches > 0) checks.trust(path);
        file.state = 'whole';
        break;
      }
      file.state = 'absent';
      await removeIfThere(disk, path);
      if (fetches === FETCHES_MAX) break;
      if (!(await objects.getFile(object.key, path))) {
        found = 'missing';
        break;
      }
      file.state = 'unchecked';
      metrics.objectsFetched.inc();
      metrics.bytesFetched.inc(object.bytes);
    }
    checks.settle(object, found);
  }

  #add(file: Pick<LocalFile, 'name' | 'bytes' | 'state'>): LocalFile {
    const added = { ...file, pins: 0, arrival: undefined };
    this.#files.set(file.name, added);
    this.#bytes += file.bytes;
    return added;
  }

  #makeSpace(): void {
    for (const file of this.#files.values()) {
      if (this.#bytes <= this.#options.bytesMax) return;
      if (isIdle(file)) this.#remove(file);
    }
  }

  #remove(file: LocalFile): void {
    const { directory, checks, disk, logger } = this.#options;
    const path = `${directory}/${file.name}`;
    this.#files.delete(file.name);
    this.#bytes -= file.bytes;
    checks.forget(path);
    const removal = removeIfThere(disk, path)
      .catch((err) =>
        logger.warn({ err, file: file.name }, 'failed to remove the local file of an object'),
      )
      .finally(() => {
        if (this.#removals.get(file.name) === removal) this.#removals.delete(file.name);
      });
    this.#removals.set(file.name, removal);
  }
}

function nameOf(key: string): string {
  return key.replaceAll('/', '-');
}

/** The keys of objects have no hyphens. */
function keyOf(name: string): string {
  return name.replaceAll('-', '/');
}

function markUnchecked(file: LocalFile): void {
  if (file.state === 'whole') file.state = 'unchecked';
}

function isIdle({ pins, arrival }: LocalFile): boolean {
  return pins === 0 && arrival === undefined;
}
