/**
 * Converts a sheet to CSV, with one line per row so that line numbers are row numbers. All lines
 * with values have the same number of fields, which takes one pass over the sheet to determine.
 *
 * A stray cell far from the table would add thousands of fields to every line. If the sheet's
 * extent exceeds the cell limit, its empty columns are therefore left out.
 */
import { SHEET_CELLS_MAX } from '../../../base/limits/formats.ts';
import type { StoredType } from '../../../base/types.ts';
import { csvField } from '../../../codecs/text/api.ts';
import { CellTypes } from '../../infer/cell-types.ts';
import type { SheetRow } from './sheet-rows.ts';

type Rows = AsyncIterable<readonly SheetRow[]>;

export interface SheetLayout {
  /** The index of each column's CSV field, by column number. */
  readonly fields: readonly number[];
  readonly width: number;
  /** The types of the cells, by column number. Dates are counted as strings. */
  readonly types: ReadonlyMap<number, CellTypes>;
}

const CHUNK_CHARS = 256 * 1024;

/** Throws if the sheet has too many cells. */
export async function measureSheet(rows: Rows): Promise<SheetLayout> {
  const types = new Map<number, CellTypes>();
  let [usedRows, lastRow, lastColumn] = [0, 0, 0];
  for await (const batch of rows) {
    for (const { number, columns, values, kinds } of batch) {
      for (const [at, column] of columns.entries()) {
        const cells = types.get(column) ?? new CellTypes();
        types.set(column, cells);
        const kind = kinds[at];
        if (kind === 'number' || kind === 'boolean') cells[kind] = number;
        else cells.addString(values[at]!, number);
      }
      usedRows++;
      lastRow = number;
      lastColumn = Math.max(lastColumn, columns.at(-1)!);
    }
    if (usedRows * types.size > SHEET_CELLS_MAX) {
      throw new Error(`a sheet has more than ${SHEET_CELLS_MAX} cells; save it as CSV`);
    }
  }
  const keepsEmpty = lastRow * lastColumn <= SHEET_CELLS_MAX;
  const fields = [0];
  let width = 0;
  for (let column = 1; column <= lastColumn; column++) {
    fields.push(keepsEmpty || types.has(column) ? width++ : width);
  }
  return { fields, width, types };
}

/**
 * Returns the type of each CSV field. Numbers that are stored as text stay strings, unless the
 * sheet has no number cells at all: some programs write every value as text.
 */
export function fieldTypes(
  { fields, width, types }: SheetLayout,
  headerLine: number,
): readonly (StoredType | undefined)[] {
  const found = new Array<StoredType | undefined>(width).fill(undefined);
  const hasNumbers = [...types.values()].some(({ number }) => number > headerLine);
  for (const [column, cells] of types) {
    const type = cells.typeBelow(headerLine);
    const isDeclared = type !== 'varchar' || (hasNumbers && cells.numeral > headerLine);
    if (isDeclared) found[fields[column]!] = type;
  }
  return found;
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
