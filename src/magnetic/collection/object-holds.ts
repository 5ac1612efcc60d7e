/**
 * Keeps objects from being set aside while they are read.
 *
 *     snapshot ─► the catalog's state, and a hold on every object that it has or will have
 *        ├─► hold(objects)   only these, for a reader that outlasts the snapshot
 *        ├─► pin(objects)    these, and their files are readable
 *        └─► read(files)     these, and the reader gets the parts that it asks for
 *
 * Only a hold that is still in force gives further holds and pins. A reader therefore cannot list
 * objects, wait, and then find that compaction has replaced them.
 *
 * A snapshot costs nothing per object: each object that is retired while the snapshot is open is
 * added to its hold at that moment.
 */
import { assert } from '../../base/assert.ts';
import { withBase } from '../../tiles/api.ts';
import type { FileRead, ObjectPin } from '../cache/object-pins.ts';
import { type FileReading, ReadAhead } from '../cache/read-ahead.ts';
import type { FetchOptions } from '../disk-cache/cached-file.ts';
import { Requester } from '../disk-cache/requester.ts';
import type { SetAsideReason } from './garbage-collector.ts';
import type { StoredFile } from './object-checks.ts';

export interface PinOptions {
  /**
   * Verifies the checksum of every file, which is required before its rows are rewritten. Otherwise
   * only files that were never verified, or have changed since, are checked.
   */
  readonly forceVerify?: boolean;
  /** The default is a background task, which is cancelled when the result is released. */
  readonly requester?: Requester | undefined;
}

/** On whose behalf objects are read. */
export interface ReadClaim extends PinOptions {
  /**
   * The hold that has them. Without one they are borrowed, which is for the fragments of other
   * statements, and for filling caches, where a missing file does no harm.
   */
  readonly held?: ObjectHold;
}

export interface ObjectHold {
  /** Holds some of the objects, with their bases, until the result is released. */
  hold(objects: readonly StoredFile[]): ObjectHold;
  /**
   * Holds some of the objects and keeps their files, even beyond the limit of the cache. fetch()
   * throws ServiceError if one is corrupt or missing.
   */
  pin(objects: readonly StoredFile[], options?: PinOptions): ObjectPin;
  /** Like pin(), for some parts of the files. */
  pinParts(reads: readonly FileRead[], options?: PinOptions): ObjectPin;
  /**
   * Holds the files for a reader that takes them in about this order. Unless all are on this
   * machine, they are fetched ahead of it, and need not fit in the cache together.
   */
  read(reads: readonly FileRead[], options?: PinOptions): FileReading;
  /** Must be called exactly once. Holds and pins that were taken from this one stay in force. */
  release(): void;
}

/** A state of the catalog whose objects are held. So are those of later states. */
export interface MagneticSnapshot<State> extends ObjectHold {
  readonly state: State;
}

export interface ObjectHoldsOptions {
  /** Reserves files. The bases of deletion lists are in the list. */
  readonly pinFiles: (reads: readonly FileRead[], options: FetchOptions) => ObjectPin;
  /** Whether there is room for the files. */
  readonly fits: (objects: readonly StoredFile[]) => boolean;
  /** Whether the file of an object needs no download. */
  readonly isHere: (key: string) => boolean;
  readonly path: (key: string) => string;
  /** Called when a retired object has no hold left. */
  readonly onUnheld: (key: string, reason: SetAsideReason) => void;
}

export class ObjectHolds {
  readonly #options: ObjectHoldsOptions;
  /** The number of holds on each key. */
  readonly #counts = new Map<string, number>();
  /** Why each object was retired that is still held. */
  readonly #retired = new Map<string, SetAsideReason>();
  /** For each open snapshot, the keys that have been retired since it was taken. */
  readonly #snapshots = new Set<string[]>();

  constructor(options: ObjectHoldsOptions) {
    this.#options = options;
  }

  /** The keys that are held by name, including all retired ones. */
  get held(): Pick<ReadonlyMap<string, unknown>, 'has' | 'keys'> {
    return this.#counts;
  }

  /** The keys of the retired objects that wait for their readers. */
  get retired(): Pick<ReadonlyMap<string, unknown>, 'has' | 'keys'> {
    return this.#retired;
  }

  snapshot<State>(state: State): MagneticSnapshot<State> {
    const keys: string[] = [];
    this.#snapshots.add(keys);
    return Object.assign(this.#holdOf(keys), { state });
  }

  hold(objects: readonly StoredFile[]): ObjectHold {
    const keys = objects.flatMap(withBase).map(({ key }) => key);
    this.#count(keys);
    return this.#holdOf(keys);
  }

  retire(keys: readonly string[], reason: SetAsideReason): void {
    for (const key of keys) this.#retired.set(key, reason);
    for (const own of this.#snapshots) {
      this.#count(keys);
      for (const key of keys) own.push(key);
    }
    this.#reportUnheld(keys);
  }

  #holdOf(keys: string[]): ObjectHold {
    let isInForce = true;
    const hold = (objects: readonly StoredFile[]) => {
      assert(isInForce, 'objects are taken from a hold that is in force');
      assert(
        this.#snapshots.has(keys) || objects.every(({ key }) => this.#counts.has(key)),
        'a hold gives only objects that are held',
      );
      return this.hold(objects);
    };
    const taking =
      <P extends ObjectPin>(take: (files: readonly FileRead[], options: FetchOptions) => P) =>
      (reads: readonly FileRead[], options: PinOptions = {}) =>
        held(hold(reads.map(({ object }) => object)), options, (own) =>
          take(reads.flatMap(filesOf), own),
        );
    const pinParts = taking(this.#options.pinFiles);
    return {
      hold,
      pin: (objects, options) =>
        pinParts(
          objects.map((object) => ({ object })),
          options,
        ),
      pinParts,
      read: taking((files, options) => this.#read(files, options)),
      release: () => {
        assert(isInForce, 'a hold is released once');
        isInForce = false;
        this.#snapshots.delete(keys);
        this.#release(keys);
      },
    };
  }

  #read(files: readonly FileRead[], options: FetchOptions): FileReading {
    const { pinFiles, isHere, fits } = this.#options;
    const objects = files.map(({ object }) => object);
    if (objects.every(({ key }) => isHere(key)) && fits(objects))
      return { ...pinFiles(files, options), pinObject: undefined };
    const ahead = { requester: options.requester };
    const pin = (read: FileRead, isAhead: boolean) => pinFiles([read], isAhead ? ahead : options);
    return new ReadAhead(files, { ...this.#options, pin });
  }

  #count(keys: readonly string[]): void {
    for (const key of keys) this.#counts.set(key, (this.#counts.get(key) ?? 0) + 1);
  }

  #release(keys: readonly string[]): void {
    for (const key of keys) {
      const left = (this.#counts.get(key) ?? 0) - 1;
      if (left > 0) this.#counts.set(key, left);
      else this.#counts.delete(key);
    }
    this.#reportUnheld(keys);
  }

  #reportUnheld(keys: readonly string[]): void {
    for (const key of keys) {
      const reason = this.#retired.get(key);
      if (reason === undefined || this.#counts.has(key)) continue;
      this.#retired.delete(key);
      this.#options.onUnheld(key, reason);
    }
  }
}

/** Returns the deletion list and the base of an object separately. */
function filesOf(read: FileRead): readonly FileRead[] {
  const { object } = read;
  return object.base
    ? [
        { ...read, object: object.base },
        { ...read, parts: undefined },
      ]
    : [read];
}

/** Makes the release of what `take` returns also release the hold. */
function held<P extends ObjectPin>(
  hold: ObjectHold,
  { requester, forceVerify }: PinOptions,
  take: (options: FetchOptions) => P,
): P {
  const own = requester ?? new Requester('background');
  try {
    const files = take({ requester: own, forceVerify });
    const release = (): void => {
      if (requester === undefined) own.cancel();
      files.release();
      hold.release();
    };
    return { ...files, release };
  } catch (error) {
    hold.release();
    throw error;
  }
}
