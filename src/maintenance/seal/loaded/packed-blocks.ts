/**
 * Compresses the blocks that a load keeps on the local disk. Each row has an ordinal, which is its
 * number in the order of arrival. Within a series these rise in nearly equal steps, so their
 * differences are compressed instead.
 */
import { type Compress, zstdDecoder } from '../../../codecs/parquet/api.ts';
import { blockContents } from './load-protocol.ts';

const LEVEL = 1;

/**
 * Returns the compressed block, and leaves the given one garbled. `breaks` are the offsets at which
 * its columns begin.
 */
export function packBlock(
  block: Uint8Array,
  { rows, breaks }: { readonly rows: number; readonly breaks: readonly number[] },
  compress: Compress,
): Uint8Array {
  const { ordinals } = blockContents(block, rows);
  for (let row = rows - 1; row > 0; row--) ordinals[row]! -= ordinals[row - 1]!;
  return compress(block, LEVEL, breaks);
}

/** Restores a block into `block`, which must have exactly its original length. */
export async function unpackBlock(packed: Uint8Array, rows: number, block: Uint8Array) {
  (await zstdDecoder())(packed, block.length, () => block);
  const { ordinals } = blockContents(block, rows);
  for (let row = 1; row < rows; row++) ordinals[row]! += ordinals[row - 1]!;
}
