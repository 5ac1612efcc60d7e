/**
 * Decides whether window functions and ASOF joins run as *ordered operators* instead of SQL, and
 * builds them. scan-choices.ts calls it for each tree that the logical plan proposes.
 *
 * Ordered operators (operators/by-series.ts) need no sort, because each series is stored in order
 * of time. However, they keep all their objects (Parquet files) decoded in memory, as well as at
 * least one *partition*: the rows with equal PARTITION BY keys. SQL can spill to disk, so it is
 * chosen if that would not fit.
 */
import { sumOf } from '../../../base/numbers/arithmetic.ts';
import {
  type BySeries,
  COSTS,
  cachedBytes,
  columnsIn,
  distantObjects,
  isDecodable,
  mapScans,
  NO_FILTER,
  partitionsIn,
  readsBySeries,
  rowsOf,
  type Scan,
  sharesOf,
  widthOf,
  withExchange,
} from '../../../operators/api.ts';
import type { TileSources } from '../../../scan/api.ts';
import type { TileObject } from '../../../tiles/api.ts';
import type { PlannedBySeries } from '../../plan/api.ts';
import { statesBytesMaxOf } from '../rules/object-reading.ts';
import { decodedRows } from '../rules/requested-rows.ts';
import { inMemoryOf, uncachedOf } from '../rules/sources.ts';
import type { Resources } from './statistics.ts';
import type { TableScan } from './table-scan.ts';

export interface SourcedScan extends TableScan {
  readonly sources: TileSources;
}

/**
 * `scans` are those of the planned tree, from left to right. Returns undefined if SQL is to be
 * used.
 */
export function chooseBySeries(
  { tree, output }: PlannedBySeries,
  scans: readonly SourcedScan[],
  { thresholds, engineBytesMax = Infinity, hasGivenUp, readers, subplan }: Resources,
): BySeries | undefined {
  if (output.kind === 'groups' && (hasGivenUp || readsBySeries(output.kernel))) return undefined;
  if (!scans.every(isReadable)) return undefined;
  const hot = scans.flatMap(({ sources }) =>
    inMemoryOf(sources).map(({ statistics }) => statistics),
  );
  const files = scans.flatMap(({ sources }) => uncachedOf(sources));
  const rows = rowsOf([...hot, ...files]);
  const bytesMax = Math.min(thresholds.orderedBytesMax, engineBytesMax / 2);
  const partitionRowsMax = bytesMax / (COSTS.orderedCellBytes * widthOf(tree));
  // After one plan has exceeded a limit at run time, the next must be certain to stay within them.
  if (hasGivenUp && (files.length > 0 || rows > partitionRowsMax)) return undefined;
  // Threads can divide the partitions if there are several, and no file has to be decoded.
  const isDivided = files.length === 0 && partitionsIn(tree)[0]!.keys.length > 0;
  const worthwhile = Math.floor((rows * COSTS.orderedRowCells) / thresholds.parallelCellsMin);
  const threads = isDivided ? Math.max(1, Math.min(readers?.threads ?? 1, worthwhile)) : 1;
  let at = 0;
  const operator: BySeries = {
    kind: 'by-series',
    input: mapScans(tree, ({ conditions, filters }) => {
      const scan = scans[at++]!;
      const { scanned } = scan;
      return scanOver(
        scan,
        conditions.length > 0 ? scanned.filtersOf(filters) : scanned.earlyFilters,
      );
    }),
    output:
      output.kind === 'rows'
        ? output
        : { ...output, statesBytesMax: statesBytesMaxOf(rows, threads, scans[0]!) },
    batchRows: thresholds.orderedBatchRows,
    partitionRowsMax,
    decodedBytesMax: bytesMax,
  };
  if (decodedBytes(operator, scans, subplan) > bytesMax) return undefined;
  if (threads < 2 || output.kind === 'rows') return operator;
  const fragments = sharesOf(threads).map((share) => ({ ...operator, share }));
  // The operator above the threads reads no rows. It only merges their groups.
  const idle = mapScans(operator.input, (scan) => ({ ...scan, splits: [] }));
  return withExchange({ ...operator, input: idle }, 'threads', fragments);
}

/**
 * Whether all uncached objects can be decoded, and that is worthwhile. It is not for a large object
 * with very short series, because setting up each series costs more than SQL's sort of its rows.
 */
function isReadable({ sources, scanned, textBytesMax, thresholds }: SourcedScan): boolean {
  const isLong = ({ rows, series }: TileObject): boolean =>
    rows <= thresholds.extractedRowsMax || rows >= (series?.count ?? 0) * thresholds.seriesFileRows;
  return uncachedOf(sources).every(
    (object) => isLong(object) && isDecodable(object, scanned.measures, textBytesMax),
  );
}

function scanOver(
  { scanned, sources, splitter }: SourcedScan,
  filter: Scan['filter'] = NO_FILTER,
): Scan {
  const splits = splitter.all(sources);
  return { kind: 'scan', scanId: scanned.plan.scan, splits, filter, columns: scanned.columns };
}

/** Estimates the memory of the objects that are sure to be decoded. */
function decodedBytes(
  operator: BySeries,
  scans: readonly SourcedScan[],
  subplan: Resources['subplan'],
): number {
  const sizes = partitionsIn(operator.input).map(({ input }, at) => {
    const { sources, scanned } = scans[at]!;
    const distant = new Set(distantObjects(operator, input)?.objects.map(({ file }) => file.key));
    return sumOf(uncachedOf(sources), (object) => {
      const columns = columnsIn(object, scanned.measures);
      const rows = decodedRows([object], scanned.request) * (subplan?.shareOf(object.key) ?? 1);
      return distant.has(object.key) ? 0 : cachedBytes({ rows, columns });
    });
  });
  return sumOf(sizes, (bytes) => bytes);
}
