/** Examines the values of rows whose keys existed already, for rejection reports and for undo. */

import { SEAL_REJECTED_BYTES_MAX, SEAL_REJECTED_ROWS_MAX } from '../../base/limits/write.ts';
import { isHiddenColumn, LOAD_COLUMN_ID } from '../../base/rows/hidden-columns.ts';
import { SCAN_ROWS_MAX, type VectorValue } from '../../engine/api.ts';
import type { ColumnContent, ObjectLayout } from '../../magnetic/api.ts';
import type { RowPairs } from './merge-rows.ts';
import { forEachSlice, gatherSlice, type SealContext } from './slices.ts';

export const LOAD_COLUMN = { kind: 'measure', columnId: LOAD_COLUMN_ID, type: 'varchar' } as const;
const VERSION = { kind: 'version' } as const;
/** Approximate heap size of a value in a row, without its characters. */
const VALUE_BYTES = 32;

/**
 * Returns the upserts by which an import or batch load has replaced rows that were not its own, and
 * adds the ids of those loads to the set.
 */
export async function replacedByLoads(
  context: SealContext,
  upserts: RowPairs,
  loads: Set<string>,
): Promise<RowPairs> {
  const flags = new Uint8Array(upserts.later.rows);
  await flagPairs(context, upserts, { column: LOAD_COLUMN, flags }, (earlier, later) => {
    const isReplaced = later !== null && later !== earlier;
    if (isReplaced) loads.add(String(later));
    return isReplaced;
  });
  return filtered(upserts, flags);
}

/**
 * Collects the rejected rows of a seal job, up to a limit. As documented for WriteRecords, a row is
 * rejected if, on arrival, a higher version exists, or the same version with different values. An
 * identical retry is not rejected, and neither is a row that is replaced later.
 */
export class RejectedRows {
  /** The columns of the layout, then the existing version. NULLs are holes in the arrays. */
  readonly rows: VectorValue[][] = [];
  readonly #context: SealContext;
  readonly #columns: readonly ColumnContent[];
  #bytes = 0;

  constructor(context: SealContext, layout: ObjectLayout) {
    this.#context = context;
    this.#columns = layout.map(({ holds }) => holds);
  }

  get #isFull(): boolean {
    return this.rows.length >= SEAL_REJECTED_ROWS_MAX || this.#bytes >= SEAL_REJECTED_BYTES_MAX;
  }

  async add(ignored: RowPairs): Promise<void> {
    if (ignored.later.rows === 0 || this.#isFull) return;
    const flags = new Uint8Array(ignored.later.rows);
    await flagPairs(
      this.#context,
      ignored,
      { column: VERSION, flags },
      (earlier, later) => competingVersion(earlier) !== later,
    );
    for (const column of this.#columns) {
      if (column.kind !== 'measure' || isHiddenColumn(column.columnId)) continue;
      await flagPairs(this.#context, ignored, { column, flags }, isDistinct);
    }
    const rejected = filtered(ignored, flags);
    for (let from = 0; from < rejected.later.rows && !this.#isFull; from += SCAN_ROWS_MAX) {
      const count = Math.min(
        SCAN_ROWS_MAX,
        rejected.later.rows - from,
        SEAL_REJECTED_ROWS_MAX - this.rows.length,
      );
      await this.#collect(rejected, from, count);
    }
  }

  async #collect({ earlier, later }: RowPairs, from: number, count: number): Promise<void> {
    const context = this.#context;
    const slice = { from, until: from + count, stringBytesMax: Number.POSITIVE_INFINITY };
    const rows = Array.from({ length: count }, (): VectorValue[] => []);
    for (const [at, column] of this.#columns.entries()) {
      context.workspace.clear();
      const valueIn = (await gatherSlice(context, { mapping: later, column }, slice)).reader();
      for (const [row, values] of rows.entries()) {
        const value = valueIn(row);
        if (value === null) continue;
        values[at] = value;
        this.#bytes += VALUE_BYTES + (typeof value === 'string' ? value.length : 0);
      }
    }
    const versionOf = (
      await gatherSlice(context, { mapping: earlier, column: VERSION }, slice)
    ).reader();
    for (const [row, values] of rows.entries())
      values[this.#columns.length] = competingVersion(versionOf(row));
    this.rows.push(...rows);
  }
}

/** Sets the flag of each pair whose values in the column pass the test. */
async function flagPairs(
  context: SealContext,
  pairs: RowPairs,
  { column, flags }: { readonly column: ColumnContent; readonly flags: Uint8Array },
  test: (earlier: VectorValue, later: VectorValue) => boolean,
): Promise<void> {
  await forEachSlice(context, { from: 0, until: flags.length }, async (slice) => {
    context.workspace.clear();
    const earlier = (
      await gatherSlice(context, { mapping: pairs.earlier, column }, slice)
    ).reader();
    const later = (await gatherSlice(context, { mapping: pairs.later, column }, slice)).reader();
    for (let row = 0; row < slice.until - slice.from; row++) {
      if (test(earlier(row), later(row))) flags[slice.from + row] = 1;
    }
  });
}

function filtered({ earlier, later }: RowPairs, flags: Uint8Array): RowPairs {
  return { earlier: earlier.filter(flags), later: later.filter(flags) };
}

/** A row that consists only of amendments has version 0, and competes as version 1. */
function competingVersion(version: VectorValue): VectorValue {
  return version === 0n ? 1n : version;
}

/** As in SQL, NaN equals NaN, and 0 equals -0. */
function isDistinct(a: VectorValue, b: VectorValue): boolean {
  return a !== b && !Object.is(a, b);
}
