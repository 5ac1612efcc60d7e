/** Collects the facts about the series of a written object that the tile index keeps. */

import {
  INDEXED_KEY_BYTES_MAX,
  INDEXED_SERIES_MIN,
  INDEXED_SINGLE_ROWS_MAX,
} from '../../base/limits/series-index.ts';
import { lowerBound } from '../../base/numbers/arithmetic.ts';
import {
  type KeyColumn,
  type ObjectContents,
  type ObjectReader,
  readKeyAt,
} from '../../magnetic/api.ts';
import {
  type KeyRange,
  MEASURE_NAME_ID,
  RANGE_CHARS_MAX,
  SERIES_SAMPLED,
  SETTLED,
  type SeriesFacts,
  type Slot,
  UNSPLIT,
} from '../../tiles/api.ts';
import { longSeriesRows, mustBeDescribed } from '../policy/retiling.ts';
import { SeriesHashes } from './series-hashes.ts';

export interface WrittenObject {
  readonly contents: ObjectContents;
  /** The position of each series' first row, followed by the number of rows. */
  readonly starts: Int32Array;
  /** The key columns in sort order. */
  readonly keys: readonly KeyColumn[];
  readonly slot: Slot;
  readonly objectRowsMax: number;
}

/** Columns that come later in the sort order rarely have a narrow range. */
const RANGES_MAX = 4;

/** Returns undefined for a small object that has few series and has not been re-tiled. */
export async function describeSeries(
  file: ObjectReader,
  { contents, starts, keys, slot, objectRowsMax }: WrittenObject,
): Promise<SeriesFacts | undefined> {
  const positions = starts.subarray(0, -1);
  const count = positions.length;
  const longRows = count * longSeriesRows(objectRowsMax);
  const hasMany = longRows > objectRowsMax;
  if (slot === UNSPLIT && !hasMany && !mustBeDescribed(contents, objectRowsMax)) return undefined;
  const hashes = slot === UNSPLIT && hasMany ? new SeriesHashes(count) : undefined;
  const ranges: KeyRange[] = [];
  for (const key of keys.filter((each) => file.groupsWith(each).length > 0)) {
    const id = key.kind === 'dimension' ? key.dimensionId : MEASURE_NAME_ID;
    const listed =
      id === MEASURE_NAME_ID ? contents.measureNames : contents.dimensionValues.get(id);
    const range = listed || ranges.length === RANGES_MAX ? undefined : new RangeBuilder();
    const hash = hashes?.adderOf(key);
    if (!(range || hash)) continue;
    await readKeyAt(file, { key, positions }, (series, text) => {
      range?.add(text);
      hash?.(series, text);
    });
    if (range) ranges.push(range.finish(id));
  }
  const isSettled = slot !== UNSPLIT && longRows <= contents.rows;
  return { count, ranges, sample: lowestOf(hashes), slot: isSettled ? SETTLED : slot };
}

/**
 * Whether a series index pays. If nearly every row is a series, as in a table of events, the index
 * would be as large as the key columns.
 */
export function needsIndex(
  file: ObjectReader,
  { starts, keys }: Pick<WrittenObject, 'starts' | 'keys'>,
  facts: SeriesFacts | undefined,
): boolean {
  const count = starts.length - 1;
  if (keys.some((key) => file.uncompressedBytes(key) > INDEXED_KEY_BYTES_MAX)) return false;
  if (count > INDEXED_SINGLE_ROWS_MAX && file.rows < 2 * count) return false;
  return facts !== undefined || count >= INDEXED_SERIES_MIN;
}

function lowestOf(hashes: SeriesHashes | undefined): readonly number[] {
  const lowest: number[] = [];
  for (const signed of hashes?.low ?? []) {
    const hash = signed >>> 0;
    if (lowest.length === SERIES_SAMPLED && hash >= lowest[SERIES_SAMPLED - 1]!) continue;
    lowest.splice(lowerBound(lowest, hash), 0, hash);
    lowest.splice(SERIES_SAMPLED);
  }
  return lowest;
}

class RangeBuilder {
  #min: string | undefined;
  #max = '';

  add(text: string): void {
    if (this.#min === undefined || text < this.#min) this.#min = text;
    if (text > this.#max) this.#max = text;
  }

  finish(id: number): KeyRange {
    const prefixOf = (text = ''): string => text.slice(0, RANGE_CHARS_MAX);
    return [id, prefixOf(this.#min), prefixOf(this.#max)];
  }
}
