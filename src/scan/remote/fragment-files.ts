/**
 * Fetches the Parquet files that the fragments of one request read, in the order of the fragments
 * and as the disk cache has room. A *fragment* is the part of a query that one worker thread runs.
 * fragment-runner.ts creates one instance for each request. To *pin* a file is to keep it in the
 * disk cache.
 *
 * Until the requested parts of a file have arrived, it reserves the size of its whole object. A
 * fragment whose files do not fit therefore waits for the files of earlier fragments to arrive,
 * which frees most of that space. Fragments also pin their files in order. One that overtook
 * earlier ones would have to read without room to prefetch, while their files occupy the cache
 * unread.
 */
import type { FileRead, MagneticStore, PinObject, Requester } from '../../magnetic/api.ts';

type Store = Pick<MagneticStore, 'fits' | 'withFiles' | 'borrow'>;

export class FragmentFiles {
  readonly #magnetic: Store;
  readonly #requester: Requester;
  /** Resolves when all fragments so far have pinned their first files. */
  #pinned: Promise<unknown> = Promise.resolve();
  /** Resolves when those files have also been downloaded. */
  #arrived: Promise<unknown> = Promise.resolve();

  constructor(magnetic: Store, requester: Requester) {
    this.#magnetic = magnetic;
    this.#requester = requester;
  }

  /** Keeps files on disk while `read` runs, for DuckDB to read. They must all fit in the cache. */
  async pinning<T>(files: readonly FileRead[], read: () => Promise<T>): Promise<T> {
    if (files.length === 0) return await read();
    const held = this.#magnetic.borrow(files.map(({ object }) => object));
    const pin = held.pinParts(files, { requester: this.#requester });
    held.release();
    try {
      await pin.fetch?.();
      return await read();
    } finally {
      pin.release();
    }
  }

  /**
   * Calls `read` when the first files of the next fragment have arrived. The statement that has
   * sent the fragment must hold the objects, so that they are not deleted.
   */
  async read<T>(
    files: readonly FileRead[],
    read: (pinObject: PinObject | undefined) => Promise<T>,
  ): Promise<T> {
    const earlier = { pinned: this.#pinned, arrived: this.#arrived };
    let [onPinned, onArrived] = [(): void => {}, (): void => {}];
    this.#pinned = new Promise<void>((resolve) => {
      onPinned = resolve;
    });
    this.#arrived = new Promise((resolve) => {
      onArrived = () => resolve(earlier.arrived);
    });
    await earlier.pinned;
    if (!this.#magnetic.fits(files.map(({ object }) => object))) await earlier.arrived;
    const reading = this.#magnetic.withFiles(files, { requester: this.#requester }, (pinObject) => {
      onArrived();
      return read(pinObject);
    });
    onPinned();
    return await reading.finally(onArrived);
  }
}
