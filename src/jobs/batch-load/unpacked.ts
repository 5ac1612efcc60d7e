/**
 * Streaming gzip decompression. It needs no limit of its own: gzip cannot exceed the compression
 * ratio that imports allow (COMPRESSION_RATIO_MAX), and the CSV reader discards oversized rows.
 */
import { Readable } from 'node:stream';
import { createGunzip } from 'node:zlib';

/** The file is corrupt or truncated. The message is shown to the client. */
export class DecompressionError extends Error {
  override readonly name = 'DecompressionError';
}

const CHUNK_BYTES = 256 * 1024;

export function isGzip(begin: Uint8Array): boolean {
  return begin[0] === 0x1f && begin[1] === 0x8b;
}

export async function* unpacked(packed: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array> {
  const stream = createGunzip({ chunkSize: CHUNK_BYTES });
  const source = Readable.from(packed);
  source.on('error', (error) => stream.destroy(error));
  source.pipe(stream);
  try {
    yield* stream as AsyncIterable<Uint8Array>;
  } catch (error) {
    const { code = '', message } = error as NodeJS.ErrnoException;
    throw code.startsWith('Z_')
      ? new DecompressionError(`The file cannot be unpacked: ${message}.`)
      : error;
  } finally {
    source.destroy();
  }
}
