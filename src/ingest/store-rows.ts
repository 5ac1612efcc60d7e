/**
 * Writes the accepted rows of a request to the memory store:
 *
 *     route each row ──► tile owned by another process?  skip it (record-outcomes.ts)
 *          │        ├──► tile in a manifest?  inline it, reroute
 *          │        └──► tile held or without a generation?  wait for its change, reroute
 *          ▼
 *     one batch per generation ──► conflict check, if requested (conflict-checker.ts)
 *          │
 *          ▼
 *     store ──► failed because the tile or its owner changed?  reroute
 *          ├──► failed because it met a row of an unfinished INSERT?  wait for its end, reroute
 *          ├──► failed because a load would lose hot rows?  open a generation, reroute
 *          └──► failed because a record and an amendment meet?  open a generation if the record
 *                                                               loses to an earlier row, reroute
 *
 * Nothing is awaited between routing a row and the store accepting it, so a row never lands in the
 * wrong tile.
 *
 * Rows for different generations become separate WAL entries. If one of them fails, the others stay
 * stored. A client retry then writes duplicates, which the version rule accepts.
 */

import type { GenerationId, ShardId, TableId, TileId } from '../base/brand.ts';
import { RowsLocked, ServiceError } from '../base/errors.ts';
import { REPLACED_COLUMNS_MAX } from '../base/limits/store.ts';
import { ROUTING_ATTEMPTS_MAX } from '../base/limits/write.ts';
import {
  accountIsMoving,
  type Catalog,
  type CatalogState,
  isFenced,
  missingTable,
  type TableEntry,
  type TileOperation,
} from '../catalog/api.ts';
import {
  type MemoryStore,
  NotOwner,
  type RejectedRow,
  TileChanged,
  WouldMerge,
  WouldReplace,
} from '../memory/api.ts';
import { type Manifest, ManifestsNeeded, shardOf, type Tile } from '../tiles/api.ts';
import type { RecordBatch, WriteSettings } from './batch/record-batch.ts';
import {
  ConflictChecker,
  type EarlierRows,
  losesElsewhere,
  noteRepeats,
} from './conflict-checker.ts';
import { fillBatches, RoutedSeries } from './fill-batch.ts';
import type { InsertLocks } from './insert-locks.ts';
import type { RecentSeries } from './recent-series.ts';
import type { RecordStates } from './record-states.ts';
import type { TableWrites } from './table-writes.ts';
import type { TileHolds } from './tile-holds.ts';
import type { WriteAttempts } from './write-attempts.ts';

export interface Fence {
  /** Throws if the sender has given up this attempt of the write, and has resent it. */
  checkFence(settings: WriteSettings): void;
}

export interface RowStoreOptions {
  readonly catalog: Catalog;
  readonly memory: MemoryStore;
  readonly recent?: RecentSeries;
  readonly holds: TileHolds;
  readonly locks: InsertLocks;
  readonly attempts: WriteAttempts;
  /** Absent on a single server. */
  readonly fence?: Fence | undefined;
  /** Absent if no caller needs conflict checks against sealed rows. */
  readonly earlier?: EarlierRows | undefined;
  /** Throws ServiceError if the tile must not get more rows. */
  readonly checkTile?: ((tile: Tile) => void) | undefined;
  /** Makes the tiles of a manifest resident. Absent if no tiles are ever offloaded. */
  readonly inlineManifest?: ((manifest: Manifest) => Promise<void>) | undefined;
}

export interface RowTarget {
  readonly table: TableEntry;
  readonly writes: TableWrites;
  /**
   * Only rows of these shards are stored; undefined stores the rows of all shards that this process
   * owns.
   */
  readonly only: ReadonlySet<ShardId> | undefined;
}

const NO_RECORDS: ReadonlySet<number> = new Set();

/** Resolves with the rows that the version rule rejected. */
export async function storeRows(
  records: RecordBatch,
  rows: RecordStates,
  target: RowTarget,
  store: RowStoreOptions,
): Promise<readonly RejectedRow[]> {
  const { table, writes, only } = target;
  const { catalog, memory, holds, locks, earlier, attempts } = store;
  const { settings } = records;
  const seriesOf = (record: number) => new RoutedSeries(records, record, target);
  const types = writes.columnTypes(table.schema);
  const replacesInPlace =
    settings.isInsert &&
    table.schema.dimensions.length + table.schema.attributes.length <= REPLACED_COLUMNS_MAX &&
    catalog.compatibility.allows('replacing-in-place');
  let rejected: readonly RejectedRow[] = [];
  let isPartlyStored = false;
  let checker: ConflictChecker | undefined;
  let mergeable = NO_RECORDS;
  const waitIfLocked = (error: unknown): Promise<void> =>
    error instanceof RowsLocked ? locks.waitFor(error, settings) : Promise.reject(error);
  for (let attempt = 1; attempt <= ROUTING_ATTEMPTS_MAX + rows.count; attempt++) {
    // The table may be deleted while an attempt waits.
    if (presentTable(catalog, table.id) === undefined) throw missingTable(table.name);
    if (writes.isOutdated) throw renamedMeanwhile();
    store.fence?.checkFence(settings);
    let lockedLoads: readonly string[] | undefined;
    let unready: Tile | undefined;
    try {
      lockedLoads = locks.lockedLoads(settings, table.id);
      unready = fillBatches(records, rows, {
        table,
        writes,
        memory,
        recent: store.recent,
        routes: writes.routes(catalog.state.tiles),
        remoteShard: (tile) => remoteShardOf(tile, store, only),
        isHeld: (tile) => holds.isHeld(tile.id),
      });
    } catch (error) {
      if (error instanceof ManifestsNeeded && store.inlineManifest !== undefined) {
        for (const manifest of error.manifests) await store.inlineManifest(manifest);
      } else await waitIfLocked(error);
      continue;
    }
    if (unready !== undefined) {
      await (holds.released(unready.id) ?? openGeneration(catalog, unready.id));
      continue;
    }
    const { used } = rows.batches;
    for (const { batch } of used) {
      batch.lockedLoads = lockedLoads;
      batch.replacesInPlace = replacesInPlace;
    }
    if (settings.isProbe) {
      try {
        await noteRepeats(rows, { table, seriesOf, memory, earlier });
        return [];
      } catch (error) {
        await waitIfLocked(error);
        continue;
      }
    }
    if (!isPartlyStored) for (const { tile } of used) store.checkTile?.(tile);
    if (earlier !== undefined && (settings.isReported || settings.isSentAgain || lockedLoads))
      checker ??= new ConflictChecker(earlier, attempts, settings);
    const checking = checker?.check(rows, table, seriesOf);
    if (checking !== undefined) {
      await checking.catch(waitIfLocked);
      continue;
    }
    attempts.add(settings, used);
    for (const { tile, batch } of used) {
      const hasEarlier = earlier !== undefined && tile.objects.length + tile.frozen.length > 0;
      batch.mergeable = hasEarlier ? mergeable : undefined;
    }
    const outcomes = await Promise.allSettled(
      used.map(({ generation, batch }) => memory.write(generation, batch, types, isPartlyStored)),
    );
    let isComplete = true;
    for (const [at, outcome] of outcomes.entries()) {
      if (outcome.status === 'fulfilled') {
        isPartlyStored = true;
        rejected = [...rejected, ...outcome.value.rejected];
        for (const record of outcome.value.repeated) rows.isRepeat[record] = 1;
        if (outcomes.length > 1) markStored(rows, used[at]!.batch);
        continue;
      }
      isComplete = false;
      const { tile, generation, batch } = used[at]!;
      if (outcome.reason instanceof WouldMerge && earlier !== undefined) {
        const { merges } = outcome.reason;
        const snapshot = earlier.snapshot();
        const current = snapshot.tiles.tile(tile.id);
        const target = current && { seriesOf, table, tile: current, generation, batch };
        try {
          if (target === undefined) continue;
          if (await losesElsewhere(snapshot, merges, target))
            await openGeneration(catalog, tile.id, generation);
          // A seal may have moved rows out of reach of the check, which is then repeated.
          else if (catalog.state.tiles.tile(tile.id)?.objects === target.tile.objects)
            mergeable = new Set([
              ...mergeable,
              ...merges.map(({ row }) => batch.recordIndex[row]!),
            ]);
        } catch (error) {
          await waitIfLocked(error);
        } finally {
          snapshot.release();
        }
      } else if (outcome.reason instanceof WouldReplace)
        await openGeneration(catalog, tile.id, generation);
      else if (!shouldReroute(outcome.reason)) await waitIfLocked(outcome.reason);
    }
    if (isComplete) return rejected;
  }
  throw new ServiceError(
    'ThrottlingException',
    'The tiles of the table are changing too fast. Retry the request.',
  );
}

function renamedMeanwhile(): ServiceError {
  const text = 'Columns of the table have just been renamed. Retry the request.';
  return new ServiceError('ThrottlingException', text);
}

/** Also returns undefined for a soft-deleted table. */
export function presentTable(
  catalog: Pick<Catalog, 'tableById'>,
  id: TableId,
): TableEntry | undefined {
  const table = catalog.tableById(id);
  return table?.droppedMs === undefined ? table : undefined;
}

function shouldReroute(reason: unknown): boolean {
  return reason instanceof TileChanged || reason instanceof NotOwner;
}

function remoteShardOf(
  tile: Tile,
  { memory, catalog }: RowStoreOptions,
  only: ReadonlySet<ShardId> | undefined,
): ShardId | undefined {
  const shard = shardOf(tile.id, catalog.state);
  const isLocal = memory.isOwned(shard) && (only === undefined || only.has(shard));
  return isLocal ? undefined : shard;
}

function markStored(
  rows: RecordStates,
  batch: { readonly rows: number; readonly recordIndex: Int32Array },
): void {
  for (let row = 0; row < batch.rows; row++) rows.isStored[batch.recordIndex[row]!] = 1;
}

/** Opens the first generation of a tile whose rows have all been sealed, or the one after another. */
async function openGeneration(catalog: Catalog, tile: TileId, after?: GenerationId): Promise<void> {
  const decide = (state: CatalogState): TileOperation | undefined => {
    const now = state.tiles.tile(tile);
    // If the tile is gone, or has such a generation by now, the row is simply routed again.
    if (now === undefined || now.active !== after) return undefined;
    if (isFenced(state, state.tables.get(now.table)!.account)) throw accountIsMoving();
    const generation = state.next.tile as number as GenerationId;
    return { kind: 'generation-opened', tile, generation };
  };
  // The write fails if the metadata log does not respond, and an empty generation is harmless.
  await catalog.commit(decide, { leavesUnknown: true });
}
