/**
 * What can be wrong with a process, by what its metrics say. Each rule gives a sentence for each
 * thing that is wrong, and one with what to do.
 */
import { NATS_VERSION_SAFE } from '../../base/limits/substrate.ts';
import { nodeWarning } from '../../host/node-support.ts';
import type { Values } from './metric-values.ts';

interface Rule {
  readonly name: string;
  readonly runbook?: string;
  /** Whether it is about the cluster, so that several processes may say the same. */
  readonly isShared?: true;
  find(values: Values): readonly (readonly [text: string, advice: string])[];
}

const NOTHING = [] as const;
/** Free space of a disk, memory and the like from which on it is worth a word. */
const FULL_SHARE = 0.9;
const STORE_SHARE = 0.8;
const CLOCK_SECONDS_MAX = 10;
const FSYNC_SECONDS_MAX = 0.05;
/** Syncs in ten minutes from which on their mean says something. */
const FSYNCS_MIN = 100;
const FAILURES_MAX = 3;
const WEEK_SECONDS = 7 * 86_400;
const BACKUP_LAG_SECONDS_MAX = 60;
const DAY_SECONDS = 86_400;

const SCARCE: readonly (readonly [reason: string, text: string, advice: string])[] = [
  ['disk', 'its disk is almost full', 'Make room on the disk; writes then go on by themselves.'],
  ['memory', 'there is no memory for new rows', 'See in the log whether rows cannot be sealed.'],
  ['requests', 'too many were under way', 'Send larger batches, or see whether the disk is slow.'],
  ['nats', 'NATS is almost full', 'Raise the limit of its servers, or that of the stream.'],
];

const OF_SERVERS: readonly Rule[] = [
  {
    name: 'writes-refused',
    runbook: 'disk-full',
    find: (values) =>
      SCARCE.flatMap(([reason, text, advice]) =>
        values.growth('tessera_ingest_requests_throttled_total', { reason }) > 0
          ? [[`Writes were refused in the last ten minutes, because ${text}.`, advice]]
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
      return [
        [`The disk is ${percent(used)} full.`, 'Enlarge it, or delete what is not Tessera’s.'],
      ];
    },
  },
  {
    name: 'memory-short',
    runbook: 'memory-short',
    find(values) {
      const used = values.of('tessera_memory_used_bytes') / values.of('tessera_memory_limit_bytes');
      if (!(used > FULL_SHARE)) return NOTHING;
      const text = `The memory for new rows is ${percent(used)} full.`;
      return [[text, 'Give the process more, or shorten the memory retention of large tables.']];
    },
  },
  {
    name: 'disk-slow',
    runbook: 'memory-short',
    find(values) {
      const syncs = values.growth('tessera_log_fsync_duration_seconds_count');
      const seconds = values.growth('tessera_log_fsync_duration_seconds_sum') / syncs;
      if (!(syncs > FSYNCS_MIN && seconds > FSYNC_SECONDS_MAX)) return NOTHING;
      const text = `Every write waits ${Math.round(seconds * 1000)} ms for the disk.`;
      return [[text, 'Move the data folder to a quicker disk, or find what else uses it.']];
    },
  },
  {
    name: 'tile-work-fails',
    runbook: 'memory-short',
    find: (values) =>
      values.growth('tessera_tile_work_failed_total') > FAILURES_MAX
        ? [['Rows cannot leave memory.', 'The log says why, at “tile work”.']]
        : NOTHING,
  },
  {
    name: 'objects-lost',
    runbook: 'restore-a-backup',
    find(values) {
      const lost = values.of('tessera_magnetic_objects_lost');
      if (lost === 0) return NOTHING;
      const text = `${lost} stored objects are missing or damaged; queries that need them fail.`;
      return [[text, 'Put them back from a backup.']];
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
      return [[`The clock of its machine is ${by}.`, 'Set it right, and let NTP keep it so.']];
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
      const text = 'It has rows of more than a day, and no backup.';
      return [[text, 'Start it with --backup, or copy its folder regularly.']];
    },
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
      return [[`Its certificate ends on ${day}.`, 'Put a new one into the same files.']];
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

const OF_CLUSTERS: readonly Rule[] = [
  {
    name: 'nats-server-out',
    runbook: 'one-server-out',
    isShared: true,
    find: (values) =>
      values
        .labelled('tessera_cluster_nats_server_ready', 'server', (ready) => ready === 0)
        .map((server) => [
          `The NATS server ${server} is away, or lacks rows.`,
          'Start it again, also when it runs: after its disk was full it stays out.',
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
          `Replace it by nats-server ${NATS_VERSION_SAFE.join('.')} or newer.`,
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
          'Raise max_file in its configuration, with a disk that has as much and a quarter more.',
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
          'Raise its max_bytes, or set it to -1: then only max_file of the servers counts.',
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
          `No member of zone ${zone} is there.`,
          'Start one before another zone fails.',
        ]),
  },
  {
    name: 'shards-without-owner',
    runbook: 'nats-majority-lost',
    isShared: true,
    find(values) {
      const shards = values.of('tessera_cluster_shards_without_owner');
      if (shards === 0) return NOTHING;
      const text = `Nobody takes the writes of ${shards} shards.`;
      return [[text, 'See whether two of the three NATS servers are there.']];
    },
  },
  {
    name: 'copies-missing',
    runbook: 'one-server-out',
    find(values) {
      const copies = values.of('tessera_cluster_copies_missing');
      if (copies === 0) return NOTHING;
      const text = `It has not read the rows of ${copies} shards that it should hold.`;
      return [[text, 'Wait some minutes; if the number stays, the log says why.']];
    },
  },
];

export const RULES: readonly Rule[] = [...OF_SERVERS, ...OF_CLUSTERS];

function percent(share: number): string {
  return `${Math.floor(share * 100)} %`;
}
