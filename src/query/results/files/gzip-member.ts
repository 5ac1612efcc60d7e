/**
 * Compresses a stream block by block into one member of gzip, as zlib would in one piece:
 *
 *     header │ deflated block │ deflated block │ … │ empty last block │ CRC-32 │ length
 *
 * A file of several members would be shorter to write, but Java reads only the first one of a
 * stream that comes from the network in pieces.
 */
import { constants, crc32, deflateRawSync } from 'node:zlib';

/** Half the time of zlib's default level, for files that are about 5 % larger. */
const COMPRESSION_LEVEL = 4;

const HEADER = Uint8Array.of(0x1f, 0x8b, 8, 0, 0, 0, 0, 0, 0, 0xff);
/** A last block with no bytes in it. */
const LAST_BLOCK = Uint8Array.of(3, 0);

export class GzipMember {
  #crc = 0;
  #length = 0;
  #isBegun = false;

  /** Returns the next bytes of the file. */
  add(bytes: Uint8Array): readonly Uint8Array[] {
    this.#crc = crc32(bytes, this.#crc);
    this.#length += bytes.length;
    const options = { level: COMPRESSION_LEVEL, finishFlush: constants.Z_SYNC_FLUSH };
    return [...this.#begin(), deflateRawSync(bytes, options)];
  }

  end(): readonly Uint8Array[] {
    const trailer = Buffer.alloc(8);
    trailer.writeUInt32LE(this.#crc, 0);
    trailer.writeUInt32LE(this.#length % 2 ** 32, 4);
    return [...this.#begin(), LAST_BLOCK, trailer];
  }

  #begin(): readonly Uint8Array[] {
    if (this.#isBegun) return [];
    this.#isBegun = true;
    return [HEADER];
  }
}
