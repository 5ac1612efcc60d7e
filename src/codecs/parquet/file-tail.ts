/** Reads the end of a Parquet file, where its footer is, with few accesses to the disk. */
import type { DiskFile } from '../../host/disk.ts';

/** Size of the initial read, which usually covers everything that is needed. */
const TAIL_BYTES = 64 * 1024;

/** Reads byte ranges of the file, from the buffered tail where possible. */
export interface Tail {
  readonly footerAt: number;
  readonly bytes: (position: number, length: number) => Promise<Uint8Array>;
}

export async function readTail(file: DiskFile): Promise<Tail> {
  const size = await file.size();
  const start = Math.max(0, size - TAIL_BYTES);
  const tail = new Uint8Array(size - start);
  await file.read(tail, start);
  const view = new DataView(tail.buffer);
  return {
    // The footer ends with its length and the magic bytes PAR1.
    footerAt: size - 8 - view.getUint32(tail.length - 8, true),
    async bytes(position, length) {
      if (position >= start) return tail.subarray(position - start, position - start + length);
      const bytes = new Uint8Array(length);
      return bytes.subarray(0, await file.read(bytes, Math.max(0, position)));
    },
  };
}
