/**
 * Completes rows that amend others (version-rule.ts): the WAL and the tile get one row per point,
 * with every measure that the point has so far.
 *
 *   stored      t1  total=8 used=3
 *   batch       t1  used=4          ──►   t1  used=4 total=8
 *               t2  in=1                  t2  out=5 in=1
 *               t2  out=5
 *
 * The load id is not inherited: an amended row no longer belongs to the import that stored it, so
 * undoing the import leaves the row alone.
 *
 * Readers of the WAL and of the tile therefore never need to know which row another one amended.
 */
import { LOAD_COLUMN_ID } from '../../base/rows/hidden-columns.ts';
import { type Block, isNull, versionOf } from '../chunks/block.ts';
import type { Chunks } from '../chunks/chunk.ts';
import { byteOf, type Slabs, slabOf } from '../chunks/slabs.ts';
import type { StoredRow } from '../log/stored-value.ts';
import { WriteBatch } from '../log/write-batch.ts';
import type { Dictionary } from '../series/dictionary.ts';
import type { VersionHalves } from './version-rule.ts';

/** The predecessor of a row of the batch: another row of the batch (its index), or a stored row. */
export type EarlierRow = number | StoredRow;

export class Amendments {
  readonly #batch: WriteBatch;
  readonly #tile: { readonly chunks: Chunks; readonly dictionary: Dictionary };
  readonly #earlier = new Map<number, EarlierRow>();
  readonly #replaced = new Set<number>();

  constructor(
    batch: WriteBatch,
    tile: { readonly chunks: Chunks; readonly dictionary: Dictionary },
  ) {
    this.#batch = batch;
    this.#tile = tile;
  }

  add(row: number, earlier: EarlierRow): void {
    this.#earlier.set(row, earlier);
    if (typeof earlier === 'number') this.#replaced.add(earlier);
  }

  /**
   * The last accepted row of each point, completed with the measures of the rows that it amends.
   */
  applied({ accepted }: { readonly accepted: Int32Array }): {
    readonly batch: WriteBatch;
    readonly accepted: Int32Array;
  } {
    const whole = new WriteBatch(accepted.length, this.#batch.cellCount * 2);
    const { texts } = this.#batch;
    for (let text = 0; text < texts.count; text++) whole.texts.addListed(texts, text);
    for (const row of accepted) if (!this.#replaced.has(row)) this.#addWhole(whole, row);
    return { batch: whole, accepted: Int32Array.from({ length: whole.rows }, (_, row) => row) };
  }

  #addWhole(whole: WriteBatch, row: number): void {
    const batch = this.#batch;
    const added = whole.addRow(batch.seriesId[row]!, batch.recordIndex[row]!);
    whole.time.i32.set(batch.time.i32.subarray(row * 2, row * 2 + 2), added * 2);
    const columns = new Set<number>();
    let first = row;
    let earlier: EarlierRow | undefined = row;
    for (; typeof earlier === 'number'; earlier = this.#earlier.get(earlier)) {
      first = earlier;
      addCells(whole, { batch, row: earlier }, columns);
      columns.add(LOAD_COLUMN_ID);
    }
    let version = batch.version.i32.subarray(first * 2, first * 2 + 2);
    if (earlier !== undefined) {
      const { chunks, dictionary } = this.#tile;
      const stored = { slabs: chunks.arena.slabs, block: chunks.block(earlier.chunk), dictionary };
      addVector(whole, { ...stored, row: earlier.row }, columns);
      const { lo, hi } = storedVersion(chunks, earlier);
      version = Int32Array.of(lo, hi);
    }
    whole.version.i32.set(version, added * 2);
  }
}

/** Adds the cells of those columns that the row does not have yet. */
function addCells(
  whole: WriteBatch,
  { batch, row }: { readonly batch: WriteBatch; readonly row: number },
  columns: Set<number>,
): void {
  const { i32 } = batch.cells;
  for (let cell = batch.cellStart[row]!; cell < batch.cellStart[row + 1]!; cell++) {
    const column = batch.cellColumn[cell]!;
    if (columns.has(column)) continue;
    columns.add(column);
    whole.addHalves(column, i32[cell * 2]!, i32[cell * 2 + 1]!);
  }
}

export interface RowInBlock {
  readonly slabs: Slabs;
  readonly block: Block;
  readonly row: number;
  readonly dictionary: { text(code: number): string };
}

/** Adds the measures of a stored row to the last row of the batch, except those of `columns`. */
export function addVector(
  batch: WriteBatch,
  { slabs, block, row, dictionary }: RowInBlock,
  columns: Set<number>,
): void {
  const { layout, capacity, address } = block;
  const ints = slabs.i32[slabOf(address)]!;
  for (let slot = 0; slot < layout.width; slot++) {
    const id = layout.idAt(slot);
    if (columns.has(id) || isNull(slabs, block, slot, row)) continue;
    columns.add(id);
    const bytes = layout.cellBytesAt(slot);
    const byte = byteOf(address) + layout.columnByte(capacity, slot) + row * bytes;
    if (bytes === 8) batch.addHalves(id, ints[byte >>> 2]!, ints[(byte >>> 2) + 1]!);
    else if (bytes === 4) batch.addText(id, dictionary.text(ints[byte >>> 2]!));
    else batch.addHalves(id, slabs.u8[slabOf(address)]![byte]!, 0);
  }
}

export function storedVersion(chunks: Chunks, { chunk, row }: StoredRow): VersionHalves {
  const { ints, at } = versionOf(chunks.arena.slabs, chunks.block(chunk), row);
  return { lo: ints[at]!, hi: ints[at + 1]! };
}
