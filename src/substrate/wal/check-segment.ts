/**
 * Reads a whole stored segment, verifies every checksum, and decides what is wrong, without
 * changing anything. Both the recovery at a start and the examination of a log use this result:
 *
 *   a bad entry, and another segment follows           damage
 *   entries missing before the following segment       damage
 *   a bad entry in the last segment, and a later       damage
 *     entry that proves it was durable (log-format.ts)
 *   a bad entry in the last segment without such proof torn tail of a write that was never
 *                                                      acknowledged
 *   entries past the first of a newer epoch's segment  written by an overtaken owner, and refused
 *                                                      by its successor: not read
 *
 * Damage to the very last group looks like a torn write, and is treated as one.
 */
import { missingText } from './extent.ts';
import type { SegmentHeader } from './log-format.ts';
import {
  latestGroupAfter,
  readSegmentHeader,
  type ScanEnd,
  type SegmentFile,
  scanSegment,
} from './segment-scan.ts';

export interface SegmentError {
  /** A start cuts off a torn end. If a segment is damaged, the start fails. */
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
  /** Byte at which this entry ends. */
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

/** Returns the header of the segment whose name says that it begins with `first`, or a fault. */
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

/** Checks that epochs only grow from segment to segment. */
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
  const fault =
    following === undefined
      ? await faultOfLast(file, header, end)
      : faultOfClosed(file, { header, end, size, following });
  return { next, offset, size, groupOffset, fault };
}

/**
 * Checks a segment that is followed by another one, and must therefore have every entry up to it.
 */
function faultOfClosed(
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
    const why = missingText(end.index, following.first);
    return damage(file, { ...end, why });
  }
  if (size > end.offset && following.epoch === header.epoch) {
    return damage(file, { ...end, why: 'there are bytes after its last entry' });
  }
  return undefined;
}

async function faultOfLast(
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
