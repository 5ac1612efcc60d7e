/**
 * What the members of a cluster tell each other of its backup. The one that copies says every
 * second how far it is, and the owners of the logs trim no further:
 *
 *   begin(), keep() ─► heartbeat ─► keptFrom() of the owners; `heard` for SHOW BACKUPS
 *
 * What is kept has a limit, as the NATS servers store it. Beyond it the backup begins anew.
 */
import {
  BACKUP_MOMENT_MS,
  BACKUP_NATS_SHARE_MAX,
  BACKUP_WAITING_BYTES_MAX,
} from '../base/limits/substrate.ts';
import type { Clock } from '../host/clock.ts';
import type { Timers } from '../host/timers.ts';
import type { Bus } from '../substrate/bus/api.ts';
import type { LogFlush } from '../substrate/log/api.ts';
import type { ServersState } from '../substrate/nats/api.ts';
import type { CopyReport } from './copier.ts';

const ROLE = 'backup';
/** Bytes of entries that are counted together, and how many such counts there may be. */
const STEP_BYTES = 1024 * 1024;
const STEPS_MAX = 2 * (BACKUP_WAITING_BYTES_MAX / STEP_BYTES);

export interface KeptForBackupOptions {
  readonly bus: Bus;
  readonly member: string;
  readonly clock: Clock;
  readonly timers: Timers;
  /** How full the store of each NATS server is. */
  readonly room: () => ServersState;
}

/** What the member that copies says of the backup. */
export interface SharedReport {
  readonly member: string;
  readonly behindMs: number;
  readonly copied: CopyReport | undefined;
}

export class KeptForBackup {
  readonly #options: KeptForBackupOptions;
  /** The first entry of each log that is not copied yet; undefined until the copier was heard. */
  #wanted: ReadonlyMap<string, number> | undefined;
  /**
   * Whether this member copies and has set the watermark itself. It then ignores those that it
   * hears: it would keep publishing an outdated one until something new is copied.
   */
  #isOwnWatermark = false;
  #heard: { readonly report: SharedReport; readonly atMs: number } | undefined;
  /** Bytes of the entries before these indexes, for the logs that this member writes. */
  readonly #written = new Map<string, { readonly before: number; bytes: number }[]>();
  readonly #stopWatching: () => void;
  #beat: (() => void) | undefined;
  #stopBeating: (() => void) | undefined;

  constructor(options: KeptForBackupOptions) {
    this.#options = options;
    const { bus, clock } = options;
    this.#stopWatching = bus.watch(ROLE, ({ member, status }) => {
      const { wanted, ...report } = JSON.parse(String(status['backup']));
      this.#heard = { report: { member, ...report }, atMs: clock.elapsedMs() };
      if (wanted !== undefined && !this.#isOwnWatermark) this.#wanted = new Map(wanted);
    });
  }

  /** The last report. While the member that copies is silent, nothing is copied. */
  get heard(): SharedReport | undefined {
    if (this.#heard === undefined) return undefined;
    const { report, atMs } = this.#heard;
    const silentMs = this.#options.clock.elapsedMs() - atMs;
    return silentMs < 3 * BACKUP_MOMENT_MS
      ? report
      : { ...report, behindMs: report.behindMs + silentMs };
  }

  /** Called by the member that copies, before it tells what is to be kept. */
  begin(report: () => Omit<SharedReport, 'member'>): void {
    const { bus, member, timers } = this.#options;
    this.#beat = () => {
      // Until it knows how far the target is, what the last member has said counts.
      const wanted = this.#wanted && [...this.#wanted];
      const backup = JSON.stringify({ wanted, ...report() });
      bus.beat({ role: ROLE, member, status: { backup } });
    };
    this.#beat();
    this.#stopBeating = timers.every(BACKUP_MOMENT_MS, this.#beat);
  }

  /** Tells all members to keep the entries from these indexes on; all may go if there are none. */
  keep(wanted: ReadonlyMap<string, number>): void {
    this.#wanted = wanted;
    this.#isOwnWatermark = this.#beat !== undefined;
    this.#beat?.();
  }

  end(): void {
    this.#stopBeating?.();
    this.#beat = undefined;
    this.#isOwnWatermark = false;
  }

  /** Entries of the log from this index on must not be trimmed. */
  keptFrom(log: string): number {
    if (this.#isFull) return Number.POSITIVE_INFINITY;
    if (this.#wanted === undefined) return 0;
    return this.#wanted.get(log) ?? Number.POSITIVE_INFINITY;
  }

  /** Counts the bytes of entries that this member has written. */
  flushed({ log, durable, bytes }: LogFlush): void {
    const steps = this.#written.get(log) ?? [];
    this.#written.set(log, steps);
    const last = steps.at(-1);
    if (last !== undefined && (last.bytes < STEP_BYTES || steps.length === STEPS_MAX)) {
      steps[steps.length - 1] = { before: durable, bytes: last.bytes + bytes };
    } else {
      steps.push({ before: durable, bytes });
    }
    const wanted = this.#wanted?.get(log) ?? (this.#wanted === undefined ? 0 : durable);
    while ((steps[0]?.before ?? wanted + 1) <= wanted) steps.shift();
  }

  stop(): void {
    this.end();
    this.#stopWatching();
  }

  get #isFull(): boolean {
    const { room } = this.#options;
    const { servers, streams } = room();
    const used = [...servers.values()].map((server) => server.used ?? 0);
    const shares = [...used, ...streams.values()];
    if (shares.some((share) => share > BACKUP_NATS_SHARE_MAX)) return true;
    let waiting = 0;
    for (const steps of this.#written.values()) for (const { bytes } of steps) waiting += bytes;
    return waiting > BACKUP_WAITING_BYTES_MAX;
  }
}
