/**
 * Compares the values of two rows. They are equal if both have the same measures with equal values.
 *
 * Hidden columns are ignored.
 *
 * Doubles are compared bitwise: ingest rejects NaN, and 0 and −0 differ. Sealed rows have lost the
 * sign of their zeros, so there the two are equal.
 */
import { isHiddenColumn, LOAD_COLUMN_ID } from '../../base/rows/hidden-columns.ts';
import { isNull } from '../chunks/block.ts';
import type { Chunks } from '../chunks/chunk.ts';
import { byteOf, slabOf } from '../chunks/slabs.ts';
import type { Dictionary } from '../series/dictionary.ts';
import type { ColumnTypes, WriteBatch } from './write-batch.ts';

export interface StoredRow {
  readonly chunk: number;
  readonly row: number;
}

interface IncomingRow {
  readonly batch: WriteBatch;
  readonly row: number;
}

interface StoredTexts {
  readonly chunks: Chunks;
  readonly dictionary: Dictionary;
  readonly isSealed?: boolean;
}

/** Whether a row of the batch has the same value as a stored one. */
export function isStoredValue(
  stored: StoredRow,
  incoming: IncomingRow,
  tile: StoredTexts,
): boolean {
  const { batch, row } = incoming;
  const { chunks } = tile;
  const block = chunks.block(stored.chunk);
  const { layout } = block;
  let filled = 0;
  for (let slot = 0; slot < layout.width; slot++) {
    const id = layout.idAt(slot);
    if (isHiddenColumn(id) || batch.schema?.isDropped(id)) continue;
    if (!isNull(chunks.arena.slabs, block, slot, stored.row)) filled += 1;
  }
  const from = batch.cellStart[row]!;
  let cells = batch.cellStart[row + 1]! - from;
  // Hidden cells are the last of their row.
  while (cells > 0 && isHiddenColumn(batch.cellColumn[from + cells - 1]!)) cells--;
  return filled === cells && hasVector(stored, incoming, tile);
}

/** The dictionary code of the load that has stored the row, or undefined if none has. */
export function loadCodeOf({ chunk, row }: StoredRow, { chunks }: StoredTexts): number | undefined {
  const { slabs } = chunks.arena;
  const block = chunks.block(chunk);
  const slot = block.layout.slotOf(LOAD_COLUMN_ID);
  if (slot < 0 || isNull(slabs, block, slot, row)) return undefined;
  const firstByte = byteOf(block.address) + block.layout.columnByte(block.capacity, slot);
  return slabs.i32[slabOf(block.address)]![(firstByte >>> 2) + row];
}

/** Whether the stored row has all measures of the other one, with equal values. */
export function hasVector(
  stored: StoredRow,
  { batch, row }: IncomingRow,
  { chunks, dictionary, isSealed = false }: StoredTexts,
): boolean {
  const block = chunks.block(stored.chunk);
  const { layout } = block;
  const from = batch.cellStart[row]!;
  const until = batch.cellStart[row + 1]!;
  const ints = chunks.arena.slabs.i32[slabOf(block.address)]!;
  const u8 = chunks.arena.slabs.u8[slabOf(block.address)]!;
  for (let cell = from; cell < until; cell++) {
    if (isHiddenColumn(batch.cellColumn[cell]!)) continue;
    const slot = layout.slotOf(batch.cellColumn[cell]!);
    if (slot < 0 || isNull(chunks.arena.slabs, block, slot, stored.row)) return false;
    const bytes = layout.cellBytesAt(slot);
    const byte =
      byteOf(block.address) + layout.columnByte(block.capacity, slot) + stored.row * bytes;
    const lo = batch.cells.i32[cell * 2]!;
    if (bytes === 8) {
      const hi = batch.cells.i32[cell * 2 + 1]!;
      const [storedLo, storedHi] = [ints[byte >>> 2]!, ints[(byte >>> 2) + 1]!];
      if (storedLo === lo && storedHi === hi) continue;
      const isDouble = layout.columnAt(slot).type === 'double';
      if (!(isSealed && isDouble && isZero(storedLo, storedHi) && isZero(lo, hi))) return false;
    } else if (bytes === 4) {
      if (dictionary.codeOf(batch.texts.text(lo)) !== ints[byte >>> 2]) return false;
    } else if (u8[byte] !== lo) {
      return false;
    }
  }
  return true;
}

/** Whether the halves of a double are those of 0 or −0. */
function isZero(lo: number, hi: number): boolean {
  return lo === 0 && (hi & 0x7fff_ffff) === 0;
}

/** Whether two rows of one batch have the same value. */
export function isSameInBatch(
  batch: WriteBatch,
  rows: { readonly row: number; readonly other: number },
  columnTypes: ColumnTypes,
): boolean {
  const from = batch.cellStart[rows.row]!;
  const until = batch.cellStart[rows.row + 1]!;
  const otherFrom = batch.cellStart[rows.other]!;
  const otherUntil = batch.cellStart[rows.other + 1]!;
  if (until - from !== otherUntil - otherFrom) return false;
  for (let cell = from; cell < until; cell++) {
    const column = batch.cellColumn[cell]!;
    let other = otherFrom;
    while (other < otherUntil && batch.cellColumn[other] !== column) other += 1;
    if (other === otherUntil) return false;
    if (columnTypes(column) === 'varchar') {
      const text = batch.texts.text(batch.cells.i32[cell * 2]!);
      if (text !== batch.texts.text(batch.cells.i32[other * 2]!)) return false;
    } else if (
      batch.cells.i32[cell * 2] !== batch.cells.i32[other * 2] ||
      batch.cells.i32[cell * 2 + 1] !== batch.cells.i32[other * 2 + 1]
    ) {
      return false;
    }
  }
  return true;
}
