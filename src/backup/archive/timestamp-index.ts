/**
 * Records when the entries of a single server's logs became durable, which the logs themselves do
 * not. This index is what allows a restore to any point in time.
 *
 *   log flushed ─► index record ─► write acknowledged      the archiver reads both later
 *
 * The records of all logs are in one order, so the entries up to any record form a state that the
 * server has had. Each process writes its own files, `<number>-<random>.moments`, which tells a
 * copy of the data directory apart from the original. A record has 32 bytes:
 *
 *   offset size  field
 *        0    4  crc32 of bytes 4..32
 *        4    2  ordinal of the log
 *        6    2  kind: 0 entries became durable, 1 the log was opened
 *        8    8  milliseconds since the Unix epoch, as a double like the next two fields
 *       16    8  entries below this index are durable
 *       24    8  kind 0: the oldest entry that the log needs; kind 1: the log's epoch
 *
 * Records survive a crash of the process. Entries without one were therefore never acknowledged,
 * and count as written at the next start. A power failure may also lose the records of acknowledged
 * entries. These then get the time of the last surviving record, so that no restore point lacks
 * them. The file `machine` tells the two cases apart.
 */
import { crc32 } from 'node:zlib';
import { assert } from '../../base/assert.ts';
import { BACKUP_BACKLOG_BYTES_MAX, BACKUP_INDEX_FILE_BYTES } from '../../base/limits/backup.ts';
import { LOG_SEGMENT_BYTES } from '../../base/limits/substrate.ts';
import type { Clock } from '../../host/clock.ts';
import {
  type Disk,
  ifMissing,
  readWhole,
  removeIfThere,
  replaceWhole,
} from '../../host/files/disk.ts';
import { GrowingFile } from '../../host/files/growing-file.ts';
import { type Random, randomHex } from '../../host/random.ts';
import {
  entryBytes,
  type LogEntry,
  type LogFlush,
  type LogObserver,
  type LogRecovery,
} from '../../substrate/wal/api.ts';
import type { IndexedAdvance, IndexPosition, RestorePointIndex } from './restore-point-index.ts';

export interface TimestampIndexOptions {
  readonly directory: string;
  /** The names of the logs. Their order must never change. */
  readonly logs: readonly string[];
  readonly disk: Disk;
  readonly clock: Clock;
  readonly random: Random;
  /** The size at which a new file is started. */
  readonly fileBytes?: number;
  /** A string that changes whenever the machine boots. */
  readonly bootId: string;
}

interface LogEnd {
  readonly durable: number;
  readonly first: number;
  readonly epoch: number;
}

const RECORD_BYTES = 32;
const FLUSHED = 0;
const OPENED = 1;
const SUFFIX = '.moments';
const NAME_BYTES = 4;

export class TimestampIndex implements RestorePointIndex {
  readonly #options: TimestampIndexOptions;
  readonly #ends = new Map<string, LogEnd>();
  readonly #record = new DataView(new ArrayBuffer(RECORD_BYTES));
  #file: GrowingFile | undefined;
  #end: IndexPosition;
  #lastMs = Number.NEGATIVE_INFINITY;
  /** Whether a power failure may have lost the last records of an earlier process. */
  #mayHaveLostRecords = false;
  #isComplete = true;
  /** Whether the disk is too full to retain entries only for the backup. */
  isDiskLow: () => boolean = () => false;
  /** The first entry of each log that is not archived yet; empty if there is no chain. */
  #watermark: ReadonlyMap<string, number> = new Map();
  /** The size of the entries that wait to be archived, counted from `#countedFrom` on. */
  #backlogBytes = 0;
  /** The end of each log when its entries began to be counted. */
  readonly #countedFrom = new Map<string, number>();
  /** The time of the first record after those that are being archived. */
  #behindSinceMs: number | undefined;
  /** The time of the first record that is being archived. */
  #archivingSinceMs: number | undefined;

  private constructor(options: TimestampIndexOptions, lastFile: string) {
    this.#options = options;
    this.#end = { file: lastFile, offset: 0 };
  }

  /** Reads the records of earlier processes. The directory must exist. */
  static async open(options: TimestampIndexOptions): Promise<TimestampIndex> {
    const files = await filesIn(options);
    const index = new TimestampIndex(options, files.at(-1) ?? '');
    // Each file starts by repeating the ends of all logs. The last file may be torn.
    for (const file of files.slice(-2)) {
      for await (const { log, kind, atMs, durable, extra } of recordsIn(options, file, 0)) {
        const last = index.#ends.get(log) ?? { first: 0, epoch: -1 };
        const changed = kind === OPENED ? { epoch: extra } : { first: extra };
        index.#ends.set(log, { ...last, ...changed, durable });
        index.#lastMs = atMs;
      }
    }
    const { disk, directory, bootId } = options;
    const path = `${directory}/machine`;
    const last = await readWhole(disk, path).catch(ifMissing);
    index.#mayHaveLostRecords = last !== undefined && Buffer.from(last).toString() !== bootId;
    if (last === undefined || index.#mayHaveLostRecords) {
      await replaceWhole(disk, path, Buffer.from(bootId));
    }
    return index;
  }

  /** Receives the events of the logs. It never throws, as a backup must not fail a write. */
  get observer(): Pick<Required<LogObserver>, 'recovered' | 'flushed'> {
    return {
      recovered: (recovery) => this.#guarded(() => this.#opened(recovery)),
      flushed: (flush) => this.#guarded(() => this.#flushed(flush)),
    };
  }

  /**
   * This is false if a server has run without a backup in between, if the logs were replaced, or
   * if a record could not be written.
   */
  get isComplete(): boolean {
    return this.#isComplete;
  }

  get end(): IndexPosition {
    return this.#end;
  }

  get behindSinceMs(): number | undefined {
    return this.#archivingSinceMs ?? this.#behindSinceMs;
  }

  get isTooFarBehind(): boolean {
    return this.#backlogBytes > (this.isDiskLow() ? LOG_SEGMENT_BYTES : BACKUP_BACKLOG_BYTES_MAX);
  }

  /** Returns the index from which the log must not be truncated. */
  retainedFrom(log: string): number {
    const watermark = this.isTooFarBehind ? undefined : this.#watermark.get(log);
    return watermark ?? Number.POSITIVE_INFINITY;
  }

  retain(watermark: ReadonlyMap<string, number>): void {
    this.#watermark = watermark;
  }

  onArchiving(): void {
    this.#archivingSinceMs = this.#behindSinceMs;
    this.#behindSinceMs = undefined;
  }

  onArchived(log: string, entries: readonly LogEntry[]): void {
    const countedFrom = this.#countedFrom.get(log) ?? Number.POSITIVE_INFINITY;
    for (const { index, payload } of entries) {
      if (index >= countedFrom) this.#backlogBytes -= entryBytes(payload.length);
    }
  }

  onArchivingEnded({ isComplete }: { readonly isComplete: boolean }): void {
    if (!isComplete) this.#behindSinceMs = this.behindSinceMs;
    this.#archivingSinceMs = undefined;
  }

  async restart(first: ReadonlyMap<string, number>): Promise<IndexPosition> {
    this.#rotate();
    this.#isComplete = true;
    this.#backlogBytes = 0;
    const position = this.#end;
    for (const [log, end] of this.#ends) {
      const { epoch, durable } = end;
      const oldest = first.get(log) ?? end.first;
      this.#ends.set(log, { ...end, first: oldest });
      this.#countedFrom.set(log, durable);
      this.#write(log, OPENED, durable, epoch);
      this.#write(log, FLUSHED, durable, oldest);
    }
    await this.truncate(position);
    return position;
  }

  /** Every entry is indexed before it is acknowledged, so there is nothing to wait for. */
  async sync(): Promise<void> {}

  async recordTruncation(firstEntries: ReadonlyMap<string, number>): Promise<void> {
    for (const [log, { durable, first }] of this.#ends) {
      this.#write(log, FLUSHED, durable, Math.max(first, firstEntries.get(log) ?? 0));
    }
  }

  async *read(from: IndexPosition, until: IndexPosition): AsyncGenerator<IndexedAdvance> {
    for (const file of await filesIn(this.#options)) {
      if (file < from.file || file > until.file) continue;
      let offset = file === from.file ? from.offset : 0;
      for await (const record of recordsIn(this.#options, file, offset)) {
        if (file === until.file && offset >= until.offset) return;
        offset += RECORD_BYTES;
        const { log, kind, atMs, durable, extra: first } = record;
        const after = { file, offset };
        if (kind === FLUSHED) yield { advance: { log, atMs, durable, first }, after };
      }
    }
  }

  async has({ file, offset }: IndexPosition): Promise<boolean> {
    const { disk, directory } = this.#options;
    const opened = await disk.open(pathOf(directory, file), 'read').catch(ifMissing);
    const bytes = await opened?.size();
    await opened?.close();
    return bytes !== undefined && bytes >= offset;
  }

  async truncate(before: IndexPosition): Promise<void> {
    const { disk, directory } = this.#options;
    const isAll = before.file === this.#end.file && before.offset === this.#end.offset;
    if (isAll) this.#behindSinceMs = undefined;
    for (const file of await filesIn(this.#options)) {
      if (file < before.file) await removeIfThere(disk, pathOf(directory, file));
    }
  }

  #guarded(write: () => void): void {
    try {
      write();
    } catch {
      // The disk may be full. The archiver then starts a new chain.
      this.#isComplete = false;
    }
  }

  #opened({ log, first, next, epoch }: LogRecovery): void {
    const last = this.#ends.get(log);
    if (last !== undefined && (last.epoch + 1 !== epoch || last.durable > next)) {
      this.#isComplete = false;
    }
    this.#ends.set(log, { first, durable: next, epoch });
    this.#countedFrom.set(log, next);
    const atMs = last !== undefined && this.#mayHaveLostRecords ? this.#lastMs : undefined;
    this.#write(log, OPENED, next, epoch, atMs);
    this.#write(log, FLUSHED, next, first, atMs);
  }

  #flushed({ log, first, durable, bytes }: LogFlush): void {
    this.#ends.set(log, { first, durable, epoch: this.#ends.get(log)?.epoch ?? -1 });
    this.#backlogBytes += bytes;
    this.#write(log, FLUSHED, durable, first);
  }

  #write(log: string, kind: number, durable: number, extra: number, atMs?: number): void {
    const { logs, clock, fileBytes = BACKUP_INDEX_FILE_BYTES } = this.#options;
    const number = logs.indexOf(log);
    assert(number >= 0, `the log ${log} is not in the list`);
    if (this.#file === undefined || this.#end.offset >= fileBytes) {
      const lastMs = Number.isFinite(this.#lastMs) ? this.#lastMs : undefined;
      this.#rotate();
      for (const [each, end] of this.#ends) {
        this.#write(each, OPENED, end.durable, end.epoch, lastMs);
      }
    }
    const record = this.#record;
    this.#lastMs = atMs ?? clock.nowMs();
    this.#behindSinceMs ??= this.#lastMs;
    record.setUint16(4, number, true);
    record.setUint16(6, kind, true);
    record.setFloat64(8, this.#lastMs, true);
    record.setFloat64(16, durable, true);
    record.setFloat64(24, extra, true);
    record.setUint32(0, checksumOf(record), true);
    this.#file?.append(new Uint8Array(record.buffer));
    const { file, offset } = this.#end;
    this.#end = { file, offset: offset + RECORD_BYTES };
  }

  /** Continues in a new file. */
  #rotate(): void {
    const { random } = this.#options;
    this.#file?.close();
    const number = String((Number.parseInt(this.#end.file, 10) || 0) + 1);
    const file = `${number.padStart(10, '0')}-${randomHex(random, NAME_BYTES)}`;
    this.#file = new GrowingFile(pathOf(this.#options.directory, file));
    this.#end = { file, offset: 0 };
  }
}

interface IndexRecord {
  readonly log: string;
  readonly kind: number;
  readonly atMs: number;
  readonly durable: number;
  readonly extra: number;
}

/** Yields the records from an offset on, up to the first one that a power failure has damaged. */
async function* recordsIn(
  { disk, directory, logs }: TimestampIndexOptions,
  file: string,
  from: number,
): AsyncGenerator<IndexRecord> {
  const opened = await disk.open(pathOf(directory, file), 'read').catch(ifMissing);
  if (opened === undefined) return;
  const bytes = new Uint8Array(Math.max(0, (await opened.size()) - from));
  try {
    await opened.read(bytes, from);
  } finally {
    await opened.close();
  }
  for (let at = 0; at + RECORD_BYTES <= bytes.length; at += RECORD_BYTES) {
    const record = new DataView(bytes.buffer, at, RECORD_BYTES);
    const log = logs[record.getUint16(4, true)];
    if (record.getUint32(0, true) !== checksumOf(record) || log === undefined) return;
    yield {
      log,
      kind: record.getUint16(6, true),
      atMs: record.getFloat64(8, true),
      durable: record.getFloat64(16, true),
      extra: record.getFloat64(24, true),
    };
  }
}

function checksumOf({ buffer, byteOffset }: DataView): number {
  return crc32(new Uint8Array(buffer, byteOffset + 4, RECORD_BYTES - 4));
}

function pathOf(directory: string, file: string): string {
  return `${directory}/${file}${SUFFIX}`;
}

async function filesIn({ disk, directory }: TimestampIndexOptions): Promise<readonly string[]> {
  const names = (await disk.list(directory)).map(({ name }) => name);
  return names.filter((name) => name.endsWith(SUFFIX)).map((name) => name.slice(0, -SUFFIX.length));
}
