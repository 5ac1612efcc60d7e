/**
 * Decides which series a thread evaluates if several threads read the same scans. The hash of a
 * series depends only on the values of some dimensions, so the rows of a series in all tiles,
 * objects and marker tables go to the same thread.
 */
import { hash32 } from '../../base/bytes/hash.ts';
import type { SealedSeries } from '../../memory/api.ts';
import type { OpenTile } from '../../scan/api.ts';
import type { HashedSeries } from '../task.ts';

export class SeriesShare {
  readonly #share: HashedSeries['share'];
  /** The ids that the hashed dimensions have in the scan's table. */
  readonly #ids: readonly number[];

  /** `names` are the dimensions of the scan's table, by id. */
  constructor({ dimensions, share }: HashedSeries, names: readonly string[]) {
    this.#share = share;
    this.#ids = dimensions.map((name) => names.indexOf(name)).filter((id) => id >= 0);
  }

  /** Returns a test for the series of one tile, which hashes each distinct value only once. */
  testOf({ reader, dictionary }: OpenTile): (series: number) => boolean {
    const hashes = new Map<number, number>([[-1, 0]]);
    return (series) => {
      let sum = 0;
      for (const id of this.#ids) {
        const code = reader.dimensionCode(series, id);
        const hash = hashes.get(code) ?? hashOf(dictionary.text(code));
        if (!hashes.has(code)) hashes.set(code, hash);
        sum += hash;
      }
      return this.#isOwn(sum);
    };
  }

  has({ dimensions }: SealedSeries['definition']): boolean {
    let sum = 0;
    for (const { id, value } of dimensions) if (this.#ids.includes(id)) sum += hashOf(value);
    return this.#isOwn(sum);
  }

  #isOwn(sum: number): boolean {
    return sum % this.#share.of === this.#share.nth;
  }
}

/** An empty label is the same as a missing one. Sums of these hashes stay small integers. */
function hashOf(value: string): number {
  return value === '' ? 0 : hash32(value) >>> 10;
}
