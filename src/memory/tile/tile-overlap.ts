/**
 * Checks whether a tile overlaps another source, such as an object: whether it has a row within a
 * time range in which that source has rows of the same series.
 *
 *     other source  ├─── range ───┤                 ├─── range ───┤
 *     tile                           ├─ chunk ─┤ ├─ chunk ─┤          no row in a range: no overlap
 *
 * Each range is treated as full of rows, so there can be false positives but no false negatives.
 */
import {
  type Chunks,
  FIRST_HI,
  FIRST_LO,
  LAST_HI,
  LAST_LO,
  NEXT,
  ROWS,
  STRIDE,
} from '../chunks/chunk.ts';
import { bigintOf, hiOf, INT64_MAX, loOf } from '../chunks/halves.ts';
import type { SeriesTimes } from '../contract.ts';
import type { HotTile } from './hot-tile.ts';

export function meets(tile: HotTile, { coordinates: hashes, starts, times }: SeriesTimes): boolean {
  const { series } = tile;
  for (let id = 0; id < series.count; id++) {
    const at = positionOf(hashes, series.spaceLow[id]!);
    if (at < 0) continue;
    if (hasRowWithin(tile, id, times.subarray(starts[at]! * 2, starts[at + 1]! * 2))) return true;
  }
  return false;
}

/** Whether the series with this hash may have a row at the time. */
export function mayHaveRow(
  { coordinates: hashes, starts, times }: SeriesTimes,
  hash: number,
  time: bigint,
): boolean {
  const at = positionOf(hashes, hash);
  if (at < 0) return false;
  let from = starts[at]!;
  let until = starts[at + 1]!;
  while (from < until) {
    const middle = (from + until) >>> 1;
    if (times[2 * middle + 1]! < time) from = middle + 1;
    else until = middle;
  }
  return from < starts[at + 1]! && times[2 * from]! <= time;
}

/** Returns the index of a hash in an ascending list, or -1. */
function positionOf(hashes: Uint32Array, hash: number): number {
  let from = 0;
  let until = hashes.length;
  while (from < until) {
    const middle = (from + until) >>> 1;
    if (hashes[middle]! < hash) from = middle + 1;
    else until = middle;
  }
  return hashes[from] === hash ? from : -1;
}

/** Walks the chunks of the series and the time ranges together, both in time order. */
function hasRowWithin({ series, chunks }: HotTile, id: number, ranges: BigInt64Array): boolean {
  const { records } = chunks;
  let chunk = series.firstChunk[id]!;
  for (let at = 0; chunk >= 0 && at < ranges.length;) {
    const record = chunk * STRIDE;
    const from = ranges[at]!;
    const to = ranges[at + 1]!;
    const last = bigintOf(records[record + LAST_LO]!, records[record + LAST_HI]!);
    if (last < from) {
      chunk = records[record + NEXT]!;
      continue;
    }
    if (bigintOf(records[record + FIRST_LO]!, records[record + FIRST_HI]!) <= to) {
      if (rowsBefore(chunks, chunk, from) < rowsUntil(chunks, chunk, to)) return true;
    }
    at += 2;
  }
  return false;
}

function rowsBefore(chunks: Chunks, chunk: number, time: bigint): number {
  return chunks.lowerBound(chunk, loOf(time), hiOf(time));
}

function rowsUntil(chunks: Chunks, chunk: number, time: bigint): number {
  if (time === INT64_MAX) return chunks.records[chunk * STRIDE + ROWS]!;
  return rowsBefore(chunks, chunk, time + 1n);
}
