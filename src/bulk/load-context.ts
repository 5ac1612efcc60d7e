/** What the parts of the bulk writer need of their process, and know about their load. */
import type { TileId } from '../base/brand.ts';
import type { Catalog, TableEntry } from '../catalog/api.ts';
import type { Clock } from '../host/clock.ts';
import type { Disk } from '../host/files/disk.ts';
import type { Logger } from '../host/logger.ts';
import type { Timers } from '../host/timers.ts';
import type { Ingest, WriteSettings } from '../ingest/api.ts';
import type { MagneticStore } from '../magnetic/api.ts';
import type {
  ReachCrashPoint,
  RemoteCompaction,
  Sealer,
  ThreadSealer,
  TileScheduler,
} from '../maintenance/api.ts';
import type { MemoryStore } from '../memory/api.ts';

export type LoadSealer = Sealer & Pick<ThreadSealer, 'spill'>;

export interface BulkDeps {
  readonly catalog: Catalog;
  readonly magnetic: MagneticStore;
  readonly memory: Pick<MemoryStore, 'extentOf'>;
  readonly ingest: Pick<Ingest, 'lockedLoads' | 'numberRows' | 'countLoaded'>;
  readonly scheduler: Pick<TileScheduler, 'between'>;
  /** Present in a cluster, whose idle workers write objects in place of this process. */
  readonly remote?: Pick<RemoteCompaction, 'runLoad'> | undefined;
  /** Whether this process seals the hot rows of the tile. */
  readonly isOwned: (tile: TileId) => boolean;
  /** Resolves when all members know what this one has committed. */
  readonly catalogBarrier: () => Promise<void>;
  readonly disk: { readonly isShort: boolean; readonly isLow: boolean };
  readonly files: Disk;
  readonly objectRowsMax: number;
  readonly clock: Clock;
  readonly timers: Pick<Timers, 'sleep' | 'after'>;
  readonly logger: Pick<Logger, 'warn'>;
  readonly reached: ReachCrashPoint;
}

export type LoadSettings = Pick<
  WriteSettings,
  'load' | 'isInsert' | 'isLoad' | 'rules' | 'onConflict'
>;

export interface LoadContext extends BulkDeps {
  readonly sealer: LoadSealer;
  readonly settings: LoadSettings;
  readonly version: bigint;
  readonly signal: AbortSignal;
  /** Returns the table that has the name of the load's target, if records can be written to it. */
  readonly tableNow: () => TableEntry | undefined;
  /** Resolves when the load may store further rows. */
  readonly untilWanted: () => Promise<void>;
}
