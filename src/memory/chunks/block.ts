/**
 * Reads and writes the cells and NULL bits of a block, laid out by layout.ts. Chunks are blocks.
 */

import type { ChunkLayout } from './layout.ts';
import { ChunkTimes, copyVersions } from './row-keys.ts';
import { type Address, byteOf, type Slabs, slabOf } from './slabs.ts';

export interface Block {
  readonly address: Address;
  readonly capacity: number;
  readonly layout: ChunkLayout;
}

export interface RowCopy {
  readonly from: Block;
  readonly row: number;
  readonly to: Block;
  readonly at: number;
  readonly rows: number;
}

interface Memories {
  readonly from: BlockMemory;
  readonly to: BlockMemory;
}

/** For fewer integers than this a loop is faster than creating views and copying between them. */
const LOOP_INTS_MAX = 128;

/** The buffers that hold the blocks. */
export type BlockMemory = Pick<Slabs, 'i32' | 'u8'>;

export function isNull(slabs: BlockMemory, block: Block, slot: number, row: number): boolean {
  const base = byteOf(block.address) + block.layout.nullsByte(block.capacity, slot);
  return (slabs.u8[slabOf(block.address)]![base + (row >>> 3)]! & (1 << (row & 7))) !== 0;
}

/** Marks a cell as NULL. Call it only once per cell, because it also counts the NULL values. */
export function setNull(slabs: BlockMemory, block: Block, slot: number, row: number): void {
  const slab = slabOf(block.address);
  const base = byteOf(block.address);
  const bits = base + block.layout.nullsByte(block.capacity, slot) + (row >>> 3);
  slabs.u8[slab]![bits]! |= 1 << (row & 7);
  slabs.i32[slab]![(base >>> 2) + slot]! += 1;
}

/** Clears the NULL bits of all cells in a row. */
export function clearNulls(slabs: BlockMemory, block: Block, row: number): void {
  const { address, capacity, layout } = block;
  const slab = slabOf(address);
  const base = byteOf(address);
  for (let slot = 0; slot < layout.width; slot++) {
    if (nullCount(slabs, block, slot) === 0 || !isNull(slabs, block, slot, row)) continue;
    slabs.u8[slab]![base + layout.nullsByte(capacity, slot) + (row >>> 3)]! &= ~(1 << (row & 7));
    slabs.i32[slab]![(base >>> 2) + slot]! -= 1;
  }
}

/** The dictionary codes of a varchar column, from row 0 on. */
export function codesOf(memory: BlockMemory, block: Block, slot: number): Int32Array {
  const column = byteOf(block.address) + block.layout.columnByte(block.capacity, slot);
  return memory.i32[slabOf(block.address)]!.subarray(column >>> 2);
}

function nullCount(slabs: BlockMemory, block: Block, slot: number): number {
  return slabs.i32[slabOf(block.address)]![(byteOf(block.address) >>> 2) + slot]!;
}

const TIMES = new ChunkTimes();

/** The result is valid until the next call. */
export function timesOf(memory: BlockMemory, { address, layout }: Block): ChunkTimes {
  const at = (byteOf(address) + layout.headBytes) >>> 2;
  return TIMES.bind(memory.i32[slabOf(address)]!, at, layout.timeEncoding);
}

/** Locates the halves of a row's version. */
export function versionOf(memory: BlockMemory, { address, capacity, layout }: Block, row: number) {
  const at = (byteOf(address) + layout.versionByte(capacity, row)) >>> 2;
  return { ints: memory.i32[slabOf(address)]!, at, layout };
}

/** Copies rows into a plain block that has all of their columns. Its other columns become NULL. */
export function copyRows(memories: Memories, copy: RowCopy): void {
  const { from, to, row, at, rows } = copy;
  const { ints, at: times } = timesOf(memories.to, to);
  timesOf(memories.from, from).copy(row, row + rows, ints, times + 2 * at);
  const versions = versionOf(memories.to, to, at).at;
  copyVersions(versionOf(memories.from, from, row), ints, versions, versions + 2 * rows);
  copyMeasures(memories, copy);
}

export function copyMeasures(memories: Memories, copy: RowCopy): void {
  const { from, to, row, at, rows } = copy;
  for (let slot = 0; slot < to.layout.width; slot++) {
    const own = from.layout === to.layout ? slot : from.layout.slotOf(to.layout.idAt(slot));
    if (own < 0) {
      for (let i = 0; i < rows; i++) setNull(memories.to, to, slot, at + i);
      continue;
    }
    moveCells(memories, copy, {
      from: from.layout.columnByte(from.capacity, own),
      to: to.layout.columnByte(to.capacity, slot),
      bytes: to.layout.cellBytesAt(slot),
    });
    if (nullCount(memories.from, from, own) === 0) continue;
    for (let i = 0; i < rows; i++) {
      if (isNull(memories.from, from, own, row + i)) setNull(memories.to, to, slot, at + i);
    }
  }
}

/** Moves the rows from `row` on up by one. The block must be plain, and have no NULL cells. */
export function makeGap(slabs: BlockMemory, block: Block, row: number, rows: number): void {
  const { layout, capacity, address } = block;
  moveUp(slabs, address, { from: layout.headBytes, bytes: 8, row, rows });
  moveUp(slabs, address, { from: layout.versionByte(capacity, 0), bytes: 8, row, rows });
  for (let slot = 0; slot < layout.width; slot++) {
    const bytes = layout.cellBytesAt(slot);
    moveUp(slabs, address, { from: layout.columnByte(capacity, slot), bytes, row, rows });
  }
}

function moveUp(
  { i32, u8 }: BlockMemory,
  address: Address,
  { from, bytes, row, rows }: { from: number; bytes: number; row: number; rows: number },
): void {
  const first = byteOf(address) + from + row * bytes;
  const last = first + rows * bytes;
  if (bytes === 1) {
    u8[slabOf(address)]!.copyWithin(first + 1, first, last);
    return;
  }
  const ints = i32[slabOf(address)]!;
  const step = bytes >>> 2;
  for (let i = (last >>> 2) - 1; i >= first >>> 2; i--) ints[i + step] = ints[i]!;
}

export function hasNulls(slabs: BlockMemory, block: Block): boolean {
  for (let slot = 0; slot < block.layout.width; slot++) {
    if (nullCount(slabs, block, slot) > 0) return true;
  }
  return false;
}

interface ColumnMove {
  /** Bytes from the start of each block to its column. */
  readonly from: number;
  readonly to: number;
  /** Size of one cell. */
  readonly bytes: number;
}

function moveCells(memories: Memories, copy: RowCopy, column: ColumnMove): void {
  const { bytes } = column;
  const fromByte = byteOf(copy.from.address) + column.from + copy.row * bytes;
  const toByte = byteOf(copy.to.address) + column.to + copy.at * bytes;
  const fromSlab = slabOf(copy.from.address);
  const toSlab = slabOf(copy.to.address);
  if (bytes === 1) {
    const source = memories.from.u8[fromSlab]!;
    memories.to.u8[toSlab]!.set(source.subarray(fromByte, fromByte + copy.rows), toByte);
    return;
  }
  const source = memories.from.i32[fromSlab]!;
  const target = memories.to.i32[toSlab]!;
  const start = fromByte >>> 2;
  const to = toByte >>> 2;
  const ints = (copy.rows * bytes) >>> 2;
  if (ints > LOOP_INTS_MAX) target.set(source.subarray(start, start + ints), to);
  else for (let i = 0; i < ints; i++) target[to + i] = source[start + i]!;
}
