/** Remembers the encoded series of an import by the bytes that spell them in its files. */
import { BytesCache } from '../../base/bytes/bytes-cache.ts';
import { CacheBudget } from '../../base/collections/cache-budget.ts';
import type { EncodedSeries } from '../../codecs/columns/api.ts';

export type SeriesCache = BytesCache<EncodedSeries>;

/** It holds about 450,000 series. */
const SERIES_CACHE_BYTES = 96 * 1024 * 1024;
/** The heap memory of an EncodedSeries without its bytes. */
const SERIES_OBJECT_BYTES = 80;

export function newSeriesCache(): SeriesCache {
  return new BytesCache(new CacheBudget(SERIES_CACHE_BYTES), ({ length }, account) =>
    account.charge(SERIES_OBJECT_BYTES + length),
  );
}

/** Gives consecutive files the same cache if the same bytes mean the same series in them. */
export class SeriesCaches {
  #meaning = '';
  #cache: SeriesCache | undefined;

  /** `meaning` is JSON that has everything on which a file's series depend besides their bytes. */
  for(meaning: unknown): SeriesCache {
    const text = JSON.stringify(meaning);
    if (this.#cache === undefined || text !== this.#meaning) this.#cache = newSeriesCache();
    this.#meaning = text;
    return this.#cache;
  }
}
