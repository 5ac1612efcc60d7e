/**
 * Reads a whole segment, verifies every checksum and classifies any error, without modifying the
 * file. Used by both startup recovery and offline inspection:
 *
 *   a bad entry, and another segment follows           corruption
 *   entries missing before the next segment            corruption
 *   a bad entry in the last segment, and a later       corruption
 *     entry proves it was durable (log-format.ts)
 *   a bad entry in the last segment, without proof     torn tail of an unacknowledged write
 *   entries past the start of a newer epoch's segment  written by a fenced owner; not read
 *
 * Corruption of the very last group is indistinguishable from a torn write and is treated as one.
 */
import { describeMissing } from './extent.ts';
import type { SegmentHeader } from './log-format.ts';
import {
  latestGroupAfter,
  readSegmentHeader,
  type ScanEnd,
  type SegmentFile,
  scanSegment,
} from './segment-scan.ts';

export interface SegmentError {
  /** Recovery truncates a torn tail. A damaged segment fails startup. */
  readonly kind: 'torn' | 'damaged';
  readonly file: string;
  readonly offset: number;
  /** Index of the entry that cannot be read. */
  readonly index: number;
  readonly why: string;
}

export interface SegmentVerdict {
  /** The index after the last entry that can be read. */
  readonly next: number;
  /** Byte offset at which that entry ends. */
  readonly offset: number;
  readonly size: number;
  /** Byte at which the last group of entries begins. */
  readonly groupOffset: number;
  readonly fault: SegmentError | undefined;
}

/** The segment that follows another one in the log. */
export interface FollowingSegment {
  readonly first: number;
  /** Undefined when the header cannot be read. */
  readonly epoch: number | undefined;
}

/** Reads the segment header and checks it against `first`, the index in the file name. */
export async function checkHeader(
  file: SegmentFile,
  first: number,
): Promise<SegmentHeader | SegmentError> {
  const header = await readSegmentHeader(file);
  if (typeof header === 'string') return damage(file, { offset: 0, index: first, why: header });
  if (header.first === first) return header;
  const why = `its header says that it begins with ${header.first}`;
  return damage(file, { offset: 8, index: first, why });
}

/** Checks that epochs never decrease from one segment to the next. */
export function checkEpoch(
  file: SegmentFile,
  header: SegmentHeader,
  previousEpoch: number,
): SegmentError | undefined {
  if (header.epoch >= previousEpoch) return undefined;
  const why = `epoch ${header.epoch} follows epoch ${previousEpoch}`;
  return damage(file, { offset: 16, index: header.first, why });
}

export async function checkSegment(
  file: SegmentFile,
  first: number,
  following: FollowingSegment | undefined,
): Promise<SegmentVerdict> {
  const size = await file.size();
  const header = await checkHeader(file, first);
  if ('kind' in header) {
    return { next: first, offset: 0, size, groupOffset: 0, fault: header };
  }
  const until = following?.first ?? Number.POSITIVE_INFINITY;
  const end = await drain(scanSegment(file, header, until));
  const { index: next, offset, groupOffset } = end;
  const error =
    following === undefined
      ? await checkLastSegment(file, header, end)
      : checkClosedSegment(file, { header, end, size, following });
  return { next, offset, size, groupOffset, fault: error };
}

/** Checks a closed segment, which must contain every entry up to the start of the next one. */
function checkClosedSegment(
  file: SegmentFile,
  found: {
    readonly header: SegmentHeader;
    readonly end: ScanEnd;
    readonly size: number;
    readonly following: FollowingSegment;
  },
): SegmentError | undefined {
  const { header, end, size, following } = found;
  if (end.kind === 'bad') return damage(file, end);
  if (end.index < following.first) {
    const why = describeMissing(end.index, following.first);
    return damage(file, { ...end, why });
  }
  if (size > end.offset && following.epoch === header.epoch) {
    return damage(file, { ...end, why: 'there are bytes after its last entry' });
  }
  return undefined;
}

async function checkLastSegment(
  file: SegmentFile,
  { salt }: SegmentHeader,
  end: ScanEnd,
): Promise<SegmentError | undefined> {
  if (end.kind !== 'bad') return undefined;
  const { offset, index, why } = end;
  const latestGroup = await latestGroupAfter(file, offset, salt);
  if (latestGroup <= index) return { kind: 'torn', file: file.path, offset, index, why };
  const proof = `${why}, but a group that begins with entry ${latestGroup} was written after it`;
  return damage(file, { ...end, why: proof });
}

function damage(
  file: SegmentFile,
  { offset, index, why }: Pick<SegmentError, 'offset' | 'index' | 'why'>,
): SegmentError {
  return { kind: 'damaged', file: file.path, offset, index, why };
}

async function drain(scan: AsyncGenerator<unknown, ScanEnd>): Promise<ScanEnd> {
  for (;;) {
    const step = await scan.next();
    if (step.done === true) return step.value;
  }
}
