/**
 * Rules that detect problems from a process's metrics. For each problem, a rule returns one
 * sentence that describes it and one with the remedy.
 */

import { NATS_VERSION_SAFE } from '../../base/limits/substrate.ts';
import { type EarlierRelease, HELD_BACK } from '../../host/config/earlier-releases.ts';
import { memoryLimitFor } from '../../host/config/memory-plan.ts';
import { nodeWarning } from '../../host/process/node-support.ts';
import type { Values } from './metric-values.ts';

interface Rule {
  readonly name: string;
  readonly runbook?: string;
  /** Whether it concerns the whole cluster, so that several processes may report it. */
  readonly isShared?: true;
  find(values: Values): readonly (readonly [text: string, advice: string])[];
}

const NOTHING = [] as const;
/** Utilization of disk or memory above which a finding is reported. */
const FULL_SHARE = 0.9;
const STORE_SHARE = 0.8;
const CLOCK_SECONDS_MAX = 10;
const FSYNC_SECONDS_MAX = 0.05;
/** Minimum number of fsyncs in ten minutes for their mean to be meaningful. */
const FSYNCS_MIN = 100;
/** Memory for the key of a series and enough rows to make sealing it worthwhile. */
const ACTIVE_SERIES_BYTES = 2048;
const EARLY_FLUSHES_MIN = 3;
const FAILURES_MAX = 3;
const TABLES_NAMED_MAX = 5;
const WEEK_SECONDS = 7 * 86_400;
const BACKUP_LAG_SECONDS_MAX = 60;
const DAY_SECONDS = 86_400;

const THROTTLE_REASONS: readonly (readonly [reason: string, text: string, advice: string])[] = [
  ['disk', 'its disk is almost full', 'Free up disk space; writes resume automatically.'],
  ['memory', 'there is no memory for new rows', 'Check the log for failures to seal rows.'],
  ['requests', 'too many were in flight', 'Send larger batches, or check for a slow disk.'],
  ['nats', 'NATS is almost full', 'Raise the storage limit of the NATS servers or the stream.'],
];

const SERVER_RULES: readonly Rule[] = [
  {
    name: 'writes-refused',
    runbook: 'disk-full',
    find: (values) =>
      THROTTLE_REASONS.flatMap(([reason, text, advice]) =>
        values.growth('tessera_ingest_requests_throttled_total', { reason }) > 0
          ? [[`Writes were throttled in the last ten minutes, because ${text}.`, advice]]
          : [],
      ),
  },
  {
    name: 'disk-full',
    runbook: 'disk-full',
    find(values) {
      const size = values.of('tessera_disk_size_bytes');
      const used = 1 - values.of('tessera_disk_free_bytes') / size;
      if (!(size > 0 && used > FULL_SHARE)) return NOTHING;
      return [[`The disk is ${percent(used)} full.`, 'Enlarge it, or delete unrelated files.']];
    },
  },
  {
    name: 'memory-short',
    runbook: 'memory-short',
    find(values) {
      const used = values.of('tessera_memory_used_bytes') / values.of('tessera_memory_limit_bytes');
      if (!(used > FULL_SHARE)) return NOTHING;
      const text = `The memory for new rows is ${percent(used)} full.`;
      return [[text, 'Add memory, or shorten the memory store retention of large tables.']];
    },
  },
  {
    name: 'series-outgrow-memory',
    runbook: 'memory-short',
    find(values) {
      const series = values.of('tessera_ingest_recent_series');
      const storeBytes = series * ACTIVE_SERIES_BYTES;
      const flushes = values.growth('tessera_tile_work_seconds_count', { kind: 'relieve' });
      if (flushes < EARLY_FLUSHES_MIN || storeBytes <= values.of('tessera_memory_limit_bytes'))
        return NOTHING;
      const count = Number(series.toPrecision(2)).toLocaleString('en-US');
      const limit = Math.ceil(memoryLimitFor(storeBytes) / 2 ** 30);
      return [
        [
          `About ${count} active series outgrow the memory store, so each is sealed after few rows.`,
          `They need --memory-limit ${limit}G, with the default --memory-store-limit.`,
        ],
      ];
    },
  },
  {
    name: 'series-limited',
    runbook: 'series-limited',
    find(values) {
      const metric = 'tessera_ingest_series_limited_total';
      const tables = values
        .labelled(metric, 'table', () => true)
        .filter((table) => values.growth(metric, { table }) > 0);
      if (tables.length === 0) return NOTHING;
      return [
        [
          `A limit on the series of ${someOf(tables)} has rejected writes in the last ten minutes.`,
          'Look for the metric or job in system.metadata.series, and repair its sender or raise the limit.',
        ],
      ];
    },
  },
  {
    name: 'rollback-failing',
    runbook: 'rollback-failing',
    find(values) {
      if (!(values.of('tessera_rollbacks_failing') > 0)) return NOTHING;
      const text = 'A failed statement cannot be rolled back, so its rows stay locked.';
      return [[text, 'The log has the table and the reason, under "failed to roll back".']];
    },
  },
  {
    name: 'view-failing',
    runbook: 'view-failing',
    isShared: true,
    find(values) {
      if (!(values.of('tessera_views_failing') > 0)) return NOTHING;
      const advice =
        'The column refresh_error of system.metadata.materialized_views has the reason.';
      return [['The refresh of a materialized view fails.', advice]];
    },
  },
  {
    name: 'rule-failing',
    runbook: 'rule-failing',
    isShared: true,
    find(values) {
      const rules = values.labelled('tessera_rules_failing', 'rule', (failing) => failing > 0);
      if (rules.length === 0) return NOTHING;
      const text = `The evaluation of ${someOf(rules, 'rules')} fails, so alerts may be missed.`;
      return [[text, 'SHOW ACTIVE ALERTS and the log give the reason.']];
    },
  },
  {
    name: 'rule-behind',
    runbook: 'rule-failing',
    isShared: true,
    find(values) {
      const rules = values.labelled('tessera_rules_behind', 'rule', (behind) => behind > 0);
      if (rules.length === 0) return NOTHING;
      const text = `Evaluations of ${someOf(rules, 'rules')} are missed, so alerts may come late.`;
      return [[text, 'Find the slow query with SHOW QUERIES, and narrow it or run it less often.']];
    },
  },
  {
    name: 'alerts-undelivered',
    runbook: 'alerts-undelivered',
    isShared: true,
    find: (values) =>
      values
        .labelled('tessera_alert_destinations_failing', 'destination', (failing) => failing > 0)
        .map((destination) => [
          `Alerts cannot be delivered to the destination ${destination}; they are kept and sent again.`,
          'The log has the reason, under "failed to deliver alerts".',
        ]),
  },
  {
    name: 'partial-bins',
    isShared: true,
    find(values) {
      const metric = 'tessera_scheduled_queries_partial_bins';
      const queries = values.labelled(metric, 'query', (cuts) => cuts > 0);
      if (queries.length === 0) return NOTHING;
      return [
        [
          `The time range of ${someOf(queries, 'scheduled queries')} begins within a bin, so its stored results lack rows.`,
          'Create the scheduled query again with both bounds rounded by bin(), and backfill it.',
        ],
      ];
    },
  },
  {
    name: 'user-keys-unusable',
    isShared: true,
    find(values) {
      const keys = values.of('tessera_access_user_keys_unusable');
      if (!(keys > 0)) return NOTHING;
      return [
        [
          `${keys} keys of users do not work, because the access keys that encrypt them were removed.`,
          'Put one of those back for one start; the log names them. Otherwise use `tessera user rotate`.',
        ],
      ];
    },
  },
  {
    name: 'accepts-loss',
    find(values) {
      if (!(values.of('tessera_accepts_loss') > 0)) return NOTHING;
      const text = 'It runs with --accept-loss, so its next start would pass over lost data too.';
      return [[text, 'Restart it without that flag.']];
    },
  },
  {
    name: 'view-incomplete',
    runbook: 'view-incomplete',
    isShared: true,
    find(values) {
      if (!(values.of('tessera_views_incomplete') > 0)) return NOTHING;
      const advice = 'The column warning of system.metadata.materialized_views names the bins.';
      return [['A materialized view may lack rows that were written to its source.', advice]];
    },
  },
  {
    name: 'key-not-unique',
    isShared: true,
    find(values) {
      const tables = values.labelled('tessera_table_key_measure_names', 'table', (n) => n > 1);
      if (tables.length === 0) return NOTHING;
      const more = tables.length > TABLES_NAMED_MAX ? ' and other tables' : '';
      const names = `${tables.slice(0, TABLES_NAMED_MAX).join(', ')}${more}`;
      const text = `A primary key can occur twice in ${names}, under different measure names.`;
      return [[text, 'Copy the rows to one measure name, and drop the others.']];
    },
  },
  {
    name: 'disk-slow',
    runbook: 'memory-short',
    find(values) {
      const syncs = values.growth('tessera_wal_fsync_duration_seconds_count');
      const seconds = values.growth('tessera_wal_fsync_duration_seconds_sum') / syncs;
      if (!(syncs > FSYNCS_MIN && seconds > FSYNC_SECONDS_MAX)) return NOTHING;
      const text = `Every write waits ${Math.round(seconds * 1000)} ms for the disk.`;
      return [[text, 'Move the data directory to a faster disk, or check for competing I/O.']];
    },
  },
  {
    name: 'tile-work-fails',
    runbook: 'tile-work-failing',
    find(values) {
      const advice = 'Search the log for “tile work failed”.';
      const tables = values.labelled('tessera_tiles_failing', 'table', (tiles) => tiles > 0);
      if (tables.length > 0) return [[`Background work on ${someOf(tables)} is failing.`, advice]];
      return values.growth('tessera_tile_work_failed_total') > FAILURES_MAX
        ? [['Background work on tiles has failed repeatedly in the last ten minutes.', advice]]
        : NOTHING;
    },
  },
  {
    name: 'objects-lost',
    runbook: 'restore-a-backup',
    find(values) {
      const lost = values.of('tessera_magnetic_objects_lost');
      if (lost === 0) return NOTHING;
      const text = `${lost} stored objects are missing or damaged; queries that need them fail.`;
      return [[text, 'Restore them from a backup.']];
    },
  },
  {
    name: 'clock-wrong',
    runbook: 'clock-wrong',
    find(values) {
      const ahead = values.of('tessera_cluster_clock_ahead_seconds');
      const leap = values.of('tessera_clock_ahead_seconds');
      if (Math.abs(ahead) <= CLOCK_SECONDS_MAX && leap === 0) return NOTHING;
      const where = ahead < 0 ? 'behind' : 'ahead';
      const by = `${Math.round(Math.abs(ahead) || leap)} s ${where}`;
      return [[`The clock of its machine is ${by}.`, 'Correct it, and enable NTP.']];
    },
  },
  {
    name: 'no-backup',
    runbook: 'restore-a-backup',
    find(values) {
      const startedSeconds = values.of('tessera_process_start_time_seconds');
      const isNew = values.nowMs / 1000 - startedSeconds < DAY_SECONDS;
      const isMissing = values.of('tessera_backup_missing') > 0;
      if (isNew || !isMissing || values.of('tessera_magnetic_objects') === 0) return NOTHING;
      const text = 'The server has run for more than a day and has data, but no backup.';
      return [[text, 'Start it with --backup, or copy its data directory regularly.']];
    },
  },
  {
    name: 'upgrade-held-back',
    runbook: 'upgrade-held-back',
    find: (values) =>
      values
        .labelled('tessera_compatible_with', 'release', (value) => value > 0)
        .map((release) => [
          `It stays compatible with ${release}, so ${HELD_BACK[release as EarlierRelease]}.`,
          'Restart it without --compatible-with once you are sure that you will not roll back.',
        ]),
  },
  {
    name: 'rollback-impossible',
    runbook: 'upgrade-held-back',
    find: (values) =>
      values
        .labelled('tessera_compatible_with', 'release', (value) => value === 0)
        .map((release) => [
          `--compatible-with came too late: the data is marked for a later release, so ${release} refuses it.`,
          'Remove the flag. To roll back, restore a backup from before the upgrade.',
        ]),
  },
  {
    name: 'backup-failing',
    runbook: 'backup-failing',
    find(values) {
      if (values.of('tessera_backup_failing') === 0) return NOTHING;
      const text = 'The backup is failing, so the newest writes may not be restorable.';
      return [[text, 'SHOW BACKUPS and the log give the reason.']];
    },
  },
  {
    name: 'backup-behind',
    runbook: 'backup-failing',
    find(values) {
      const lag = values.of('tessera_backup_lag_seconds');
      if (lag <= BACKUP_LAG_SECONDS_MAX) return NOTHING;
      const span = lag < 2 * 60 ? `${Math.round(lag)} seconds` : `${Math.round(lag / 60)} minutes`;
      const text = `The writes of the last ${span} cannot be restored from the backup.`;
      return [[text, 'Check the log for errors, and whether the target is slow.']];
    },
  },
  {
    name: 'certificate-ends',
    find(values) {
      const until = values.of('tessera_tls_certificate_expiry_timestamp_seconds');
      if (until === 0 || until - values.nowMs / 1000 > WEEK_SECONDS) return NOTHING;
      const day = new Date(until * 1000).toISOString().slice(0, 10);
      return [
        [`The TLS certificate expires on ${day}.`, 'Replace the certificate files in place.'],
      ];
    },
  },
  {
    name: 'node-old',
    find({ nowMs }) {
      const [text, advice] = nodeWarning(process.version, new Date(nowMs))?.split('; ') ?? [];
      return text === undefined ? NOTHING : [[`${text}.`, `${advice}.`]];
    },
  },
];

const CLUSTER_RULES: readonly Rule[] = [
  {
    name: 'nats-server-out',
    runbook: 'one-server-out',
    isShared: true,
    find: (values) =>
      values
        .labelled('tessera_cluster_nats_server_ready', 'server', (ready) => ready === 0)
        .map((server) => [
          `The NATS server ${server} is down or behind.`,
          'Restart it, even if it is running: it does not rejoin after a full disk.',
        ]),
  },
  {
    name: 'nats-server-old',
    runbook: 'disk-full',
    isShared: true,
    find: (values) =>
      values
        .labelled('tessera_cluster_nats_server_outdated', 'server', (old) => old === 1)
        .map((server) => [
          `The version of the NATS server ${server} can lose rows, and hang on a full disk.`,
          `Upgrade to nats-server ${NATS_VERSION_SAFE.join('.')} or newer.`,
        ]),
  },
  {
    name: 'nats-server-full',
    runbook: 'disk-full',
    isShared: true,
    find: (values) =>
      values
        .labelled('tessera_cluster_nats_store_used_ratio', 'server', (used) => used > STORE_SHARE)
        .map((server) => [
          `The store of the NATS server ${server} is almost full.`,
          'Raise max_file in its configuration, and provide a disk 25% larger than that.',
        ]),
  },
  {
    name: 'nats-stream-full',
    runbook: 'disk-full',
    isShared: true,
    find: (values) =>
      values
        .labelled('tessera_cluster_nats_stream_used_ratio', 'stream', (used) => used > STORE_SHARE)
        .map((stream) => [
          `The NATS stream ${stream} has almost reached its limit.`,
          'Raise its max_bytes, or set it to -1: then only max_file of the servers applies.',
        ]),
  },
  {
    name: 'zone-out',
    runbook: 'one-server-out',
    isShared: true,
    find: (values) =>
      values
        .labelled('tessera_cluster_members', 'zone', (members) => members === 0)
        .map((zone) => [
          `All members of zone ${zone} are down.`,
          'Start one before another zone fails.',
        ]),
  },
  {
    name: 'link-broken',
    runbook: 'link-broken',
    find: (values) =>
      values
        .labelled('tessera_cluster_link_broken', 'member', (broken) => broken === 1)
        .map((member) => [
          `The member ${member} is running, but cannot reach this one.`,
          "Check the network between them, and this member's --member-url and certificate.",
        ]),
  },
  {
    name: 'cells-disagree',
    runbook: 'cells-disagree',
    isShared: true,
    find: (values) =>
      values
        .labelled('tessera_cell_account_disputed', 'account', (disputed) => disputed === 1)
        .map((account) => [
          `The cells disagree about account ${account}, so this one answers it with 503.`,
          '`tessera cells list` shows what each has, and what to do.',
        ]),
  },
  {
    name: 'cell-secret-refused',
    runbook: 'cells-disagree',
    find: (values) =>
      values
        .labelled('tessera_cell_secret_refused', 'cell', (refused) => refused === 1)
        .map((cell) => [
          `The cell ${cell} refuses the requests of this one.`,
          'Give both credentials files a common entry in cellSecrets.',
        ]),
  },
  {
    name: 'role-out',
    runbook: 'role-out',
    isShared: true,
    find: (values) =>
      values
        .labelled('tessera_cluster_role_members', 'role', (members) => members === 0)
        .map((role) => [
          `No ${role} member is running, so the other members do that work too.`,
          `Start a member with --role ${role}.`,
        ]),
  },
  {
    name: 'role-suspended',
    runbook: 'role-out',
    isShared: true,
    find(values) {
      if (values.of('tessera_cluster_role_suspended') === 0) return NOTHING;
      const text = 'Roles are ignored, because a member of a release without roles is running.';
      return [[text, 'Upgrade all members; SHOW MEMBERS lists their versions.']];
    },
  },
  {
    name: 'shards-without-owner',
    runbook: 'nats-majority-lost',
    isShared: true,
    find(values) {
      const shards = values.of('tessera_cluster_shards_without_owner');
      if (shards === 0) return NOTHING;
      const text = `${shards} shards have no owner and cannot accept writes.`;
      return [[text, 'Check that at least two of the three NATS servers are up.']];
    },
  },
  {
    name: 'copies-missing',
    runbook: 'one-server-out',
    find(values) {
      const copies = values.of('tessera_cluster_replicas_missing');
      if (copies === 0) return NOTHING;
      const text = `${copies} shard replicas on this member have not caught up.`;
      return [[text, 'Wait a few minutes; if the number does not drop, check the log.']];
    },
  },
];

export const RULES: readonly Rule[] = [...SERVER_RULES, ...CLUSTER_RULES];

function percent(share: number): string {
  return `${Math.floor(share * 100)} %`;
}

function someOf(names: readonly string[], what = 'tables'): string {
  const more = names.length > TABLES_NAMED_MAX ? ` and other ${what}` : '';
  return names.slice(0, TABLES_NAMED_MAX).join(', ') + more;
}
