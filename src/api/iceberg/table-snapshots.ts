/**
 * Caches the snapshots, and their files, of the tables that engines have requested:
 *
 *     request ─► is the latest fresh enough, with no mutation or new definition since? ─► reuse it
 *                                   └ no ───► build one; concurrent requests share it
 *     after SNAPSHOT_TTL_MS ─► released, with the files that no other snapshot uses
 *
 * Snapshots are built only on demand, and do not survive a restart.
 */
import { assertDefined } from '../../base/assert.ts';
import type { TableId } from '../../base/brand.ts';
import { ServiceError } from '../../base/errors.ts';
import {
  SNAPSHOT_CHECK_MS,
  SNAPSHOT_DATED_BACK_MS,
  SNAPSHOT_PERIODS_MAX,
  SNAPSHOT_TTL_MS,
  SNAPSHOT_WAIT_MS_MAX,
} from '../../base/limits/requests.ts';
import { identityOf, sourceIdOf, type TableEntry } from '../../catalog/api.ts';
import type { Clock } from '../../host/clock.ts';
import { type Timers, within } from '../../host/timers.ts';
import { fieldsOf, type IcebergSchema, nextSchema } from './iceberg-schema.ts';
import { type Manifest, manifestFile, manifestList, type StoredManifest } from './manifests.ts';
import { type Period, WHOLE_TABLE } from './period.ts';
import {
  locationOf,
  type TableFile,
  TableFiles,
  type TableFilesDeps,
  type TakenFiles,
} from './table-files.ts';
import type { IcebergSnapshot } from './table-metadata.ts';

interface Kept {
  readonly table: TableId;
  readonly period: Period;
  readonly files: TableFiles;
  /** The snapshots that can be read, the newest last. */
  readonly snapshots: Map<IcebergSnapshot, readonly TableFile[]>;
  /** The same, preceded by the released snapshots that their metadata still lists. */
  history: readonly IcebergSnapshot[];
  /** Ends each snapshot's lease. Erasures on the table wait for these leases. */
  readonly leases: Map<IcebergSnapshot, () => void>;
  making: Promise<void> | undefined;
  /** Counts the mutations of the table, and of a view's sources. */
  mutations: number;
  /** The latest snapshot is reused until this time, while the table has this version. */
  reuse: { readonly untilMs: number; readonly version: string } | undefined;
}

export interface TableSnapshotsOptions extends TableFilesDeps {
  readonly timers: Timers;
  /** Maximum age at which a snapshot is reused. */
  readonly ageMsMax: number;
  /** The clock by which snapshots age. The data clock may be a manual one. */
  readonly machineClock: Pick<Clock, 'nowMs'>;
}

export class TableSnapshots {
  readonly #options: TableSnapshotsOptions;
  /** By the location of a table, or of one of its periods. */
  readonly #tables = new Map<string, Kept>();
  readonly #unsubscribe: () => void;
  #endChecks: (() => void) | undefined;

  constructor(options: TableSnapshotsOptions) {
    this.#options = options;
    this.#unsubscribe = options.catalog.onChange((change) => {
      if (change.kind !== 'tiles-changed' || change.mutated === undefined) return;
      for (const kept of this.#tables.values())
        if (this.#reads(kept.table, change.mutated)) kept.mutations++;
    });
  }

  /** Whether the table is the other one, or a materialized view that reads it, directly or not. */
  #reads(table: TableId, other: TableId): boolean {
    const source = sourceIdOf(this.#options.catalog.tableById(table));
    return table === other || (source !== undefined && this.#reads(source, other));
  }

  /** Returns the snapshots of the table's current metadata, the newest last. */
  async of(table: TableEntry, period = WHOLE_TABLE): Promise<readonly IcebergSnapshot[]> {
    const kept = this.#tables.get(locationOf(table.id, period)) ?? this.#begin(table.id, period);
    const { machineClock, timers } = this.#options;
    const isFresh = machineClock.nowMs() < (kept.reuse?.untilMs ?? 0);
    if (kept.making !== undefined || !isFresh || !this.#isCurrent(kept)) {
      const late = () => {
        const text = 'The files of this table are being made, which takes a while. Ask again.';
        throw new ServiceError('ServiceUnavailableException', text);
      };
      await within(timers, { limitMs: SNAPSHOT_WAIT_MS_MAX, late }, this.#refresh(table, kept));
    }
    return this.#listedWith(kept, assertDefined(kept.history.at(-1), 'a snapshot'));
  }

  /** Returns the file at this location; undefined if it does not exist or has been released. */
  file(location: string): TableFile | undefined {
    return this.#keptAt(location)?.files.find(location);
  }

  /** Returns the snapshots of the metadata at this location, like `file`. */
  listedAt(location: string): readonly IcebergSnapshot[] | undefined {
    const kept = this.#keptAt(location);
    const current = kept?.history.findLast((each) => each.metadataLocation === location);
    return current && kept?.snapshots.has(current) ? this.#listedWith(kept, current) : undefined;
  }

  close(): void {
    this.#unsubscribe();
    this.#endChecks?.();
    for (const kept of this.#tables.values()) {
      kept.snapshots.clear();
      kept.reuse = undefined;
      dropUnused(kept);
    }
  }

  #keptAt(location: string): Kept | undefined {
    return this.#tables.get(location.slice(0, location.lastIndexOf('/')));
  }

  /** Metadata never changes, so it omits the snapshots that would expire while it is reused. */
  #listedWith({ history }: Kept, current: IcebergSnapshot): readonly IcebergSnapshot[] {
    const oldest = current.id + this.#options.ageMsMax - SNAPSHOT_TTL_MS;
    return history.filter(({ id }) => oldest <= id && id <= current.id);
  }

  /** Whether the table has had only writes since the latest snapshot. */
  #isCurrent(kept: Kept): boolean {
    const table = this.#options.catalog.tableById(kept.table);
    return table !== undefined && kept.reuse?.version === versionOf(table, kept.mutations);
  }

  async #refresh(table: TableEntry, kept: Kept): Promise<void> {
    if (kept.making !== undefined) {
      // This build began before the request, so it may have missed a change that the client made.
      await kept.making;
      if (this.#isCurrent(kept)) return;
    }
    kept.making ??= this.#makeLeased(table, kept).finally(() => {
      kept.making = undefined;
    });
    await kept.making;
  }

  #begin(table: TableId, period: Period): Kept {
    if (period !== WHOLE_TABLE && this.#tables.size >= SNAPSHOT_PERIODS_MAX) {
      const text = `Engines are reading ${SNAPSHOT_PERIODS_MAX} tables and periods. Use longer periods.`;
      throw new ServiceError('ServiceQuotaExceededException', text);
    }
    const kept: Kept = {
      table,
      period,
      files: new TableFiles(this.#options, table, period),
      snapshots: new Map(),
      history: [],
      leases: new Map(),
      making: undefined,
      mutations: 0,
      reuse: undefined,
    };
    this.#tables.set(locationOf(table, period), kept);
    this.#endChecks ??= this.#options.timers.every(SNAPSHOT_CHECK_MS, () => this.#check());
    return kept;
  }

  async #makeLeased(table: TableEntry, kept: Kept): Promise<void> {
    const endLease = this.#options.magnetic.lease(table.id);
    try {
      kept.leases.set(await this.#make(table, kept), endLease);
    } catch (error) {
      dropUnused(kept);
      endLease();
      throw error;
    }
  }

  async #make(table: TableEntry, kept: Kept): Promise<IcebergSnapshot> {
    const { machineClock, ageMsMax } = this.#options;
    const { period, mutations } = kept;
    const previous = kept.history.at(-1);
    const id = Math.max(Math.floor(machineClock.nowMs()), (previous?.id ?? 0) + 1);
    const taken = await kept.files.take(table);
    const fieldIds = taken.data.flatMap(({ columns }) => [...columns.keys()]);
    const schema = nextSchema(taken.table, fieldIds, previous?.schema);
    const { list, manifests } = await writeManifests(kept.files, taken, { snapshot: id, schema });
    const { account, createdMs, comment } = taken.table;
    const snapshot: IcebergSnapshot = {
      id,
      datedMs: id - SNAPSHOT_DATED_BACK_MS,
      atMs: taken.atMs,
      table: { id: table.id, account, createdMs, comment, identity: identityOf(taken.table) },
      period,
      schema,
      // The name of the list is random, so other members and later processes never use it.
      metadataLocation: list.location.replace(/avro$/, 'metadata.json'),
      manifestList: list.location,
      summary: summaryOf(taken),
    };
    // Exclude the build time, or a large table's snapshot would be stale on completion.
    const untilMs = machineClock.nowMs() + ageMsMax;
    kept.reuse = { untilMs, version: versionOf(taken.table, mutations) };
    kept.snapshots.set(snapshot, [...taken.data, ...taken.deleted, ...manifests, list]);
    kept.history = [...kept.history, snapshot];
    return snapshot;
  }

  /** Releases expired snapshots, and those of deleted tables. */
  #check(): void {
    const { catalog, machineClock } = this.#options;
    const nowMs = machineClock.nowMs();
    for (const [location, kept] of this.#tables) {
      const table = catalog.tableById(kept.table);
      const isGone = table === undefined || table.droppedMs !== undefined;
      for (const snapshot of kept.snapshots.keys()) {
        if (isGone || nowMs >= snapshot.id + SNAPSHOT_TTL_MS) kept.snapshots.delete(snapshot);
      }
      // A live snapshot is at most one lifetime old, and lists none that is older by another.
      kept.history = isGone
        ? []
        : kept.history.filter(({ id }) => nowMs < id + 2 * SNAPSHOT_TTL_MS);
      if (kept.snapshots.size === 0) kept.reuse = undefined;
      if (kept.making === undefined) dropUnused(kept);
      if (kept.making === undefined && kept.snapshots.size === 0) this.#tables.delete(location);
    }
    if (this.#tables.size > 0) return;
    this.#endChecks?.();
    this.#endChecks = undefined;
  }
}

/** Changes with everything that engines must see at once. New rows and measure names can wait. */
function versionOf(table: TableEntry, mutations: number): string {
  const { database, name, comment, retention } = table;
  const fields = fieldsOf(table, new Set());
  return JSON.stringify([mutations, database, name, comment, retention, fields]);
}

async function writeManifests(
  files: TableFiles,
  taken: TakenFiles,
  about: { readonly snapshot: number; readonly schema: IcebergSchema },
): Promise<{ readonly list: TableFile; readonly manifests: readonly TableFile[] }> {
  const contents: readonly Manifest[] = [
    { content: 'data', files: taken.data },
    { content: 'deletes', files: taken.deleted },
  ];
  const manifests: TableFile[] = [];
  const listed: StoredManifest[] = [];
  for (const manifest of contents.filter((each) => each.files.length > 0)) {
    const file = await files.write(await manifestFile(manifest, about));
    manifests.push(file);
    listed.push({ ...manifest, location: file.location, bytes: file.bytes });
  }
  return { list: await files.write(await manifestList(listed, about.snapshot)), manifests };
}

function dropUnused({ snapshots, files, leases }: Kept): void {
  files.keep(new Set([...snapshots.values()].flat()));
  for (const [snapshot, endLease] of leases) {
    if (snapshots.has(snapshot)) continue;
    leases.delete(snapshot);
    endLease();
  }
}

function summaryOf({ data, deleted }: TakenFiles): IcebergSnapshot['summary'] {
  const sum = (files: readonly TableFile[], key: 'rows' | 'bytes') =>
    `${files.reduce((total, file) => total + file[key], 0)}`;
  return {
    'total-records': sum(data, 'rows'),
    'total-position-deletes': sum(deleted, 'rows'),
    'total-equality-deletes': '0',
    'total-data-files': `${data.length}`,
    'total-delete-files': `${deleted.length}`,
    'total-files-size': sum(data, 'bytes'),
  };
}
