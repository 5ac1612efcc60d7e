/**
 * The format of an object's series index, which is stored before the summary in its Parquet file.
 * Parquet readers follow the offsets in the footer, so they never see it.
 *
 *     tile index ─► directory ─┬─► term blocks     value of a key column ─► its series
 *                              ├─► series blocks   series ─► its rows, and its value in each column
 *                              └─► page lists      rows of a column ─► the pages that hold them
 *
 * Series are numbered in the order of their rows, and the terms of a column in the order of their
 * UTF-16 code units. Each block is deflated. The directory and the page lists are JSON, and the
 * other blocks are lists of integers (integer-lists.ts). Every reference has the checksum of its
 * target, so any part of the object can be read and verified alone. Pure.
 */
import { deflateRawSync, inflateRawSync } from 'node:zlib';
import type { ColumnMetaData } from 'hyparquet';
import { INDEX_BLOCK_BYTES_MAX } from '../../base/limits/series-index.ts';
import type { CheckedRange } from '../../tiles/api.ts';

export const INDEX_VERSION = 2;
export const SERIES_PER_BLOCK = 1024;

// @format series-index
export interface IndexDirectory {
  /** A reader that does not know the version treats the object as having no index. */
  readonly v: number;
  readonly series: number;
  readonly keys: readonly IndexedKey[];
  /** Each has SERIES_PER_BLOCK series, except the last. */
  readonly seriesBlocks: readonly CheckedRange[];
  readonly pageLists: readonly (readonly [fieldId: number, list: CheckedRange])[];
  /** Present if all rows have the same version. */
  readonly rowVersion?: string;
}

export interface IndexedKey {
  readonly fieldId: number;
  /** Whether some series have no value in the column. */
  readonly hasNulls: boolean;
  readonly blocks: readonly TermBlockEntry[];
}

/**
 * A term block has three lists and a text: the length of each term in UTF-16 code units, its number
 * of series, the delta-encoded series of one term after the other, and all terms.
 *
 * A series block has the delta-encoded first row of each series and of the next one. For each key
 * of the directory follow the delta-encoded codes of the series' terms, with -1 for NULL.
 */
export type TermBlockEntry = readonly [firstTerm: string, firstCode: number, block: CheckedRange];

// @format series-index
export interface PageList extends Pick<ColumnMetaData, 'type' | 'codec'> {
  /** The dictionary page of each row group, if it has one. */
  readonly dictionaries: readonly (IndexedPage | null)[];
  readonly pages: readonly DataPage[];
  /** Only for the time: the first and the last millisecond in which each page has a row. */
  readonly times?: readonly (readonly [firstMs: number, lastMs: number])[];
}

/** The range includes the page's header. */
export type IndexedPage = readonly [range: CheckedRange, uncompressedBytes: number];

export type DataPage = readonly [...IndexedPage, group: number, untilRow: number];

export function packBlock(block: IndexDirectory | PageList | Uint8Array): Uint8Array {
  return deflateRawSync(block instanceof Uint8Array ? block : JSON.stringify(block));
}

export function unpackBlock(bytes: Uint8Array): Buffer {
  return inflateRawSync(bytes, { maxOutputLength: INDEX_BLOCK_BYTES_MAX });
}

export function deltasOf(values: Int32Array): Int32Array {
  return values.map((value, at) => value - (at === 0 ? 0 : values[at - 1]!));
}

/** Replaces the values with their running sums, which reverses deltasOf(). */
export function sumUp(deltas: Int32Array): Int32Array {
  for (let at = 1; at < deltas.length; at++) deltas[at]! += deltas[at - 1]!;
  return deltas;
}
