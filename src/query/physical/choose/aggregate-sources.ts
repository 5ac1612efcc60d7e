/** Divides the sources of a kernel's scan by where their rows are. */

import {
  type Aggregate,
  type Blocks,
  columnRequest,
  isDecodable,
  isInMemory,
  type ObjectSplit,
  readsBySeries,
  rowsOf,
  type Split,
} from '../../../operators/api.ts';
import type { TileSources } from '../../../scan/api.ts';
import type { TileObject } from '../../../tiles/api.ts';
import { hasShortSeries } from '../rules/object-reading.ts';
import { asFiles, hotOf, kindsOf, objectsOf, without } from '../rules/sources.ts';
import { dividedOverlap } from './divided-overlap.ts';
import { separateLateObjects } from './late-objects.ts';
import { fileVerdict, type ObjectFragments, objectFragments } from './object-fragments.ts';
import type { ColumnScan } from './scan-caches.ts';
import type { KernelScan } from './table-scan.ts';

export interface StatementScan extends KernelScan {
  /** The groups that other members have sent for their hot rows. */
  readonly remoteGroups: readonly Uint8Array[];
  /** Whether the result may need only the newest or oldest bins. */
  readonly hasTopBins: boolean;
}

export interface AggregateChoice {
  readonly operator: Aggregate;
  /** The objects whose rows need not be read. */
  readonly unread: ReadonlySet<TileObject>;
}

export interface Answered {
  readonly objects: ReadonlySet<TileObject>;
  readonly summed: readonly TileObject[];
  /** The groups of those that are not summed. */
  readonly known?: Blocks | undefined;
}

export const UNANSWERED: Answered = { objects: new Set(), summed: [] };

/** The sources whose rows are read. */
export interface Division {
  readonly rest: TileSources;
  readonly local: readonly Split[];
  /** All objects of `rest` that need no deduplication, with their cached columns. */
  readonly objects: readonly ObjectSplit[];
  /** The fragments of the uncached ones, or undefined if SQL reads them faster. */
  readonly files: ObjectFragments | undefined;
  readonly late: ReturnType<typeof dividedOverlap>;
  /** The rows that SQL would read instead. */
  readonly rows: number;
}

/** Also tells the caches what the scan could have used. Returns undefined if only SQL can read it. */
export function divide(
  sources: TileSources,
  answered: Answered,
  scan: StatementScan,
): Division | undefined {
  const { scanned, kernel, deps, described, caches, textBytesMax } = scan;
  const unanswered = shortSeriesAsFiles(
    answered === UNANSWERED ? sources : without(sources, answered.objects),
    scan,
  );
  const columns = columnScanOf(objectsOf(unanswered), scan);
  const {
    sources: rest,
    objects,
    suitable,
  } = columns
    ? separateLateObjects(unanswered, columns, scan)
    : { sources: unanswered, objects: [], suitable: [] };
  const divided = rest.overlaps.map((overlap) => dividedOverlap(overlap, scan));
  const whole = rest.overlaps.filter((_, at) => divided[at]!.length === 0);
  const isReadable = (object: TileObject) => isDecodable(object, scanned.measures, textBytesMax);
  const local = [...described.tiles(rest.hot, kernel), ...described.overlaps(whole)];

  const uncached = rest.objects.filter((_, at) => !objects[at]?.isCached);
  const rows =
    rowsOf(hotOf(sources).map(({ statistics }) => statistics)) + rowsOf(objectsOf(sources));
  const files = objectFragments(uncached, rows, scan);
  const readHere = files?.isShared ? { ...rest, objects: [] } : rest;
  if (objectsOf(readHere).length > 0) {
    if (columns) caches.request(columns, readHere, suitable);
    else caches.requestSeries(scanned, kindsOf(readHere).objects);
  }
  if (!whole.every(({ objects }) => objects.every(isReadable))) return undefined;
  if (!(deps.readsFragments || local.every(isInMemory))) return undefined;
  return { rest, local, objects, files, late: divided.flat(), rows };
}

/** Returns undefined unless the kernel can read these objects from the column cache. */
function columnScanOf(
  objects: readonly TileObject[],
  { scanned, kernel, deps, described, hasTopBins }: StatementScan,
): ColumnScan | undefined {
  if (objects.length === 0 || deps.hasManyGroups || readsBySeries(kernel)) return undefined;
  const isByTime = hasTopBins || scanned.needsLastRowsOnly;
  return { scanned, described, columnsOf: columnRequest(kernel, scanned.request), isByTime };
}

/** Treats cached objects as uncached if visiting their series costs more than a scan. */
function shortSeriesAsFiles(sources: TileSources, scan: KernelScan): TileSources {
  const { kernel, thresholds, deps } = scan;
  const files = sources.hot
    .filter((source) => hasShortSeries(source, kernel, thresholds))
    .flatMap(({ object }) => (object && deps.magnetic.hasBeenRead(object) ? object : []));
  const isScanned = files.length > 0 && fileVerdict(files, scan) === 'tentatively';
  return isScanned ? asFiles(sources, files) : sources;
}
