/**
 * Defines the input of all filters and aggregates that run without SQL: the sources of rows, and
 * the vectors in which they are read. A source is either a tile, which is a part of a table in
 * memory and stored by series, or a row group of a Parquet object. scan/execute/ and scan/read/
 * open them. Both store a string as a code, an index into a dictionary of the source.
 *
 * A vector has up to CHUNK_ROWS_MAX (1,024) consecutive rows, and a selection, which lists those
 * that have passed the filters so far. A vector of a tile is called a slice:
 *
 *     tile in memory    ├ host a ┤├ host b ┤├ host c ┤     a vector is a slice of one series
 *     row group         ├ a a b b b c c d ┤├ d e e f ┤     a vector ignores the ends of series
 *
 * Operators take any vector. In a slice they may rely on constant dimensions and ascending times.
 */

import { CHUNK_ROWS_MAX } from '../../../base/limits/store.ts';
import type { ScanDictionary } from '../../../engine/api.ts';
import type { TileReader } from '../../../memory/api.ts';
import type { KernelColumn, KernelComparison } from '../../../operators/api.ts';

/** The strings of a source by their codes. The optional members allow faster filters. */
export interface SourceDictionary extends ScanDictionary {
  /** An upper bound on the codes. */
  readonly size?: number;
  /** Returns the range of codes whose strings are stored together with that of this code. */
  pageOf?(code: number): { readonly from: number; readonly until: number };
  /** Present if the hashes of text-hashes.ts are stored. Writes the two halves of one. */
  copyHash?(code: number, into: Int32Array, to: number): void;
  /** Finds the code of a string by the stored hashes. Returns -1 if the dictionary lacks it. */
  codeOf?(text: string): number;
  /** Identifies a dictionary of the column cache across statements. */
  readonly id?: number;
  /** The codes of strings that were looked up; -1 for those that the dictionary lacks. */
  readonly knownCodes?: ReadonlyMap<string, number> | undefined;
}

/** An open tile or the summary of an object, both of which have series. */
export interface SeriesSource {
  readonly index: number;
  readonly reader: {
    measureCode(series: number): number;
    dimensionCode(series: number, dimensionId: number): number;
    readonly dictionary: SourceDictionary;
  };
}

export interface OpenTile {
  /** The number of the tile among those that this thread reads. */
  readonly index: number;
  /** The position among all sources of the scan, including those that other threads read. */
  readonly place: number;
  readonly reader: TileReader;
  /**
   * The strings of the tile, as result columns take them. Unlike `reader.dictionary`, this object
   * outlives the statement.
   */
  readonly dictionary: ScanDictionary;
  /** The cached minima and maxima of its columns. Undefined if the tile's rows may change. */
  readonly ranges: KnownRanges | undefined;
}

/** A row group of an object. It opens a column when an operator first asks for it. */
export interface OpenRowGroup extends Pick<OpenTile, 'index' | 'place'> {
  /** Only tiles have a reader. */
  readonly reader?: undefined;
  /** No row is outside these times. */
  readonly minTime: bigint;
  readonly maxTime: bigint;
  /** Returns undefined if the column is NULL in all rows. */
  chunkOf(column: KernelColumn): ColumnChunk | undefined;
  /** Describes the vector that begins at row `first`. The result is valid until the next call. */
  zoneOf(column: KernelColumn, first: number): ZoneMap;
}

/** What is known about the values of a vector without reading them. */
export interface ZoneMap {
  /** A lower and an upper bound of the numbers or codes, as doubles. They are NaN if unknown. */
  readonly bounds: ArrayLike<number>;
  /** Which rows are NULL. It is `some` if that is unknown. */
  readonly nulls: 'all' | 'none' | 'some';
}

/** The values of one column in a row group. */
export interface ColumnChunk {
  readonly dictionary: ColumnDictionary;
  /**
   * Points `cells` to the values of the vector that begins at row `first`. It may return false
   * instead if all of them are NULL.
   */
  locate(first: number, cells: VectorCells): boolean;
}

/** The members of a Vector (vector.ts) that a chunk sets. */
export interface VectorCells {
  doubles: Float64Array;
  ints: Int32Array;
  bytes: Uint8Array;
  base: number;
  bits: Uint8Array | undefined;
  firstBit: number;
}

export type ColumnDictionary = SourceDictionary & Required<Pick<SourceDictionary, 'size' | 'utf8'>>;

export type VectorSource = OpenTile | OpenRowGroup;

/** Which rows pass a filter, as far as is known without reading them. */
export type Passing = 'all' | 'none' | 'some';

/** Locates a column in the chunk that stores a slice. `slot` is its index in the chunk's layout. */
export interface ChunkColumn {
  readonly reader: TileReader;
  readonly slice: number;
  readonly slot: number;
  readonly isInteger: boolean;
}

/** Rows per block with its own min/max range. Slowly changing values give narrow ranges. */
export const BLOCK_ROWS = 128;

/** The cached min/max ranges of a tile's chunks (chunk-ranges.ts). */
export interface KnownRanges {
  ofColumn(columnId: number): ColumnRanges;
}

export interface ColumnRanges {
  passing(column: ChunkColumn, operator: KernelComparison, value: number): Passing;
  /** Returns false if no row passes in a block of the chunk of the last passing() call. */
  mayPass(block: number, operator: KernelComparison, value: number): boolean;
}

/** The identity selection, in which each row's position is its row number. It is never modified. */
export const IN_PLACE = Int32Array.from({ length: CHUNK_ROWS_MAX }, (_, row) => row);

/**
 * A vector and its selection. The selected row numbers are `order[from]` to `order[until - 1]`, and
 * an index into `order` is called a position. The object is reused, as there may be millions of
 * vectors.
 */
export class VectorRows {
  source: VectorSource;
  /** The number of a tile's slice, or the position of row 0 in a row group. */
  slice = 0;
  /** The row numbers ascend, unless groups/value-groups.ts has sorted them by group. */
  order: Int32Array = IN_PLACE;
  from = 0;
  until = 0;
  /** The range [firstRow, endRow) of all rows of the vector, whether selected or not. */
  firstRow = 0;
  endRow = 0;

  constructor(source: VectorSource) {
    this.source = source;
  }

  /** Moves to a vector, and selects all its rows. */
  moveTo(slice: number, firstRow: number, endRow: number): void {
    this.slice = slice;
    this.firstRow = firstRow;
    this.endRow = endRow;
    this.select(IN_PLACE, firstRow, endRow);
  }

  select(order: Int32Array, from: number, until: number): void {
    this.order = order;
    this.from = from;
    this.until = until;
  }
}

/** A vector whose rows belong to one series and are in order of time. */
export class SliceRows extends VectorRows {
  tile: OpenTile;
  series = 0;

  constructor(tile: OpenTile) {
    super(tile);
    this.tile = tile;
  }

  /** Selects all rows of a slice. */
  begin(tile: OpenTile, slice: number): this {
    const { reader } = tile;
    this.source = tile;
    this.tile = tile;
    this.series = reader.seriesOf(slice);
    this.moveTo(slice, reader.rowFrom(slice), reader.rowUntil(slice));
    return this;
  }
}

export function timeAt({ reader }: OpenTile, slice: number, row: number): bigint {
  return reader.timesOf(slice).nanosAt(row);
}
