/**
 * The bytes of a log segment, version 1. All numbers are little-endian.
 *
 * Segment header, 64 bytes at offset 0:
 *
 *   offset size  field
 *        0    4  magic "TLOG"
 *        4    4  version, 1
 *        8    8  index of the first entry; also the file's name, in 20 decimal digits
 *       16    8  epoch of the writer: grows by one whenever the log is opened
 *       24    4  salt, random per epoch
 *       28   32  zero
 *       60    4  crc32 of bytes 0..60
 *
 * Entry, repeated to the end of the file, each at a multiple of 8:
 *
 *        0    4  crc32 of the payload and its padding, started from the salt
 *        4    4  payload length in bytes
 *        8    8  index
 *       16    8  index of the first entry of the group it was written with
 *       24    4  epoch (its low 32 bits)
 *       28    4  crc32 of bytes 0..28, started from the salt
 *       32    n  payload
 *     32+n       zeros up to a multiple of 8
 *
 * A group is written only after the group before it was synced. An intact entry header whose group
 * begins after entry i therefore proves that i was durable: if i cannot be read, the file is
 * damaged. A power failure can only tear the last group, in any order of its sectors.
 *
 * The header has its own checksum, so that the length is verified before it is used. When a damaged
 * file is searched, the salt prevents payloads that contain log bytes (a stored log, malicious
 * data) from being mistaken for entries.
 */
import { crc32 } from 'node:zlib';
import { LOG_ENTRY_BYTES_MAX } from '../../base/limits/substrate.ts';
import { LogTooNew } from './log.ts';

export const SEGMENT_HEADER_BYTES = 64;
export const ENTRY_HEADER_BYTES = 32;
export const ENTRY_ALIGN = 8;

const MAGIC = 0x474f4c54; // "TLOG"
const VERSION = 1;
const UINT32 = 2 ** 32;

export interface SegmentHeader {
  readonly first: number;
  readonly epoch: number;
  readonly salt: number;
}

export interface EntryHeader {
  readonly index: number;
  readonly groupFirst: number;
  readonly epoch: number;
  readonly length: number;
  readonly payloadCrc: number;
}

export interface EntryOrigin {
  readonly index: number;
  readonly groupFirst: number;
  readonly epoch: number;
  readonly salt: number;
}

export function segmentName(first: number): string {
  return `${String(first).padStart(20, '0')}.log`;
}

/** The first index, which is part of the file's name; undefined for other files. */
export function parseSegmentName(name: string): number | undefined {
  return /^\d{20}\.log$/.test(name) ? Number(name.slice(0, 20)) : undefined;
}

export function encodeSegmentHeader(header: SegmentHeader): Uint8Array {
  const bytes = new Uint8Array(SEGMENT_HEADER_BYTES);
  const view = new DataView(bytes.buffer);
  view.setUint32(0, MAGIC, true);
  view.setUint32(4, VERSION, true);
  setUint64(view, 8, header.first);
  setUint64(view, 16, header.epoch);
  view.setUint32(24, header.salt, true);
  view.setUint32(60, crc32(bytes.subarray(0, 60)), true);
  return bytes;
}

/** Returns the header, or a string that describes the error. Throws LogTooNew. */
export function decodeSegmentHeader(bytes: Uint8Array): SegmentHeader | string {
  if (bytes.length < SEGMENT_HEADER_BYTES) return 'the segment header is incomplete';
  const view = new DataView(bytes.buffer, bytes.byteOffset, SEGMENT_HEADER_BYTES);
  if (view.getUint32(0, true) !== MAGIC) return 'this is not a log segment';
  if (crc32(bytes.subarray(0, 60)) !== view.getUint32(60, true)) {
    return 'the segment header does not match its checksum';
  }
  const version = view.getUint32(4, true);
  if (version !== VERSION) {
    throw new LogTooNew(
      `a segment of the log has version ${version}, and this program knows version ${VERSION}; ` +
        'run the program that wrote it, or a newer one',
    );
  }
  return {
    first: getUint64(view, 8),
    epoch: getUint64(view, 16),
    salt: view.getUint32(24, true),
  };
}

/** Size of an entry in the file. */
export function entryBytes(payloadLength: number): number {
  return (ENTRY_HEADER_BYTES + payloadLength + ENTRY_ALIGN - 1) & -ENTRY_ALIGN;
}

/** Writes the entry at `at` and returns the offset after it. The view is of all the bytes. */
export function encodeEntry(
  target: { readonly bytes: Uint8Array; readonly view: DataView },
  at: number,
  origin: EntryOrigin,
  payload: Uint8Array,
): number {
  const { bytes, view } = target;
  const body = at + ENTRY_HEADER_BYTES;
  const end = at + entryBytes(payload.length);
  bytes.set(payload, body);
  bytes.fill(0, body + payload.length, end);
  view.setUint32(at, crc32(bytes.subarray(body, end), origin.salt), true);
  view.setUint32(at + 4, payload.length, true);
  setUint64(view, at + 8, origin.index);
  setUint64(view, at + 16, origin.groupFirst);
  view.setUint32(at + 24, origin.epoch >>> 0, true);
  view.setUint32(at + 28, crc32(bytes.subarray(at, at + 28), origin.salt), true);
  return end;
}

/**
 * Reads the header at `at`, which must be complete in the buffer. Undefined if it is not intact.
 */
export function decodeEntryHeader(
  view: DataView,
  at: number,
  salt: number,
): EntryHeader | undefined {
  const bytes = new Uint8Array(view.buffer, view.byteOffset + at, 28);
  if (crc32(bytes, salt) !== view.getUint32(at + 28, true)) return undefined;
  const length = view.getUint32(at + 4, true);
  if (length > LOG_ENTRY_BYTES_MAX) return undefined;
  return {
    index: getUint64(view, at + 8),
    groupFirst: getUint64(view, at + 16),
    epoch: view.getUint32(at + 24, true),
    length,
    payloadCrc: view.getUint32(at, true),
  };
}

/** `body` is the payload with its padding. */
export function payloadIsIntact(header: EntryHeader, body: Uint8Array, salt: number): boolean {
  return crc32(body, salt) === header.payloadCrc;
}

export interface IntactEntry {
  readonly index: number;
  readonly payload: Uint8Array;
  /** The entry with its header, as it is in the file. */
  readonly bytes: Uint8Array;
}

/** All intact entries of a segment file below index `until`, including those after damaged ones. */
export function intactEntries(
  segment: Uint8Array,
  { first, epoch, salt }: SegmentHeader,
  until: number,
): readonly IntactEntry[] {
  const view = new DataView(segment.buffer, segment.byteOffset, segment.length);
  const found: IntactEntry[] = [];
  let next = first;
  for (let at = SEGMENT_HEADER_BYTES; at + ENTRY_HEADER_BYTES <= segment.length;) {
    const header = mayBeEntry(view, at) ? decodeEntryHeader(view, at, salt) : undefined;
    const body = at + ENTRY_HEADER_BYTES;
    const end = header === undefined ? at : at + entryBytes(header.length);
    const isIntact =
      header !== undefined &&
      end <= segment.length &&
      header.epoch === epoch >>> 0 &&
      header.index >= next &&
      payloadIsIntact(header, segment.subarray(body, end), salt);
    if (!isIntact) {
      at += ENTRY_ALIGN;
      continue;
    }
    const { index, length } = header;
    if (index >= until) break;
    const payload = segment.subarray(body, body + length);
    found.push({ index, payload, bytes: segment.subarray(at, end) });
    next = index + 1;
    at = end;
  }
  return found;
}

/** A cheap plausibility check of the length and the indexes. */
function mayBeEntry(view: DataView, at: number): boolean {
  if (view.getUint32(at + 4, true) > LOG_ENTRY_BYTES_MAX) return false;
  return view.getUint32(at + 12, true) <= 0x1f_ffff && view.getUint32(at + 20, true) <= 0x1f_ffff;
}

/**
 * The highest first index of a group among the intact entry headers in `bytes`, or -1 if there are
 * none. `bytes` must begin at a multiple of 8 in the file.
 */
export function latestGroupIn(bytes: Uint8Array, salt: number): number {
  const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
  let latest = -1;
  for (let at = 0; at + ENTRY_HEADER_BYTES <= bytes.length; at += ENTRY_ALIGN) {
    if (!mayBeEntry(view, at)) continue;
    const header = decodeEntryHeader(view, at, salt);
    if (header !== undefined) latest = Math.max(latest, header.groupFirst);
  }
  return latest;
}

/** Writes a whole number of at most 2^53. */
export function setUint64(view: DataView, at: number, value: number): void {
  view.setUint32(at, value % UINT32, true);
  view.setUint32(at + 4, Math.floor(value / UINT32), true);
}

export function getUint64(view: DataView, at: number): number {
  return view.getUint32(at + 4, true) * UINT32 + view.getUint32(at, true);
}
