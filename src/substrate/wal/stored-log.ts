/**
 * Inspects a log on disk without locking, truncating or creating anything.
 *
 * This is safe while a server is writing. Only the bytes that a segment had at the start are read,
 * and a group is written only after the previous one was synced. The result is therefore a prefix
 * of the log, and a torn tail is a write in progress. Segments truncated meanwhile are omitted.
 */
import type { LogIndex } from '../../base/brand.ts';
import { type Disk, ifMissing } from '../../host/files/disk.ts';
import { checkEpoch, checkHeader, checkSegment, type SegmentError } from './check-segment.ts';
import { ExtentRecord, missingEnds } from './extent.ts';
import { LogCorruption, type LogEntry, type LogIncomplete, LogTrimmed } from './log.ts';
import { parseSegmentName, type SegmentHeader, segmentName } from './log-format.ts';
import { type SegmentFile, scanSegment } from './segment-scan.ts';

export interface StoredError extends SegmentError {
  /** Number of bytes from the error to the end of the file. */
  readonly bytes: number;
}

export interface StoredSegment {
  readonly file: string;
  readonly first: LogIndex;
  /** The index after the last entry that can be read. */
  readonly next: LogIndex;
  /** Undefined when the header cannot be read. */
  readonly epoch: number | undefined;
  readonly bytes: number;
  readonly fault: StoredError | undefined;
}

export interface StoredLog {
  /** The segments, oldest first. */
  readonly segments: readonly StoredSegment[];
  readonly first: LogIndex;
  /** All entries from `first` up to this index can be read. */
  readonly soundUntil: LogIndex;
  /** The first corruption that would fail startup. */
  readonly damage: StoredError | undefined;
  /** The torn tail that a successful recovery would truncate. */
  readonly tornTail: StoredError | undefined;
}

/** Reads and verifies the whole log in `dir`. */
export async function examineLog(disk: Disk, dir: string): Promise<StoredLog> {
  const found = await findSegments(disk, dir);
  const segments: StoredSegment[] = [];
  let epoch = 0;
  for (const [at, segment] of found.entries()) {
    const examined = await examineSegment(disk, segment, {
      previousEpoch: epoch,
      following: found[at + 1],
    });
    if (examined !== undefined) segments.push(examined);
    epoch = segment.header?.epoch ?? epoch;
  }
  const errors = segments.flatMap(({ fault }) => fault ?? []);
  const damaged = segments.find(({ fault }) => fault?.kind === 'damaged');
  return {
    segments,
    first: segments[0]?.first ?? (0 as LogIndex),
    soundUntil: (damaged ?? segments.at(-1))?.next ?? (0 as LogIndex),
    damage: damaged?.fault,
    tornTail: errors.find(({ kind }) => kind === 'torn'),
  };
}

/** The bounds of a log, found by scanning only its last segment. */
export interface StoredLogBounds {
  readonly segments: readonly Pick<StoredSegment, 'file' | 'first' | 'next'>[];
  readonly first: LogIndex;
  /** The index after the last entry that can be read. */
  readonly next: LogIndex;
}

/** Finds the bounds of the log in `dir` without verifying all of it. */
export async function readLogBounds(disk: Disk, dir: string): Promise<StoredLogBounds> {
  const found = await findSegments(disk, dir);
  const last = found.at(-1);
  const deps = { previousEpoch: 0, following: undefined };
  const examined = last && (await examineSegment(disk, last, deps));
  const next = examined?.next ?? (0 as LogIndex);
  const segments = found.map(({ path, first }, at) => ({
    file: path,
    first: first as LogIndex,
    next: (found[at + 1]?.first ?? next) as LogIndex,
  }));
  return { segments, first: segments[0]?.first ?? next, next };
}

/** Checks a log that is not being written for missing ends, which would fail startup. */
export async function missingFrom(
  disk: Disk,
  { extents, name }: { readonly extents: string; readonly name: string },
  { segments, soundUntil }: Pick<StoredLog, 'segments' | 'soundUntil'>,
): Promise<LogIncomplete | undefined> {
  const { extent } = await ExtentRecord.read(disk, extents, name);
  const found = segments.map(({ first, epoch = 0 }) => ({ first, epoch }));
  const next = segments.length > 0 ? soundUntil : (extent?.first ?? 0);
  return extent && missingEnds(name, { segments: found, next }, extent);
}

/**
 * Yields all readable entries from `from` on. After corruption it continues with the next segment,
 * so indexes may jump, but not below `soundUntil`. Throws LogTrimmed if a server has truncated the
 * log since it was examined.
 */
export async function* readStoredLog(
  disk: Disk,
  log: Pick<StoredLogBounds, 'segments'>,
  from: LogIndex,
): AsyncGenerator<LogEntry> {
  for (const { file: path, first, next } of log.segments) {
    if (next <= from || next === first) continue;
    const file = await disk.open(path, 'read').catch(ifMissing);
    if (file === undefined) throw new LogTrimmed(`${path} was trimmed away just now`);
    try {
      const header = await checkHeader(file, first);
      if ('kind' in header) throw new LogCorruption(header, header.why);
      for await (const entries of scanSegment(file, header, next)) {
        for (const entry of entries) if (entry.index >= from) yield entry;
      }
    } finally {
      await file.close();
    }
  }
}

interface FoundSegment {
  readonly path: string;
  readonly first: number;
  readonly size: number;
  /** Undefined when the header cannot be read. */
  readonly header: SegmentHeader | undefined;
}

async function findSegments(disk: Disk, dir: string): Promise<FoundSegment[]> {
  const found: FoundSegment[] = [];
  for (const { name } of await disk.list(dir)) {
    const first = parseSegmentName(name);
    if (first === undefined) continue;
    const path = `${dir}/${segmentName(first)}`;
    const file = await disk.open(path, 'read').catch(ifMissing);
    if (file === undefined) continue;
    try {
      const header = await checkHeader(file, first);
      const size = await file.size();
      found.push({ path, first, size, header: 'kind' in header ? undefined : header });
    } finally {
      await file.close();
    }
  }
  return found;
}

/** Returns undefined if the segment has been removed. */
async function examineSegment(
  disk: Disk,
  { path, first, size, header }: FoundSegment,
  deps: { readonly previousEpoch: number; readonly following: FoundSegment | undefined },
): Promise<StoredSegment | undefined> {
  const file = await disk.open(path, 'read').catch(ifMissing);
  if (file === undefined) return undefined;
  try {
    const { following, previousEpoch } = deps;
    const prefix = prefixOf(file, size);
    const verdict = await checkSegment(
      prefix,
      first,
      following && { first: following.first, epoch: following.header?.epoch },
    );
    const error = verdict.fault ?? (header && checkEpoch(prefix, header, previousEpoch));
    return {
      file: path,
      first: first as LogIndex,
      next: verdict.next as LogIndex,
      epoch: header?.epoch,
      bytes: size,
      fault: error && { ...error, bytes: size - error.offset },
    };
  } finally {
    await file.close();
  }
}

/** A view of the first bytes of a file that may be growing. */
function prefixOf(file: SegmentFile, bytes: number): SegmentFile {
  return {
    path: file.path,
    read: (into, at) => file.read(into.subarray(0, Math.max(0, bytes - at)), at),
    size: () => Promise.resolve(bytes),
  };
}
