/** Metrics of the data directory's disk, the backup, tables, the memory budget and the cluster. */
import { Counter, Gauge } from 'prom-client';
import type { BackupMetrics, BackupStatus } from '../backup/api.ts';
import type { Catalog } from '../catalog/api.ts';
import type { CellDirectory } from '../cells/api.ts';
import type { DiskMetrics } from '../host/files/disk-space.ts';
import type { MemoryBudget } from '../host/memory/memory-budget.ts';
import { CACHES, CacheCounts, type CacheEvent } from '../host/metrics/cache-counts.ts';
import type { Registry } from '../host/metrics/metrics.ts';
import type { ServerState, ServersState } from '../substrate/nats/api.ts';

export interface StorageMetrics extends DiskMetrics {
  readonly backup: BackupMetrics;
  readonly withoutBackup: { set(is: 0 | 1): void };
}

export function diskMetrics(
  registry: Registry,
  backupStatus = (): BackupStatus => ({ lagMs: 0 }),
): StorageMetrics {
  const registers = [registry];
  backupGauges(registry, backupStatus);
  return {
    withoutBackup: new Gauge({
      name: 'tessera_backup_missing',
      help: '1 if a single, durable server has no continuous backup configured.',
      registers,
    }),
    backup: {
      bytes: copiedBytes(registry),
      failures: new Counter({
        name: 'tessera_backup_failures_total',
        help: 'Attempts to copy new data to the backup that have failed.',
        registers,
      }),
    },
    size: new Gauge({
      name: 'tessera_disk_size_bytes',
      help: 'Size of the disk that holds the data directory.',
      registers,
    }),
    free: new Gauge({
      name: 'tessera_disk_free_bytes',
      help: 'Free space of the disk that holds the data directory.',
      registers,
    }),
    spilled: new Gauge({
      name: 'tessera_disk_spilled_bytes',
      help: 'Disk space used by the spill files of running queries.',
      registers,
    }),
    full: new Gauge({
      name: 'tessera_disk_full',
      help: 'Whether writes are being rejected because the disk is almost full.',
      registers,
    }),
    short: new Counter({
      name: 'tessera_disk_low_space_total',
      help: 'How often the disk was almost full, so that writes were throttled.',
      registers,
    }),
  };
}

function backupGauges(registry: Registry, status: () => BackupStatus): void {
  new Gauge({
    name: 'tessera_backup_lag_seconds',
    help: 'For how long an acknowledged write has not been restorable from the backup; 0 if all are.',
    registers: [registry],
    collect() {
      this.set(status().lagMs / 1000);
    },
  });
  new Gauge({
    name: 'tessera_backup_failing',
    help: 'Whether the last attempt to back up has failed, or the backup lacks an object.',
    registers: [registry],
    collect() {
      this.set(status().error === undefined ? 0 : 1);
    },
  });
}

function copiedBytes(registry: Registry): BackupMetrics['bytes'] {
  const counter = new Counter({
    name: 'tessera_backup_copied_bytes_total',
    help: 'Bytes that were copied to the backup.',
    registers: [registry],
  });
  let total = 0;
  return {
    inc(bytes) {
      counter.inc(bytes);
      total += bytes;
    },
    total: () => total,
  };
}

const NAMED_TABLES_MAX = 20;

export function tableMetrics(registry: Registry, catalog: Catalog): void {
  new Gauge({
    name: 'tessera_table_key_measure_names',
    help: `Measure names of a table that has several despite a primary key; for at most ${NAMED_TABLES_MAX} tables.`,
    labelNames: ['table'],
    registers: [registry],
    collect() {
      this.reset();
      const tables = [...catalog.state.tables.values()].filter(
        ({ schema, droppedMs }) =>
          schema.kind.hasPrimaryKey && schema.measures.size > 1 && !droppedMs,
      );
      for (const { database, name, schema } of tables.slice(0, NAMED_TABLES_MAX))
        this.set({ table: `${database}.${name}` }, schema.measures.size);
    },
  });
}

const PRESSURE_LEVELS = { normal: 0, high: 1, critical: 2, sustained: 3 } as const;

export function memoryBudgetMetrics(
  registry: Registry,
  budget: Pick<MemoryBudget, 'limitBytes' | 'pressure' | 'usage'>,
): void {
  const registers = [registry];
  new Gauge({
    name: 'tessera_memory_budget_bytes',
    help: 'The memory limit of the whole process.',
    registers,
  }).set(budget.limitBytes);
  new Gauge({
    name: 'tessera_memory_consumer_bytes',
    help: 'Memory of each consumer of the budget. The sum is close to the resident size.',
    labelNames: ['consumer'],
    registers,
    collect() {
      for (const [consumer, bytes] of Object.entries(budget.usage())) this.set({ consumer }, bytes);
    },
  });
  new Gauge({
    name: 'tessera_memory_pressure',
    help: 'Memory pressure of the process: 0 normal, 1 high, 2 critical, 3 sustained.',
    registers,
    collect() {
      this.set(PRESSURE_LEVELS[budget.pressure]);
    },
  });
  cacheCounter(registry, 'hits', 'Lookups that each cache has answered, in all threads.');
  cacheCounter(registry, 'misses', 'Lookups that each cache could not answer.');
  cacheCounter(
    registry,
    'evictions',
    'Entries that each cache has dropped to stay within its limit.',
  );
}

function cacheCounter(registry: Registry, event: CacheEvent, help: string): void {
  new Counter({
    name: `tessera_memory_cache_${event}_total`,
    help,
    labelNames: ['cache'],
    registers: [registry],
    collect() {
      this.reset();
      for (const cache of CACHES) this.inc({ cache }, new CacheCounts(cache).total(event));
    },
  });
}

export function cellMetrics(registry: Registry, cells: CellDirectory): void {
  new Gauge({
    name: 'tessera_cell_account_disputed',
    help: '1 for each account that this cell answers with a 503, because another cell contradicts it.',
    labelNames: ['account'],
    registers: [registry],
    collect() {
      this.reset();
      for (const [account] of cells.objections) this.set({ account }, 1);
    },
  });
  new Gauge({
    name: 'tessera_cell_secret_refused',
    help: '1 for each other cell that accepts none of the secrets of this one.',
    labelNames: ['cell'],
    registers: [registry],
    collect() {
      this.reset();
      for (const cell of cells.others.refusing) this.set({ cell }, 1);
    },
  });
}

/** What a member knows of its cluster, read when metrics are requested. */
export interface ClusterUsage {
  readonly clockAheadMs: number;
  /** Live members by zone; 0 for a zone whose members have stopped sending heartbeats. */
  readonly members: ReadonlyMap<string, number>;
  /** The live members that cannot reach this one. */
  readonly missedBy: readonly string[];
  /** Live members that are meant for ingestion and for queries. */
  readonly membersByRole: ReadonlyMap<string, number>;
  readonly isRoleSuspended: boolean;
  /** Whether each NATS server has all metadata. */
  readonly natsServers: ReadonlyMap<string, boolean>;
  /** The status that the NATS servers report. */
  readonly natsState: ServersState;
  readonly shardsOwned: number;
  readonly shardsWithoutOwner: number;
  readonly copiesMissing: number;
  readonly copiesBehind: number;
}

export function clusterMetrics(registry: Registry, usage: () => ClusterUsage): void {
  const registers = [registry];
  const numbers: readonly (readonly [name: string, help: string, value: () => number])[] = [
    [
      'clock_ahead_seconds',
      "How far this machine's clock is ahead of most members; negative if behind.",
      () => usage().clockAheadMs / 1000,
    ],
    [
      'role_suspended',
      '1 while this member ignores its role, because a member of a release without roles is live.',
      () => Number(usage().isRoleSuspended),
    ],
    ['shards_owned', 'Shards that this member owns.', () => usage().shardsOwned],
    [
      'shards_without_owner',
      'Shards without an owner, as seen by this member.',
      () => usage().shardsWithoutOwner,
    ],
    [
      'replicas_missing',
      'Shards that this member should replicate for its zone, but has not loaded yet.',
      () => usage().copiesMissing,
    ],
    [
      'replication_lag_entries',
      'Largest replication lag among the replicas on this member, in WAL entries.',
      () => usage().copiesBehind,
    ],
  ];
  for (const [name, help, value] of numbers) {
    new Gauge({
      name: `tessera_cluster_${name}`,
      help,
      registers,
      collect() {
        this.set(value());
      },
    });
  }
  labelledMetrics(registry, usage);
}

function labelledMetrics(registry: Registry, usage: () => ClusterUsage): void {
  const ofServers = (value: (server: ServerState) => number | undefined) => {
    const values = new Map<string, number>();
    for (const [name, server] of usage().natsState.servers) {
      const its = value(server);
      if (its !== undefined) values.set(name, its);
    }
    return values;
  };
  const tables: readonly (readonly [string, string, string, () => ReadonlyMap<string, number>])[] =
    [
      [
        'members',
        'zone',
        'Live members by zone, as seen by this member and including it.',
        () => usage().members,
      ],
      [
        'link_broken',
        'member',
        '1 for each live member that cannot reach this one, through NATS or at its port.',
        () => new Map(usage().missedBy.map((member) => [member, 1])),
      ],
      [
        'role_members',
        'role',
        'Live members for ingest and for query, as seen by this member. The role all counts for both.',
        () => usage().membersByRole,
      ],
      [
        'nats_server_ready',
        'server',
        '1 for a NATS server that has all metadata; 0 if it is down, lagging, or has no quorum.',
        () =>
          new Map([...usage().natsServers].map(([server, isReady]) => [server, isReady ? 1 : 0])),
      ],
      [
        'nats_store_used_ratio',
        'server',
        'Fraction of its storage limit (max_file) that a NATS server uses; absent if unknown.',
        () => ofServers(({ used }) => used),
      ],
      [
        'nats_server_outdated',
        'server',
        '1 for a NATS server whose version can lose rows or hang when its disk is full; else 0.',
        () => ofServers(({ isOld }) => (isOld ? 1 : 0)),
      ],
      [
        'nats_stream_used_ratio',
        'stream',
        'Fraction of its limit (max_bytes) that a NATS stream uses; absent if it has no limit.',
        () => usage().natsState.streams,
      ],
    ];
  for (const [name, label, help, values] of tables) {
    new Gauge({
      name: `tessera_cluster_${name}`,
      help,
      labelNames: [label],
      registers: [registry],
      collect() {
        this.reset();
        for (const [text, value] of values()) this.set({ [label]: text }, value);
      },
    });
  }
}

export function compatibilityGauge(registry: Registry): Gauge<'release'> {
  return new Gauge({
    name: 'tessera_compatible_with',
    help: '1 for the release to which `--compatible-with` keeps a rollback possible, and 0 if the data was already marked for a later one.',
    labelNames: ['release'],
    registers: [registry],
  });
}

export function acceptsLossGauge(registry: Registry): Gauge {
  return new Gauge({
    name: 'tessera_accepts_loss',
    help: '1 if the server runs with `--accept-loss`, which is meant for a single start.',
    registers: [registry],
  });
}
