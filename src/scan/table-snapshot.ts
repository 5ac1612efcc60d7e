/**
 * Takes a consistent snapshot of tables. Queries and Iceberg snapshots use it.
 *
 *     read barrier ─► plan the reads ─► fetch remote hot rows ─► open: tile index, hot rows, pins
 *                           ▲                    │
 *                           └────────────────────┴── a generation is gone, or a table has changed
 *
 * A single server has all hot rows, so it only opens the snapshot. Opening is synchronous: a seal
 * moves rows from a generation to an object, so a reader that yielded between taking its sources
 * could see a row twice or not at all. All objects are held while the snapshot opens. Afterwards it
 * keeps only the hot rows, holds and pins that were taken through it, until it is released.
 *
 * A snapshot has a position in the metadata log. It lacks the rows of all statements that had not
 * committed there, and has the rows that they replace. No reader has to know more about them.
 *
 * Reading offloaded tiles throws ManifestsNeeded, so callers open snapshots in
 * ManifestCache.reading().
 *
 * This file does not deduplicate rows (tile-sources.ts) or choose the members that send them
 * (remote/send-fragments.ts).
 */
import { larger } from '../base/arithmetic.ts';
import { assertDefined } from '../base/assert.ts';
import type { GenerationId, LogIndex, Nanos, ShardId, TableId } from '../base/brand.ts';
import { ServiceError } from '../base/errors.ts';
import { SNAPSHOT_TRIES_MAX } from '../base/limits/cluster.ts';
import {
  type Catalog,
  type CatalogState,
  mayHaveSealed,
  type OpenInsert,
  retentionHorizon,
  type TableEntry,
} from '../catalog/api.ts';
import type { MagneticSnapshot, MagneticStore, ObjectHold, ObjectPin } from '../magnetic/api.ts';
import type { MemoryStore, RowsPerSeries, SnapshotRequest, TileSnapshot } from '../memory/api.ts';
import {
  canHold,
  generationsOf,
  type Tile,
  type TileIndex,
  type TileObject,
} from '../tiles/api.ts';
import type { DueRows } from './fragment/fragment.ts';
import { RemoteRows, type RequestedRows } from './remote/remote-rows.ts';
import { type SendingOptions, sendFragments } from './remote/send-fragments.ts';
import { prunedTiles, type SourcesDeps, type TileSources, tileSources } from './tile-sources.ts';
import { visibleTile } from './visible-tiles.ts';

export interface SnapshotDeps {
  readonly catalog: {
    readonly state: Pick<CatalogState, 'tables' | 'tiles' | 'inserts'>;
    readonly position: LogIndex;
  };
  readonly memory: Pick<MemoryStore, 'snapshot'>;
  readonly magnetic: Pick<MagneticStore, 'snapshot' | 'manifests'>;
}

/** What a cluster member needs to fetch the hot rows that other members hold. */
export interface ClusterSnapshotDeps extends SnapshotDeps, Omit<SendingOptions, 'due'> {
  readonly catalog: Pick<Catalog, 'state' | 'position' | 'commitsSince' | 'catchUp'>;
  readonly memory: MemoryStore;
  /** Cancels the fetching of remote rows. */
  readonly signal?: AbortSignal;
}

/** One scan of a table. `table` is the entry with which the scan was planned. */
export interface TableRead extends RequestedRows {
  /** Whether the scan must have every column, including those that are added after planning. */
  readonly needsAllColumns?: boolean;
  /** Checks what else the plan has assumed about the catalog. */
  readonly isValidIn?: (state: SnapshotDeps['catalog']['state']) => boolean;
}

/** One attempt to read from a snapshot. */
export interface SnapshotReader<T> {
  readonly reads: readonly TableRead[];
  /**
   * Takes all sources without awaiting. The result is responsible for releasing the snapshot.
   * Returns undefined if it needs rows for which only aggregated groups were fetched.
   */
  open(snapshot: TableSnapshot): T | undefined;
  /** Returns the error for remote rows that exceed REMOTE_ROWS_BYTES_MAX. */
  tooManyRows(): ServiceError;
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

type ScanOfTable = Pick<TableRead, 'scanId' | 'table' | 'request' | 'seesUncommitted'>;

/** The point from which a member of a cluster reads. Every row committed before it is due. */
export interface ReadPoint {
  readonly position: LogIndex;
  readonly due: DueRows;
}

/** What a snapshot needs if its position is not the latest one. */
interface EarlierPoint {
  readonly position: LogIndex;
  /** The statements on its tables that have ended since. */
  readonly ended: readonly OpenInsert[];
  /** Without them, it has only the hot rows of the local memory store. */
  readonly remoteRows?: RemoteRows;
}

/** Narrows a request to the rows that have not expired. Expired rows may still be stored. */
export function withinRetention(
  request: SnapshotRequest,
  { retention }: TableEntry,
  nowNanos: bigint,
): SnapshotRequest {
  const fromTime = larger(request.fromTime, retentionHorizon(retention, nowNanos)) as Nanos;
  return { ...request, fromTime, untilTime: larger(request.untilTime, fromTime) as Nanos };
}

export class TableSnapshot {
  readonly position: LogIndex;
  /** All stored objects, with the rows of statements that have not committed. */
  readonly tiles: TileIndex;
  readonly #uncommitted: readonly OpenInsert[];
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
    this.#uncommitted = earlier?.ended.length ? [...open, ...earlier.ended] : open;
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
    open: SnapshotReader<T>['open'],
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

  /** Whether objects may have such rows, so that nothing cached about the whole table applies. */
  hidesSealedRows(scan: Omit<ScanOfTable, 'scanId'>): boolean {
    return this.#hiddenFrom(scan).some((insert) => mayHaveSealed(insert));
  }

  /** Takes the sources of a scan, grouped by whether they need deduplication. */
  sources(
    scan: ScanOfTable,
    options: Pick<SourcesDeps, 'cachedObjectOf' | 'lookedUp' | 'mayOverlap' | 'lastRows'>,
  ): TileSources {
    const { scanId, table, request } = scan;
    const { cachedObjectOf, lookedUp, mayOverlap, lastRows } = options;
    const perSeries = lastRows === undefined ? 'all' : 'last';
    const deps: SourcesDeps = {
      tiles: this.tiles,
      table,
      hotRows: (generation, rows) => this.#hotRows(scan, generation, rows, perSeries),
      ...(this.hidesSealedRows(scan) && { visible: (tile) => this.#visible(scan, tile) }),
      cachedObjectOf,
      lookedUp,
      lastRows,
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
  hold(objects: readonly TileObject[]): ObjectHold {
    return this.#hold(this.#magnetic.hold(objects));
  }

  /** Like hold(), and keeps their files readable. */
  pin(objects: readonly TileObject[]): ObjectPin {
    return this.#hold(this.#magnetic.pin(objects));
  }

  /** Releases the resource together with the snapshot. */
  adopt(resource: Resource): void {
    this.#hold(resource);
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
    if (this.#uncommitted.length === 0) return this.#uncommitted;
    return seesUncommitted ? [] : this.#uncommitted.filter((insert) => insert.table === table.id);
  }

  #visible(scan: Omit<ScanOfTable, 'scanId'>, tile: Tile): Tile {
    return visibleTile(tile, this.#hiddenFrom(scan));
  }

  /** Remote rows have been fetched already, so all of them are returned. */
  #hotRows(
    scan: ScanOfTable,
    generation: GenerationId,
    request: SnapshotRequest,
    rows?: RowsPerSeries,
  ): TileSnapshot {
    const hidden = this.#uncommitted.length === 0 ? undefined : this.uncommittedIds(scan);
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

/** Opens a snapshot in a process that has all hot rows. It is released if `open` throws. */
export function takeLocalSnapshot<T>(deps: SnapshotDeps, open: SnapshotReader<T>['open']): T {
  return assertDefined(TableSnapshot.take(deps, open), 'a reader of local rows');
}

/**
 * Opens a snapshot that has every write that the cluster acknowledged before the call. `plan` is
 * called after the read barrier, and again for each retry. Throws ServiceUnavailableException if
 * some rows are currently unavailable, and RunFailure if it is cancelled.
 */
export async function takeClusterSnapshot<T>(
  deps: ClusterSnapshotDeps,
  plan: () => SnapshotReader<T> | Promise<SnapshotReader<T>>,
): Promise<T> {
  let fetching = { ...deps, ...(await passReadBarrier(deps)) };
  for (let tries = 0; tries < SNAPSHOT_TRIES_MAX; tries++) {
    const reader = await plan();
    let attempt = await fetchAndOpen(fetching, reader, reader.reads);
    if (attempt.kind === 'needs-rows') {
      const asRows = reader.reads.map((read) => ({ ...read, kernel: undefined }));
      attempt = await fetchAndOpen(fetching, reader, asRows);
    }
    if (attempt.kind === 'opened') return attempt.result;
    // The position may have become too old, here or on a member that holds rows.
    fetching = { ...deps, ...(await passReadBarrier(deps)) };
  }
  const text = 'The table kept changing while its recent rows were fetched. Retry the request.';
  throw new ServiceError('ServiceUnavailableException', text);
}

/**
 * A statement passes the catalog barrier after it is opened, and after it is committed. A current
 * member therefore knows every statement that has rows, and every commit that has been
 * acknowledged. The position is taken first, so that the rows of those commits are due.
 */
export async function passReadBarrier({
  catalog,
  others,
}: Pick<ClusterSnapshotDeps, 'catalog' | 'others'>): Promise<ReadPoint> {
  const catchingUp = others.untilCurrent?.();
  if (catchingUp !== undefined) await catchingUp;
  const { position } = catalog;
  return { position, due: await others.pass() };
}

/** Returns undefined if the tables can no longer be shown as they were at the position. */
export function earlierPoint(
  { catalog, position }: Pick<ClusterSnapshotDeps & ReadPoint, 'catalog' | 'position'>,
  scans: readonly Pick<TableRead, 'table'>[],
): EarlierPoint | undefined {
  const ended: OpenInsert[] = [];
  for (const table of new Set(scans.map((scan) => scan.table.id))) {
    const since = catalog.commitsSince(table, position);
    if (since === undefined || since.hasLaterObjects) return undefined;
    ended.push(...since.ended);
  }
  return { position, ended };
}

/** Whether this member holds all hot rows of a scan, up to the read barrier `due`. */
export function hasLocalRows(
  deps: Pick<ClusterSnapshotDeps, 'catalog' | 'memory' | 'others'> & ReadPoint,
  scan: ScanOfTable,
): boolean {
  const read = { ...scan, columns: [], kernel: undefined };
  return new RemoteRows(deps.memory).missing(read, placementOf(deps)).length === 0;
}

function placementOf(deps: Parameters<typeof hasLocalRows>[0]) {
  const { catalog, memory, others, due, position } = deps;
  const isLocal = (shard: ShardId) =>
    others.isHeld(shard) && memory.applied(shard) >= (due.get(shard) ?? 0);
  return { tiles: catalog.state.tiles, layout: catalog.state, isLocal, position };
}

/** Whether a scan must be planned again, because its table has changed in a way that affects it. */
export function isOutdated(
  { table, columns, needsAllColumns = false, isValidIn }: TableRead,
  state: SnapshotDeps['catalog']['state'],
): boolean {
  if (isValidIn?.(state) === false) return true;
  const schema = state.tables.get(table.id)?.schema;
  if (schema === table.schema) return false;
  // Compactions remove the values of a dropped column, so reading one would give partial results.
  return schema === undefined || needsAllColumns || columns.some((id) => schema.isDropped(id));
}

type Attempt<T> =
  | { readonly kind: 'opened'; readonly result: T }
  | { readonly kind: 'outdated' | 'needs-rows' };

async function fetchAndOpen<T>(
  deps: ClusterSnapshotDeps & ReadPoint,
  reader: SnapshotReader<T>,
  reads: readonly TableRead[],
): Promise<Attempt<T>> {
  const { catalog, memory } = deps;
  const remoteRows = new RemoteRows(memory);
  let result: T | undefined;
  try {
    // Generations can start and shards can move during a fetch, so it repeats until none is missing.
    for (;;) {
      if (reads.some((read) => isOutdated(read, catalog.state))) return { kind: 'outdated' };
      const missing = reads.flatMap((read) => remoteRows.missing(read, placementOf(deps)));
      if (missing.length === 0) break;
      const sent = await sendFragments(missing, deps, deps.signal ?? new AbortController().signal);
      if (sent.kind === 'too-many') throw reader.tooManyRows();
      if (sent.kind !== 'read') {
        // The generation was sealed or its table was deleted. The metadata log says which.
        await catalog.catchUp();
        return { kind: 'outdated' };
      }
      for (const [at, rows] of sent.rows.entries()) await remoteRows.add(missing[at]!, rows);
    }
    // Nothing has been awaited since the last check, so the snapshot has all rows that it found.
    const { tiles } = catalog.state;
    if (reads.some((read) => remoteRows.hasOutdatedGroups(read, tiles))) {
      return { kind: 'needs-rows' };
    }
    const point = earlierPoint(deps, reads);
    if (point === undefined) return { kind: 'outdated' };
    result = TableSnapshot.take(deps, (own) => reader.open(own), { ...point, remoteRows });
    return result === undefined ? { kind: 'needs-rows' } : { kind: 'opened', result };
  } finally {
    if (result === undefined) remoteRows.drop();
  }
}
