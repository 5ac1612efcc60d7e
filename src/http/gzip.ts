/**
 * Compresses a response body with gzip, at the fastest level, and with as little delay as possible.
 *
 * A small body is compressed at once, because a round trip to the thread pool takes longer. A large
 * one is cut into pieces that the pool compresses side by side, as pigz does. Their deflate streams
 * end at byte boundaries, so together they form one stream, which every client can read.
 */
import { promisify } from 'node:util';
import { constants, crc32, deflateRaw, gzipSync } from 'node:zlib';

const AT_ONCE_BYTES_MAX = 32 * 1024;
const PIECE_BYTES_MIN = 128 * 1024;
/** The thread pool also serves the disk, so one response does not take all of its threads. */
const PIECES_MAX = 2;
/** The magic number, the method deflate, no flags, no time, and an unknown operating system. */
const HEADER = Uint8Array.of(0x1f, 0x8b, 8, 0, 0, 0, 0, 0, 0, 0xff);

export async function gzipped(body: Uint8Array): Promise<Uint8Array> {
  if (body.length <= AT_ONCE_BYTES_MAX) return gzipSync(body, { level: 1 });
  const count = Math.max(1, Math.min(PIECES_MAX, Math.floor(body.length / PIECE_BYTES_MIN)));
  const size = Math.ceil(body.length / count);
  const pieces = Array.from({ length: count }, (_, at) =>
    promisify(deflateRaw)(body.subarray(at * size, (at + 1) * size), {
      level: 1,
      chunkSize: Math.min(size, 1024 * 1024),
      finishFlush: at === count - 1 ? constants.Z_FINISH : constants.Z_SYNC_FLUSH,
    }),
  );
  const trailer = Buffer.alloc(8);
  trailer.writeUInt32LE(crc32(body), 0);
  trailer.writeUInt32LE(body.length % 2 ** 32, 4);
  return Buffer.concat([HEADER, ...(await Promise.all(pieces)), trailer]);
}
