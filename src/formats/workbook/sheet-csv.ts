/**
 * Converts a sheet to CSV, with one line per row so that line numbers are row numbers. All lines
 * with values have the same number of fields, which takes one pass over the sheet to determine.
 *
 * A stray cell far from the table would add thousands of fields to every line. If the sheet's
 * extent exceeds the cell limit, its empty columns are therefore left out.
 */
import { CSV_COLUMNS_MAX, SHEET_CELLS_MAX } from '../../base/limits/formats.ts';
import { csvField } from '../row-text.ts';
import type { SheetRow } from './sheet-rows.ts';

type Rows = AsyncIterable<readonly SheetRow[]>;

export interface SheetLayout {
  /** The index of each column's CSV field, by column number. */
  readonly fields: readonly number[];
  readonly width: number;
}

const CHUNK_CHARS = 256 * 1024;

/** Throws if the sheet has too many cells. */
export async function measureSheet(rows: Rows): Promise<SheetLayout> {
  const isUsed = new Uint8Array(CSV_COLUMNS_MAX + 1);
  let [usedRows, usedColumns, lastRow, lastColumn] = [0, 0, 0, 0];
  for await (const batch of rows) {
    for (const { number, columns } of batch) {
      for (const column of columns) {
        if (isUsed[column] === 0) usedColumns++;
        isUsed[column] = 1;
      }
      usedRows++;
      lastRow = number;
      lastColumn = Math.max(lastColumn, columns.at(-1)!);
    }
    if (usedRows * usedColumns > SHEET_CELLS_MAX) {
      throw new Error(`a sheet has more than ${SHEET_CELLS_MAX} cells; save it as CSV`);
    }
  }
  const keepsEmpty = lastRow * lastColumn <= SHEET_CELLS_MAX;
  const fields = [0];
  let width = 0;
  for (let column = 1; column <= lastColumn; column++) {
    fields.push(keepsEmpty || isUsed[column] === 1 ? width++ : width);
  }
  return { fields, width };
}

export async function* sheetCsv(rows: Rows, layout: SheetLayout): AsyncGenerator<Uint8Array> {
  const encoder = new TextEncoder();
  let text = '';
  let line = 0;
  for await (const batch of rows) {
    for (const row of batch) {
      text += '\n'.repeat(row.number - line - 1) + lineOf(row, layout);
      line = row.number;
      if (text.length < CHUNK_CHARS) continue;
      yield encoder.encode(text);
      text = '';
    }
  }
  yield encoder.encode(text);
}

function lineOf({ columns, values }: SheetRow, { fields, width }: SheetLayout): string {
  let line = '';
  let previous = 0;
  for (const [at, value] of values.entries()) {
    const field = fields[columns[at]!]!;
    line += ','.repeat(field - previous) + csvField(value);
    previous = field;
  }
  return `${line}${','.repeat(width - 1 - previous)}\n`;
}
