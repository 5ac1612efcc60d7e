/**
 * Builds a hot tile from sealed rows, in a thread that decodes an object:
 *
 *     series in the order of the object, each with its number of rows ──► chunks
 *     vectors of each column, in the same order ──► the chunks, filled ──► image()
 *
 * The tile is built either in private memory, which is freed with it, or in memory that the main
 * thread has lent. The image goes to the main thread, which publishes the rows to all threads. The
 * main thread builds the few rows of a lookup directly in shared memory.
 */

import { assert, assertDefined } from '../../base/assert.ts';
import type { GenerationId, TableId } from '../../base/brand.ts';
import { ALL_TIMES, type RowBounds } from '../../base/types.ts';
import type { EncodedTexts, VectorView } from '../../engine/api.ts';
import { SharedArena } from '../chunks/arena.ts';
import { type Block, setNull } from '../chunks/block.ts';
import { halvesOf } from '../chunks/halves.ts';
import { ChunkLayout } from '../chunks/layout.ts';
import type { LentChunks } from '../chunks/lent-chunks.ts';
import type { ColumnDefinition } from '../chunks/packed-column.ts';
import { byteOf, type Slabs, slabOf } from '../chunks/slabs.ts';
import type { RemoteTile, SeriesDefinition, SnapshotDescriptor, TileImage } from '../contract.ts';
import { takeSnapshot } from '../snapshot/snapshot.ts';
import { TileReader } from '../snapshot/tile-reader.ts';
import { HotTile } from './hot-tile.ts';
import { chunkCapacityFor, wholeImageOf } from './tile-image.ts';

export interface SealedSeries {
  readonly definition: Pick<SeriesDefinition, 'dimensions' | 'measureName'>;
  readonly rows: number;
}

export type SharedTile = Pick<RemoteTile, 'snapshot' | 'drop'>;

/** Builds tiles outside the generations. Their memory does not count against the store's limit. */
export interface SealedTiles {
  newSealedTile(table: TableId, columns: readonly ColumnDefinition[]): SealedTile;
}

export interface SealedRows {
  readonly slabs: Slabs;
  readonly tile: SnapshotDescriptor;
  readonly drop: () => void;
}

/** The times of the rows, their versions, or a measure column by its id. */
export type SealedColumn = 'time' | 'version' | number;

/** What a tile reads of a vector of the engine, for callers whose cells are elsewhere. */
export type SealedCells = Pick<VectorView, 'allValid' | 'isNull'> &
  (
    | { readonly kind: 'bigint'; readonly cells32: Int32Array }
    | { readonly kind: 'boolean'; readonly bytes: Uint8Array }
    | { readonly kind: 'varchar'; readonly encoded?: undefined; text(row: number): string }
  );

/** A half-open range of rows in a vector. */
interface RowRange {
  readonly from: number;
  readonly until: number;
}

/** A chunk that is being filled. */
interface PendingChunk {
  readonly chunk: number;
  readonly block: Block;
  readonly rows: number;
}

/** How far a column has been filled. */
interface Progress {
  chunk: number;
  row: number;
}

/** The memory store never assigns this generation id. */
const NO_GENERATION = 0 as GenerationId;

/** Coordinates matter only for cutting tiles of a table, which does not happen to this one. */
const NOWHERE = { high: 0, low: 0 };

/**
 * Tiles up to this size reuse a per-thread arena. The garbage collector would free the memory of
 * many separate tiles too late.
 */
const REUSED_BYTES_MAX = 64 * 1024 * 1024;
/** Creating an arena takes milliseconds, because its first slab is zero-filled. */
let reusedArena: SharedArena | undefined;

interface TileMemoryOptions {
  /** The estimated size of the rows. Pass it if the tile is short-lived. */
  readonly bytes?: number;
  readonly lent?: LentChunks;
  /** The memory store's own arena, which only the main thread may allocate from. */
  readonly arena?: SharedArena;
}

export class SealedTile {
  readonly #arena: SharedArena;
  readonly #lent: LentChunks | undefined;
  readonly #tile: HotTile;
  readonly #layout: ChunkLayout;
  readonly #pendingChunks: PendingChunk[] = [];
  readonly #progress = new Map<SealedColumn, Progress>();
  /** The tile's codes for the strings of the latest vector, or -1 until a row has them. */
  #interned: { readonly encoded: EncodedTexts; readonly codes: Int32Array } | undefined;

  constructor(
    table: TableId,
    columns: readonly ColumnDefinition[],
    { bytes = Number.POSITIVE_INFINITY, lent, arena }: TileMemoryOptions = {},
  ) {
    const isReused = arena === undefined && (lent !== undefined || bytes <= REUSED_BYTES_MAX);
    if (isReused) reusedArena ??= new SharedArena();
    this.#arena = arena ?? ((isReused && reusedArena) || new SharedArena());
    this.#lent = lent;
    this.#tile = new HotTile(this.#arena, { generation: NO_GENERATION, table }, lent);
    this.#layout = this.#tile.layouts.of(columns);
  }

  /** Allocates chunks for the rows of all series. */
  begin(series: readonly SealedSeries[]): void {
    const { chunks } = this.#tile;
    for (const [at, { definition, rows }] of series.entries()) {
      const id = this.#tile.series.resolve({ ...definition, partitionKey: '', space: NOWHERE });
      assert(id === at, 'the rows of a series follow each other');
      for (const own of chunksOf(rows, this.#layout)) {
        const block = chunks.allocate(this.#layout, chunkCapacityFor(own));
        this.#pendingChunks.push({ chunk: chunks.append(id, block), block, rows: own });
      }
    }
  }

  /**
   * Fills the next rows of one column. Times are BIGINT nanoseconds. Versions may be omitted if
   * they will not be read.
   */
  fill(column: SealedColumn, vector: VectorView | SealedCells, { from, until }: RowRange): void {
    const progress = this.#progress.get(column) ?? { chunk: 0, row: 0 };
    this.#progress.set(column, progress);
    for (let row = from; row < until;) {
      const pending = assertDefined(this.#pendingChunks[progress.chunk], 'a chunk for the row');
      const taken = Math.min(until - row, pending.rows - progress.row);
      this.#copy(column, vector, { block: pending.block, at: progress.row, row, taken });
      row += taken;
      progress.row += taken;
      if (progress.row < pending.rows) continue;
      progress.chunk += 1;
      progress.row = 0;
    }
  }

  /**
   * Returns the requested rows for readers in this thread, once all columns have been filled. They
   * are readable until `drop()`, which also frees the tile.
   */
  open(rows: RowBounds): SealedRows {
    this.#publish();
    const { descriptor, release } = takeSnapshot(this.#arena, this.#tile, rows);
    const drop = (): void => {
      release();
      this.#tile.drop();
    };
    return { slabs: this.#arena.slabs, tile: descriptor, drop };
  }

  /** Finishes a tile in the memory store's arena, whose snapshots all threads can read. */
  share(): SharedTile {
    this.#publish();
    return {
      snapshot: (request) => takeSnapshot(this.#arena, this.#tile, request),
      drop: () => this.drop(),
    };
  }

  /** Frees the memory of a tile that is not finished. */
  drop(): void {
    this.#tile.drop();
  }

  /** Call this when all columns have been filled. */
  image(): TileImage {
    this.#publish();
    const { descriptor, release } = takeSnapshot(this.#arena, this.#tile, ALL_TIMES);
    const image = wholeImageOf(new TileReader(this.#arena.slabs, descriptor));
    if (this.#lent === undefined) return image;
    release();
    this.drop();
    return { ...image, slabs: [], filledUnits: this.#lent.filledUnits };
  }

  #publish(): void {
    const isFilled = this.#progress.get('time')?.chunk === this.#pendingChunks.length;
    assert(
      isFilled || this.#pendingChunks.length === 0,
      'a sealed tile has all rows of its series',
    );
    for (const { chunk, rows } of this.#pendingChunks) this.#tile.chunks.publish(chunk, rows);
  }

  /** Copies `taken` values from row `row` of the vector to row `at` of the block. */
  #copy(
    column: SealedColumn,
    vector: VectorView | SealedCells,
    copy: {
      readonly block: Block;
      readonly at: number;
      readonly row: number;
      readonly taken: number;
    },
  ): void {
    const { block, at, row, taken } = copy;
    const { slabs } = this.#tile.chunks.arena;
    const slab = slabOf(block.address);
    const slot = typeof column === 'number' ? this.#layout.slotOf(column) : -1;
    const cellBytes = slot < 0 ? 8 : this.#layout.cellBytesAt(slot);
    const byte = byteOf(block.address) + this.#columnByte(column, block) + at * cellBytes;
    if (vector.kind === 'varchar') {
      this.#copyTexts(vector, slabs.i32[slab]!.subarray(byte >>> 2), row, taken);
    } else if (vector.kind === 'boolean') {
      slabs.u8[slab]!.set(vector.bytes.subarray(row, row + taken), byte);
    } else {
      const halves = vector.kind === 'bigint' ? vector.cells32 : halvesOf(vector);
      slabs.i32[slab]!.set(halves.subarray(row * 2, (row + taken) * 2), byte >>> 2);
    }
    if (vector.allValid || slot < 0) return;
    for (let i = 0; i < taken; i++) {
      if (vector.isNull(row + i)) setNull(slabs, block, slot, at + i);
    }
  }

  #columnByte(column: SealedColumn, { capacity }: Block): number {
    if (column === 'time') return this.#layout.headBytes;
    if (column === 'version') return this.#layout.versionByte(capacity, 0);
    return this.#layout.columnByte(capacity, this.#layout.slotOf(column));
  }

  #copyTexts(
    vector: Extract<VectorView | SealedCells, { readonly kind: 'varchar' }>,
    codes: Int32Array,
    row: number,
    rows: number,
  ): void {
    const { dictionary } = this.#tile;
    const { encoded } = vector;
    if (encoded !== undefined && encoded !== this.#interned?.encoded) {
      this.#interned = { encoded, codes: new Int32Array(encoded.count).fill(-1) };
    }
    const known = this.#interned?.codes;
    for (let i = 0; i < rows; i++) {
      if (vector.isNull(row + i)) codes[i] = 0;
      else if (encoded === undefined) codes[i] = dictionary.intern(vector.text(row + i));
      else {
        const index = encoded.indexes[row + i]!;
        if (!(known![index]! >= 0)) known![index] = dictionary.internUtf8(encoded.utf8(index));
        codes[i] = known![index]!;
      }
    }
  }
}

/** Returns the sizes of the blocks that a sealed tile has for these series. */
export function* sealedBytes(
  columns: readonly ColumnDefinition[],
  series: readonly SealedSeries[],
): Iterable<number> {
  const layout = ChunkLayout.of(0, columns);
  for (const { rows } of series) {
    for (const own of chunksOf(rows, layout)) yield layout.bytesFor(chunkCapacityFor(own));
  }
}

/** Divides the rows of a series into chunks. */
function* chunksOf(rows: number, { rowsMax }: ChunkLayout): Iterable<number> {
  for (let left = rows; left > 0; left -= rowsMax) yield Math.min(left, rowsMax);
}
