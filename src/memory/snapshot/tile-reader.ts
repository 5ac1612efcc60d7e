/**
 * Reads a snapshot on any thread that has the slabs: series codes, column offsets and strings.
 *
 * There are two ways to read the rows:
 *   kernels   slice by slice: `columnByte()` and friends give the offset of a column in its slab
 *   cursors   TileCursor gathers rows of many slices into vectors of up to 2048 (tile-cursor.ts)
 *
 * The reader copies nothing.
 */

import { type Block, versionOf } from '../chunks/block.ts';
import type { ChunkLayout } from '../chunks/layout.ts';
import { LayoutReader } from '../chunks/layout-reader.ts';
import { ChunkTimes } from '../chunks/row-keys.ts';
import { byteOf, type Slabs, slabOf } from '../chunks/slabs.ts';
import type { SeriesDefinition, SnapshotDescriptor } from '../contract.ts';
import { KeyReader } from '../series/coded-key.ts';
import { DictionaryReader } from '../series/dictionary.ts';
import { SLICE, SLICE_INTS } from './snapshot.ts';

const TIMES = new ChunkTimes();

export class TileReader {
  readonly slabs: Slabs;
  readonly descriptor: SnapshotDescriptor;
  readonly dictionary: DictionaryReader;
  readonly sliceCount: number;
  readonly layouts: LayoutReader;
  readonly #keys: KeyReader;

  constructor(slabs: Slabs, descriptor: SnapshotDescriptor) {
    this.slabs = slabs;
    this.descriptor = descriptor;
    this.dictionary = new DictionaryReader(slabs, descriptor.dictionary);
    this.#keys = new KeyReader(slabs);
    this.sliceCount = descriptor.slices.length / SLICE_INTS;
    this.layouts = new LayoutReader(slabs, descriptor.layouts);
  }

  /** One more than the highest dimension id that a series may have. */
  get dimensionIds(): number {
    return this.descriptor.directories[1] ?? 0;
  }

  /** Dictionary code of the series' measure name. */
  measureCode(series: number): number {
    return this.#keyOf(series).measureCode();
  }

  /** Dictionary code of the dimension's value, or -1 when the series lacks the dimension. */
  dimensionCode(series: number, dimensionId: number): number {
    return this.#keyOf(series).dimensionCode(dimensionId);
  }

  /** Calls back for each dimension that the series has, in the order of their ids. */
  forEachDimension(series: number, visit: (dimensionId: number, code: number) => void): void {
    this.#keyOf(series).forEachDimension(visit);
  }

  /** The dimensions have their ids, but no names. */
  definitionOf(series: number): Pick<SeriesDefinition, 'dimensions' | 'measureName'> {
    const dimensions: SeriesDefinition['dimensions'][number][] = [];
    this.forEachDimension(series, (id, code) => {
      dimensions.push({ id, name: '', value: this.dictionary.text(code) });
    });
    return { dimensions, measureName: this.dictionary.text(this.measureCode(series)) };
  }

  seriesOf(slice: number): number {
    return this.descriptor.slices[slice * SLICE_INTS + SLICE.series]!;
  }

  rowFrom(slice: number): number {
    return this.descriptor.slices[slice * SLICE_INTS + SLICE.rowFrom]!;
  }

  rowUntil(slice: number): number {
    return this.descriptor.slices[slice * SLICE_INTS + SLICE.rowUntil]!;
  }

  layoutOf(slice: number): ChunkLayout {
    return this.layouts.get(this.descriptor.slices[slice * SLICE_INTS + SLICE.layout]!);
  }

  /** The address of the slice's chunk, which no other chunk of the tile has. */
  addressOf(slice: number): number {
    return this.descriptor.slices[slice * SLICE_INTS + SLICE.address]!;
  }

  blockOf(slice: number): Block {
    return {
      address: this.addressOf(slice),
      capacity: this.#capacity(slice),
      layout: this.layoutOf(slice),
    };
  }

  slabOf(slice: number): number {
    return slabOf(this.addressOf(slice));
  }

  /** Binds `times` to the slice's chunk. The default is valid until the next call on any reader. */
  timesOf(slice: number, times = TIMES): ChunkTimes {
    const address = this.addressOf(slice);
    const { headBytes, timeEncoding } = this.layoutOf(slice);
    const ints = this.slabs.i32[slabOf(address)]!;
    return times.bind(ints, (byteOf(address) + headBytes) >>> 2, timeEncoding);
  }

  versionOf(slice: number, row: number): ReturnType<typeof versionOf> {
    return versionOf(this.slabs, this.blockOf(slice), row);
  }

  /** Byte of the slab at which the column begins. Each cell has `cellBytesAt(slot)` bytes. */
  columnByte(slice: number, slot: number): number {
    const column = this.layoutOf(slice).columnByte(this.#capacity(slice), slot);
    return byteOf(this.addressOf(slice)) + column;
  }

  /** False when no row of the column is NULL; true when the NULL bits have to be read. */
  mayHaveNulls(slice: number, slot: number): boolean {
    const address = this.addressOf(slice);
    return this.slabs.i32[slabOf(address)]![(byteOf(address) >>> 2) + slot] !== 0;
  }

  /** Byte of the slab at which the column's NULL bits begin: row r is bit r & 7 of byte r >>> 3. */
  nullsByte(slice: number, slot: number): number {
    const nulls = this.layoutOf(slice).nullsByte(this.#capacity(slice), slot);
    return byteOf(this.addressOf(slice)) + nulls;
  }

  #capacity(slice: number): number {
    return this.descriptor.slices[slice * SLICE_INTS + SLICE.capacity]!;
  }

  #keyOf(series: number): KeyReader {
    return this.#keys.seek(this.descriptor.directories[0]!, series);
  }
}
