/**
 * The envelope of the files that describe a backup: WAL segments, checkpoints, the origins of
 * timelines, and the listings of users' buckets.
 *
 *   line 1   {"tessera":"backup-part","v":1,"codec":"zstd","length":…,"crc32":…}
 *   rest     compressed: a line of JSON (the header), followed by the bytes that it describes
 *
 * The checksum covers the rest as it is stored. Versions of Node without Zstandard do not compress.
 */
import { promisify } from 'node:util';
import * as zlib from 'node:zlib';
import {
  BACKUP_ENVELOPE_BYTES_MAX,
  BACKUP_FILE_BYTES_MAX,
  BACKUP_SEGMENT_BYTES,
} from '../../base/limits/backup.ts';
import { zstdDecoder } from '../../magnetic/api.ts';
import { BackupDamaged } from '../errors.ts';
import { isEncrypted } from './cipher.ts';
import { aCount, aString, objectWith, type Shape } from './json-shape.ts';

/** The name under which each kind of file identifies itself. */
const STORED_KINDS = {
  segment: 'backup-part',
  checkpoint: 'backup-point',
  listing: 'backup-files',
  timeline: 'backup-timeline',
  garbage: 'backup-garbage',
} as const;

type FileKind = keyof typeof STORED_KINDS;

interface Contents {
  /** Any JSON value. */
  readonly header: unknown;
  readonly bytes: Uint8Array;
}

// @format backup-envelope
interface Envelope {
  readonly tessera: string;
  readonly v: number;
  readonly codec: 'zstd' | 'none';
  /** The number of bytes before compression. */
  readonly length: number;
  readonly crc32: number;
}

/** The properties that the envelopes of all format versions have. */
const ENVELOPE = objectWith({ tessera: aString, v: aCount });
const VERSION = 1;
const LINE_FEED = 10;

type Compress = (
  bytes: Uint8Array,
  options: { readonly params: Readonly<Record<number, number>>; readonly chunkSize: number },
) => Promise<Uint8Array>;

const { zstdCompress } = zlib as { readonly zstdCompress?: Parameters<typeof promisify>[0] };
const compress =
  zstdCompress === undefined ? undefined : (promisify(zstdCompress) as unknown as Compress);
/**
 * Parameter 100 is ZSTD_c_compressionLevel; the fastest level takes a third of the time of the
 * default one. Node fetches each output chunk separately, which is slow if the chunks are small.
 */
const FASTEST = { params: { 100: 1 }, chunkSize: 1024 * 1024 };
/** A buffer that is reused, because the kernel takes longer to zero a new one than we to fill it. */
let spare = Buffer.alloc(0);

export async function pack(
  kind: FileKind,
  header: unknown,
  bytes: readonly Uint8Array[],
): Promise<Uint8Array> {
  const all = [Buffer.from(`${JSON.stringify(header)}\n`), ...bytes];
  const length = all.reduce((sum, each) => sum + each.length, 0);
  const buffer = spare.length < length ? Buffer.allocUnsafeSlow(length) : spare;
  // Another file may be packed concurrently.
  spare = Buffer.alloc(0);
  let at = 0;
  for (const each of all) {
    buffer.set(each, at);
    at += each.length;
  }
  const whole = buffer.subarray(0, length);
  const stored = (await compress?.(whole, FASTEST)) ?? whole;
  const envelope: Envelope = {
    tessera: STORED_KINDS[kind],
    v: VERSION,
    codec: compress === undefined ? 'none' : 'zstd',
    length,
    crc32: zlib.crc32(stored),
  };
  const packed = Buffer.concat([Buffer.from(`${JSON.stringify(envelope)}\n`), stored]);
  if (buffer.length <= 2 * BACKUP_SEGMENT_BYTES) spare = buffer;
  return packed;
}

/** Throws BackupDamaged, with the file's `name` in the message, unless the header has the shape. */
export async function unpack(
  kind: FileKind,
  name: string,
  bytes: Uint8Array,
  shape: Shape,
): Promise<Contents> {
  if (isEncrypted(bytes)) {
    throw new BackupDamaged(`${name} is encrypted; set TESSERA_BACKUP_KEY to its passphrase`);
  }
  const end = bytes.subarray(0, BACKUP_ENVELOPE_BYTES_MAX).indexOf(LINE_FEED);
  const envelope = parseEnvelope(bytes.subarray(0, Math.max(0, end)));
  const stored = bytes.subarray(end + 1);
  if (envelope?.tessera !== STORED_KINDS[kind]) {
    throw new BackupDamaged(`${name} is damaged: it does not start like a ${kind}`);
  }
  if (envelope.v !== VERSION) {
    throw new BackupDamaged(
      `${name} has format version ${envelope.v}, but this release reads only version ${VERSION}`,
    );
  }
  if (zlib.crc32(stored) !== envelope.crc32) {
    throw new BackupDamaged(`${name} does not match its checksum`);
  }
  if (aCount(envelope.length) && envelope.length > BACKUP_FILE_BYTES_MAX) {
    throw new BackupDamaged(
      `${name} is damaged: it claims to be larger than ${BACKUP_FILE_BYTES_MAX / 1024 ** 3} GB`,
    );
  }
  const contents = await contentsOf(envelope, stored).catch(() => undefined);
  if (contents === undefined) {
    throw new BackupDamaged(`${name} is damaged: its contents do not match its first line`);
  }
  if (shape(contents.header)) return contents;
  throw new BackupDamaged(`${name} is damaged: its header is not that of a ${kind}`);
}

function parseEnvelope(line: Uint8Array): Envelope | undefined {
  try {
    const envelope = JSON.parse(Buffer.from(line).toString());
    return ENVELOPE(envelope) ? envelope : undefined;
  } catch {
    return undefined;
  }
}

/** No checksum covers the envelope, so its length and codec are not trusted. */
async function contentsOf(
  { codec, length }: Envelope,
  stored: Uint8Array,
): Promise<Contents | undefined> {
  if (!Number.isInteger(length) || length <= 0) return undefined;
  if (codec !== 'none' && codec !== 'zstd') return undefined;
  const whole = codec === 'none' ? stored : (await zstdDecoder())(stored, length);
  if (whole.length !== length) return undefined;
  const end = whole.indexOf(LINE_FEED);
  const header: unknown = JSON.parse(Buffer.from(whole.subarray(0, end)).toString());
  return { header, bytes: whole.subarray(end + 1) };
}
