/**
 * Keeps objects from being set aside while they are read.
 *
 *     snapshot ─► the catalog's state, and a hold on every object that it has or will have
 *        ├─► hold(objects)   only these, for a reader that outlasts the snapshot
 *        └─► pin(objects)    these, and their files are readable
 *
 * Only a hold that is still in force gives further holds and pins. A reader therefore cannot list
 * objects, wait, and then find that compaction has replaced them.
 *
 * A snapshot costs nothing per object: each object that is retired while the snapshot is open is
 * added to its hold at that moment.
 */
import { assert, assertDefined } from '../base/assert.ts';
import { withBase } from '../tiles/api.ts';
import type { SetAsideReason } from './garbage-collector.ts';
import type { StoredFile } from './object-checks.ts';
import type { ObjectPin, PinObject } from './object-pins.ts';

export interface PinOptions {
  /**
   * Verifies the checksum of every file, which is required before its rows are rewritten. Otherwise
   * only files that were never verified, or have changed since, are checked.
   */
  readonly forceVerify?: boolean;
}

export interface ObjectHold {
  /** Holds some of the objects, with their bases, until the result is released. */
  hold(objects: readonly StoredFile[]): ObjectHold;
  /**
   * Holds some of the objects and keeps their files, even beyond the limit of the cache. fetch()
   * throws ServiceError if one is corrupt or missing.
   */
  pin(objects: readonly StoredFile[], options?: PinOptions): ObjectPin;
  /**
   * Lets a reader pin objects one at a time, for as long as this hold lasts. With each pin, the
   * next object in the list is fetched ahead if it fits.
   */
  pinInTurn(objects: readonly StoredFile[], options?: PinOptions): PinObject;
  /** Must be called exactly once. Holds and pins that were taken from this one stay in force. */
  release(): void;
}

/** A state of the catalog whose objects are held. So are those of later states. */
export interface MagneticSnapshot<State> extends ObjectHold {
  readonly state: State;
}

export interface ObjectHoldsOptions {
  /** Reserves the files of objects, whose bases are in the list. */
  readonly pinFiles: (objects: readonly StoredFile[], options: PinOptions) => ObjectPin;
  /** Whether there is room for the files. */
  readonly fits: (objects: readonly StoredFile[]) => boolean;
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
    const pin: ObjectHold['pin'] = (objects, options = {}) =>
      this.#pin(objects, hold(objects), options);
    return {
      hold,
      pin,
      pinInTurn: (objects, options) => this.#pinInTurn(pin, objects, options),
      release: () => {
        assert(isInForce, 'a hold is released once');
        isInForce = false;
        this.#snapshots.delete(keys);
        this.#release(keys);
      },
    };
  }

  #pin(objects: readonly StoredFile[], hold: ObjectHold, options: PinOptions): ObjectPin {
    let files: ObjectPin;
    try {
      files = this.#options.pinFiles(objects.flatMap(withBase), options);
    } catch (error) {
      hold.release();
      throw error;
    }
    return {
      fetch: files.fetch,
      release: () => {
        files.release();
        hold.release();
      },
    };
  }

  #pinInTurn(
    pinOf: ObjectHold['pin'],
    objects: readonly StoredFile[],
    options: PinOptions | undefined,
  ): PinObject {
    const places = new Map(objects.map(({ key }, at) => [key, at]));
    return (key) => {
      const at = assertDefined(places.get(key), 'an object of the reader');
      const pin = pinOf([objects[at]!], options);
      const next = objects.slice(at + 1, at + 2);
      if (!this.#options.fits(next)) return pin;
      const ahead = pinOf(next);
      return {
        fetch: async () => {
          const fetched = pin.fetch?.();
          // The reader gets the error when it pins that object.
          ahead.fetch?.().catch(() => {});
          await fetched;
        },
        release: () => {
          pin.release();
          ahead.release();
        },
      };
    };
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
