/**
 * Does all the waiting that must precede a table snapshot (table-snapshot.ts), and then opens the
 * snapshot synchronously. Queries and the Iceberg API call it. It starts again if the table changes
 * in a way that invalidates what it has prepared:
 *
 *   read barrier ─► plan ─► manifests ─► series indexes ─► remote hot rows ─► open
 *        ▲                                                                     │
 *        └────────────── a generation is gone, or a table has changed ─────────┘
 *
 *     read barrier      finds the WAL position of each shard that includes all acknowledged writes;
 *                       the rows up to there are *due*, that is, the snapshot must have them
 *     plan              the caller says which tables, rows and columns it will read
 *     manifests         loads the parts of the tile index that are stored in objects
 *     series indexes    reads the rows of selective scans in advance (lookup/)
 *     remote hot rows   fetches the generations (unsealed rows) that only other members hold
 *
 * A single server has no barrier and no remote rows. Most of its statements need nothing else
 * either, and their snapshot is taken at once.
 */
import type { LogIndex, ShardId } from '../../base/brand.ts';
import { type Waits, waitFor } from '../../base/concurrency/waits.ts';
import { ServiceError } from '../../base/errors.ts';
import { SNAPSHOT_TRIES_MAX } from '../../base/limits/cluster.ts';
import { type Catalog, mayHaveSealed, type OpenInsert } from '../../catalog/api.ts';
import type { ManifestHold } from '../../magnetic/api.ts';
import type { MemoryStore } from '../../memory/api.ts';
import type { Manifest, TileIndex } from '../../tiles/api.ts';
import { generationsOf, shardOf } from '../../tiles/api.ts';
import { RemoteRows, type RequestedRows } from '../remote/remote-rows.ts';
import type { PassedBarrier } from '../remote/send-fragments.ts';
import { type SendingOptions, sendFragments } from '../remote/send-fragments.ts';
import { prunedEntries } from '../select/tile-sources.ts';
import {
  type EarlierPoint,
  type ScanOfTable,
  type SnapshotDeps,
  TableSnapshot,
} from './table-snapshot.ts';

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
  readonly isValidIn?: ((state: SnapshotDeps['catalog']['state']) => boolean) | undefined;
  /** Whether a cache replaces all objects of the scan, which then needs no manifests. */
  readonly isCachedIn?: ((tiles: TileIndex) => boolean) | undefined;
}

/** One attempt to read from a snapshot. */
export interface SnapshotReader<T> {
  readonly reads: readonly TableRead[];
  /** Reads series indexes, if that helps. It is called when the manifests are loaded. */
  lookUp?(): Promise<void> | undefined;
  /**
   * Takes all sources without awaiting. The result is responsible for releasing the snapshot.
   * Returns undefined if it needs rows for which only aggregated groups were fetched.
   */
  open(snapshot: TableSnapshot): T | undefined;
  /** Returns the error for remote rows that exceed REMOTE_ROWS_BYTES_MAX. */
  tooManyRows(): ServiceError;
}

/**
 * The point from which a member of a cluster reads: a position in the metadata log, and WAL
 * positions that include every row committed before it.
 */
export interface ReadPoint extends PassedBarrier {
  readonly position: LogIndex;
}

/**
 * `outdated` restarts from the read barrier. `needs-rows` means that other members have sent
 * aggregated groups which cannot be used, so that their raw rows have to be fetched.
 */
type Attempt<T> =
  { readonly kind: 'opened'; readonly result: T } | { readonly kind: 'outdated' | 'needs-rows' };

const OUTDATED = { kind: 'outdated' } as const;
const NEEDS_ROWS = { kind: 'needs-rows' } as const;

/**
 * The snapshot has every write that was acknowledged before the call. `plan` is called for each
 * attempt, and `cluster` is undefined on a single server. This is a generator so that it finishes
 * synchronously if nothing has to be awaited (base/concurrency/waits.ts).
 *
 * Throws ServiceError if some rows are unavailable, and RunFailure if it is cancelled.
 */
export function* takeSnapshot<T>(
  deps: SnapshotDeps,
  cluster: ClusterSnapshotDeps | undefined,
  plan: () => Waits<SnapshotReader<T>>,
): Waits<T> {
  const { catalog, magnetic } = deps;
  let hold: ManifestHold | undefined;
  try {
    for (let tries = 0; tries < SNAPSHOT_TRIES_MAX; tries++) {
      const fetching = cluster && { ...cluster, ...(yield* waitFor(passReadBarrier(cluster))) };
      const reader = yield* plan();
      const { reads } = reader;
      if (fetching?.complete) yield* waitFor(fetching.complete(() => hotShards(reads, fetching)));
      for (;;) {
        // The tile index can change while manifests are loading, so the check is repeated.
        const { tiles, inserts } = catalog.state;
        const needed = neededManifests(reads, magnetic.manifests.view(tiles), inserts.open);
        if (needed.length === 0) break;
        hold ??= magnetic.manifests.newHold();
        yield* waitFor(hold.load(needed));
      }
      const lookingUp = reader.lookUp?.();
      if (lookingUp !== undefined) yield* waitFor(lookingUp);
      let attempt = fetching ? yield* fetchAndOpen(fetching, reader, reads) : open(deps, reader);
      if (fetching && attempt.kind === 'needs-rows') {
        const asRows = reads.map((read) => ({ ...read, kernel: undefined }));
        attempt = yield* fetchAndOpen(fetching, reader, asRows);
      }
      if (attempt.kind === 'opened') return attempt.result;
    }
  } finally {
    hold?.release();
  }
  const text = 'The table kept changing while its recent rows were fetched. Retry the request.';
  throw new ServiceError('ServiceUnavailableException', text);
}

/** Returns the shards that have hot rows in the tiles of these scans. */
function hotShards(
  reads: readonly TableRead[],
  { catalog: { state } }: ClusterSnapshotDeps,
): readonly ShardId[] {
  const tiles = reads.flatMap(
    ({ table, request }) => prunedEntries(state.tiles, table, request).tiles,
  );
  return [
    ...new Set(
      tiles.filter((tile) => generationsOf(tile).length > 0).map(({ id }) => shardOf(id, state)),
    ),
  ];
}

/** Returns all manifests that the scans need, or none if all of those are loaded. */
export function neededManifests(
  reads: readonly Pick<TableRead, 'table' | 'request' | 'isCachedIn'>[],
  tiles: TileIndex,
  uncommitted: readonly OpenInsert[],
): readonly Manifest[] {
  if (tiles.manifests.size === 0) return [];
  const all = reads.flatMap(({ table, request, isCachedIn }) => {
    const hidesRows = uncommitted.some((each) => each.table === table.id && mayHaveSealed(each));
    return !hidesRows && isCachedIn?.(tiles) ? [] : prunedEntries(tiles, table, request).manifests;
  });
  return all.every((manifest) => tiles.hasLoaded(manifest)) ? [] : all;
}

function open<T>(deps: SnapshotDeps, reader: SnapshotReader<T>, point?: EarlierPoint): Attempt<T> {
  const { reads } = reader;
  if (reads.some((read) => isOutdated(read, deps.catalog.state))) return OUTDATED;
  let failure: Attempt<T> = OUTDATED;
  const opening = (snapshot: TableSnapshot) => {
    if (neededManifests(reads, snapshot.tiles, snapshot.uncommitted).length > 0) return undefined;
    failure = NEEDS_ROWS;
    return reader.open(snapshot);
  };
  const result = TableSnapshot.take(deps, opening, point);
  return result === undefined ? failure : { kind: 'opened', result };
}

/** Fetches the hot rows that this member lacks, and then opens the snapshot. */
function* fetchAndOpen<T>(
  deps: ClusterSnapshotDeps & ReadPoint,
  reader: SnapshotReader<T>,
  reads: readonly TableRead[],
): Waits<Attempt<T>> {
  const { catalog, memory, signal = new AbortController().signal } = deps;
  const remoteRows = new RemoteRows(memory);
  let attempt: Attempt<T> = OUTDATED;
  try {
    // Generations can start and shards can move during a fetch, so it repeats until none is
    // missing.
    for (;;) {
      if (reads.some((read) => isOutdated(read, catalog.state))) return OUTDATED;
      const missing = reads.flatMap((read) => remoteRows.missing(read, placementOf(deps)));
      if (missing.length === 0) break;
      const sent = yield* waitFor(sendFragments(missing, deps, signal));
      if (sent.kind === 'too-many') throw reader.tooManyRows();
      if (sent.kind !== 'read') {
        // The generation was sealed or its table was deleted. The metadata log says which.
        yield* waitFor(catalog.catchUp());
        return OUTDATED;
      }
      for (const [at, rows] of sent.rows.entries())
        yield* waitFor(remoteRows.add(missing[at]!, rows));
    }
    // Nothing has been awaited since the last check, so the snapshot has all rows that it found.
    const { tiles } = catalog.state;
    if (reads.some((read) => remoteRows.hasOutdatedGroups(read, tiles))) return NEEDS_ROWS;
    const point = earlierPoint(deps, reads);
    if (point !== undefined) attempt = open(deps, reader, { ...point, remoteRows });
    return attempt;
  } finally {
    if (attempt.kind !== 'opened') remoteRows.drop();
  }
}

/**
 * Determines the point from which a query in a cluster reads.
 *
 * A writing statement waits at the catalog barrier, for the members to learn of its change, after
 * it is opened and after it is committed. A member that is current with the metadata log therefore
 * knows every statement that has rows, and every acknowledged commit. The position in that log is
 * taken before the WAL positions, so that those include the rows of all commits up to it.
 */
export async function passReadBarrier({
  catalog,
  others,
}: Pick<ClusterSnapshotDeps, 'catalog' | 'others'>): Promise<ReadPoint> {
  const catchingUp = others.untilCurrent?.();
  if (catchingUp !== undefined) await catchingUp;
  const { position } = catalog;
  return { position, ...(await others.pass()) };
}

/**
 * The catalog may have advanced since the read barrier. This collects the statements that have
 * ended meanwhile, whose rows the snapshot must still hide. Returns undefined if the tables can no
 * longer be shown as they were at the barrier's position.
 */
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

/** A shard counts as local if this member holds it, and has applied its WAL up to the barrier. */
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
