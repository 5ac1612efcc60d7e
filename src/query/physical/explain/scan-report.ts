/**
 * Counts what one scan of a planned statement reads and what it skips, for EXPLAIN (explain.ts) and
 * for the query insights of the API.
 *
 * A *tile* is a partition of the table. It has recent (*hot*) rows in memory, and *objects*, which
 * are Parquet files. A *fragment* is a part of the scan that another thread or process runs.
 */

import { sumOf } from '../../../base/numbers/arithmetic.ts';
import type { RowBounds } from '../../../base/types.ts';
import type { TableEntry } from '../../../catalog/api.ts';
import { type Exchange, scanOf } from '../../../operators/api.ts';
import { type Lookups, prunedTiles, type TileSources } from '../../../scan/api.ts';
import { canHold, type TileIndex, type TileObject } from '../../../tiles/api.ts';
import type { ScanPlan } from '../../plan/api.ts';
import type { ChosenScan } from '../choose/scan-choices.ts';
import { BRANCH_STEP, exchangesOf, type PhysicalPlan } from '../physical-plan.ts';
import { hotAndSealed } from '../rules/sources.ts';
/** How much a scan reads, compared with the size of its table. */
export interface ScanReport {
  readonly plan: ScanPlan;
  readonly table: TableEntry;
  /** The range of times that is read, without those beyond the table's retention. */
  readonly times: Pick<RowBounds, 'fromTime' | 'untilTime'>;
  /**
   * The hash ranges of the requested partition key values; undefined if they are not restricted.
   */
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
  /** Number of fragments that are addressed to processes, and of the processes that get them. */
  readonly parts: number;
  readonly processes: number;
  /** Number of fragments read by local query workers; 0 if one worker reads everything. */
  readonly localFragments: number;
  readonly hotSeries: number;
  readonly rows: number;
  readonly bytes: number;
}

export function reportOf(
  { scanned, sources, isReplaced, lookups, asFiles = 0, unread = 0 }: ChosenScan,
  index: TileIndex,
  physical: PhysicalPlan,
): ScanReport {
  const { plan, table, request } = scanned;
  const { hot, objects } = hotAndSealed(sources);
  const all = index.sizeOf(table.id);
  const sum = (of: 'rows' | 'bytes' | 'series'): number =>
    sumOf(hot, ({ statistics }) => statistics[of]);
  const { tiles } = prunedTiles(index, table, request);
  const ids = tiles.map(({ id }) => id);
  const isCached = (object: TileObject) => isReplaced?.(object) && canHold(object, request);
  const lastValues = sumOf(tiles, (tile) => tile.objects.filter(isCached).length);
  const rows = sum('rows') + sumOf(objects, (object) => object.rows);
  const indexed = lookups?.rows.size ?? 0;
  const read = objects.length + lastValues + indexed;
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
  const fragmentsFor = (to: Exchange['to']) =>
    exchangesOf(physical)
      .flatMap((exchange) => (exchange.to === to && !exchange.merging ? exchange.fragments : []))
      .filter((fragment) => scanOf(fragment).scanId % BRANCH_STEP === plan.scan);
  const sent = fragmentsFor('processes');
  return {
    plan,
    table,
    asFiles,
    unread,
    parts: sent.length,
    processes: new Set(sent.map(({ reader }) => reader)).size,
    localFragments: fragmentsFor('threads').length,
    ...(lookedUp && { lookedUp }),
    times: request,
    space: sources.space,
    tiles: { read: ids.length, all: all.tiles, ids: ids.sort((a, b) => a - b) },
    // `read` can exceed the table's count, because rows that an uncommitted statement has replaced
    // are read from further objects.
    objects: { read, all: Math.max(read, all.objects) },
    lastValues,
    merged: sources.overlaps.length,
    hotSeries: sumOf(hot, ({ isLookedUp, statistics }) => (isLookedUp ? 0 : statistics.series)),
    rows,
    bytes: sum('bytes') + sumOf(objects, (object) => object.bytes),
  };
}
