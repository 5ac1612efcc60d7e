/**
 * The logs of one data folder. Each has a folder of its own: `<folder>/<name>/<segments>`.
 *
 * Two processes never share a data folder (host/directory-lock.ts). If a log is already open in this
 * process, opening it again ends the earlier owner: this owner writes the entries that it has
 * accepted and refuses others, and only then is the log recovered for the new one.
 */
import { assert } from '../../base/assert.ts';
import type { LogIndex } from '../../base/brand.ts';
import { LOG_SEGMENT_BYTES } from '../../base/limits/substrate.ts';
import type { Clock } from '../../host/clock.ts';
import type { WriterLease } from '../../host/directory-lock.ts';
import { type Disk, makeDurableDirectory, parentDirectory } from '../../host/disk.ts';
import type { Random } from '../../host/random.ts';
import { ExtentRecord } from './extent.ts';
import { LocalLog } from './local-log.ts';
import type { Log, LogEntry, LogObserver, Logs, OpenLogOptions } from './log.ts';
import { salvageLog } from './salvage.ts';

export interface LocalLogsOptions {
  /** The folder must exist, and its name must be durable. */
  readonly folder: string;
  readonly disk: Disk;
  readonly clock: Clock;
  readonly random: Random;
  readonly lease: WriterLease;
  readonly sync?: 'always' | 'none';
  readonly segmentBytes?: number;
  readonly observer?: LogObserver;
  /**
   * A folder elsewhere, which must exist. It records the extent of each log, in case the log's
   * files are lost.
   */
  readonly extents?: string;
  /**
   * Returns a sign that the log has existed although no file and no extent of it are left, or
   * undefined if the log is new.
   */
  readonly traceOf?: (log: string) => Promise<string | undefined>;
  /**
   * Returns a folder for the damaged files of a log whose losses the operator has accepted. The
   * folder is created when it is needed (salvage.ts). This requires `extents`.
   */
  readonly asideFor?: (log: string) => string | undefined;
  /** Entries of the log from this index on are kept although its owner has trimmed them. */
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
   * Makes the next opening find an empty log that begins with `next`. Existing files are moved to
   * the folder `aside`. This is meant for logs that must not have gaps, and whose loss is accepted.
   */
  async replace(name: string, next: number, aside: string): Promise<void> {
    const { disk } = this.#options;
    await this.#fence(name, 'a new log');
    const folder = `${this.#options.folder}/${name}`;
    await makeDurableDirectory(disk, aside, parentDirectory(this.#options.folder));
    await this.begin(name, next);
    for (const entry of await disk.list(folder)) {
      await disk.rename(`${folder}/${entry.name}`, `${aside}/${entry.name}`);
    }
    await disk.syncDirectory(aside);
    await disk.syncDirectory(folder);
  }

  /** Makes the first opening of a log that has no files find an empty log that begins with `next`. */
  async begin(name: string, next: number): Promise<void> {
    const record = await this.#recordOf(name);
    await record?.save({ first: next, next, isOpen: false });
  }

  /** The oldest entry of a log that is open. */
  async firstOf(name: string): Promise<number> {
    return (await this.#owners.get(name))?.first ?? 0;
  }

  /** Reads a log that is open, as its owner can. */
  async *read(name: string, from: LogIndex): AsyncGenerator<LogEntry> {
    const owner = await this.#owners.get(name);
    if (owner !== undefined) yield* owner.read(from);
  }

  async list(): Promise<readonly string[]> {
    const entries = await this.#options.disk.list(this.#options.folder);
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
    const folder = `${this.#options.folder}/${name}`;
    await disk.makeDirectory(folder);
    await disk.syncDirectory(this.#options.folder);
    const record = await this.#recordOf(name);
    const aside = asideFor?.(name);
    if (aside !== undefined && record !== undefined) {
      const loss = await salvageLog({ disk, name, folder, record, aside });
      if (loss !== undefined) observer?.lost?.(loss);
    }
    const salt = random.integer(2 ** 32);
    return LocalLog.open({
      name,
      folder,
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
