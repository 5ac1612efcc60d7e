/**
 * Fetches the files of one request's fragments, in their order, as the disk cache has room.
 *
 * Until its parts have arrived, a file reserves the size of its whole object. A fragment that does
 * not fit therefore waits for the files of the earlier ones, which frees most of that. It must not
 * overtake them either: it would then read without any room ahead, while their files lie idle.
 */
import type { FileRead, MagneticStore, PinObject, Requester } from '../../magnetic/api.ts';

type Store = Pick<MagneticStore, 'fits' | 'withFiles' | 'borrow'>;

export class FragmentFiles {
  readonly #magnetic: Store;
  readonly #requester: Requester;
  /** These resolve when all fragments so far have pinned their first files, and have got them. */
  #pinned: Promise<unknown> = Promise.resolve();
  #arrived: Promise<unknown> = Promise.resolve();

  constructor(magnetic: Store, requester: Requester) {
    this.#magnetic = magnetic;
    this.#requester = requester;
  }

  /** Keeps files on disk for as long as `read` takes, for DuckDB. They have to fit. */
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

  /** The objects must be held by the statement that has sent the fragment. */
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
