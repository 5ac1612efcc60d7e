/**
 * Writes rows as new objects. A seal or a compaction commits them in place of their sources. A
 * mutation gets them uncommitted, because its transaction commits the whole statement at once.
 */

import { assertDefined } from '../../base/assert.ts';
import type { Nanos } from '../../base/brand.ts';
import { ServiceError } from '../../base/errors.ts';
import { REPLACING_LOADS_MAX } from '../../base/limits/write.ts';
import type { MsRange } from '../../base/time/ms-ranges.ts';
import type { Catalog, TableEntry } from '../../catalog/api.ts';
import type { Clock } from '../../host/clock.ts';
import {
  type RejectedReports,
  type RowSelector,
  rejectedOf,
  rejectedRecords,
} from '../../magnetic/api.ts';
import type { MemoryStore, TileSnapshot } from '../../memory/api.ts';
import { type Rectangle, type Slot, type TileObject, tileObjectToJson } from '../../tiles/api.ts';
import type { CrashPoint } from '../crash-points.ts';
import type { TileTaskMetrics } from '../metrics.ts';
import type { TileSettings } from '../policy/tile-settings.ts';
import type { HeldTile, SealRecord, TileCommits } from '../scheduler/tile-commits.ts';
import type { SealJob, SealResult } from '../seal/seal-protocol.ts';
import { changedTimes } from './changed-times.ts';
import { planSeal, type SealPlan, targetTile } from './plan-seal.ts';
import type { RemoteCompaction } from './remote-compaction.ts';
import { type PutObjects, retireObjects, type WritingDeps, writeObjects } from './write-objects.ts';

export interface ObjectReplacerOptions extends WritingDeps {
  readonly catalog: Catalog;
  readonly memory: MemoryStore;
  readonly reports: RejectedReports;
  readonly settings: TileSettings;
  readonly clock: Pick<Clock, 'nowMs'>;
  readonly metrics: TileTaskMetrics | undefined;
  /** Present in a cluster. */
  readonly remote?: RemoteCompaction | undefined;
}

export type SealSources = HeldTile & {
  readonly snapshots: readonly TileSnapshot[];
  /** Rows before `keptFrom` have expired, and are left out. They have these times. */
  readonly expiry?: { readonly keptFrom: Nanos; readonly times: readonly MsRange[] };
  readonly slots?: readonly Slot[];
  readonly boundary?: Nanos | undefined;
};

export class ObjectReplacer {
  readonly #options: ObjectReplacerOptions;
  readonly #commits: TileCommits;

  constructor(options: ObjectReplacerOptions, commits: TileCommits) {
    this.#options = options;
    this.#commits = commits;
  }

  /**
   * Writes new objects for the tile's frozen generations, or for its objects when there are no
   * snapshots. Resolves with false after a conflict.
   */
  async replace(
    sources: SealSources,
    points: readonly [written: CrashPoint, put: CrashPoint],
  ): Promise<boolean> {
    const { magnetic, memory, settings, metrics, remote } = this.#options;
    const { table, held, snapshots } = sources;
    const plan = planSeal({
      ...sources,
      slabs: memory.slabs,
      keepsReplaced: settings.keepDeletedMs > 0,
    });
    const planned = plan.job(magnetic, settings.objectRowsMax, settings.objectBytesMax);
    const isDeferrable = snapshots.length === 0;
    const job = planned && { ...planned, keptFrom: sources.expiry?.keptFrom, isDeferrable };
    const hotRows = snapshots.reduce((sum, { statistics }) => sum + statistics.rows, 0);
    const { objects } = plan;
    const commit = async (put: PutObjects, result: Partial<SealResult> = {}): Promise<boolean> => {
      const replaced = objects.filter(({ key }) => result.replaced?.includes(key));
      if (!(await this.#commitObjects(sources, replaced, put, result.replacingLoads))) return false;
      metrics?.sealed({ hotRows, replaced, added: put.added });
      return true;
    };
    const written = job && isDeferrable && (await remote?.run({ table: table.id, objects, job }));
    if (written) {
      this.#options.reached(points[1]);
      return await commit({ added: written.added, displaced: [] }, { replaced: written.replaced });
    }
    let isCommitted = false;
    await writeObjects(
      this.#options,
      { table, objects, held, job },
      points,
      async (put, result) => {
        isCommitted = await commit(put, result);
        if (isCommitted && job && result) await this.#report(table, job, result);
      },
    );
    return isCommitted;
  }

  /**
   * Writes the selected rows of an object as new objects. No tile references them yet: the caller
   * must commit or retire them. `table` must not be older than the object. With `within`, only the
   * rows are written whose series and times then lie in that rectangle.
   */
  async rewrite(
    { table, held }: Pick<HeldTile, 'table' | 'held'>,
    object: TileObject,
    { named, within }: { readonly named: RowSelector; readonly within?: Rectangle | undefined },
  ): Promise<readonly TileObject[]> {
    const columns = [...object.columns, ...(named.changed ?? [])];
    const source = { objects: [{ ...object, columns }], frozen: [] };
    const plan = planSeal({ table, tile: source, snapshots: [] });
    const selection = { named, target: within && targetTile(table, within) };
    return await this.#writeUnreferenced({ table, objects: [object], held, plan }, selection);
  }

  /** Like rewrite(), but for rows that are in no generation. */
  writeRows(table: TableEntry, rows: TileSnapshot): Promise<readonly TileObject[]> {
    const plan = planSeal({ table, tile: { objects: [], frozen: [] }, snapshots: [rows] });
    const { magnetic, catalog } = this.#options;
    return magnetic.reading(catalog, (held) =>
      this.#writeUnreferenced({ table, objects: [], held, plan }, {}),
    );
  }

  async #writeUnreferenced(
    {
      table,
      objects,
      held,
      plan,
    }: Pick<HeldTile, 'table' | 'held'> & { objects: readonly TileObject[]; plan: SealPlan },
    selection: Pick<SealJob, 'named' | 'target'>,
  ): Promise<readonly TileObject[]> {
    const { magnetic, settings, metrics, objectCache } = this.#options;
    const job = assertDefined(
      plan.job(magnetic, settings.objectRowsMax, settings.objectBytesMax),
      'a seal job for the rows',
    );
    const points = ['change: written', 'change: put'] as const;
    let added: readonly TileObject[] = [];
    // A change of old history would otherwise push the objects that queries use out of the cache.
    const isCached = ({ key }: TileObject) => objectCache?.has(magnetic.path(key));
    await writeObjects(
      { ...this.#options, objectCache: objects.every(isCached) ? objectCache : undefined },
      { table, objects, held, job: { ...job, ...selection } },
      points,
      (put) => {
        added = put.added;
        metrics?.sealed({ hotRows: 0, replaced: objects, added });
      },
    );
    return added;
  }

  /** Retires objects that no tile references. */
  retire(objects: readonly TileObject[]): void {
    retireObjects(this.#options, objects);
  }

  /**
   * Commits the new objects to the tile. After a conflict, retires them and resolves with false.
   */
  async #commitObjects(
    { tile, read, snapshots, expiry, owned = tile.id }: SealSources,
    replaced: readonly TileObject[],
    { added, displaced }: PutObjects,
    loads: readonly string[] = [],
  ): Promise<boolean> {
    const atMs = this.#options.clock.nowMs();
    const deleted = displaced.map((object) => [atMs, tileObjectToJson(object)] as const);
    const record: SealRecord = {
      kind: 'tile-sealed',
      read,
      tile: tile.id,
      generations: tile.frozen,
      removed: replaced.map(({ key }) => key),
      added: added.map(tileObjectToJson),
      ...(deleted.length > 0 && { deleted }),
      ...(loads.length > 0 && { replacing: { loads: loads.slice(-REPLACING_LOADS_MAX), atMs } }),
      ...(snapshots.length > 0 && { changed: changedTimes(this.#options, read.table, snapshots) }),
    };
    const isCommitted = await this.#commits
      .commit(owned, (state) =>
        expiry === undefined ? record : this.#commits.asExpiry(state, record, expiry.times),
      )
      .catch((error: unknown) => {
        // The catalog has refused the record. After any other error it may be in the log, and the
        // next start finds out whether the objects are orphans.
        if (error instanceof ServiceError) this.retire([...added, ...displaced]);
        throw error;
      });
    if (!isCommitted) this.retire([...added, ...displaced]);
    return isCommitted;
  }

  async #report(table: TableEntry, { layout }: SealJob, { rejected }: SealResult): Promise<void> {
    if (rejected.length === 0) return;
    const records = rejectedRecords({ schema: table.schema, layout, rows: rejected });
    await this.#options.reports.write(rejectedOf(table, records));
  }
}
