/**
 * Decompresses object pages. Node has built-in Zstandard since versions 22.15 and 24. Older
 * versions use a WebAssembly package, which is loaded only when needed.
 */
import * as zlib from 'node:zlib';
import type { Decompress } from './column-chunk.ts';

const { zstdDecompressSync: native } = zlib as {
  readonly zstdDecompressSync?: (
    bytes: Uint8Array,
    options: { readonly chunkSize: number; readonly maxOutputLength: number },
  ) => Uint8Array;
};
/** The smallest chunk size that Node accepts. */
const CHUNK_BYTES_MIN = 64;

/** A block of 128 KB takes at least four bytes. */
const RATIO_MAX = 32_768;

let loaded: Promise<Decompress> | undefined;

export function zstdDecoder(): Promise<Decompress> {
  loaded ??= (native === undefined ? loadPackage() : Promise.resolve(inOnePiece(native))).then(
    withLengthCheck,
  );
  return loaded;
}

/** Both decoders allocate the stated length first, so an impossible one is rejected before that. */
function withLengthCheck(decompress: Decompress): Decompress {
  return (bytes, length) => {
    if (length <= bytes.length * RATIO_MAX) return decompress(bytes, length);
    throw new Error('a page of an object cannot be decompressed: its length is impossible');
  };
}

/** One chunk for the whole output avoids a copy. Output beyond the stated length is an error. */
function inOnePiece(decompress: NonNullable<typeof native>): Decompress {
  return (bytes, length) => {
    try {
      const size = Math.max(CHUNK_BYTES_MIN, length);
      return decompress(bytes, { chunkSize: size, maxOutputLength: size });
    } catch (cause) {
      throw new Error('a page of an object cannot be decompressed', { cause });
    }
  };
}

async function loadPackage(): Promise<Decompress> {
  const { ZSTDDecoder } = await import('zstddec');
  const decoder = new ZSTDDecoder();
  await decoder.init();
  return (bytes, length) => decoder.decode(bytes, length);
}
