/**
 * Reads the entries of one segment file in order and checks each of them. It reads chunks of about
 * SCAN_CHUNK_BYTES, and needs no other memory.
 *
 * It stops at the first entry that is not intact, and returns its position and the reason. The
 * recovery and the reader of the log decide whether this is a torn tail or damage.
 */
import type { LogIndex } from '../../base/brand.ts';
import type { DiskFile } from '../../host/files/disk.ts';
import type { LogEntry } from './log.ts';
import {
  decodeEntryHeader,
  decodeSegmentHeader,
  ENTRY_HEADER_BYTES,
  type EntryHeader,
  entryBytes,
  latestGroupIn,
  payloadIsIntact,
  SEGMENT_HEADER_BYTES,
  type SegmentHeader,
} from './log-format.ts';

/** The subset of DiskFile needed to read a segment. */
export type SegmentFile = Pick<DiskFile, 'path' | 'read' | 'size'>;

/** At this size the time for reading is small compared with that for checking. */
const SCAN_CHUNK_BYTES = 1024 * 1024;

export interface ScanEnd {
  /** 'complete' means that the file ended, or `until` was reached, directly after an entry. */
  readonly kind: 'complete' | 'bad';
  readonly offset: number;
  /** Index of the entry that should begin at `offset`. */
  readonly index: number;
  readonly why: string;
  /**
   * Byte at which the last group begins. Everything before it was synced before this group was
   * written.
   */
  readonly groupOffset: number;
}

export async function readSegmentHeader(file: SegmentFile): Promise<SegmentHeader | string> {
  const bytes = new Uint8Array(SEGMENT_HEADER_BYTES);
  const read = await file.read(bytes, 0);
  return decodeSegmentHeader(bytes.subarray(0, read));
}

/** Where an entry begins in a segment. */
export interface EntryPosition {
  readonly index: number;
  readonly offset: number;
}

/**
 * Yields the entries below index `until`, one chunk at a time, and returns how the reading ended.
 * The reading begins with the first entry of the segment, or with the one at `from`.
 */
export async function* scanSegment(
  file: SegmentFile,
  header: SegmentHeader,
  until: number,
  from: EntryPosition = { index: header.first, offset: SEGMENT_HEADER_BYTES },
): AsyncGenerator<readonly LogEntry[], ScanEnd> {
  let { offset, index } = from;
  let group: Group = { first: -1, offset };
  const end = (kind: ScanEnd['kind'], why: string): ScanEnd => {
    return { kind, offset, index, why, groupOffset: group.offset };
  };
  if (index >= until) return end('complete', '');
  let ahead = readAhead(file, offset, SCAN_CHUNK_BYTES);
  try {
    for (;;) {
      const { chunk, isLast } = await ahead;
      const { entries, used, stop, ...parsed } = parseChunk(chunk, { header, index, until, group });
      group = parsed.group;
      if (group.isInChunk) group = { first: group.first, offset: offset + group.offset };
      offset += used;
      index += entries.length;
      const hasMore = stop.kind !== 'bad' && chunk.length > 0 && index < until;
      const need = stop.kind === 'short' ? stop.need : 0;
      // The next chunk is read while the caller works on these entries.
      if (hasMore) ahead = readAhead(file, offset, Math.max(SCAN_CHUNK_BYTES, need));
      if (entries.length > 0) yield entries;
      if (stop.kind === 'bad') return end('bad', stop.why);
      if (stop.kind === 'short' && isLast) {
        return end('bad', 'the file ends inside it');
      }
      if (!hasMore) return end('complete', '');
    }
  } finally {
    // A caller that stops early closes the file next, which must not happen during a read.
    await ahead.catch(() => undefined);
  }
}

interface ReadChunk {
  readonly chunk: Uint8Array;
  /** Whether the file ended before the chunk was full. */
  readonly isLast: boolean;
}

function readAhead(file: SegmentFile, offset: number, bytes: number): Promise<ReadChunk> {
  // Each chunk needs a new buffer, because the returned payloads are views of it.
  const buffer = new Uint8Array(bytes);
  const reading = file
    .read(buffer, offset)
    .then((read) => ({ chunk: buffer.subarray(0, read), isLast: read < bytes }));
  // The read may fail before it is awaited. The error is thrown when it is.
  reading.catch(() => undefined);
  return reading;
}

type Stop =
  | { readonly kind: 'done' }
  /** The chunk ends within an entry of this size. */
  | { readonly kind: 'short'; readonly need: number }
  | { readonly kind: 'bad'; readonly why: string };

/** Entries that were written together. */
interface Group {
  readonly first: number;
  /** Offset of the first entry, in the chunk or in the file. */
  readonly offset: number;
  readonly isInChunk?: boolean;
}

interface Parsed {
  readonly group: Group;
  readonly entries: LogEntry[];
  readonly used: number;
  readonly stop: Stop;
}

function parseChunk(
  chunk: Uint8Array,
  expect: {
    readonly header: SegmentHeader;
    readonly index: number;
    readonly until: number;
    readonly group: Group;
  },
): Parsed {
  const { header, until } = expect;
  const view = new DataView(chunk.buffer, chunk.byteOffset, chunk.length);
  const entries: LogEntry[] = [];
  let { index, group } = expect;
  let at = 0;
  let stop: Stop = { kind: 'done' };
  while (at < chunk.length && index < until) {
    if (at + ENTRY_HEADER_BYTES > chunk.length) {
      stop = { kind: 'short', need: ENTRY_HEADER_BYTES };
      break;
    }
    const entry = decodeEntryHeader(view, at, header.salt);
    const why = entryError(entry, index, header);
    if (entry === undefined || why !== undefined) {
      stop = { kind: 'bad', why: why ?? '' };
      break;
    }
    const end = at + entryBytes(entry.length);
    if (end > chunk.length) {
      stop = { kind: 'short', need: end - at };
      break;
    }
    const body = chunk.subarray(at + ENTRY_HEADER_BYTES, end);
    if (!payloadIsIntact(entry, body, header.salt)) {
      stop = { kind: 'bad', why: 'its payload does not match its checksum' };
      break;
    }
    entries.push({ index: index as LogIndex, payload: body.subarray(0, entry.length) });
    if (entry.groupFirst > group.first) {
      group = { first: entry.groupFirst, offset: at, isInChunk: true };
    }
    index += 1;
    at = end;
  }
  return { entries, used: at, stop, group };
}

function entryError(
  entry: EntryHeader | undefined,
  index: number,
  header: SegmentHeader,
): string | undefined {
  if (entry === undefined) return 'its header does not match its checksum';
  if (entry.index !== index) return `entry ${entry.index} is in its place`;
  if (entry.epoch !== header.epoch >>> 0) return `it belongs to epoch ${entry.epoch}`;
  return undefined;
}

/**
 * Searches the file from `offset` on for intact entry headers, and returns the highest first index
 * of a group among them, or -1. This distinguishes a torn last group from damage (log-format.ts).
 */
export async function latestGroupAfter(
  file: SegmentFile,
  offset: number,
  salt: number,
): Promise<number> {
  let latest = -1;
  const chunk = new Uint8Array(SCAN_CHUNK_BYTES);
  for (;;) {
    const read = await file.read(chunk, offset);
    if (read < ENTRY_HEADER_BYTES) return latest;
    latest = Math.max(latest, latestGroupIn(chunk.subarray(0, read), salt));
    if (read < chunk.length) return latest;
    // The last bytes are searched again, in case a header extends over two chunks.
    offset += read - ENTRY_HEADER_BYTES;
  }
}
