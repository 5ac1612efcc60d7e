/** Prepares the rows of a load for a worker, which shares neither memory nor files with a member. */
import { sumOf } from '../../../base/numbers/arithmetic.ts';
import type { Disk } from '../../../host/files/disk.ts';
import { nextTurn } from '../../../host/timers.ts';
import { alignedBytes, type LoadInput } from './load-protocol.ts';
import { readBlocks } from './read-blocks.ts';

/** About the size of the rows when they are serialized. */
export function portableBytes({ blocks, series }: LoadInput): number {
  const blockBytes = sumOf(blocks, ({ bytes, appended }) => {
    return alignedBytes(bytes) + (appended?.positions.byteLength ?? 0);
  });
  // The offsets and the ranks.
  return blockBytes + series.bytes.length + 12 * series.count;
}

/** Copies all blocks into one buffer. */
export async function portableRows(disk: Disk, input: LoadInput): Promise<LoadInput> {
  const copy = new Uint8Array(sumOf(input.blocks, ({ bytes }) => alignedBytes(bytes)));
  const blocks = [];
  let offset = 0;
  for (const block of input.blocks) {
    const { buffer, byteOffset } = (await readBlocks(disk, [block]))[0]!.seriesIds;
    copy.set(new Uint8Array(buffer, byteOffset, block.bytes), offset);
    blocks.push({ ...block, holder: copy.buffer, offset, packedBytes: undefined });
    offset += alignedBytes(block.bytes);
    await nextTurn();
  }
  return { ...input, blocks };
}

/**
 * Gives the arrays of received rows their own memory. They are views of the whole request, which a
 * message to a thread would copy.
 */
export function receivedRows(input: LoadInput): LoadInput {
  const { series, ranks } = input;
  return {
    ...input,
    series: { ...series, bytes: new Uint8Array(series.bytes), offsets: series.offsets.slice() },
    ranks: ranks && { order: ranks.order.slice(), rankOf: ranks.rankOf.slice() },
    blocks: input.blocks.map(({ appended, ...block }) => ({
      ...block,
      appended: appended && { ...appended, positions: appended.positions.slice() },
    })),
  };
}
