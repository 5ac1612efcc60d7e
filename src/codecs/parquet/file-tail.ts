/** Reads the end of a Parquet file, where its footer is, with few accesses to the disk. */
import { dataViewOf } from '../../base/bytes/byte-ranges.ts';
import type { DiskFile } from '../../host/files/disk.ts';

/** Size of the initial read, which usually covers everything that is needed. */
const TAIL_BYTES = 64 * 1024;

/** Reads byte ranges of the file, from the buffered tail where possible. */
export interface Tail {
  readonly footerAt: number;
  readonly bytes: (position: number, length: number) => Promise<Uint8Array>;
}

/** If `knownAt` says where the footer begins, only what precedes it is read at first. */
export async function readTail(file: DiskFile, knownAt?: number): Promise<Tail> {
  const size = knownAt ?? (await file.size());
  const start = Math.max(0, size - TAIL_BYTES);
  const tail = new Uint8Array(size - start);
  await file.read(tail, start);
  const { footerAt, bytes: buffered } = tailIn(tail, start, knownAt);
  return {
    footerAt,
    async bytes(position, length) {
      if (position >= start && position + length <= size) return await buffered(position, length);
      const bytes = new Uint8Array(length);
      return bytes.subarray(0, await file.read(bytes, Math.max(0, position)));
    },
  };
}

/**
 * Reads only some bytes of a file, which begin at `start`. Without `footerAt`, they are its last.
 */
export function tailIn(last: Uint8Array, start: number, footerAt?: number): Tail {
  return {
    footerAt: footerAt ?? start + last.length - footerBytesOf(last),
    bytes: async (position, length) =>
      last.subarray(Math.max(0, position - start), position - start + length),
  };
}

/** The size of the part of a file that ends its footer: the length, and the magic bytes PAR1. */
export const FOOTER_END_BYTES = 8;

/** Returns the size of the footer, with its end, from the last bytes of a file. */
export function footerBytesOf(last: Uint8Array): number {
  return FOOTER_END_BYTES + dataViewOf(last).getUint32(last.length - FOOTER_END_BYTES, true);
}
