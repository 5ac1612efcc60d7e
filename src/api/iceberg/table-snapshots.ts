/**
 * Caches the snapshots, and their files, of the tables that engines have requested:
 *
 *     request ─► is the latest fresh enough, and no row deleted since? ─► reuse it
 *                                   └ no ───► build one; concurrent requests share it
 *     after SNAPSHOT_TTL_MS ─► released, with the files that no other snapshot uses
 *
 * Snapshots are built only on demand, and do not survive a restart.
 */
import type { TableId } from '../../base/brand.ts';
import { ServiceError } from '../../base/errors.ts';
import {
  SNAPSHOT_CHECK_MS,
  SNAPSHOT_DATED_BACK_MS,
  SNAPSHOT_PERIODS_MAX,
  SNAPSHOT_TTL_MS,
  SNAPSHOT_WAIT_MS_MAX,
} from '../../base/limits/requests.ts';
import type { TableEntry } from '../../catalog/api.ts';
import type { Clock } from '../../host/clock.ts';
import { type Timers, within } from '../../host/timers.ts';
import { icebergSchema } from './iceberg-schema.ts';
import { type Manifest, manifestFile, manifestList, type StoredManifest } from './manifests.ts';
import { type Period, WHOLE_TABLE } from './period.ts';
import {
  locationOf,
  type TableFile,
  TableFiles,
  type TableFilesDeps,
  type TakenFiles,
} from './table-files.ts';

export interface IcebergSnapshot {
  /** The creation time, or slightly later, so that ids increase even across restarts. */
  readonly id: number;
  /** The time reported to engines. Some only see snapshots older than their transaction. */
  readonly datedMs: number;
  /** The snapshot's time by the data clock. */
  readonly atMs: number;
  readonly manifestList: string;
  /** Sizes, by Iceberg's names for them. */
  readonly summary: Readonly<Record<string, string>>;
  /** Ids of the columns that files of the snapshot have. */
  readonly fieldIds: ReadonlySet<number>;
}

interface Kept {
  readonly table: TableId;
  readonly files: TableFiles;
  readonly snapshots: Map<IcebergSnapshot, readonly TableFile[]>;
  /** Ends each snapshot's lease. Erasures on the table wait for these leases. */
  readonly leases: Map<IcebergSnapshot, () => void>;
  making: Promise<void> | undefined;
  /** Until this time, all requests get the latest snapshot. */
  isNewUntilMs: number;
}

export interface TableSnapshotsOptions extends Omit<TableFilesDeps, 'keptObjects'> {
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
  #endChecks: (() => void) | undefined;

  constructor(options: TableSnapshotsOptions) {
    this.#options = options;
  }

  /** Returns the snapshots that can be used, the newest last. */
  async of(table: TableEntry, period = WHOLE_TABLE): Promise<readonly IcebergSnapshot[]> {
    const kept = this.#tables.get(locationOf(table.id, period)) ?? this.#begin(table.id, period);
    const { machineClock, timers } = this.#options;
    const isOld = machineClock.nowMs() >= kept.isNewUntilMs || this.#hasDeletedRows(table.id, kept);
    if (kept.making !== undefined || isOld) {
      kept.making ??= this.#makeLeased(table, kept).finally(() => {
        kept.making = undefined;
      });
      const late = () => {
        const text = 'The files of this table are being made, which takes a while. Ask again.';
        throw new ServiceError('ServiceUnavailableException', text);
      };
      await within(timers, { limitMs: SNAPSHOT_WAIT_MS_MAX, late }, kept.making);
    }
    return [...kept.snapshots.keys()];
  }

  /** Returns the file at this location; undefined if it does not exist or has been released. */
  file(location: string): TableFile | undefined {
    return this.#tables.get(location.slice(0, location.lastIndexOf('/')))?.files.find(location);
  }

  close(): void {
    this.#endChecks?.();
    for (const kept of this.#tables.values()) {
      kept.snapshots.clear();
      dropUnused(kept);
    }
  }

  /** Whether a statement has deleted rows that the newest snapshot may have. */
  #hasDeletedRows(table: TableId, { snapshots }: Kept): boolean {
    const takenMs = [...snapshots.keys()].at(-1)?.atMs ?? Infinity;
    const { tiles, changes } = this.#options.catalog.state;
    // Of rows that were deleted permanently, only the statement is known.
    const isPurged = changes.some(({ purged, atMs }) => purged === table && atMs >= takenMs);
    const isLate = ({ atMs }: { readonly atMs: number }) => atMs >= takenMs;
    return isPurged || tiles.resident(table).some(({ deleted = [] }) => deleted.some(isLate));
  }

  #begin(table: TableId, period: Period): Kept {
    if (period !== WHOLE_TABLE && this.#tables.size >= SNAPSHOT_PERIODS_MAX) {
      const text = `Engines are reading ${SNAPSHOT_PERIODS_MAX} tables and periods. Use longer periods.`;
      throw new ServiceError('ServiceQuotaExceededException', text);
    }
    const keptObjects = () => [...this.#tables.values()].flatMap((kept) => kept.files.objects);
    const files = new TableFiles({ ...this.#options, keptObjects }, table, period);
    const snapshots: Kept['snapshots'] = new Map();
    const kept = { table, files, snapshots, leases: new Map(), making: undefined, isNewUntilMs: 0 };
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
    const last = [...kept.snapshots.keys()].at(-1)?.id ?? 0;
    const id = Math.max(Math.floor(machineClock.nowMs()), last + 1);
    const taken = await kept.files.take(table);
    const own: TableFile[] = [];
    const put = async (bytes: Uint8Array) => {
      const file = await kept.files.write(bytes);
      own.push(file);
      return file;
    };
    const manifests: readonly Manifest[] = [
      { content: 'data', files: taken.data },
      { content: 'deletes', files: taken.deleted },
    ];
    const sizes = sizesOf(taken);
    const about = { snapshot: id, schema: icebergSchema(taken.table, sizes.fieldIds) };
    const listed: StoredManifest[] = [];
    for (const manifest of manifests.filter(({ files }) => files.length > 0)) {
      const { location, bytes } = await put(await manifestFile(manifest, about));
      listed.push({ ...manifest, location, bytes });
    }
    const { location } = await put(await manifestList(listed, id));
    const datedMs = id - SNAPSHOT_DATED_BACK_MS;
    const snapshot = { id, datedMs, atMs: taken.atMs, manifestList: location, ...sizes };
    // Exclude the build time, or a large table's snapshot would be stale on completion.
    kept.isNewUntilMs = machineClock.nowMs() + ageMsMax;
    kept.snapshots.set(snapshot, [...taken.data, ...taken.deleted, ...own]);
    return snapshot;
  }

  /** Releases expired snapshots, and those of deleted tables. */
  #check(): void {
    const { catalog, machineClock } = this.#options;
    for (const [location, kept] of this.#tables) {
      const isGone = catalog.tableById(kept.table) === undefined;
      for (const snapshot of kept.snapshots.keys()) {
        if (!isGone && machineClock.nowMs() < snapshot.id + SNAPSHOT_TTL_MS) continue;
        kept.snapshots.delete(snapshot);
      }
      if (kept.making === undefined) dropUnused(kept);
      if (kept.making === undefined && kept.snapshots.size === 0) this.#tables.delete(location);
    }
    if (this.#tables.size > 0) return;
    this.#endChecks?.();
    this.#endChecks = undefined;
  }
}

function dropUnused({ snapshots, files, leases }: Kept): void {
  files.keep(new Set([...snapshots.values()].flat()));
  for (const [snapshot, endLease] of leases) {
    if (snapshots.has(snapshot)) continue;
    leases.delete(snapshot);
    endLease();
  }
}

function sizesOf({ data, deleted }: TakenFiles): Pick<IcebergSnapshot, 'summary' | 'fieldIds'> {
  const sum = (files: readonly TableFile[], key: 'rows' | 'bytes') =>
    `${files.reduce((total, file) => total + file[key], 0)}`;
  const summary = {
    'total-records': sum(data, 'rows'),
    'total-position-deletes': sum(deleted, 'rows'),
    'total-equality-deletes': '0',
    'total-data-files': `${data.length}`,
    'total-delete-files': `${deleted.length}`,
    'total-files-size': sum(data, 'bytes'),
  };
  return { summary, fieldIds: new Set(data.flatMap(({ columns }) => [...columns.keys()])) };
}
