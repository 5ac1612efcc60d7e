/** The limit on the size to which a compressed file or an archive may expand. */
import { COMPRESSION_RATIO_MAX, UNPACKED_BYTES_ALLOWED } from '../../../base/limits/formats.ts';

/** Throws if a file of `packedBytes` may not expand to `bytes`. */
export function checkUnpackedSize(bytes: number, packedBytes: number): void {
  if (bytes <= Math.max(UNPACKED_BYTES_ALLOWED, packedBytes * COMPRESSION_RATIO_MAX)) return;
  throw new Error(
    `it unpacks to more than ${UNPACKED_BYTES_ALLOWED / 1024 ** 3} GB and more than ` +
      `${COMPRESSION_RATIO_MAX} times its size; if that is intended, unpack it first`,
  );
}

/** Passes the unpacked chunks of a file on, and throws once they exceed the limit. */
export async function* withinUnpackedSize(
  chunks: AsyncIterable<Uint8Array>,
  packedBytes: number,
): AsyncGenerator<Uint8Array> {
  let bytes = 0;
  for await (const chunk of chunks) {
    bytes += chunk.length;
    checkUnpackedSize(bytes, packedBytes);
    yield chunk;
  }
}
