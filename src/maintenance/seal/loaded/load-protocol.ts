/**
 * The rows of a bulk load, as the main thread hands them to a sealing thread (src/bulk).
 *
 * Rows are held in blocks. A block is a column batch (codecs/columns/column-format.ts) without its
 * series dictionary, after two further arrays:
 *
 *   i32 × rows   the id of the row's series (series-keys.ts), or NO_SERIES if the row is to be ignored
 *   i32 × rows   the ordinal of the row: its number in the order of arrival
 *   …            the column batch
 */
import type { TargetTile } from '../target-rows.ts';
import type { SeriesKeys, SeriesRanks } from './series-keys.ts';

export const NO_SERIES = -1;
/** Only ignored rows have values in such a column. */
export const NO_COLUMN = -1;

export interface RowBlock {
  /** Memory, which is shared unless it has come from another process, or the path of a file. */
  readonly holder: ArrayBufferLike | string;
  /** A multiple of four, unless the block is compressed. */
  readonly offset: number;
  readonly bytes: number;
  /** Present if it is compressed (packed-blocks.ts), and takes this many bytes of its file. */
  readonly packedBytes?: number | undefined;
  /** The rows of the batch, including ignored ones. */
  readonly rows: number;
  /** The id of the table's column for each column of the batch, or NO_COLUMN. */
  readonly columnIds: readonly number[];
  /** Bounds on the times of its rows. */
  readonly minTime: bigint;
  readonly maxTime: bigint;
  /** Present if the table appends these rows (ingest/row-conflicts.ts). */
  readonly appended?: AppendedRows | undefined;
}

export interface AppendedRows {
  /** These are as in WriteSettings. */
  readonly origin: string;
  readonly isKnownOrigin: boolean;
  readonly source: string;
  /** A row's id is this plus its position. */
  readonly firstId: bigint;
  readonly positions: Float64Array;
  /** Its `ts:arrival` is this plus its id, if the table has that column. */
  readonly arrivalOffset: bigint;
  readonly hasArrival: boolean;
}

/** Rows in the order of their arrival, as far as they have the same series. */
export interface LoadedRows {
  readonly blocks: readonly RowBlock[];
  readonly series: SeriesKeys;
  /** The order of the first series, if it is known. */
  readonly ranks: SeriesRanks | undefined;
  /** Present if only the series with these ranks count. The end is exclusive. */
  readonly rankRange?: readonly [from: number, until: number] | undefined;
}

/** The input of a seal job that writes rows of a load into one tile. */
export interface LoadInput extends LoadedRows {
  /** Rows outside this tile are ignored. */
  readonly target: TargetTile;
  readonly version: bigint;
  /** The `ts_load` of all rows; empty if they have none. */
  readonly load: string;
  /** The keys of the job's objects whose rows count as stored. Others only occupy their keys. */
  readonly comparable: readonly string[];
  /** With fewer new rows than this, all of them are left over, and no object is written. */
  readonly rowsMin: number;
}

export interface LoadOutcome {
  /** The number of rows whose key one of the objects has. */
  readonly matched: number;
  /** How many of those are equal to the stored row, so that nothing has to be done. */
  readonly repeated: number;
  /** The ordinals of the rows that are neither written nor repeated, in ascending order. */
  readonly leftOver: Int32Array;
}

/** Sorts rows by series, and writes them to a file as blocks. */
export interface SpillJob extends LoadedRows {
  readonly path: string;
}

export interface SpilledBlock extends RowBlock {
  /** The ids of the series of its first and its last row. */
  readonly firstSeries: number;
  readonly lastSeries: number;
}

export interface SpillResult {
  readonly blocks: readonly SpilledBlock[];
  readonly ranks: SeriesRanks;
}

/** The parts of a block in memory. */
export interface BlockContents {
  readonly seriesIds: Int32Array;
  readonly ordinals: Int32Array;
  readonly batch: Uint8Array;
}

/** `bytes` must start at a multiple of four. */
export function blockContents(bytes: Uint8Array, rows: number): BlockContents {
  const { buffer, byteOffset } = bytes;
  return {
    seriesIds: new Int32Array(buffer, byteOffset, rows),
    ordinals: new Int32Array(buffer, byteOffset + 4 * rows, rows),
    batch: bytes.subarray(8 * rows),
  };
}

export function alignedBytes(bytes: number): number {
  return Math.ceil(bytes / 4) * 4;
}
