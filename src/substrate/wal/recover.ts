/**
 * Recovers a log's segments after a clean shutdown or a crash.
 *
 * Every segment is read in full and every checksum verified; check-segment.ts classifies errors.
 * Corrupt entries or missing segments prevent the log from opening. A torn tail is truncated and
 * reported.
 *
 * The last group may not be on disk yet: the process was killed before syncing it, or the sync
 * failed, after which Linux marks the pages clean. That group is therefore rewritten and synced
 * here, before any reader depends on it.
 */
import type { Disk, DiskFile } from '../../host/files/disk.ts';
import { checkEpoch, checkHeader, checkSegment, type SegmentError } from './check-segment.ts';
import { type LogExtent, missingEnds } from './extent.ts';
import { LogCorruption, LogIncomplete, type LogRecovery } from './log.ts';
import { parseSegmentName, SEGMENT_HEADER_BYTES, segmentName } from './log-format.ts';

export interface Segment {
  readonly path: string;
  readonly first: number;
  readonly epoch: number;
}

export interface Recovered {
  /** The segments, oldest first. */
  readonly segments: readonly Segment[];
  readonly next: number;
  /** Epoch of the last writer; -1 if there was none. */
  readonly epoch: number;
  readonly bytes: number;
  readonly tornTail: LogRecovery['tornTail'];
}

export const TEMPORARY_SUFFIX = '.new';
/** Bytes that are read and written at once. */
const REWRITE_BYTES = 1024 * 1024;

export interface RecoverOptions {
  readonly disk: Disk;
  readonly name: string;
  readonly directory: string;
  readonly extent: LogExtent | undefined;
  readonly traceOf: ((log: string) => Promise<string | undefined>) | undefined;
}

/** Throws LogCorruption, or LogIncomplete when entries are missing. */
export async function recoverLog(options: RecoverOptions): Promise<Recovered> {
  const { disk, name, directory: dir, extent, traceOf } = options;
  const found = await recoverSegments(disk, dir, extent);
  const missing = extent && missingEnds(name, found, extent);
  if (missing !== undefined) throw missing;
  if (found.segments.length > 0 || extent !== undefined) return found;
  const trace = await traceOf?.(name);
  if (trace !== undefined) throw new LogIncomplete(name, `all of it is missing, but ${trace}`);
  return found;
}

async function recoverSegments(
  disk: Disk,
  dir: string,
  { first, next: durable }: Pick<LogExtent, 'first' | 'next'> = { first: 0, next: 0 },
): Promise<Recovered> {
  const segments = await listSegments(disk, dir);
  let bytes = 0;
  for (const [at, segment] of segments.entries()) {
    const following = segments[at + 1];
    if (following === undefined) break;
    bytes += await verifyClosed(disk, segment, following);
  }
  const last = segments.at(-1);
  if (last === undefined)
    return { segments, next: first, epoch: -1, bytes: 0, tornTail: undefined };

  const tail = await recoverLast(disk, last, durable);
  return {
    segments,
    next: tail.next,
    epoch: last.epoch,
    bytes: bytes + tail.bytes,
    tornTail: tail.tornTail,
  };
}

async function listSegments(disk: Disk, dir: string): Promise<Segment[]> {
  const segments: Segment[] = [];
  for (const { name } of await disk.list(dir)) {
    // A crash can leave such a file between creating a segment and renaming it.
    if (name.endsWith(`.log${TEMPORARY_SUFFIX}`)) await disk.remove(`${dir}/${name}`);
    const first = parseSegmentName(name);
    if (first === undefined) continue;
    const path = `${dir}/${segmentName(first)}`;
    const previousEpoch = segments.at(-1)?.epoch ?? 0;
    const epoch = await withFile(disk, path, async (file) => {
      const header = await checkHeader(file, first);
      if ('kind' in header) throw corruption(header);
      const error = checkEpoch(file, header, previousEpoch);
      if (error !== undefined) throw corruption(error);
      return header.epoch;
    });
    segments.push({ path, first, epoch });
  }
  return segments;
}

function verifyClosed(disk: Disk, segment: Segment, following: Segment): Promise<number> {
  return withFile(disk, segment.path, async (file) => {
    const { fault, offset } = await checkSegment(file, segment.first, following);
    if (fault !== undefined) throw corruption(fault);
    return offset;
  });
}

/** Entries below `durable` are known to have been acknowledged, so they cannot be a torn tail. */
function recoverLast(disk: Disk, segment: Segment, durable: number) {
  return withFile(disk, segment.path, async (file) => {
    const verdict = await checkSegment(file, segment.first, undefined);
    const { fault, offset, size, next, groupOffset } = verdict;
    if (fault !== undefined && (fault.kind === 'damaged' || next < durable))
      throw corruption(fault);

    let tornTail: LogRecovery['tornTail'];
    if (size > offset) {
      tornTail = { file: file.path, offset, bytes: size - offset };
      await file.truncate(offset);
    }
    await rewriteAndSync(file, groupOffset, offset);
    return { next, bytes: offset - SEGMENT_HEADER_BYTES, tornTail };
  });
}

async function rewriteAndSync(file: DiskFile, from: number, until: number): Promise<void> {
  for (let at = from; at < until;) {
    const bytes = new Uint8Array(Math.min(REWRITE_BYTES, until - at));
    await file.read(bytes, at);
    await file.write([bytes], at);
    at += bytes.length;
  }
  await file.datasync();
}

async function withFile<T>(
  disk: Disk,
  path: string,
  use: (file: DiskFile) => Promise<T>,
): Promise<T> {
  const file = await disk.open(path, 'update');
  try {
    return await use(file);
  } finally {
    await file.close();
  }
}

function corruption(error: SegmentError): LogCorruption {
  return new LogCorruption(error, error.why);
}
