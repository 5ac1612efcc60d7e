/**
 * Copies the rows of an object's row group that pass a scan's filter, for scans that return rows
 * instead of aggregating them (execute/streamed-scan.ts and execute/search/found-rows.ts).
 *
 *     passingRows()   applies the filter, and lists the positions of the rows that pass
 *     gather()        copies one column at those positions into a dense array
 *     fillFrom()      copies a range of that array into a column of the engine or of a result
 */

import { CHUNK_ROWS_MAX } from '../../base/limits/store.ts';
import { type ScanColumn, type ScanDictionary, scanDictionary } from '../../engine/api.ts';
import { columnTypeOf, type StoredColumn } from '../../operators/api.ts';
import type { PartialColumn } from '../kernel/groups/key-values.ts';
import type { VectorRows } from '../kernel/rows/open-tile.ts';
import type { Prefilter } from '../kernel/rows/row-selection.ts';
import { NO_DICTIONARY, NO_INTS, Vector } from '../kernel/rows/vector.ts';
import type { GroupScan } from './object-scan.ts';
import type { RowGroupReader } from './row-group-reader.ts';

/**
 * Strings as indexes into a dictionary, where a negative code is NULL. The dictionary is valid for
 * as long as the RowGroupReader keeps the column.
 */
export interface GatheredCodes {
  readonly kind: 'codes';
  readonly codes: Int32Array;
  readonly dictionary: ScanDictionary;
}

export type GatheredColumn = PartialColumn | GatheredCodes;

/** Returns the ascending positions, within their row group, of the rows that pass. */
export function passingRows(scan: GroupScan, first?: Prefilter): Int32Array {
  let positions = NO_INTS;
  let count = 0;
  const add = ({ slice, order, from, until }: VectorRows): void => {
    if (count + until - from > positions.length) {
      const grown = new Int32Array(2 * (count + until - from));
      grown.set(positions);
      positions = grown;
    }
    for (let at = from; at < until; at++) positions[count++] = slice + order[at]!;
  };
  scan.feed({ add }, first);
  return positions.subarray(0, count);
}

/**
 * Copies a column's values at these ascending positions. A string becomes one 32-bit code, a
 * boolean one byte, and any other value two 32-bit halves.
 */
export function gather(
  reader: RowGroupReader,
  column: StoredColumn,
  positions: Int32Array,
): GatheredColumn {
  const type = column.kind === 'version' ? 'bigint' : columnTypeOf(column);
  const rows = positions.length;
  const chunk = reader.chunkOf(column);
  const cells = new Vector();
  const ints = new Int32Array(type === 'varchar' ? rows : 2 * rows);
  const flags = new Uint8Array(ints.buffer);
  let isNull: Uint8Array | undefined;
  for (let from = 0, until = 0; from < rows; from = until) {
    // Each iteration handles the positions in one vector, an aligned range of CHUNK_ROWS_MAX rows.
    const first = positions[from]! & -CHUNK_ROWS_MAX;
    while (until < rows && positions[until]! < first + CHUNK_ROWS_MAX) until++;
    const hasValues = chunk?.locate(first, cells) === true;
    const { ints: source, bytes } = cells;
    const base = cells.base - first;
    if (hasValues && type === 'varchar') {
      for (let at = from; at < until; at++) ints[at] = source[base + positions[at]!]!;
    } else if (hasValues && type === 'boolean') {
      for (let at = from; at < until; at++) flags[at] = bytes[base + positions[at]!]!;
    } else if (hasValues) {
      for (let at = from; at < until; at++) {
        ints[2 * at] = source[2 * (base + positions[at]!)]!;
        ints[2 * at + 1] = source[2 * (base + positions[at]!) + 1]!;
      }
    }
    if (hasValues && cells.bits === undefined) continue;
    isNull ??= new Uint8Array(rows);
    for (let at = from; at < until; at++)
      if (!hasValues || cells.isNull(positions[at]! - first)) isNull[at] = 1;
  }
  if (type !== 'varchar') return { kind: 'cells', cells32: ints, isNull };
  if (isNull) for (let at = 0; at < rows; at++) if (isNull[at] === 1) ints[at] = -1;
  return { kind: 'codes', codes: ints, dictionary: chunk?.dictionary ?? NO_DICTIONARY };
}

/** Fills a column with the gathered rows from `from` up to, not including, `until`. */
export function fillFrom(
  out: ScanColumn,
  column: GatheredColumn,
  from: number,
  until: number,
): void {
  if (column.kind !== 'cells') {
    const dictionary = column.kind === 'codes' ? column.dictionary : scanDictionary(column.texts);
    out.putCodes(dictionary, column.codes, { from, until, row: 0 });
    return;
  }
  const { cells32, isNull } = column;
  if (out.type !== 'boolean') out.cells32.set(cells32.subarray(2 * from, 2 * until));
  else out.bytes.set(new Uint8Array(cells32.buffer, cells32.byteOffset + from, until - from));
  if (isNull === undefined) return;
  for (let row = from; row < until; row++) if (isNull[row] === 1) out.setNull(row - from);
}
