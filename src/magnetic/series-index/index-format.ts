/**
 * The format of an object's series index, which is stored before the summary in its Parquet file.
 * Parquet readers follow the offsets in the footer, so they never see it.
 *
 *     tile index ─► directory ─┬─► term blocks     value of a key column ─► its series
 *                              ├─► series blocks   series ─► its rows, and its value in each column
 *                              └─► page lists      rows of a column ─► the pages that hold them
 *
 * Series are numbered in the order of their rows, and the terms of a column in the order of their
 * UTF-16 code units. Each block is deflated JSON. Every reference has the checksum of its target,
 * so any part of the object can be read and verified alone. Pure.
 */
import { deflateRawSync, inflateRawSync } from 'node:zlib';
import type { ColumnMetaData } from 'hyparquet';
import { INDEX_BLOCK_BYTES_MAX } from '../../base/limits/series-index.ts';
import type { CheckedRange } from '../../tiles/api.ts';

export const INDEX_VERSION = 1;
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

export type TermBlockEntry = readonly [firstTerm: string, firstCode: number, block: CheckedRange];

// @format series-index
export interface TermBlockJson {
  readonly terms: readonly string[];
  /** The number of series that have each term. */
  readonly counts: readonly number[];
  /** The ascending series of one term after the other, delta-encoded. */
  readonly postings: readonly number[];
}

// @format series-index
export interface SeriesBlockJson {
  readonly firstRow: number;
  readonly rows: readonly number[];
  /** For each key of the directory, the code of each series' term or -1, delta-encoded. */
  readonly codes: readonly (readonly number[])[];
}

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

export function packBlock(json: IndexDirectory | TermBlockJson | SeriesBlockJson | PageList) {
  return deflateRawSync(JSON.stringify(json));
}

export function unpackBlock<Json>(bytes: Uint8Array): { json: Json; length: number } {
  const text = inflateRawSync(bytes, { maxOutputLength: INDEX_BLOCK_BYTES_MAX }).toString();
  return { json: JSON.parse(text) as Json, length: text.length };
}

export function deltasOf(values: Int32Array): readonly number[] {
  const deltas: number[] = [];
  for (let at = 0; at < values.length; at++) deltas.push(values[at]! - (values[at - 1] ?? 0));
  return deltas;
}

/** Returns the running sums, which reverses deltasOf(). */
export function sumsOf(deltas: readonly number[], first = 0): Int32Array {
  const sums = new Int32Array(deltas.length);
  for (let at = 0, sum = first; at < sums.length; at++) {
    sum += deltas[at]!;
    sums[at] = sum;
  }
  return sums;
}
