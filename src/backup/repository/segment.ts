/**
 * A WAL segment of a backup: the entries that the logs have received since the previous segment,
 * and the times at which they became durable. Segments are numbered without gaps.
 *
 *   header  { after: { file, offset }, logs: { <name>: { first, lengths } }, advances: [[log, …]] }
 *   bytes   all entries, one log after the other
 *
 * A segment may end between two entries that became durable together. Their advance is then stored
 * in the next segment.
 */
import type { LogIndex } from '../../base/brand.ts';
import { BACKUP_SEGMENT_ADVANCES_MAX, BACKUP_SEGMENT_BYTES } from '../../base/limits/backup.ts';
import type { LogEntry } from '../../substrate/wal/api.ts';
import type { Advance, IndexPosition } from '../archive/restore-point-index.ts';
import { BackupDamaged } from '../errors.ts';
import { pack, unpack } from './envelope.ts';
import {
  aCount,
  aNumber,
  arrayOf,
  aString,
  objectWith,
  optional,
  recordOf,
  tupleOf,
} from './json-shape.ts';

export interface Segment {
  /** The position in the timestamp index up to which this segment and the earlier ones reach. */
  readonly after: IndexPosition;
  readonly logs: ReadonlyMap<string, readonly LogEntry[]>;
  readonly advances: readonly Advance[];
}

type StoredAdvance = readonly [
  log: string,
  atMs: number,
  durable: number,
  first: number,
  isPartial?: 1,
];

// @format backup-segment
interface StoredHeader {
  readonly after: { readonly file: string; readonly offset: number };
  readonly logs: Readonly<Record<string, { readonly first: number; readonly lengths: number[] }>>;
  readonly advances: readonly StoredAdvance[];
}

const HEADER = objectWith({
  after: objectWith({ file: aString, offset: aNumber }),
  logs: recordOf(objectWith({ first: optional(aNumber), lengths: arrayOf(aCount) })),
  advances: arrayOf(tupleOf(aString, aNumber, aNumber, aNumber)),
});

export class SegmentBuilder implements Segment {
  readonly logs = new Map<string, LogEntry[]>();
  readonly advances: Advance[] = [];
  after: IndexPosition;
  #bytes = 0;

  constructor(after: IndexPosition) {
    this.after = after;
  }

  get isEmpty(): boolean {
    return this.#bytes === 0 && this.advances.length === 0;
  }

  get isFull(): boolean {
    return this.advances.length >= BACKUP_SEGMENT_ADVANCES_MAX;
  }

  fits({ payload }: LogEntry): boolean {
    return this.#bytes === 0 || this.#bytes + payload.length <= BACKUP_SEGMENT_BYTES;
  }

  add(log: string, entry: LogEntry): void {
    const entries = this.logs.get(log);
    if (entries === undefined) this.logs.set(log, [entry]);
    else entries.push(entry);
    this.#bytes += entry.payload.length;
  }

  advance(advance: Advance, after: IndexPosition): void {
    this.advances.push(advance);
    this.after = after;
  }
}

export async function encodeSegment({ after, logs, advances }: Segment): Promise<Uint8Array> {
  const lists = [...logs].map(([name, entries]) => {
    const lengths = entries.map(({ payload }) => payload.length);
    return [name, { first: entries[0]?.index, lengths }];
  });
  const header: StoredHeader = {
    after: { file: after.file, offset: after.offset },
    logs: Object.fromEntries(lists),
    advances: advances.map(({ log, atMs, durable, first, isPartial }) =>
      isPartial ? [log, atMs, durable, first, 1] : [log, atMs, durable, first],
    ),
  };
  const payloads = [...logs.values()].flatMap((entries) => entries.map(({ payload }) => payload));
  return await pack('segment', header, payloads);
}

/** Throws BackupDamaged. */
export async function decodeSegment(name: string, packed: Uint8Array): Promise<Segment> {
  const { header, bytes } = await unpack('segment', name, packed, HEADER);
  const stored = header as StoredHeader;
  let at = 0;
  const logs = new Map<string, readonly LogEntry[]>();
  for (const [log, { first, lengths }] of Object.entries(stored.logs)) {
    const entries = lengths.map((length, ordinal): LogEntry => {
      at += length;
      return { index: (first + ordinal) as LogIndex, payload: bytes.subarray(at - length, at) };
    });
    logs.set(log, entries);
  }
  if (at !== bytes.length) {
    throw new BackupDamaged(`${name} is damaged: its entries do not have the stated lengths`);
  }
  const advances = stored.advances.map(([log, atMs, durable, first, isPartial]) => {
    return { log, atMs, durable, first, isPartial: isPartial === 1 };
  });
  return { after: { file: stored.after.file, offset: stored.after.offset }, logs, advances };
}

/** The entries of a log from `first` up to `durable`. */
export interface LogEntries extends Pick<Advance, 'first' | 'durable'> {
  readonly entries: AsyncIterable<LogEntry>;
}

/** Divides whole logs into segments that have no restore points. Throws BackupDamaged. */
export async function* segmentsWith(
  logs: Iterable<readonly [string, LogEntries]>,
  after: IndexPosition,
): AsyncGenerator<Segment> {
  let builder = new SegmentBuilder(after);
  for (const [log, { first, durable, entries }] of logs) {
    let next = first;
    for await (const entry of first < durable ? entries : []) {
      if (entry.index !== next) break;
      if (!builder.fits(entry)) {
        yield builder;
        builder = new SegmentBuilder(after);
      }
      builder.add(log, entry);
      if (++next === durable) break;
    }
    if (next < durable) throw new BackupDamaged(`entry ${next} of the log ${log} is damaged`);
  }
  if (!builder.isEmpty) yield builder;
}
