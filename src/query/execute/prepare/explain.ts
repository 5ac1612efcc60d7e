/**
 * Answers EXPLAIN and EXPLAIN ANALYZE, which are extensions of Timestream's language. The result
 * has one column, `Query Plan`, with these lines:
 *
 *   the tree of the plan
 *   what each scan reads after pruning
 *   the fast paths that the statement takes, and those that a hint has disabled
 *   with ANALYZE: the time of each step, and the number of rows and pages (fetched-pages.ts)
 */

import { sumOf } from '../../../base/arithmetic.ts';
import { FAST_PATHS, type FastPaths } from '../../../base/fast-paths.ts';
import type { TableEntry } from '../../../catalog/api.ts';
import type { SnapshotRequest } from '../../../memory/api.ts';
import { type Lookups, prunedTiles, type TileSources } from '../../../scan/api.ts';
import { canHold, type TileIndex, type TileObject } from '../../../tiles/api.ts';
import type { Unload } from '../../analyse/api.ts';
import { formatTimestamp } from '../../functions/format-time.ts';
import { kindsOf } from '../../physical/scanned-table.ts';
import type { QueryPlan, ScanPlan } from '../../plan/api.ts';
import { printPlan } from '../../plan/print-plan.ts';
import type { OpenScan } from './scan-sources.ts';

/** Returns the line about the target of an UNLOAD, which is above the plan of its query. */
export function unloadLines(unload: Unload | undefined): readonly string[] {
  if (unload === undefined) return [];
  const { bucket, prefix, format, isCompressed, partitionColumns } = unload;
  const compressed = isCompressed ? ', GZIP' : '';
  const parts = partitionColumns > 0 ? `, partitioned by the last ${partitionColumns} columns` : '';
  return [`unload to s3://${bucket}/${prefix} as ${format}${compressed}${parts}`];
}

/** Returns the lines that are known before the statement runs. */
export function explainLines(
  plan: QueryPlan,
  scans: readonly ScanReport[],
  fastPaths: FastPaths,
): readonly string[] {
  const lines = [...scans.map(scanLine), ...fastPathLines(fastPaths)];
  return [...printPlan(plan), ...(lines.length > 0 ? ['', ...lines] : [])];
}

function fastPathLines({ used, disabled }: FastPaths): readonly string[] {
  const lines: string[] = [];
  if (used.size > 0)
    lines.push(`Fast paths: ${FAST_PATHS.filter((path) => used.has(path)).join(', ')}`);
  if (disabled.length === FAST_PATHS.length)
    lines.push('Reference mode: all fast paths are disabled');
  else if (disabled.length > 0) lines.push(`Disabled fast paths: ${disabled.join(', ')}`);
  return lines;
}

function scanLine(report: ScanReport): string {
  const { plan, tiles, objects, asFiles, unread, merged, parts, processes, localFragments } =
    report;
  const { lastValues, lookedUp, hotSeries, rows, bytes } = report;
  const way = plan.kernel ? 'Tile kernel' : 'Scan';
  const facts = [
    `${tiles.read} of ${tiles.all} tiles${named(tiles)}, ${tiles.all - tiles.read} pruned`,
    ...(objects.all === 0
      ? []
      : [`${objects.read} of ${objects.all} objects, ${objects.all - objects.read} pruned`]),
    ...(asFiles === 0 ? [] : [`${asFiles} objects read from files, as most rows are read`]),
    ...(unread === 0 ? [] : [`${unread} objects answered without reading their rows`]),
    ...(lastValues === 0 ? [] : [`${lastValues} objects answered by the last-value cache`]),
    ...(lookedUp === undefined
      ? []
      : [
          `${lookedUp.objects} objects answered by their series indexes: ${lookedUp.series} series, ${lookedUp.bytesRead} bytes read`,
        ]),
    ...(merged === 0 ? [] : [`${merged} tiles merged by version`]),
    ...(parts === 0 ? [] : [`divided into ${parts} fragments for ${processes} processes`]),
    ...(localFragments === 0
      ? []
      : [`divided into ${localFragments} fragments for the query workers`]),
    `${hotSeries} hot series, ${rows} rows, ${bytes} bytes`,
  ];
  return `${way} ${plan.scan}: ${facts.join('; ')}${prunedBy(plan)}`;
}

/** Names the tiles that are read, such as ` (3-7, 9)`; empty if all are. */
function named({ ids, all }: ScanReport['tiles']): string {
  if (ids.length === all || ids.length === 0) return '';
  const ranges: [number, number][] = [];
  for (const id of ids) {
    const last = ranges.at(-1);
    if (last !== undefined && last[1] === id - 1) last[1] = id;
    else ranges.push([id, id]);
  }
  return ` (${ranges.map(([from, to]) => (from === to ? from : `${from}-${to}`)).join(', ')})`;
}

function prunedBy({ time, measureNames, dimensionEquals }: ScanPlan): string {
  const reasons = [
    time.from === undefined ? undefined : `time >= '${formatTimestamp(time.from)}'`,
    time.until === undefined ? undefined : `time < '${formatTimestamp(time.until)}'`,
    measureNames && `measure_name in [${measureNames.join(', ')}]`,
    ...dimensionEquals.map(({ dimension, values }) => `${dimension} in [${values.join(', ')}]`),
  ].filter((reason) => reason !== undefined);
  return reasons.length === 0 ? '; nothing to prune by' : `; pruned by ${reasons.join(' and ')}`;
}

/** How much a scan reads, compared with the size of its table. */
export interface ScanReport {
  readonly plan: ScanPlan;
  readonly table: TableEntry;
  /** The range of times that is read, without those beyond the table's retention. */
  readonly times: Pick<SnapshotRequest, 'fromTime' | 'untilTime'>;
  readonly space: TileSources['space'];
  readonly tiles: {
    readonly read: number;
    readonly all: number;
    /** The numbers of the tiles that are read, in ascending order. */
    readonly ids: readonly number[];
  };
  readonly objects: { readonly read: number; readonly all: number };
  /** Number of cached objects that SQL reads from their files because it needs most rows. */
  readonly asFiles: number;
  /** Number of objects for which the tile index or a summary replaces reading the rows. */
  readonly unread: number;
  /** Number of objects that the last-value cache replaces. */
  readonly lastValues: number;
  /** Present if objects were read through their series indexes, or skipped by what these said. */
  readonly lookedUp?: Pick<Lookups, 'series' | 'bytesRead'> & {
    readonly objects: number;
    /** The rows that the scan reads, as a share of those of all series in its time range. */
    readonly share: number;
  };
  /** Number of tiles in which several sources may have versions of the same rows. */
  readonly merged: number;
  /** Number of fragments read before the statement runs, and of processes that read them. */
  readonly parts: number;
  readonly processes: number;
  /** Number of fragments read by local query workers; 0 if one worker reads everything. */
  readonly localFragments: number;
  readonly hotSeries: number;
  readonly rows: number;
  readonly bytes: number;
}

/** `facts` holds the figures that cannot be derived from the scan's sources. */
export function reportOf(
  { scanned, sources, isReplaced, lookups }: OpenScan,
  index: TileIndex,
  facts: Pick<ScanReport, 'asFiles' | 'unread' | 'parts' | 'processes' | 'localFragments'>,
): ScanReport {
  const { plan, table, request } = scanned;
  const { hot, objects } = kindsOf(sources);
  const all = index.sizeOf(table.id);
  const sum = (of: 'rows' | 'bytes' | 'series'): number =>
    sumOf(hot, ({ statistics }) => statistics[of]);
  const { tiles } = prunedTiles(index, table, request);
  const ids = tiles.map(({ id }) => id);
  const isCached = (object: TileObject) => isReplaced?.(object) && canHold(object, request);
  const lastValues = sumOf(tiles, (tile) => tile.objects.filter(isCached).length);
  const rows = sum('rows') + sumOf(objects, (object) => object.rows);
  const indexed = lookups?.rows.size ?? 0;
  const allRows = () => {
    const during = { fromTime: request.fromTime, untilTime: request.untilTime };
    const stored = tiles.flatMap((tile) => tile.objects.filter((one) => canHold(one, during)));
    return Math.max(
      1,
      rows,
      sumOf(stored, (object) => object.rows),
    );
  };
  const lookedUp = lookups &&
    indexed > 0 && {
      objects: indexed,
      series: lookups.series,
      bytesRead: lookups.bytesRead,
      share: rows / allRows(),
    };
  return {
    plan,
    table,
    ...facts,
    ...(lookedUp && { lookedUp }),
    times: request,
    space: sources.space,
    tiles: { read: ids.length, all: all.tiles, ids: ids.sort((a, b) => a - b) },
    objects: {
      read: objects.length + lastValues + indexed,
      all: all.objects,
    },
    lastValues,
    merged: sources.overlaps.length,
    hotSeries: sumOf(hot, ({ isLookedUp, statistics }) => (isLookedUp ? 0 : statistics.series)),
    rows,
    bytes: sum('bytes') + sumOf(objects, (object) => object.bytes),
  };
}
