/**
 * The tail of an object's file, which lets a reader find and verify any other part of it.
 *
 *     PAR1 │ row groups │ series index │ summary arrays │ checksums │ summary directory │ footer
 *     └───────────────────── blocks ───────────────────┘└──────────────── tail ────────────────┘
 *
 * The checksums are the CRC-32 of each block, as little-endian u32. The tile index has the offset
 * and the CRC-32 of the footer, and of the rest of the tail, which suffices to read a summary. That
 * counts the checksums among its arrays, so readers that know nothing of them find all else where
 * they expect it.
 */
import { crc32 } from 'node:zlib';
import { dataViewOf } from '../../base/bytes/byte-ranges.ts';
import { CHECKED_BLOCKS_MAX } from '../../base/limits/range-reads.ts';
import { type Interval, unionOf } from '../../base/numbers/intervals.ts';
import { type RowGroup, readRowGroups, readTail, tailIn } from '../../codecs/parquet/api.ts';
import type { Disk, DiskFile } from '../../host/files/disk.ts';
import type { CheckedRange, ObjectTail } from '../../tiles/api.ts';
import { needsFooter, type ObjectParts } from '../read/object-parts.ts';
import { locateSummary } from '../summary/read-summary.ts';
import { summaryAround } from '../summary/summary-format.ts';

const CHECKSUM_BYTES = 4;
/** Blocks that are read at once to compute their checksums. */
const BLOCKS_PER_READ = 256;

/** Puts the summary and the checksums before the footer of a finished Parquet file. */
export async function addTail(
  disk: Disk,
  path: string,
  {
    summary,
    blockBytesMin,
  }: { readonly summary: Uint8Array | undefined; readonly blockBytesMin: number },
): Promise<ObjectTail> {
  const file = await disk.open(path, 'update');
  try {
    const { footerAt, bytes } = await readTail(file);
    const footer = await bytes(footerAt, (await file.size()) - footerAt);
    const around = summary && summaryAround(summary);
    if (around) await file.write([around.arrays], footerAt);
    const offset = footerAt + (around?.arrays.length ?? 0);
    const blockBytes = Math.max(
      blockBytesMin,
      2 ** Math.ceil(Math.log2(offset / CHECKED_BLOCKS_MAX)),
    );
    const checksums = await checksumsOf(file, offset, blockBytes);
    const head = Buffer.concat([checksums, ...(around ? [around.rest(checksums.length)] : [])]);
    await file.write([head, footer], offset);
    const indexBytes = footerAt - endOf(readRowGroups(footer));
    const ofFooter = { footerAt: offset + head.length, footerCrc32: crc32(footer) };
    return { offset, crc32: crc32(head), ...ofFooter, blockBytes, indexBytes };
  } finally {
    await file.close();
  }
}

async function checksumsOf(file: DiskFile, bytes: number, blockBytes: number): Promise<Buffer> {
  const checksums = Buffer.alloc(Math.ceil(bytes / blockBytes) * CHECKSUM_BYTES);
  const buffer = new Uint8Array(Math.min(bytes, BLOCKS_PER_READ * blockBytes));
  for (let from = 0, filled = 0; from < bytes; from += buffer.length) {
    const read = buffer.subarray(0, bytes - from);
    await file.read(read, from);
    for (let at = 0; at < read.length; at += blockBytes)
      filled = checksums.writeUInt32LE(crc32(read.subarray(at, at + blockBytes)), filled);
  }
  return checksums;
}

function endOf(groups: readonly RowGroup[]): number {
  let end = 0;
  for (const { offset, bytes, bloomFilter } of groups.flatMap(({ columns }) => [
    ...columns.values(),
  ]))
    end = Math.max(end, offset + bytes, bloomFilter ? bloomFilter.offset + bloomFilter.length : 0);
  return end;
}

/** Returns what has to be read of the tail of a file of this size, to find these parts. */
export function tailRanges(
  parts: ObjectParts,
  tail: ObjectTail,
  size: number,
): readonly CheckedRange[] {
  const { offset, footerAt } = tail;
  const head = [offset, footerAt - offset, tail.crc32] as const;
  return needsFooter(parts) ? [head, [footerAt, size - footerAt, tail.footerCrc32]] : [head];
}

/** Resolves with the blocks that hold these parts. `bytes` are those of tailRanges(). */
export async function blocksOf(
  parts: ObjectParts,
  { offset, footerAt, blockBytes }: ObjectTail,
  bytes: Uint8Array,
): Promise<readonly CheckedRange[]> {
  const checksums = dataViewOf(bytes);
  const numbers = (
    await rangesOf(parts, tailIn(bytes, offset, footerAt), offset + bytes.length)
  ).map(
    ([from, until]): Interval => [Math.floor(from / blockBytes), Math.ceil(until / blockBytes)],
  );
  return unionOf(numbers).flatMap(([first, end]) =>
    Array.from({ length: end - first }, (_, nth): CheckedRange => {
      const from = (first + nth) * blockBytes;
      const checksum = checksums.getUint32((first + nth) * CHECKSUM_BYTES, true);
      return [from, Math.min(blockBytes, offset - from), checksum];
    }),
  );
}

async function rangesOf(
  { fields = [], groups, filters = [], summary }: ObjectParts,
  tail: ReturnType<typeof tailIn>,
  size: number,
): Promise<readonly Interval[]> {
  const located = summary && (await locateSummary(tail, summary));
  const ranges = [...(located?.ranges.values() ?? [])];
  if (fields.length + filters.length === 0) return unionOf(ranges);
  const isNeeded = groups && new Set(groups);
  for (const { from, columns } of readRowGroups(
    await tail.bytes(tail.footerAt, size - tail.footerAt),
  )) {
    for (const chunk of isNeeded?.has(from) === false ? [] : fields.map((id) => columns.get(id)))
      if (chunk) ranges.push([chunk.offset, chunk.offset + chunk.bytes]);
    for (const filter of filters.map((id) => columns.get(id)?.bloomFilter))
      if (filter) ranges.push([filter.offset, filter.offset + filter.length]);
  }
  return unionOf(ranges);
}
