/**
 * The logs of one data directory, each in its own subdirectory: `<dir>/<name>/<segments>`.
 *
 * Two processes never share a data directory (host/files/directory-lock.ts). Reopening a log that
 * is already open in this process fences the earlier owner: it flushes the entries it has accepted
 * and rejects new ones, and only then is the log recovered for the new owner.
 */
import { assert } from '../../base/assert.ts';
import type { LogIndex } from '../../base/brand.ts';
import { LOG_SEGMENT_BYTES } from '../../base/limits/substrate.ts';
import type { Clock } from '../../host/clock.ts';
import type { WriterLease } from '../../host/files/directory-lock.ts';
import { type Disk, makeDurableDirectory, parentDirectory } from '../../host/files/disk.ts';
import type { Random } from '../../host/random.ts';
import { ExtentRecord } from './extent.ts';
import { LocalLog } from './local-log.ts';
import type { Log, LogEntry, LogObserver, Logs, OpenLogOptions } from './log.ts';
import { salvageLog } from './salvage.ts';

export interface LocalLogsOptions {
  /** The directory must exist, and its directory entry must be durable. */
  readonly directory: string;
  readonly disk: Disk;
  readonly clock: Clock;
  readonly random: Random;
  readonly lease: WriterLease;
  readonly sync?: 'always' | 'none';
  readonly segmentBytes?: number;
  readonly observer?: LogObserver;
  /** A separate, existing directory for each log's extent record, used to detect lost files. */
  readonly extents?: string;
  /**
   * Returns a sign that the log has existed although no file and no extent of it are left, or
   * undefined if the log is new.
   */
  readonly traceOf?: (log: string) => Promise<string | undefined>;
  /**
   * Returns the quarantine directory for a log whose losses the operator has accepted. It is
   * created on demand (salvage.ts). Requires `extents`.
   */
  readonly asideFor?: (log: string) => string | undefined;
  /** Entries from this index on are retained even if the log's owner truncates them. */
  readonly keptFrom?: (log: string) => number;
}

export class LocalLogs implements Logs {
  readonly #options: LocalLogsOptions;
  /** The last owner of each log. Openings of one log run one after the other. */
  readonly #owners = new Map<string, Promise<LocalLog>>();
  readonly #records = new Map<string, ExtentRecord>();

  constructor(options: LocalLogsOptions) {
    this.#options = options;
  }

  open(name: string, { writer }: OpenLogOptions): Promise<Log> {
    checkLogName(name);
    const opened = this.#openAfter(this.#fence(name, writer), name);
    this.#owners.set(name, opened);
    return opened;
  }

  /**
   * Resets the log, so that the next open finds it empty and starting at `next`. Existing files are
   * moved to the directory `aside`. For logs that must not have gaps and whose loss is accepted.
   */
  async replace(name: string, next: number, aside: string): Promise<void> {
    const { disk } = this.#options;
    await this.#fence(name, 'a new log');
    const dir = `${this.#options.directory}/${name}`;
    await makeDurableDirectory(disk, aside, parentDirectory(this.#options.directory));
    await this.begin(name, next);
    for (const entry of await disk.list(dir)) {
      await disk.rename(`${dir}/${entry.name}`, `${aside}/${entry.name}`);
    }
    await disk.syncDirectory(aside);
    await disk.syncDirectory(dir);
  }

  /** Makes a log that has no files yet start at index `next`. */
  async begin(name: string, next: number): Promise<void> {
    const record = await this.#recordOf(name);
    await record?.save({ first: next, next, isOpen: false });
  }

  /** The oldest entry of a log that is open. */
  async firstOf(name: string): Promise<number> {
    return (await this.#owners.get(name))?.first ?? 0;
  }

  /** The index after the last entry of a log that is open. */
  async endOf(name: string): Promise<number> {
    return (await this.#owners.get(name))?.next ?? 0;
  }

  /** Reads a log that is open, as its owner can. */
  async *read(name: string, from: LogIndex): AsyncGenerator<LogEntry> {
    const owner = await this.#owners.get(name);
    if (owner !== undefined) yield* owner.read(from);
  }

  async list(): Promise<readonly string[]> {
    const entries = await this.#options.disk.list(this.#options.directory);
    return entries.filter((entry) => entry.kind === 'folder').map((entry) => entry.name);
  }

  async #fence(name: string, writer: string): Promise<void> {
    // After a failed opening there is no earlier owner; its caller got the error.
    const owner = await this.#owners.get(name)?.catch(() => undefined);
    await owner?.fence(writer);
  }

  async #recordOf(name: string): Promise<ExtentRecord | undefined> {
    const { disk, extents } = this.#options;
    if (extents !== undefined && !this.#records.has(name)) {
      this.#records.set(name, await ExtentRecord.read(disk, extents, name));
    }
    return this.#records.get(name);
  }

  async #openAfter(fenced: Promise<void>, name: string): Promise<LocalLog> {
    await fenced;
    const { disk, clock, random, lease, observer, traceOf, asideFor, keptFrom } = this.#options;
    const dir = `${this.#options.directory}/${name}`;
    await disk.makeDirectory(dir);
    await disk.syncDirectory(this.#options.directory);
    const record = await this.#recordOf(name);
    const aside = asideFor?.(name);
    if (aside !== undefined && record !== undefined) {
      const loss = await salvageLog({ disk, name, directory: dir, record, aside });
      if (loss !== undefined) observer?.lost?.(loss);
    }
    const salt = random.integer(2 ** 32);
    return LocalLog.open({
      name,
      directory: dir,
      disk,
      clock,
      lease,
      salt,
      sync: this.#options.sync ?? 'always',
      segmentBytes: this.#options.segmentBytes ?? LOG_SEGMENT_BYTES,
      observer: observer ?? {},
      record,
      traceOf,
      keptFrom: () => keptFrom?.(name) ?? Number.POSITIVE_INFINITY,
    });
  }
}

export function checkLogName(name: string): void {
  assert(/^[a-z0-9-]{1,64}$/.test(name), `not a log name: ${name}`);
}
