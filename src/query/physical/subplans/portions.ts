/**
 * Divides the rows of a distributed query into *portions*, one for each *subplan*: the SQL or
 * PromQL that one process of the cluster runs. choose-subplans.ts and promql-subplans.ts call it.
 *
 *     portionsByObjects()   each portion has some whole objects (Parquet files)
 *     portionsByKey()       each portion has the rows in an interval of one dimension's values
 *
 * A *reader* is the process that gets a portion. Work is measured in *cells*, the values that have
 * to be decoded. *Hot* rows are recent ones that are only in memory, and an *overlap* is a set of
 * sources that may hold versions of the same row, and so must be read together.
 */

import { assertDefined } from '../../../base/assert.ts';
import { SENT_ROWS_BYTES_MAX, SUBPLANS_MAX } from '../../../base/limits/cluster.ts';
import { sumOf } from '../../../base/numbers/arithmetic.ts';
import { OBJECT_ROW_GROUP_ROWS } from '../../../magnetic/api.ts';
import { COSTS, mapSplits, rowsOf, type Split } from '../../../operators/api.ts';
import {
  assignReaders,
  type Overlap,
  readersFor,
  type Sharing,
  type TileSources,
} from '../../../scan/api.ts';
import type { TileObject } from '../../../tiles/api.ts';
import type { KeyInterval } from '../../plan/api.ts';
import { cellsOf, shareWork, sharingOf } from '../choose/shared-objects.ts';
import type { OpenScan, Resources } from '../choose/statistics.ts';
import { allAsFiles, hotAndSealed, inMemoryOf, uncachedOf, without } from '../rules/sources.ts';
import { leadingDimension, type SizedScan } from './choose-cut.ts';
import { intervalsOf, mayHold, type ObjectKey, shareWithin } from './key-intervals.ts';

export interface DividedScan extends SizedScan {
  /** Cached objects are listed as files, because other processes cannot read this one's cache. */
  readonly sources: TileSources;
}

/** What one subplan reads. */
export interface Portion {
  /** The process that runs the subplan, or undefined for this process. */
  readonly reader: string | undefined;
  /** The values of the key that belong to this portion. It is absent in a division by objects. */
  readonly interval?: KeyInterval;
  /** The sources of each divided scan, by scan id. The subplan reads all other scans whole. */
  readonly sources: ReadonlyMap<number, TileSources>;
  /** The estimated share of each object's rows that is in the interval, by the object's `key`. */
  readonly shares?: ReadonlyMap<string, number>;
}

/**
 * Divides a scan by whole objects. Hot rows that overlap objects go with these, and the others form
 * a portion for this process. `isMerged` is set if a second stage merges the groups of the
 * subplans. Each process then gets only one portion, because every portion may return all groups.
 */
export function portionsByObjects(
  scan: DividedScan,
  sharing: Sharing,
  isMerged: boolean,
): readonly Portion[] {
  const { scanned, sources } = scan;
  const portionOf = (reader: string | undefined, own: Partial<TileSources>): Portion => {
    const none = { ...sources, inMemory: [], objects: [], overlaps: [] };
    return { reader, sources: new Map([[scanned.plan.scan, { ...none, ...own }]]) };
  };
  const pieceOf = (objects: readonly TileObject[], overlap?: Overlap) => {
    return { key: objects[0]!.key, cells: cellsOf(objects, scanned), objects, overlap };
  };
  const work = [
    ...sources.objects.map((object) => pieceOf([object])),
    ...sources.overlaps.flatMap((each) => (each.objects[0] ? pieceOf(each.objects, each) : [])),
  ];
  const cellsMax = Math.max(sharing.cellsMax, cellsOf(scan.objects, scanned) / SUBPLANS_MAX);
  const sent = shareWork(work, sharing, isMerged ? Infinity : cellsMax).map(({ pieces, reader }) =>
    portionOf(reader, {
      objects: pieces.flatMap(({ objects, overlap }) => (overlap ? [] : objects)),
      overlaps: pieces.flatMap(({ overlap }) => overlap ?? []),
    }),
  );
  const { inMemory } = sources;
  const overlaps = sources.overlaps.filter(({ objects }) => objects.length === 0);
  return inMemory.length + overlaps.length > 0
    ? [...sent, portionOf(undefined, { inMemory, overlaps })]
    : sent;
}

/** Describes the sources of a scan as other processes read them. */
export function dividedScan({ scanned, sources: found }: OpenScan): DividedScan {
  const sources = allAsFiles(found);
  const hotRows = rowsOf(inMemoryOf(sources).map(({ statistics }) => statistics));
  return { scanned, sources, objects: uncachedOf(sources), hotRows };
}

/**
 * Whether subplans may pay off. Some scan must have enough uncached objects, since this process
 * reads cached ones faster itself. No scan may be answered from the last-value cache or with groups
 * from series indexes, and the hot rows must be small enough to send.
 */
export function areWorthSending(scans: readonly OpenScan[], resources: Resources): boolean {
  const hot = scans.flatMap(({ sources }) => hotAndSealed(sources).hot);
  return (
    scans.some(({ sources, scanned }) => sharingOf(uncachedOf(sources), scanned, resources)) &&
    !scans.some(({ isReplaced, lookups }) => isReplaced || lookups?.groups) &&
    sumOf(hot, ({ statistics }) => statistics.bytes) <= SENT_ROWS_BYTES_MAX
  );
}

/**
 * Prepares the splits (the inputs) of a subplan's scan for another process. Rows in memory get the
 * list of measures to send along. An object of which the subplan will skip whole row groups is
 * marked `isNarrowed`, so that its columns are not fetched in advance.
 */
export function sentSplits(
  splits: readonly Split[],
  { scanned, objects }: SizedScan,
  { shares }: Portion,
  keyId: number | undefined,
): readonly Split[] {
  const sent = scanned.measures.map(({ id }) => id);
  const isSorted = keyId === leadingDimension({ scanned, objects });
  return mapSplits(splits, {
    tile: (split) => ({ ...split, sent }),
    object(split) {
      const share = shares?.get(split.file.key) ?? 1;
      const hasGroups = isSorted && split.resident.rows > OBJECT_ROW_GROUP_ROWS;
      return share < 1 ? { ...split, isNarrowed: share === 0 || hasGroups } : split;
    },
  });
}

/**
 * Divides scans by intervals of a key, which are chosen for the first scan, the largest. One more
 * portion has the rows without the key.
 *
 * There are as few portions as possible, because the two on either side of a boundary read the same
 * pages. That is one for each reader if the subplans process their rows as a stream. If they hold
 * their rows in memory, each reader gets as many as it takes for one to fit.
 */
export function portionsByKey(
  scans: readonly DividedScan[],
  keyOf: (scan: DividedScan) => ObjectKey,
  resources: Resources,
  rows: 'held' | 'streamed' = 'held',
): readonly Portion[] {
  const { thresholds, engineBytesMax = Infinity } = resources;
  const sharing = assertDefined(resources.sharing, 'other processes');
  const bytesMax = Math.min(thresholds.orderedBytesMax, engineBytesMax / 2);
  const cellsMax = Math.max(COSTS.subplanCellsMin, bytesMax / COSTS.subplanCellBytes);
  const all = sumOf(scans, ({ objects, scanned }) => cellsOf(objects, scanned));
  const readers = readersFor(all, sharing) || 1;
  const turns = rows === 'held' ? Math.ceil(all / cellsMax / readers) : 1;
  const count = Math.min(SUBPLANS_MAX, readers * turns);
  const largest = scans[0]!;
  const portions = [...intervalsOf(largest.objects, keyOf(largest), count), null].map(
    (interval) => {
      const sources = new Map<number, TileSources>();
      const shares = new Map<string, number>();
      let cells = 0;
      for (const scan of scans) {
        const key = keyOf(scan);
        const others = scan.objects.filter((object) => !mayHold(object, key.id, interval));
        const own = without(scan.sources, new Set(others));
        sources.set(scan.scanned.plan.scan, own);
        for (const object of uncachedOf(own)) {
          const share = shareWithin(object, key, interval);
          shares.set(object.key, share);
          cells += share * cellsOf([object], scan.scanned);
        }
      }
      return {
        interval,
        sources,
        shares,
        cells,
        // assignReaders() hashes this key, so that an interval tends to go to the same process.
        key: `${largest.scanned.table.id} ${interval?.from}`,
      };
    },
  );
  return assignReaders(portions, sharing).map((reader, at) => ({ ...portions[at]!, reader }));
}
