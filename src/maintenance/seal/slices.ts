/**
 * Processes output rows in slices that fit in memory. A slice that turns out to be too large is
 * retried with fewer rows, down to a size at which any accepted row fits.
 */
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
   * The limit for the strings of a column, and for the distinct strings of a row group. It is
   * infinite if the slice cannot be made smaller.
   */
  readonly stringBytesMax: number;
}

/** The size of a cell with its NULL flag, for the widest type. */
const CELL_BYTES = 9;
const SHRINK_FACTOR = 4;

/** Calls `process` for consecutive slices. It must undo its effects if it throws. */
export async function forEachSlice(
  { pieceBytes }: SealContext,
  range: { readonly from: number; readonly until: number },
  process: (slice: Slice) => Promise<void>,
): Promise<void> {
  let rowsMax = aligned(pieceBytes / CELL_BYTES);
  for (let { from } = range; from < range.until; ) {
    const until = Math.min(range.until, from + rowsMax);
    const isSmallest = until - from <= SCAN_ROWS_MAX;
    try {
      await process({
        from,
        until,
        stringBytesMax: isSmallest ? Number.POSITIVE_INFINITY : pieceBytes,
      });
      from = until;
    } catch (error) {
      const isOutOfMemory = error instanceof EngineError && error.kind === 'out-of-memory';
      if (isSmallest || !(error instanceof SliceTooLarge || isOutOfMemory)) throw error;
      rowsMax = aligned((until - from) / SHRINK_FACTOR);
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
