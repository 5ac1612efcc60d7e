/**
 * Gives a reader a consistent view of tables, and keeps what it reads from being freed or deleted.
 * take-snapshot.ts creates it for queries and for the Iceberg API. The *sources* of a scan are
 * generations (the hot rows of a tile) and Parquet objects.
 *
 * A reader must take all its sources synchronously, in the callback of TableSnapshot.take(). A seal
 * moves rows from a generation to an object, so a reader that yielded in between could see a row
 * twice or not at all. No object is deleted during that callback. Afterwards the snapshot keeps
 * only the hot rows and objects that were taken through it, until it is released.
 *
 * A snapshot has a position in the metadata log. It hides the rows of all statements that had not
 * committed at that position, and shows the rows that those statements replace. Its readers
 * therefore need not deal with uncommitted statements.
 *
 * This file does not decide which sources need deduplication (select/tile-sources.ts), or fetch the
 * hot rows of other members (remote/send-fragments.ts).
 */

import { assertDefined } from '../../base/assert.ts';
import type { GenerationId, LogIndex, Nanos, TableId } from '../../base/brand.ts';
import { larger } from '../../base/numbers/arithmetic.ts';
import type { RowBounds } from '../../base/types.ts';
import {
  type CatalogState,
  mayHaveSealed,
  type OpenInsert,
  retentionHorizon,
  type TableEntry,
} from '../../catalog/api.ts';
import type {
  FileRead,
  FileReading,
  MagneticSnapshot,
  MagneticStore,
  ObjectHold,
  ObjectPin,
  Requester,
  StoredFile,
} from '../../magnetic/api.ts';
import type { MemoryStore, RowsPerSeries, TileSnapshot } from '../../memory/api.ts';
import {
  canHold,
  generationsOf,
  type Tile,
  type TileIndex,
  type TileObject,
} from '../../tiles/api.ts';
import type { RemoteRows, RequestedRows } from '../remote/remote-rows.ts';
import {
  prunedTiles,
  type SourcesDeps,
  type TileSources,
  tileSources,
} from '../select/tile-sources.ts';
import { visibleTile } from '../select/visible-tiles.ts';

export interface SnapshotDeps {
  readonly catalog: {
    readonly state: Pick<CatalogState, 'tables' | 'tiles' | 'inserts'>;
    readonly position: LogIndex;
  };
  readonly memory: Pick<MemoryStore, 'snapshot'>;
  readonly magnetic: Pick<MagneticStore, 'snapshot' | 'manifests'>;
}

/** The sources of one tile, not deduplicated. */
export interface TileContents {
  /** The tile, with only the objects that can have requested rows. */
  readonly tile: Tile;
  /** The rows of each of its generations, the oldest first. */
  readonly hot: readonly TileSnapshot[];
}

interface Resource {
  release(): void;
}

export type ScanOfTable = Pick<RequestedRows, 'scanId' | 'table' | 'request' | 'seesUncommitted'>;

/** What a snapshot needs if its position is not the latest one. */
export interface EarlierPoint {
  readonly position: LogIndex;
  /** The statements on its tables that have ended since then. Their rows are still hidden. */
  readonly ended: readonly OpenInsert[];
  /** The hot rows fetched from other members. If absent, only the local memory store is read. */
  readonly remoteRows?: RemoteRows;
}

/** Narrows a request to the rows that have not expired. Expired rows may still be stored. */
export function withinRetention(
  request: RowBounds,
  { retention }: TableEntry,
  nowNanos: bigint,
): RowBounds {
  const fromTime = larger(request.fromTime, retentionHorizon(retention, nowNanos)) as Nanos;
  return { ...request, fromTime, untilTime: larger(request.untilTime, fromTime) as Nanos };
}

export class TableSnapshot {
  readonly position: LogIndex;
  /** The tile index. Its objects still include the rows of statements that have not committed. */
  readonly tiles: TileIndex;
  /** The statements, of any table, that had not committed at its position. */
  readonly uncommitted: readonly OpenInsert[];
  readonly #magnetic: MagneticSnapshot<SnapshotDeps['catalog']['state']>;
  readonly #deps: SnapshotDeps;
  readonly #remoteRows: RemoteRows | undefined;
  readonly #held = new Set<Resource>();

  private constructor(
    deps: SnapshotDeps,
    magnetic: MagneticSnapshot<SnapshotDeps['catalog']['state']>,
    earlier: EarlierPoint | undefined,
  ) {
    const { open } = magnetic.state.inserts;
    this.position = earlier?.position ?? deps.catalog.position;
    this.uncommitted = earlier?.ended.length ? [...open, ...earlier.ended] : open;
    this.tiles = deps.magnetic.manifests.view(magnetic.state.tiles);
    this.#magnetic = magnetic;
    this.#deps = deps;
    this.#remoteRows = earlier?.remoteRows;
  }

  /**
   * Calls `open`, whose result is responsible for releasing the snapshot. It is released here if
   * there is no result.
   */
  static take<T>(
    deps: SnapshotDeps,
    open: (snapshot: TableSnapshot) => T | undefined,
    earlier?: EarlierPoint,
  ): T | undefined {
    const magnetic = deps.magnetic.snapshot(deps.catalog);
    let snapshot: TableSnapshot | undefined;
    let result: T | undefined;
    try {
      snapshot = new TableSnapshot(deps, magnetic, earlier);
      result = open(snapshot);
      return result;
    } finally {
      magnetic.release();
      if (result === undefined) snapshot?.release();
    }
  }

  /**
   * Returns the table's entry at the time of the snapshot. Stored rows must be interpreted with it,
   * because they may have dimensions that were added after a scan was planned.
   */
  table(id: TableId): TableEntry {
    return assertDefined(this.#magnetic.state.tables.get(id), 'the table of a snapshot');
  }

  /** Returns the tiles that can have requested rows. */
  tilesOf(scan: Omit<ScanOfTable, 'scanId'>): readonly Tile[] {
    const { tiles } = prunedTiles(this.tiles, scan.table, scan.request);
    return this.hidesSealedRows(scan) ? tiles.map((tile) => this.#visible(scan, tile)) : tiles;
  }

  /** Returns the ids of the statements whose rows the scan must not have. */
  uncommittedIds(scan: Omit<ScanOfTable, 'scanId'>): readonly string[] {
    return this.#hiddenFrom(scan).map(({ id }) => id);
  }

  /**
   * Whether objects may have uncommitted rows that the scan must not see. If so, nothing that is
   * cached about the whole table applies.
   */
  hidesSealedRows(scan: Omit<ScanOfTable, 'scanId'>): boolean {
    return this.#hiddenFrom(scan).some((insert) => mayHaveSealed(insert));
  }

  /** Takes the sources of a scan, grouped by whether they need deduplication. */
  sources(
    scan: ScanOfTable,
    options: Pick<
      SourcesDeps,
      'cachedObjectOf' | 'lookedUp' | 'mayOverlap' | 'lastRows' | 'lastRowsSuffice'
    >,
  ): TileSources {
    const { scanId, table, request } = scan;
    const { cachedObjectOf, lookedUp, mayOverlap, lastRows, lastRowsSuffice } = options;
    const perSeries = lastRows === undefined ? 'all' : 'last';
    const deps: SourcesDeps = {
      tiles: this.tiles,
      table,
      hotRows: (generation, rows) => this.#hotRows(scan, generation, rows, perSeries),
      ...(this.hidesSealedRows(scan) && { visible: (tile) => this.#visible(scan, tile) }),
      cachedObjectOf,
      lookedUp,
      lastRows,
      lastRowsSuffice,
      // The overlap check knows only the local rows of a generation.
      mayOverlap:
        mayOverlap &&
        ((generation, object) =>
          this.isRemote(scanId, generation) || mayOverlap(generation, object)),
    };
    return tileSources(deps, request, (rows) => this.#held.add(rows));
  }

  /** Takes the sources of a scan tile by tile, for readers that merge the rows themselves. */
  contents(scan: ScanOfTable): readonly TileContents[] {
    const { request } = scan;
    return this.tilesOf(scan).map((tile) => ({
      tile: { ...tile, objects: tile.objects.filter((object) => canHold(object, request)) },
      hot: generationsOf(tile).map((one) => this.#hold(this.#hotRows(scan, one, request))),
    }));
  }

  /** Whether all these objects are among those of the scan. */
  hasAll(scan: Omit<ScanOfTable, 'scanId'>, objects: Iterable<TileObject>): boolean {
    const present = new Set(this.tilesOf(scan).flatMap((tile) => tile.objects));
    return [...objects].every((object) => present.has(object));
  }

  /** Whether an object of the table has rows at or after this time. */
  hasSealedRowsFrom(table: TableId, time: Nanos): boolean {
    const { tiles, manifests } = this.tiles.entries(table, { timeLo: time });
    return (
      manifests.some(({ totals: { times } }) => times !== undefined && times.newest >= time) ||
      tiles.some(({ objects }) => objects.some(({ maxTime }) => maxTime >= time))
    );
  }

  /** Whether the generation's rows, or groups of them, came from another member. */
  isRemote(scanId: number, generation: GenerationId): boolean {
    return this.#remoteRows?.has(scanId, generation) ?? false;
  }

  /** Returns the encoded groups that other members sent instead of rows, if there are any. */
  remoteGroups(scanId: number): readonly Uint8Array[] | undefined {
    return this.#remoteRows?.groupsOf(scanId);
  }

  /** Keeps objects until the snapshot is released. It must be called while the snapshot opens. */
  hold(objects: readonly StoredFile[]): ObjectHold {
    return this.#hold(this.#magnetic.hold(objects));
  }

  /** Like hold(), and also keeps these parts of the files in the local disk cache. */
  pin(reads: readonly FileRead[], requester: Requester): ObjectPin {
    return this.#hold(this.#magnetic.pinParts(reads, { requester }));
  }

  /** Like hold(), for a reader that takes their files in about this order. */
  read(reads: readonly FileRead[], requester: Requester): FileReading {
    return this.#hold(this.#magnetic.read(reads, { requester }));
  }

  /** Releases the resource together with the snapshot. */
  adopt(resource: Resource): void {
    this.#hold(resource);
  }

  /** Calls `take`, and also returns what that has added to the snapshot, for releaseEarly(). */
  track<T>(take: () => T): { readonly result: T; readonly taken: Iterable<Resource> } {
    const before = new Set(this.#held);
    const result = take();
    return { result, taken: [...this.#held].filter((each) => !before.has(each)) };
  }

  /** Releases hot rows or pins before the rest of the snapshot. */
  releaseEarly(resources: Iterable<Resource>): void {
    for (const resource of resources) if (this.#held.delete(resource)) resource.release();
  }

  /** Releases everything that the snapshot still holds. Further calls have no effect. */
  release(): void {
    this.releaseEarly(this.#held);
    this.#remoteRows?.drop();
  }

  #hiddenFrom({ table, seesUncommitted }: Omit<ScanOfTable, 'scanId'>): readonly OpenInsert[] {
    if (this.uncommitted.length === 0) return this.uncommitted;
    return seesUncommitted ? [] : this.uncommitted.filter((insert) => insert.table === table.id);
  }

  #visible(scan: Omit<ScanOfTable, 'scanId'>, tile: Tile): Tile {
    return visibleTile(tile, this.#hiddenFrom(scan));
  }

  /**
   * Takes a snapshot of a generation, from the rows fetched from another member or else from the
   * local memory store. `rows` applies only to the latter: of fetched rows, all are returned.
   */
  #hotRows(
    scan: ScanOfTable,
    generation: GenerationId,
    request: RowBounds,
    rows?: RowsPerSeries,
  ): TileSnapshot {
    const hidden = this.uncommitted.length === 0 ? undefined : this.uncommittedIds(scan);
    return (
      this.#remoteRows?.snapshot(scan.scanId, generation, request) ??
      this.#deps.memory.snapshot(generation, request, rows, hidden)
    );
  }

  #hold<R extends Resource>(resource: R): R {
    this.#held.add(resource);
    return resource;
  }
}
