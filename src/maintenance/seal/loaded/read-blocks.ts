/** Gets the contents of a load's blocks, from shared memory or from the files that hold them. */
import { assert } from '../../../base/assert.ts';
import type { Disk } from '../../../host/files/disk.ts';
import { alignedBytes, type BlockContents, blockContents, type RowBlock } from './load-protocol.ts';
import { unpackBlock } from './packed-blocks.ts';

/** `allocate` returns memory for the blocks of a file, which starts at a multiple of four. */
export async function readBlocks(
  disk: Disk,
  blocks: readonly RowBlock[],
  allocate = (bytes: number): Uint8Array => new Uint8Array(bytes),
): Promise<readonly BlockContents[]> {
  const contents: BlockContents[] = [];
  for (let from = 0, until = 1; from < blocks.length; from = until++) {
    const { holder, offset } = blocks[from]!;
    while (blocks[until]?.holder === holder && blocks[until]!.offset === endOf(blocks[until - 1]!))
      until++;
    const length = endOf(blocks[until - 1]!) - offset;
    const bytes =
      typeof holder === 'string'
        ? await readFile(disk, holder, offset, allocate(length))
        : new Uint8Array(holder, offset, length);
    for (const block of blocks.slice(from, until)) {
      const start = block.offset - offset;
      let own = bytes.subarray(start, start + (block.packedBytes ?? block.bytes));
      if (block.packedBytes !== undefined) {
        const packed = own;
        own = allocate(alignedBytes(block.bytes)).subarray(0, block.bytes);
        await unpackBlock(packed, block.rows, own);
      }
      contents.push(blockContents(own, block.rows));
    }
  }
  return contents;
}

/** Returns the offset at which a following block would begin. Its holder reaches that far. */
export function endOf({ offset, bytes, packedBytes }: RowBlock): number {
  return offset + (packedBytes ?? alignedBytes(bytes));
}

async function readFile(disk: Disk, path: string, offset: number, bytes: Uint8Array) {
  const file = await disk.open(path, 'read');
  try {
    assert((await file.read(bytes, offset)) === bytes.length, `${path} has all of its blocks`);
    return bytes;
  } finally {
    await file.close();
  }
}
