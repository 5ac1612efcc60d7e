/** Decompresses the pages of users' Parquet files, without trusting their declared lengths. */
import type { CompressionCodec } from 'hyparquet';
import {
  decompressBrotli,
  decompressGzip,
  decompressLz4,
  decompressLz4Raw,
} from 'hyparquet-compressors';
import { joined } from '../../../base/bytes/bytes.ts';
import { decodeSnappy, ZstandardDecoder } from '../../compression/api.ts';

interface Codec {
  /** An upper bound of the compression ratio that the format can achieve. */
  readonly ratioMax: number;
  readonly decompress: (input: Uint8Array, length: number) => Uint8Array | undefined;
}

const CODECS: Partial<Record<CompressionCodec, Codec>> = {
  UNCOMPRESSED: { ratioMax: 1, decompress: (input) => input },
  SNAPPY: { ratioMax: 22, decompress: snappy },
  LZ4: { ratioMax: 256, decompress: lz4 },
  LZ4_RAW: { ratioMax: 256, decompress: decompressLz4Raw },
  GZIP: { ratioMax: 1032, decompress: decompressGzip },
  ZSTD: { ratioMax: 32_768, decompress: zstandard },
  BROTLI: { ratioMax: 2 ** 22, decompress: decompressBrotli },
};

export function decompressPage(
  name: CompressionCodec,
  input: Uint8Array,
  length: number,
): Uint8Array {
  const codec = CODECS[name];
  if (codec === undefined) throw new Error(`the compression ${name} is not supported`);
  // The LZ4 decoder rejects an empty block, such as the dictionary of a column that is all NULL.
  if (length === 0) return new Uint8Array(0);
  const isPossible = length >= 0 && length <= input.length * codec.ratioMax;
  const page = isPossible ? codec.decompress(input, length) : undefined;
  if (page?.length !== length) throw new Error('a page cannot be decompressed');
  return page;
}

function snappy(input: Uint8Array, length: number): Uint8Array | undefined {
  const output = new Uint8Array(length);
  return decodeSnappy(input, output) ? output : undefined;
}

function zstandard(input: Uint8Array, length: number): Uint8Array | undefined {
  const decoder = new ZstandardDecoder();
  const blocks: Uint8Array[] = [];
  let bytes = 0;
  for (const block of decoder.add(input)) {
    bytes += block.length;
    if (bytes > length) return undefined;
    blocks.push(block);
  }
  decoder.end();
  return joined(blocks);
}

/**
 * A page is either one raw block, or Hadoop frames that start with their two lengths. The library
 * tries frames first, and would loop forever on a negative length.
 */
function lz4(input: Uint8Array, length: number): Uint8Array {
  const view = new DataView(input.buffer, input.byteOffset, input.length);
  for (let at = 0; at + 8 < input.length;) {
    const frameBytes = view.getInt32(at + 4);
    if (frameBytes < 0) return decompressLz4Raw(input, length);
    at += 8 + frameBytes;
  }
  return decompressLz4(input, length);
}
