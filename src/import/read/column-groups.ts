/** The rows of a file that is stored by column, for readers that do not need them one at a time. */
import { ROW_BATCH_CELLS } from '../../base/limits/formats.ts';
import type { FlatVector } from '../../codecs/parquet/untrusted/api.ts';
import { type RowValues, type SourceRow, TypedRow } from './rows.ts';

export interface SourceVector {
  /** Present for the usual types. */
  readonly vector: FlatVector | undefined;
  /** Whether it has timestamps in UTC, as opposed to local times. */
  readonly isInstant: boolean;
  cellAt(row: number): RowValues[number];
}

/** Consecutive rows, all of whose columns are decoded at once. */
export interface ColumnGroup {
  readonly rows: number;
  /** The number of the file's rows before it. */
  readonly before: number;
  read(): Promise<readonly SourceVector[]>;
}

/** So few rows stay in the processor's cache, and are garbage before they are collected. */
const ROWS_AT_ONCE = 500;

export async function* rowsOfGroups(
  groups: AsyncIterable<ColumnGroup> | Iterable<ColumnGroup>,
): AsyncGenerator<readonly SourceRow[]> {
  for await (const { rows, before, read } of groups) {
    const columns = await read();
    const batchRows = Math.min(ROWS_AT_ONCE, Math.ceil(ROW_BATCH_CELLS / columns.length));
    for (let from = 0; from < rows; from += batchRows) {
      yield Array.from({ length: Math.min(batchRows, rows - from) }, (_, at) => {
        return new TypedRow(before + from + at + 1, valuesAt(columns, from + at));
      });
    }
  }
}

export function valuesAt(columns: readonly SourceVector[], row: number): RowValues[number][] {
  return columns.map((column) => column.cellAt(row));
}
