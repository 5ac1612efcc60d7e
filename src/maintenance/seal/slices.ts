/**
 * Processes output rows in slices that fit in memory. A slice that turns out to be too large is
 * retried with fewer rows, down to a size at which any accepted row fits.
 */

import { ROW_BYTES_MAX, SEAL_PIECE_BYTES } from '../../base/limits/write.ts';
import type { Engine } from '../../engine/api.ts';
import { EngineError, SCAN_ROWS_MAX } from '../../engine/api.ts';
import { type ColumnContent, OBJECT_ROW_GROUP_ROWS } from '../../magnetic/api.ts';
import { ColumnBuffer, SliceTooLarge, type Workspace } from './column-buffer.ts';
import type { RowMapping } from './row-mapping.ts';

export interface SealContext {
  readonly engine: Engine;
  readonly workspace: Workspace;
  /**
   * The size of a piece of work: of one column's strings in a slice, and of the columns that are
   * encoded together. A job takes a few times as much, plus some tens of bytes per row of an
   * object.
   */
  readonly pieceBytes: number;
  /** Called between pieces of work. It may throw to abandon the job. */
  readonly checkpoint: () => void;
}

/** A half-open range of output rows. */
export interface Slice {
  readonly from: number;
  readonly until: number;
  /**
   * The limit for the strings of a column, and for those that a row group stores. It is
   * infinite if the slice cannot be made smaller.
   */
  readonly stringBytesMax: number;
}

/** The size of a cell with its NULL flag, for the widest type. */
const CELL_BYTES = 9;
const SHRINK_FACTOR = 4;
/** This many of the largest rows fit in a piece. */
const ROWS_MIN = SEAL_PIECE_BYTES / ROW_BYTES_MAX;
/** Slices of less than a vector grow again after this many have fitted, as long rows may be rare. */
const FITS_BEFORE_GROWTH = 4;

/** Calls `process` for consecutive slices. It must undo its effects if it throws. */
export async function forEachSlice(
  { pieceBytes }: SealContext,
  range: { readonly from: number; readonly until: number },
  process: (slice: Slice) => Promise<void>,
): Promise<void> {
  let rowsMax = aligned(pieceBytes / CELL_BYTES);
  let fits = 0;
  for (let { from } = range; from < range.until;) {
    const until = Math.min(range.until, from + rowsMax);
    const isSmallest = until - from <= ROWS_MIN;
    const bytesMax = until - from > SCAN_ROWS_MAX ? pieceBytes : SEAL_PIECE_BYTES;
    try {
      await process({
        from,
        until,
        stringBytesMax: isSmallest ? Number.POSITIVE_INFINITY : bytesMax,
      });
      from = until;
      if (rowsMax < SCAN_ROWS_MAX && ++fits % FITS_BEFORE_GROWTH === 0)
        rowsMax = Math.min(SCAN_ROWS_MAX, rowsMax * SHRINK_FACTOR);
    } catch (error) {
      const isOutOfMemory = error instanceof EngineError && error.kind === 'out-of-memory';
      if (isSmallest || !(error instanceof SliceTooLarge || isOutOfMemory)) throw error;
      const fewer = Math.ceil((until - from) / SHRINK_FACTOR);
      rowsMax = until - from > SCAN_ROWS_MAX ? aligned(fewer) : Math.max(ROWS_MIN, fewer);
    }
  }
}

/** Rounds down to whole row groups, or to whole vectors if that is less than one row group. */
function aligned(rows: number): number {
  const unit = rows >= OBJECT_ROW_GROUP_ROWS ? OBJECT_ROW_GROUP_ROWS : SCAN_ROWS_MAX;
  return Math.max(unit, Math.floor(rows / unit) * unit);
}

/** Reads a column of a slice into the workspace. Throws SliceTooLarge. */
export async function gatherSlice(
  { workspace, checkpoint }: SealContext,
  { mapping, column }: { readonly mapping: RowMapping; readonly column: ColumnContent },
  { from, until, stringBytesMax }: Slice,
): Promise<ColumnBuffer> {
  checkpoint();
  const buffer = new ColumnBuffer(workspace, column, { rows: until - from, stringBytesMax });
  await mapping.gather(column, from, buffer);
  return buffer;
}
