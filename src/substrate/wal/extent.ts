/**
 * Records a log's first and last index outside its directory, in `<extents>/<log>.json`. Without
 * this record, a log that lost its first or last segments would just look shorter.
 *
 *   open, new segment   segment durable ─► extent recorded ─► first entry acknowledged
 *   truncate            extent recorded ─► old segments removed
 *   close               extent recorded, with the exact end
 *
 * After a crash the record therefore never claims more than the log contains. It is small and
 * written once per segment. A data directory from a release without extents gets one at its first
 * startup. An unreadable record is treated as missing.
 */
import { SerialQueue } from '../../base/concurrency/serial-queue.ts';
import { type Disk, ifMissing, readWhole, replaceWhole } from '../../host/files/disk.ts';
import { LogIncomplete } from './log.ts';

export interface LogExtent {
  /**
   * Epoch of the writer. If the log has a newer one, it was written by a version that keeps no
   * record.
   */
  readonly epoch: number;
  /** The oldest entry that has not been truncated. */
  readonly first: number;
  /** All entries below this index were durable. */
  readonly next: number;
  /** Whether there may be further entries, in a segment that begins with `next`. */
  readonly isOpen: boolean;
}

/** The segments found in the log's directory. */
export interface FoundSegments {
  readonly segments: readonly { readonly first: number; readonly epoch: number }[];
  readonly next: number;
}

const VERSION = 1;

export class ExtentRecord {
  readonly #disk: Disk;
  readonly #path: string;
  #extent: LogExtent | undefined;
  readonly #saves = new SerialQueue();

  private constructor(disk: Disk, path: string, extent: LogExtent | undefined) {
    this.#disk = disk;
    this.#path = path;
    this.#extent = extent;
  }

  /** Reads the record. `dir` must exist. */
  static async read(disk: Disk, dir: string, log: string): Promise<ExtentRecord> {
    const path = `${dir}/${log}.json`;
    const bytes = await readWhole(disk, path).catch(ifMissing);
    return new ExtentRecord(disk, path, bytes && decode(bytes));
  }

  get extent(): LogExtent | undefined {
    return this.#extent;
  }

  /** Resolves when the change is durable. */
  save(change: Partial<LogExtent>): Promise<void> {
    const extent = { epoch: 0, first: 0, next: 0, isOpen: false, ...this.#extent, ...change };
    this.#extent = extent;
    const bytes = Buffer.from(`${JSON.stringify({ version: VERSION, ...extent })}\n`);
    return this.#saves.run(() => replaceWhole(this.#disk, this.#path, bytes));
  }
}

/** Returns an error if entries are missing at either end of the log. */
export function missingEnds(
  log: string,
  { segments, next }: FoundSegments,
  extent: LogExtent,
): LogIncomplete | undefined {
  const [oldest, newest] = [segments[0], segments.at(-1)];
  if (next < extent.next) {
    return new LogIncomplete(log, describeMissing(next, extent.next));
  }
  if (extent.isOpen && (newest === undefined || newest.first < extent.next)) {
    return new LogIncomplete(log, `the entries from ${extent.next} on are missing`);
  }
  if (oldest === undefined || newest === undefined || newest.epoch > extent.epoch) return undefined;
  if (oldest.first <= extent.first) return undefined;
  return new LogIncomplete(log, describeMissing(extent.first, oldest.first));
}

export function describeMissing(from: number, until: number): string {
  return until - from === 1
    ? `entry ${from} is missing`
    : `entries ${from} to ${until - 1} are missing`;
}

function decode(bytes: Uint8Array): LogExtent | undefined {
  try {
    const { version, epoch, first, next, isOpen } = JSON.parse(Buffer.from(bytes).toString());
    const isKnown = version === VERSION && [epoch, first, next].every(Number.isSafeInteger);
    return isKnown ? { epoch, first, next, isOpen: isOpen === true } : undefined;
  } catch {
    return undefined; // Invalid JSON.
  }
}
