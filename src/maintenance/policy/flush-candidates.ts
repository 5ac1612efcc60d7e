/**
 * Chooses the tile that is sealed early: under memory pressure, the one with the largest
 * generation; if a WAL has grown too long, the one that keeps it from being truncated. Otherwise a
 * rarely written table would block truncation for all others.
 */
import type { GenerationId, TileId } from '../../base/brand.ts';
import { PriorityQueue } from '../../base/collections/priority-queue.ts';
import type { Catalog } from '../../catalog/api.ts';
import type { MemoryStore } from '../../memory/api.ts';
import { generationsOf } from '../../tiles/api.ts';
import type { TileSettings } from './tile-settings.ts';

interface Deps {
  readonly catalog: Pick<Catalog, 'state'>;
  readonly memory: Pick<MemoryStore, 'isFull' | 'usageOf' | 'oldestGenerations'>;
  readonly settings: TileSettings;
  readonly tileOf: (generation: GenerationId) => TileId | undefined;
  /** Whether a task may run on the tile. */
  readonly isAvailable: (tile: TileId) => boolean;
  /** Called for a tile that is no longer a candidate. Weigh it again when it becomes available. */
  readonly onRemoved: (tile: TileId) => void;
}

export class FlushCandidates {
  readonly #deps: Deps;
  /** The available tiles with hot rows, the largest first. */
  readonly #bySize = new PriorityQueue<TileId>();
  #isUnderPressure = false;

  constructor(deps: Deps) {
    this.#deps = deps;
  }

  /** Call it for a tile that may have grown. One that has shrunk is noticed when its turn comes. */
  weigh(id: TileId): void {
    const wasCandidate = this.#bySize.has(id);
    this.#bySize.set(id, this.#priorityOf(id));
    if (wasCandidate && !this.#bySize.has(id)) this.#deps.onRemoved(id);
  }

  /** Returns undefined if no tile needs to be sealed early. */
  next(): TileId | undefined {
    const { memory, settings } = this.#deps;
    const bound = this.#isUnderPressure ? settings.pressureEnd : settings.pressureBegin;
    this.#isUnderPressure = memory.isFull(bound);
    return this.#isUnderPressure ? this.#largest() : this.#blockingTruncation();
  }

  #largest(): TileId | undefined {
    for (let id = this.#bySize.first; id !== undefined; id = this.#bySize.first) {
      if (this.#priorityOf(id) <= this.#bySize.lowest) return id;
      this.weigh(id);
    }
    return undefined;
  }

  #blockingTruncation(): TileId | undefined {
    const { memory, settings, tileOf, isAvailable } = this.#deps;
    const logBytesOf = (generation: GenerationId) => memory.usageOf(generation)?.logBytes ?? 0;
    return memory
      .oldestGenerations()
      .filter((generation) => logBytesOf(generation) > settings.logBytesMax)
      .sort((a, b) => logBytesOf(b) - logBytesOf(a))
      .flatMap((generation) => tileOf(generation) ?? [])
      .find(isAvailable);
  }

  #priorityOf(id: TileId): number {
    const { catalog, memory, isAvailable } = this.#deps;
    const tile = catalog.state.tiles.tile(id);
    const generations = tile !== undefined && isAvailable(id) ? generationsOf(tile) : [];
    const bytes = Math.max(0, ...generations.map((each) => memory.usageOf(each)?.bytes ?? 0));
    return bytes > 0 ? -bytes : Number.POSITIVE_INFINITY;
  }
}
