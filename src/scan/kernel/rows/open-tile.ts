/**
 * Describes a tile that is open for reading, the rows of the slice that is being read, and ranges
 * of times, by which these are narrowed.
 */
import { larger, smaller } from '../../../base/arithmetic.ts';
import { CHUNK_ROWS_MAX } from '../../../base/limits/store.ts';
import type { ScanDictionary } from '../../../engine/api.ts';
import type { TileReader } from '../../../memory/api.ts';
import type { KernelComparison, TimeRange } from '../scan-kernel.ts';

export interface SourceDictionary extends ScanDictionary {
  /** An upper bound on the codes. */
  readonly size?: number;
  /** Returns the codes whose strings are stored together with that of a code. */
  pageOf?(code: number): { readonly from: number; readonly until: number };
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
  /** The strings of the tile, in the form in which columns take them. */
  readonly dictionary: ScanDictionary;
  /** Undefined if the memory of the tile may change. */
  readonly ranges: KnownRanges | undefined;
}

/** Which rows pass a filter, as far as is known without reading them. */
export type Passing = 'all' | 'none' | 'some';

/** Where a column lies in the chunk of a slice. */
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
 * The selection vector of one slice: the chunk row numbers in `order` at the positions [from,
 * until). The object is reused across slices, as there may be millions.
 */
export class SliceRows {
  tile: OpenTile;
  slice = 0;
  series = 0;
  /** The rows ascend, until they are grouped by their values. */
  order: Int32Array = IN_PLACE;
  from = 0;
  until = 0;
  /** The row before the first one that passes, if values of previous rows are read. */
  before: SliceRows | undefined;
  /** The rows that count as previous ones. */
  counted: SliceRows | undefined;

  constructor(tile: OpenTile) {
    this.tile = tile;
  }

  /** Selects all rows of a slice. */
  begin(tile: OpenTile, slice: number): this {
    const { reader } = tile;
    this.tile = tile;
    this.slice = slice;
    this.series = reader.seriesOf(slice);
    this.select(IN_PLACE, reader.rowFrom(slice), reader.rowUntil(slice));
    return this;
  }

  select(order: Int32Array, from: number, until: number): void {
    this.order = order;
    this.from = from;
    this.until = until;
  }
}

export function timeAt({ reader }: OpenTile, slice: number, row: number): bigint {
  const ints = reader.slabs.i32[reader.slabOf(slice)]!;
  const at = (reader.timeByte(slice) >>> 2) + row * 2;
  return (BigInt(ints[at + 1]!) << 32n) | BigInt(ints[at]! >>> 0);
}

/** Returns the range of the times that are in both ranges. */
export function narrowed(a: TimeRange, b: TimeRange): TimeRange {
  const from = a.from === undefined ? b.from : larger(a.from, b.from ?? a.from);
  const until = a.until === undefined ? b.until : smaller(a.until, b.until ?? a.until);
  if (from === undefined) return until === undefined ? {} : { until };
  return until === undefined ? { from } : { from, until };
}

/**
 * The two halves of a time. The high half may exceed 32 bits, and the limit is then before or after
 * every time that can be stored.
 */
interface Limit {
  readonly low: number;
  readonly high: number;
}

/** Narrows rows that are in place to those within a range of times. */
export class TimeClamp {
  readonly #from: Limit | undefined;
  readonly #until: Limit | undefined;

  constructor({ from, until }: TimeRange) {
    this.#from = from === undefined ? undefined : limitAt(from);
    this.#until = until === undefined ? undefined : limitAt(until);
  }

  clamp(rows: SliceRows): void {
    if (rows.from === rows.until) return;
    const { reader } = rows.tile;
    const ints = reader.slabs.i32[reader.slabOf(rows.slice)]!;
    const base = reader.timeByte(rows.slice) >>> 2;
    if (this.#from !== undefined && isBefore(ints, base + rows.from * 2, this.#from)) {
      rows.from = firstNotBefore(ints, base, rows, this.#from);
    }
    if (rows.from === rows.until || this.#until === undefined) return;
    if (isBefore(ints, base + (rows.until - 1) * 2, this.#until)) return;
    rows.until = firstNotBefore(ints, base, rows, this.#until);
  }
}

function limitAt(time: bigint): Limit {
  return { low: Number(BigInt.asUintN(32, time)), high: Number(time >> 32n) };
}

function isBefore(ints: Int32Array, at: number, { low, high }: Limit): boolean {
  const own = ints[at + 1]!;
  return own < high || (own === high && ints[at]! >>> 0 < low);
}

function firstNotBefore(
  ints: Int32Array,
  base: number,
  { from, until }: SliceRows,
  limit: Limit,
): number {
  let first = from;
  let last = until;
  while (first < last) {
    const middle = (first + last) >>> 1;
    if (isBefore(ints, base + middle * 2, limit)) first = middle + 1;
    else last = middle;
  }
  return first;
}
