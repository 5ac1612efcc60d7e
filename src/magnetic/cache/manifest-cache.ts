/**
 * Loads manifests on demand, for code that reads the tile index synchronously:
 *
 *     reading(attempt) ─► attempt ─► view(index).within() ─► result
 *                           ▲               │ ManifestsNeeded
 *                           └─── load them, and hold them until the last attempt has ended
 *
 * Manifests that no attempt holds are evicted in LRU order. They are immutable, so no entry is
 * stale.
 */
import { LRUCache } from 'lru-cache';
import { Semaphore } from '../../base/concurrency/semaphore.ts';
import { SerialQueue } from '../../base/concurrency/serial-queue.ts';
import { ServiceError } from '../../base/errors.ts';
import { MANIFEST_READS_AT_ONCE_MAX, MANIFEST_TRIES_MAX } from '../../base/limits/manifests.ts';
import { sumOf } from '../../base/numbers/arithmetic.ts';
import { CacheCounts } from '../../host/metrics/cache-counts.ts';
import { nextTurn } from '../../host/timers.ts';
import {
  type LoadedManifests,
  type Manifest,
  type ManifestContents,
  ManifestsNeeded,
  manifestTreeOf,
  type TileIndex,
  type TileTree,
} from '../../tiles/api.ts';
import { ManifestLost } from './manifest-files.ts';

export interface ManifestLimits {
  /** Memory for manifests that no attempt holds, and for those that are held. */
  readonly idleBytesMax: number;
  readonly heldBytesMax: number;
}

export interface ManifestCacheOptions extends ManifestLimits {
  /** Throws ManifestLost. */
  readonly read: (manifest: Manifest) => Promise<ManifestContents>;
  /** Called for a manifest that is needed and cannot be read. Throws the error for the client. */
  readonly onLost: (lost: ManifestLost) => void;
}

/** Keeps the manifests that one reader has loaded. */
export interface ManifestHold {
  /** Throws ServiceError if they are too many, cannot be read, or keep being replaced. */
  load(manifests: readonly Manifest[]): Promise<void>;
  release(): void;
}

interface Held {
  readonly bytes: number;
  holders: number;
  tree: TileTree | undefined;
  loading: Promise<void> | undefined;
  isRetired: boolean;
}

/** Estimates of the heap that a loaded tile with its cut, and an object without its lists take. */
const TILE_BYTES = 400;
const OBJECT_BYTES = 500;
const DECODED_AT_ONCE_MAX = 4;

const COUNTS = new CacheCounts('manifest_cache');

export class ManifestCache {
  readonly #options: ManifestCacheOptions;
  readonly #idle: LRUCache<string, TileTree>;
  readonly #held = new Map<string, Held>();
  #heldBytes = 0;
  readonly #turns = new SerialQueue();
  readonly #permits = new Semaphore(MANIFEST_READS_AT_ONCE_MAX);

  constructor(options: ManifestCacheOptions) {
    this.#options = options;
    this.#idle = new LRUCache<string, TileTree>({
      maxSize: Math.max(1, Math.floor(options.idleBytesMax)),
      disposeAfter: COUNTS.disposeAfter,
    });
  }

  get bytes(): number {
    return this.#idle.calculatedSize + this.#heldBytes;
  }

  /** Returns a view of the index with the manifests that are loaded when it first needs them. */
  view(index: TileIndex): TileIndex {
    return index.manifests.size === 0 ? index : index.reading(this.newReader());
  }

  /** Returns a lookup that keeps every tree that it has found, even if the cache evicts it. */
  newReader(): LoadedManifests {
    const found = new Map<string, TileTree>();
    return ({ key }) => {
      const tree = found.get(key) ?? COUNTS.found(this.#held.get(key)?.tree ?? this.#idle.get(key));
      if (tree !== undefined) found.set(key, tree);
      return tree;
    };
  }

  /**
   * Repeats `attempt` for as long as it throws ManifestsNeeded. It must use the latest tile index
   * each time. Throws ServiceError if the manifests are too many or cannot be read.
   */
  async reading<T>(attempt: () => T | Promise<T>): Promise<T> {
    const hold = this.newHold();
    try {
      for (;;) {
        try {
          return await attempt();
        } catch (error) {
          if (!(error instanceof ManifestsNeeded)) throw error;
          await hold.load(error.manifests);
        }
      }
    } finally {
      hold.release();
    }
  }

  newHold(): ManifestHold {
    const own = new Map<string, Held>();
    const lost = new Map<string, ManifestLost>();
    let loads = 0;
    return {
      load: async (manifests) => {
        // A manifest may be deleted once it is inlined, so it is lost only if it is needed again.
        for (const { key } of manifests) if (lost.has(key)) this.#options.onLost(lost.get(key)!);
        if (++loads < MANIFEST_TRIES_MAX) return await this.#load(manifests, own, lost);
        const text = 'The older tiles of the table are changing too fast. Retry the request.';
        throw new ServiceError('ThrottlingException', text);
      },
      release: () => {
        for (const [key, held] of own) this.#release(key, held);
      },
    };
  }

  /** Drops a manifest that the index no longer names. */
  forget(key: string): void {
    this.#idle.delete(key);
    const held = this.#held.get(key);
    if (held !== undefined) held.isRetired = true;
  }

  clear(): void {
    this.#idle.clear();
  }

  async #load(
    needed: readonly Manifest[],
    own: Map<string, Held>,
    lost: Map<string, ManifestLost>,
  ): Promise<void> {
    const added = [...new Set(needed)].filter(({ key }) => !own.has(key));
    this.#checkCapacity(added, own);
    const loads = added.map((manifest) => {
      const held = this.#hold(manifest);
      own.set(manifest.key, held);
      return held.loading?.catch((error: unknown) => {
        if (!(error instanceof ManifestLost)) throw error;
        lost.set(manifest.key, error);
      });
    });
    await Promise.all(loads);
  }

  #checkCapacity(added: readonly Manifest[], own: ReadonlyMap<string, Held>): void {
    const { heldBytesMax } = this.#options;
    if (sumOf(added, bytesOf) + sumOf([...own.values()], ({ bytes }) => bytes) > heldBytesMax) {
      const tiles = sumOf(added, ({ totals }) => totals.tiles);
      throw new ServiceError(
        'QueryExecutionException',
        `The statement needs ${tiles} older tiles, which is more than this server can plan in its ` +
          'memory. Narrow its time range.',
      );
    }
    const others = added.filter(({ key }) => !this.#held.has(key));
    if (this.#heldBytes + sumOf(others, bytesOf) > heldBytesMax) {
      const text = 'Running statements need too many older tiles. Retry with back-off.';
      throw new ServiceError('ThrottlingException', text);
    }
  }

  #hold(manifest: Manifest): Held {
    const { key } = manifest;
    let held = this.#held.get(key);
    if (held === undefined) {
      const [bytes, tree] = [bytesOf(manifest), this.#idle.get(key)];
      held = { bytes, holders: 0, tree, loading: undefined, isRetired: false };
      this.#idle.delete(key);
      this.#held.set(key, held);
      this.#heldBytes += bytes;
    }
    held.holders += 1;
    if (held.tree === undefined) held.loading ??= this.#read(manifest, held);
    return held;
  }

  async #read(manifest: Manifest, held: Held): Promise<void> {
    try {
      await this.#permits.run(async () => {
        // After a failure, the other manifests of the attempt are no longer needed.
        if (held.holders === 0) return;
        const contents = await this.#options.read(manifest);
        // Reads tend to finish together, and decoding them in one turn would delay other requests.
        if (this.#held.size > DECODED_AT_ONCE_MAX) await this.#turns.run(nextTurn);
        held.tree = manifestTreeOf(contents, manifest);
      });
    } finally {
      held.loading = undefined;
    }
  }

  #release(key: string, held: Held): void {
    if (--held.holders > 0) return;
    this.#held.delete(key);
    this.#heldBytes -= held.bytes;
    if (held.tree && !held.isRetired) this.#idle.set(key, held.tree, { size: held.bytes });
  }
}

function bytesOf({ bytes, totals }: Manifest): number {
  return bytes + totals.tiles * TILE_BYTES + totals.objects * OBJECT_BYTES;
}
