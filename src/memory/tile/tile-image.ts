/**
 * Converts the rows of a snapshot to plain data, which another process loads as a local tile.
 *
 *     snapshot ──► strings, series, blocks of only the requested rows and columns ──► a remote tile
 *
 * Blocks have the layout of chunks (layout.ts) and are addressed as in an arena, so the same code
 * copies rows into and out of an image. Strings are renumbered in the order in which an empty
 * dictionary would number them. Any thread that has the slabs can create an image; the writer
 * thread loads it.
 */
import { assert } from '../../base/assert.ts';
import { TILE_COPY_BYTES_PER_TURN } from '../../base/limits/query.ts';
import { movable } from '../../host/threads/thread-messages.ts';
import { nextTurn } from '../../host/timers.ts';
import type { SharedArena } from '../chunks/arena.ts';
import { type Block, type BlockMemory, codesOf, copyRows, isNull } from '../chunks/block.ts';
import type { ChunkLayout } from '../chunks/layout.ts';
import { type Address, addressOf, SLAB_UNITS, UNIT_BYTES } from '../chunks/slabs.ts';
import type { TileImage } from '../contract.ts';
import type { TileReader } from '../snapshot/tile-reader.ts';
import { HotTile, TILE_HEAP_BYTES } from './hot-tile.ts';
import { ImageLayouts, unpackLayouts } from './image-layouts.ts';
import { addTexts, packTexts, Texts } from './image-texts.ts';

const CHUNK_INTS = 4;

/** Makes an image that has only the measure columns in `columns`, by default all. */
export function imageOf(reader: TileReader, columns?: ReadonlySet<number>): TileImage {
  const { generation, table, statistics } = reader.descriptor;
  const texts = new Texts(reader.dictionary);
  const layouts = new ImageLayouts(columns);
  const { series, chunks, slabUnits } = planImage(reader, layouts, texts);
  const memory = memoryOf(
    slabUnits.map((units) => movable(new Int32Array((units * UNIT_BYTES) / 4))),
  );
  for (let slice = 0; slice < reader.sliceCount; slice++) {
    const { block: to, rows } = chunkAt(chunks, slice, layouts.all);
    const from = reader.blockOf(slice);
    const copy = { from, row: reader.rowFrom(slice), to, at: 0, rows };
    copyRows({ from: reader.slabs, to: memory }, copy);
    renumber(memory, { block: to, rows }, texts);
  }
  return {
    generation,
    table,
    statistics,
    series,
    chunks,
    texts: texts.all,
    layouts: layouts.packed(),
    slabs: memory.i32,
  };
}

/**
 * Makes an image of a whole tile without copying its blocks. Their capacities must be the minimum
 * for their rows, and the tile must not be changed afterwards.
 */
export function wholeImageOf(reader: TileReader): TileImage {
  const { generation, table, statistics } = reader.descriptor;
  const sameCodes = { numberOf: (code: number) => code };
  const layouts = new ImageLayouts();
  const series: number[] = [];
  const chunks = new Int32Array(reader.sliceCount * CHUNK_INTS);
  let last = -1;
  for (let slice = 0; slice < reader.sliceCount; slice++) {
    const id = reader.seriesOf(slice);
    if (id !== last) series.push(...seriesInts(reader, id, sameCodes));
    last = id;
    const { address, capacity, layout } = reader.blockOf(slice);
    const rows = reader.rowUntil(slice);
    assert(capacity === chunkCapacityFor(rows), 'a block has room for its rows');
    chunks.set([id, layouts.of(layout).id, rows, address], slice * CHUNK_INTS);
  }
  return {
    generation,
    table,
    statistics,
    chunks,
    series: Int32Array.from(series),
    texts: [],
    packedTexts: packTexts(reader),
    layouts: layouts.packed(),
    slabs: reader.slabs.i32,
  };
}

/**
 * Loads the image as a local tile. Drop it when no more snapshots of it will be taken. Rows that
 * are not already in the arena are copied in batches, so that writes can be handled in between.
 */
export async function tileOf(image: TileImage, arena: SharedArena): Promise<HotTile> {
  const tile = new HotTile(arena, image);
  tile.memory.charge(TILE_HEAP_BYTES);
  await addTexts(tile.dictionary, image);
  addSeries(tile, image.series);
  const memory = memoryOf(image.slabs);
  const layouts = unpackLayouts(image.layouts);
  const own = layouts.map((layout) => tile.layouts.of(layout.columns()));
  let bytesInTurn = 0;
  for (let chunk = 0; chunk * CHUNK_INTS < image.chunks.length; chunk++) {
    const { series, block: from, rows } = chunkAt(image.chunks, chunk, layouts);
    if (image.filledUnits !== undefined) {
      const block = { ...from, layout: own[from.layout.id]! };
      tile.memory.adoptChunk(block.address, block.layout.bytesFor(block.capacity));
      tile.chunks.publish(tile.chunks.append(series, block), rows);
      continue;
    }
    bytesInTurn += from.layout.bytesFor(from.capacity);
    if (bytesInTurn > TILE_COPY_BYTES_PER_TURN) {
      await nextTurn();
      bytesInTurn = 0;
    }
    const to = tile.chunks.allocate(own[from.layout.id]!, from.capacity);
    copyRows({ from: memory, to: arena.slabs }, { from, row: 0, to, at: 0, rows });
    tile.chunks.publish(tile.chunks.append(series, to), rows);
  }
  return tile;
}

/**
 * Plans the image: numbers the series in the order of the slices, and places blocks slab by slab.
 */
function planImage(reader: TileReader, layouts: ImageLayouts, texts: Texts) {
  const series: number[] = [];
  const chunks = new Int32Array(reader.sliceCount * CHUNK_INTS);
  const slabUnits: number[] = [0];
  let [last, count] = [-1, 0];
  for (let slice = 0; slice < reader.sliceCount; slice++) {
    const id = reader.seriesOf(slice);
    if (id !== last) {
      series.push(...seriesInts(reader, id, texts));
      last = id;
      count += 1;
    }
    const layout = layouts.of(reader.layoutOf(slice));
    const rows = reader.rowUntil(slice) - reader.rowFrom(slice);
    const address = allocate(slabUnits, layout.bytesFor(chunkCapacityFor(rows)));
    chunks.set([count - 1, layout.id, rows, address], slice * CHUNK_INTS);
  }
  return { series: Int32Array.from(series), chunks, slabUnits };
}

function allocate(slabUnits: number[], bytes: number): Address {
  const units = Math.ceil(bytes / UNIT_BYTES);
  if (slabUnits.at(-1)! + units > SLAB_UNITS) slabUnits.push(0);
  const slab = slabUnits.length - 1;
  const address = addressOf(slab, slabUnits[slab]!);
  slabUnits[slab]! += units;
  return address;
}

/** Rounds up to a multiple of eight, as all capacities in an image are. */
export function chunkCapacityFor(rows: number): number {
  return (rows + 7) & ~7;
}

interface PlacedChunk {
  readonly series: number;
  readonly block: Block;
  readonly rows: number;
}

function chunkAt(chunks: Int32Array, chunk: number, layouts: readonly ChunkLayout[]): PlacedChunk {
  const at = chunk * CHUNK_INTS;
  const rows = chunks[at + 2]!;
  const layout = layouts[chunks[at + 1]!]!;
  const block = { address: chunks[at + 3]!, capacity: chunkCapacityFor(rows), layout };
  return { series: chunks[at]!, block, rows };
}

function memoryOf(slabs: readonly Int32Array[]): BlockMemory & { readonly i32: Int32Array[] } {
  const bytesOf = ({ buffer, byteOffset, byteLength }: Int32Array) =>
    new Uint8Array(buffer, byteOffset, byteLength);
  return { i32: [...slabs], u8: slabs.map(bytesOf) };
}

/** Remaps the string codes of a block. Cells of NULL rows refer to no string. */
function renumber(
  memory: BlockMemory,
  { block, rows }: Pick<PlacedChunk, 'block' | 'rows'>,
  texts: Texts,
): void {
  for (let slot = 0; slot < block.layout.width; slot++) {
    if (block.layout.columnAt(slot).type !== 'varchar') continue;
    const codes = codesOf(memory, block, slot);
    for (let row = 0; row < rows; row++) {
      codes[row] = isNull(memory, block, slot, row) ? 0 : texts.numberOf(codes[row]!);
    }
  }
}

function seriesInts(
  reader: TileReader,
  series: number,
  texts: Pick<Texts, 'numberOf'>,
): readonly number[] {
  const dimensions: number[] = [];
  reader.forEachDimension(series, (id, code) => dimensions.push(id, texts.numberOf(code)));
  return [texts.numberOf(reader.measureCode(series)), dimensions.length / 2, ...dimensions];
}

/** Adds the series in the order of their ids in the new tile. Space coordinates are not needed. */
function addSeries(tile: HotTile, series: Int32Array): void {
  for (let at = 0; at < series.length;) {
    const measureCode = series[at]!;
    const end = at + 2 + 2 * series[at + 1]!;
    const dimensionIds: number[] = [];
    const dimensionCodes: number[] = [];
    for (at += 2; at < end; at += 2) {
      dimensionIds.push(series[at]!);
      dimensionCodes.push(series[at + 1]!);
    }
    const coded = { measureCode, dimensionIds, dimensionCodes };
    tile.series.resolveCoded(coded, { high: 0, low: 0 });
  }
}
