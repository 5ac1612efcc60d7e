/**
 * Stores out-of-order rows and upserts, which cannot be appended to their series.
 *
 * If a chunk has no readers, an upsert overwrites its row in place. A slightly late row, which is
 * common when clients write over several connections, is inserted by shifting the few rows after
 * it. All other late rows are merged into the chunks of their series:
 *
 *   chunk   10 20 30 40 50          late  25  30'  55
 *           ─────▼───────
 *   merged  10 20 25 30' 40 50 55   in one new block, or several if it is more than a block holds
 *
 * A backfill in reverse time order would copy the first chunk repeatedly. So once that chunk has
 * LATE_CHUNK_ROWS rows, earlier rows start a new chunk.
 *
 * Rows of an entry that belong to the same chunk are merged together. On equal timestamps the last
 * row wins, because the version rule was applied before the rows entered the WAL. A row belongs to
 * the last chunk that starts at or before it, or to the first chunk if none does.
 */

import { assertDefined } from '../../base/assert.ts';
import { LATE_CHUNK_ROWS, LATE_ROWS_MOVED_MAX } from '../../base/limits/store.ts';
import { clearNulls, hasNulls, makeGap } from './block.ts';
import { type Chunks, FIRST_HI, FIRST_LO, NEXT, ROWS, type RowSource, STRIDE } from './chunk.ts';
import { compareHalves, isLess } from './halves.ts';
import { PLAIN } from './layout.ts';
import type { Shape } from './shape.ts';

/** A late row of the entry that is being applied. */
export interface LateRow {
  readonly row: number;
  readonly cell: number;
  readonly shape: Shape;
}

/**
 * Writes the current row of the source into a series that has at least one chunk. Returns false
 * when the row has to be merged instead.
 */
export function writeInPlace(
  chunks: Chunks,
  series: number,
  { shape, source }: { readonly shape: Shape; readonly source: RowSource },
): boolean {
  const { slabs } = chunks.arena;
  const lo = source.time[source.row * 2]!;
  const hi = source.time[source.row * 2 + 1]!;
  const chunk = chunks.chunkFor(series, lo, hi);
  const rows = chunks.records[chunk * STRIDE + ROWS]!;
  chunks.makePlain(chunk);
  const block = chunks.block(chunk);
  if (chunks.arena.isSeen(block.address)) return false;
  const mapping = shape.mapping(block.layout);
  if (mapping === null) return false;
  const at = chunks.lowerBound(chunk, lo, hi);
  if (chunks.isTime(chunk, at, lo, hi)) {
    clearNulls(slabs, block, at);
    chunks.writeRow(chunk, at, mapping, source);
    return true;
  }
  if (rows === block.capacity || rows - at > LATE_ROWS_MOVED_MAX) return false;
  if (mapping.absent.length > 0 || hasNulls(slabs, block)) return false;
  makeGap(slabs, block, at, rows - at);
  chunks.writeRow(chunk, at, mapping, source);
  chunks.publish(chunk, rows + 1);
  chunks.rows += 1;
  return true;
}

/** `rows` are in the order of the entry. The series has at least one chunk. */
export function mergeLateRows(
  chunks: Chunks,
  series: number,
  late: { readonly rows: LateRow[]; readonly source: RowSource },
): void {
  const { source } = late;
  const sorted = newestOfEachTime(late.rows, source.time);
  let at = 0;
  while (at < sorted.length) {
    const first = sorted[at]!.row * 2;
    const chunk = chunks.chunkFor(series, source.time[first]!, source.time[first + 1]!);
    const until = endOfChunk(chunks, chunk, { sorted, at, time: source.time });
    mergeIntoChunk(chunks, { series, chunk, rows: sorted.slice(at, until), source });
    at = until;
  }
}

function newestOfEachTime(rows: LateRow[], time: Int32Array): LateRow[] {
  const compare = (a: LateRow, b: LateRow): number => {
    const x = a.row * 2;
    const y = b.row * 2;
    return compareHalves(time[x]!, time[x + 1]!, time[y]!, time[y + 1]!);
  };
  const sorted = [...rows].sort((a, b) => compare(a, b) || a.row - b.row);
  return sorted.filter((row, i) => {
    const next = sorted[i + 1];
    return next === undefined || compare(row, next) !== 0;
  });
}

/**
 * The index after the last sorted row that belongs to this chunk, which ends where the next starts.
 */
function endOfChunk(
  chunks: Chunks,
  chunk: number,
  rows: { readonly sorted: readonly LateRow[]; readonly at: number; readonly time: Int32Array },
): number {
  const next = chunks.records[chunk * STRIDE + NEXT]!;
  if (next < 0) return rows.sorted.length;
  const lo = chunks.records[next * STRIDE + FIRST_LO]!;
  const hi = chunks.records[next * STRIDE + FIRST_HI]!;
  let until = rows.at + 1;
  for (; until < rows.sorted.length; until++) {
    const at = rows.sorted[until]!.row * 2;
    if (!isLess(rows.time[at]!, rows.time[at + 1]!, lo, hi)) break;
  }
  return until;
}

interface ChunkMerge {
  readonly series: number;
  readonly chunk: number;
  readonly rows: readonly LateRow[];
  readonly source: RowSource;
}

/** A run of output rows starting at `at`: stored rows from `row` on, or one late row, as ~index. */
interface Run {
  readonly at: number;
  readonly row: number;
  readonly rows: number;
}

function mergeIntoChunk(chunks: Chunks, merge: ChunkMerge): void {
  const { series, chunk, rows } = merge;
  const stored = chunks.records[chunk * STRIDE + ROWS]!;
  const isBefore = isBeforeChunk(chunks, merge);
  const isApart = isBefore && stored >= LATE_CHUNK_ROWS;
  const runs = runsOf(chunks, merge, isApart ? 0 : stored);
  const last = runs.at(-1)!;
  const total = last.at + last.rows;
  const shapes = [...new Set(rows.map(({ shape }) => shape))];
  const added = shapes.flatMap(({ columns }) => columns);
  const layout = chunks.layouts.including(
    chunks.layouts.encoded(chunks.layoutOf(chunk), PLAIN),
    added,
  );

  const old = chunks.block(chunk);
  const count = Math.ceil(total / layout.rowsMax);
  const pieces = Array.from({ length: count }, (_, piece) => {
    const from = Math.floor((total * piece) / count);
    const until = Math.floor((total * (piece + 1)) / count);
    const isLast = chunks.records[chunk * STRIDE + NEXT]! < 0 && piece === count - 1;
    const isOpen = isBefore ? piece === 0 : isLast;
    const block = chunks.allocate(layout, capacityFor(until - from, layout.rowsMax, isOpen));
    return { block, rows: until - from, runs: within(runs, from, until) };
  });
  for (const { block, runs: own } of pieces) {
    for (const run of own) if (run.row >= 0) chunks.copyRows({ from: old, to: block, ...run });
  }

  let target = chunk;
  for (const [at, piece] of pieces.entries()) {
    if (at > 0) target = chunks.insertAfter(series, target, piece.block);
    else if (isApart) target = chunks.prepend(series, piece.block);
    else chunks.replace(chunk, piece.block);
    writeLate(chunks, target, piece.runs, merge);
    chunks.publish(target, piece.rows);
  }
  chunks.rows += isApart ? total : total - stored;
}

/** Whether all rows are before those of the chunk, which is then the first one of the series. */
function isBeforeChunk(chunks: Chunks, { chunk, rows, source }: ChunkMerge): boolean {
  const { records } = chunks;
  const last = rows.at(-1)!.row * 2;
  const [lo, hi] = [source.time[last]!, source.time[last + 1]!];
  return isLess(lo, hi, records[chunk * STRIDE + FIRST_LO]!, records[chunk * STRIDE + FIRST_HI]!);
}

/** Returns the runs that interleave the late rows with the first `stored` rows of the chunk. */
function runsOf(chunks: Chunks, merge: ChunkMerge, stored: number): readonly Run[] {
  const { chunk, rows, source } = merge;
  const runs: Run[] = [];
  let at = 0;
  let next = 0;
  const add = (row: number, count: number): void => {
    if (count > 0) runs.push({ at, row, rows: count });
    at += count;
  };
  for (const [index, late] of rows.entries()) {
    const lo = source.time[late.row * 2]!;
    const hi = source.time[late.row * 2 + 1]!;
    const until = stored === 0 ? 0 : chunks.lowerBound(chunk, lo, hi);
    add(next, until - next);
    add(~index, 1);
    next = stored > 0 && chunks.isTime(chunk, until, lo, hi) ? until + 1 : until;
  }
  add(next, stored - next);
  return runs;
}

/** Clips the runs to the rows [from, until) of the merged chunk. */
function within(runs: readonly Run[], from: number, until: number): readonly Run[] {
  return runs.flatMap(({ at, row, rows }) => {
    const first = Math.max(at, from);
    const end = Math.min(at + rows, until);
    return first < end ? { at: first - from, row: row + first - at, rows: end - first } : [];
  });
}

/** A chunk that is likely to get more rows has spare capacity; others get only what they need. */
function capacityFor(rows: number, rowsMax: number, isOpen: boolean): number {
  if (!isOpen) return (rows + 7) & ~7;
  let capacity = 8;
  while (capacity < rows) capacity *= 2;
  return Math.min(capacity, rowsMax);
}

function writeLate(
  chunks: Chunks,
  target: number,
  runs: readonly Run[],
  { rows, source }: ChunkMerge,
): void {
  const layout = chunks.layoutOf(target);
  for (const { at, row } of runs) {
    if (row >= 0) continue;
    const late = rows[~row]!;
    const mapping = assertDefined(late.shape.mapping(layout) ?? undefined, 'mapping of a late row');
    source.row = late.row;
    source.cell = late.cell;
    chunks.writeRow(target, at, mapping, source);
  }
}
