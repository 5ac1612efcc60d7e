/**
 * Holds tiles while they are changed in a way that a concurrent write would disturb: rows for a
 * held tile wait to be routed. A hold lasts until the outcome of one metadata record is known,
 * which takes some milliseconds unless the log is unavailable.
 */
import { assert } from '../base/assert.ts';
import type { TileId } from '../base/brand.ts';

export class TileHolds {
  readonly #held = new Map<TileId, Promise<void>>();

  isHeld(tile: TileId): boolean {
    return this.#held.size > 0 && this.#held.has(tile);
  }

  /** Settles when the tile is released; undefined when it is not held. */
  released(tile: TileId): Promise<void> | undefined {
    return this.#held.get(tile);
  }

  /**
   * Runs the change while the tile is held, and releases the tile whether the change succeeds or
   * fails.
   */
  async during<T>(tile: TileId, change: () => Promise<T>): Promise<T> {
    assert(!this.#held.has(tile), `tile ${tile} is held already`);
    let release = (): void => {};
    const released = new Promise<void>((resolve) => {
      release = resolve;
    });
    this.#held.set(tile, released);
    try {
      return await change();
    } finally {
      this.#held.delete(tile);
      release();
    }
  }
}
