/**
 * The bytes of a message in a lane, version 1. All numbers are little-endian. jetstream-lane.ts
 * explains lanes and the purpose of the fields.
 *
 *   offset size  field
 *        0    4  magic "TLAN"
 *        4    1  version, 1
 *        5    1  what it is: 1 fence, 2 whole entries, 3 a piece of an entry, 4 its last piece
 *        6    2  zero
 *        8    8  epoch of the writer; 0 in a fence whose own position is the epoch
 *       16   40  waypoint: oldest entry kept, position, epoch, batch number, index of the batch's
 *                first entry
 *       56    8  number of the batch; 0 in a fence
 *       64    8  index of its first entry
 *       72    4  count of entries (or pieces) that follow
 *       76    4  chain of the waypoint
 *       80    4  chain of the batch; 0 in a fence
 *       84    4  crc32 of bytes 0..84 and of all after 88
 *       88       for each entry: 4 bytes length, payload
 */
import { crc32 } from 'node:zlib';
import { getUint64, setUint64 } from './log-format.ts';

export const MESSAGE_HEADER_BYTES = 88;
/** Bytes that an entry takes in addition to its payload. */
export const ENTRY_LENGTH_BYTES = 4;

const CHECKSUM_AT = 84;
const MAGIC = 0x4e414c54; // "TLAN"
const VERSION = 1;

/**
 * A safe starting point for reading a lane: every copy of batch `number` or later in this lane
 * comes after `position`. A waypoint stays valid forever, so any later message may repeat it.
 */
export interface Waypoint {
  /** The oldest entry that the log keeps; all before it were durable. */
  readonly kept: number;
  readonly position: number;
  /** The highest epoch that was opened in this lane up to `position`. */
  readonly epoch: number;
  /** The number below which all batches were durable. */
  readonly number: number;
  /** Index of the first entry in batch `number`. The entry begins in this batch. */
  readonly index: number;
  /** The chain checksum of batch `number`. */
  readonly chain: number;
}

export const LANE_START: Waypoint = {
  kept: 0,
  position: 0,
  epoch: 0,
  number: 0,
  index: 0,
  chain: 0,
};

interface MessageStart {
  readonly epoch: number;
  readonly waypoint: Waypoint;
}

export interface Fence extends MessageStart {
  readonly kind: 'fence';
}

export interface Batch extends MessageStart {
  /**
   * An entry that is too large for one message takes several batches: pieces, then a last piece.
   */
  readonly kind: 'entries' | 'piece' | 'last piece';
  /** Batches are numbered 0, 1, 2 … from the start of the log. */
  readonly number: number;
  /** Index of the first entry in the batch, or of the entry of which it holds a piece. */
  readonly index: number;
  /** A running checksum of all earlier batches. A mismatch means a read from a diverged replica. */
  readonly chain: number;
  readonly entries: readonly Uint8Array[];
}

export type LaneMessage = Fence | Batch;

const KINDS = ['fence', 'entries', 'piece', 'last piece'] as const;

/** The index after the last entry that this batch completes. */
export function endOf({ kind, index, entries }: Pick<Batch, 'kind' | 'index' | 'entries'>): number {
  return kind === 'piece' ? index : index + entries.length;
}

/** Returns the chain checksum for the next batch. */
export function chainAfter(batch: Omit<Batch, 'kind' | 'waypoint'>): number {
  const { chain, epoch, number, index, entries } = batch;
  const start = crc32(`${epoch} ${number} ${index}`, chain);
  return entries.reduce((sum, entry) => crc32(entry, sum), start);
}

export function encodeMessage(message: LaneMessage): Uint8Array {
  const batch = message.kind === 'fence' ? undefined : message;
  const entries = batch?.entries ?? [];
  const size = entries.reduce((sum, { length }) => sum + ENTRY_LENGTH_BYTES + length, 0);
  const bytes = Buffer.allocUnsafe(MESSAGE_HEADER_BYTES + size);
  const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
  view.setUint32(0, MAGIC, true);
  view.setUint32(4, VERSION + ((KINDS.indexOf(message.kind) + 1) << 8), true);
  const { epoch, waypoint } = message;
  const { kept, position, epoch: opened, number, index } = waypoint;
  const fields = [epoch, kept, position, opened, number, index, batch?.number ?? 0];
  for (const [at, field] of [...fields, batch?.index ?? 0].entries()) {
    setUint64(view, 8 + 8 * at, field);
  }
  view.setUint32(72, entries.length, true);
  let at = MESSAGE_HEADER_BYTES;
  for (const entry of entries) {
    view.setUint32(at, entry.length, true);
    bytes.set(entry, at + ENTRY_LENGTH_BYTES);
    at += ENTRY_LENGTH_BYTES + entry.length;
  }
  view.setUint32(76, waypoint.chain, true);
  view.setUint32(80, batch?.chain ?? 0, true);
  view.setUint32(CHECKSUM_AT, checksum(bytes), true);
  return bytes;
}

/** Returns the message with copies of its entries, or a string that describes the error. */
export function decodeMessage(bytes: Uint8Array): LaneMessage | string {
  if (bytes.length < MESSAGE_HEADER_BYTES) return 'the message is incomplete';
  const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
  if (view.getUint32(0, true) !== MAGIC) return 'this is not a message of a log';
  if (checksum(bytes) !== view.getUint32(CHECKSUM_AT, true))
    return 'it does not match its checksum';
  const version = view.getUint8(4);
  if (version !== VERSION) return `message version ${version} needs a newer program`;
  const kind = KINDS[view.getUint8(5) - 1];
  if (kind === undefined) return 'it is of no known kind';

  const start = {
    epoch: getUint64(view, 8),
    waypoint: {
      kept: getUint64(view, 16),
      position: getUint64(view, 24),
      epoch: getUint64(view, 32),
      number: getUint64(view, 40),
      index: getUint64(view, 48),
      chain: view.getUint32(76, true),
    },
  };
  if (kind === 'fence') return { kind, ...start };
  return {
    kind,
    ...start,
    number: getUint64(view, 56),
    index: getUint64(view, 64),
    chain: view.getUint32(80, true),
    entries: decodeEntries(bytes, view),
  };
}

function decodeEntries(bytes: Uint8Array, view: DataView): Uint8Array[] {
  let at = MESSAGE_HEADER_BYTES;
  return Array.from({ length: view.getUint32(72, true) }, () => {
    const from = at + ENTRY_LENGTH_BYTES;
    at = from + view.getUint32(at, true);
    return new Uint8Array(bytes.subarray(from, at));
  });
}

function checksum(bytes: Uint8Array): number {
  return crc32(bytes.subarray(MESSAGE_HEADER_BYTES), crc32(bytes.subarray(0, CHECKSUM_AT)));
}
