/**
 * The watermark of a cluster's backup: the first entry of each log that is not archived yet. The
 * backup leader publishes it every second with its status, and shard owners never truncate their
 * logs past it. The NATS servers store what is retained, so beyond a limit the owners ignore the
 * watermark, and the backup starts over.
 */
import {
  BACKUP_BACKLOG_BYTES_MAX,
  BACKUP_NATS_SHARE_MAX,
  BACKUP_RESTORE_POINT_MS,
} from '../../base/limits/backup.ts';
import type { Clock } from '../../host/clock.ts';
import type { Timers } from '../../host/timers.ts';
import type { Bus } from '../../substrate/bus/api.ts';
import type { ServersState } from '../../substrate/nats/api.ts';
import type { LogFlush } from '../../substrate/wal/api.ts';
import type { BackupStatus } from '../status.ts';

const ROLE = 'backup';
/** The backlog is counted in steps of this size. */
const STEP_BYTES = 1024 * 1024;
const STEPS_MAX = 2 * (BACKUP_BACKLOG_BYTES_MAX / STEP_BYTES);
/** After this time without a heartbeat, nobody is assumed to archive. */
const SILENCE_MS_MAX = 3 * BACKUP_RESTORE_POINT_MS;

export interface BackupWatermarkOptions {
  readonly bus: Bus;
  readonly member: string;
  readonly clock: Clock;
  readonly timers: Timers;
  /** Returns how full each NATS server is. */
  readonly natsState: () => ServersState;
}

// @format backup-heartbeat
/** The heartbeat as it is sent. Members of version 0.3.0 send neither `error` nor `timeline`. */
interface Heartbeat {
  readonly wanted: readonly (readonly [string, number])[] | undefined;
  readonly behindMs: number;
  readonly error?: string | undefined;
  readonly timeline?: string | undefined;
  /** `provedMs` is 0 before the first verification. */
  readonly copied:
    | Readonly<Record<'fromMs' | 'untilMs' | 'bytes' | 'provedMs', number>>
    | undefined;
}

export class BackupWatermark {
  readonly #options: BackupWatermarkOptions;
  /** Undefined until a leader has been heard. */
  #watermark: ReadonlyMap<string, number> | undefined;
  /**
   * Whether this member leads the backup and has set the watermark itself. It then ignores those
   * that it hears: it would keep publishing an outdated one until something new is archived.
   */
  #isOwnWatermark = false;
  #leader: { readonly status: BackupStatus; readonly heardMs: number };
  /** For the logs that this member writes, the size of the entries before certain indexes. */
  readonly #backlog = new Map<string, { readonly before: number; bytes: number }[]>();
  readonly #stopWatching: () => void;
  #publish: (() => void) | undefined;
  #stopPublishing: (() => void) | undefined;

  constructor(options: BackupWatermarkOptions) {
    this.#options = options;
    const { bus, clock } = options;
    this.#leader = { status: { lagMs: 0 }, heardMs: clock.elapsedMs() };
    this.#stopWatching = bus.watch(ROLE, ({ member, status }) => {
      const heartbeat = JSON.parse(String(status['backup'])) as Heartbeat;
      this.#leader = { status: statusOf(heartbeat, member), heardMs: clock.elapsedMs() };
      const { wanted } = heartbeat;
      if (wanted !== undefined && !this.#isOwnWatermark) this.#watermark = new Map(wanted);
    });
  }

  /** The leader's last status. While no leader is heard, the lag grows. */
  get leaderStatus(): BackupStatus {
    const { status, heardMs } = this.#leader;
    const silentMs = this.#options.clock.elapsedMs() - heardMs;
    const isCurrent = status.member !== undefined && silentMs < SILENCE_MS_MAX;
    return isCurrent ? status : { ...status, lagMs: status.lagMs + silentMs };
  }

  /** Makes this member publish. Until it sets a watermark, it repeats its predecessor's. */
  lead(status: () => BackupStatus): void {
    const { bus, member, timers } = this.#options;
    this.#publish = () => {
      const backup = JSON.stringify(heartbeatOf(status(), this.#watermark));
      bus.beat({ role: ROLE, member, status: { backup } });
    };
    this.#publish();
    this.#stopPublishing = timers.every(BACKUP_RESTORE_POINT_MS, this.#publish);
  }

  /** Makes all members retain the entries from these indexes on. An empty map releases all. */
  retain(watermark: ReadonlyMap<string, number>): void {
    this.#watermark = watermark;
    this.#isOwnWatermark = this.#publish !== undefined;
    this.#publish?.();
  }

  resign(): void {
    this.#stopPublishing?.();
    this.#publish = undefined;
    this.#isOwnWatermark = false;
  }

  /** Returns the index from which the log must not be truncated. */
  retainedFrom(log: string): number {
    if (this.#isBacklogTooLarge) return Number.POSITIVE_INFINITY;
    return this.#firstNeeded(log);
  }

  /** Adds entries that this member has written to the backlog. */
  flushed({ log, durable, bytes }: LogFlush): void {
    const steps = this.#backlog.get(log) ?? [];
    this.#backlog.set(log, steps);
    const last = steps.at(-1);
    if (last !== undefined && (last.bytes < STEP_BYTES || steps.length === STEPS_MAX)) {
      steps[steps.length - 1] = { before: durable, bytes: last.bytes + bytes };
    } else {
      steps.push({ before: durable, bytes });
    }
    const archived = Math.min(this.#firstNeeded(log), durable);
    while ((steps[0]?.before ?? archived + 1) <= archived) steps.shift();
  }

  stop(): void {
    this.resign();
    this.#stopWatching();
  }

  /** The watermark lacks the log of an added shard until its first entries have been archived. */
  #firstNeeded(log: string): number {
    if (this.#watermark?.size === 0) return Number.POSITIVE_INFINITY;
    return this.#watermark?.get(log) ?? 0;
  }

  get #isBacklogTooLarge(): boolean {
    const { servers, streams } = this.#options.natsState();
    const used = [...servers.values()].map((server) => server.used ?? 0);
    if ([...used, ...streams.values()].some((share) => share > BACKUP_NATS_SHARE_MAX)) return true;
    let backlog = 0;
    for (const steps of this.#backlog.values()) for (const { bytes } of steps) backlog += bytes;
    return backlog > BACKUP_BACKLOG_BYTES_MAX;
  }
}

function heartbeatOf(
  { lagMs, error, timeline, contents }: BackupStatus,
  watermark: ReadonlyMap<string, number> | undefined,
): Heartbeat {
  const copied = contents && {
    fromMs: contents.fromMs,
    untilMs: contents.untilMs,
    bytes: contents.bytes,
    provedMs: contents.verifiedMs ?? 0,
  };
  return { wanted: watermark && [...watermark], behindMs: lagMs, error, timeline, copied };
}

function statusOf({ behindMs, error, timeline, copied }: Heartbeat, member: string): BackupStatus {
  const contents = copied && {
    fromMs: copied.fromMs,
    untilMs: copied.untilMs,
    bytes: copied.bytes,
    verifiedMs: copied.provedMs || undefined,
  };
  return { lagMs: behindMs, error, timeline, member, contents };
}
