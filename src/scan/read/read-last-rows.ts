/**
 * Computes an entry of the last-value cache (cache/last-value-cache.ts) in a query worker: the
 * newest row of each series in a set of objects. It starts from the previous entry, so its cost
 * depends on which objects have been *added* and *removed* since. The others are *kept*.
 *
 *     previous rows ─┬ not in the time range of a removed object ─► kept
 *                    └ the others ─► discarded; kept objects are searched for their series,
 *                                    unless an added object has a row that is at least as new
 *     added objects, newest first ─► only the series for which they may have a newer row
 */
import type { TableId } from '../../base/brand.ts';
import {
  LastRows,
  type SkippedRow,
  type SnapshotDescriptor,
  type TileImage,
  TileReader,
} from '../../memory/api.ts';
import type { CachedObject, TimeSpan } from '../../operators/api.ts';
import { extractLastRows } from './decode-object.ts';
import type { ReadContext, ReadingThread } from './read-context.ts';

export interface LastRowsRequest {
  readonly kind: 'last-rows';
  readonly table: TableId;
  /** The previous entry: the newest rows of the kept and the removed objects. */
  readonly previous: SnapshotDescriptor | undefined;
  /** The time ranges of the removed objects. */
  readonly removed: readonly TimeSpan[];
  /** May be left empty if no object is removed. */
  readonly kept: readonly CachedObject[];
  readonly added: readonly CachedObject[];
  readonly bytesMax: number;
}

/** Resolves with undefined if the rows exceed `bytesMax`. Throws RunFailure. */
export async function readLastRows(
  { table, previous, removed, kept, added, bytesMax }: LastRowsRequest,
  { slabs }: ReadingThread,
  reading: ReadContext,
): Promise<TileImage | undefined> {
  const rows = new LastRows(table);
  const isRemoved = (time: bigint) => removed.some(({ from, to }) => from <= time && time <= to);
  const discarded = previous ? rows.add(new TileReader(slabs, previous), isRemoved) : [];
  const isAdded = new Set(added);
  for (const object of [...newestFirst(added), ...newestFirst(kept)]) {
    if (!isAdded.has(object) && !discarded.some((row) => mayReplace(object, row, rows))) continue;
    const extracted = await extractLastRows(
      object,
      (series, timeMax) => rows.isNewest(rows.resolve(series), timeMax),
      { signal: reading.signal, fetch: reading.fetch },
    );
    try {
      if (extracted) rows.add(new TileReader(extracted.slabs, extracted.tile));
    } finally {
      extracted?.drop();
    }
    if (rows.bytes > bytesMax) return undefined;
    await reading.turn();
  }
  return rows.image();
}

function newestFirst(objects: readonly CachedObject[]): readonly CachedObject[] {
  return objects.toSorted((a, b) => Number(b.maxTime - a.maxTime));
}

/**
 * Whether a kept object may have the new last row of a series whose previous one was discarded.
 * That row was the newest, so the object's rows of the series are no later than its time.
 */
function mayReplace(kept: CachedObject, { series, time }: SkippedRow, rows: LastRows): boolean {
  return kept.minTime <= time && rows.isNewest(series, kept.maxTime < time ? kept.maxTime : time);
}
