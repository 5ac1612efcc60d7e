/**
 * Streams the XML of a sheet: a frozen header, followed by the rows. Strings are stored in their
 * cells instead of a shared table, so memory use does not depend on the number of rows.
 */
import {
  EXCEL_CELL_CHARS_MAX,
  EXCEL_COLUMNS_MAX,
  EXCEL_ROWS_MAX,
  EXCEL_SHEET_BYTES_MAX,
} from '../../base/limits/formats.ts';
import type { ColumnHead, TextRow } from '../text/api.ts';
import { cellXml, stringCellXml } from './cell-xml.ts';
import { ExcelLimitError } from './excel-limit-error.ts';
import { SHEET_START, STYLE } from './package-xml.ts';

export type RowBatches = AsyncIterable<Iterable<TextRow>> | Iterable<Iterable<TextRow>>;

const CHUNK_CHARS = 256 * 1024;
const FROZEN_HEADER =
  '<sheetViews><sheetView workbookViewId="0">' +
  '<pane ySplit="1" topLeftCell="A2" activePane="bottomLeft" state="frozen"/>' +
  '</sheetView></sheetViews>';
/** Column widths in characters. Excel displays `####` for a date or number that does not fit. */
const WIDTH = { timestamp: 24, other: 18, max: 50 } as const;

/** Throws ExcelLimitError as soon as the rows exceed a limit. */
export async function* sheetXml(
  columns: readonly ColumnHead[],
  batches: RowBatches,
): AsyncGenerator<Uint8Array> {
  if (columns.length > EXCEL_COLUMNS_MAX) {
    throw new ExcelLimitError('the result', EXCEL_COLUMNS_MAX, 'columns');
  }
  const encoder = new TextEncoder();
  let size = 0;
  const encode = (text: string) => {
    const bytes = encoder.encode(text);
    size += bytes.length;
    if (size <= EXCEL_SHEET_BYTES_MAX) return bytes;
    throw new ExcelLimitError('the sheet', EXCEL_SHEET_BYTES_MAX / 1024 / 1024, 'MiB');
  };
  const letters = columns.map((_, at) => columnLetters(at));
  let xml = `${SHEET_START}${FROZEN_HEADER}${widthsXml(columns)}<sheetData>${headerXml(columns)}`;
  let number = 1;
  for await (const batch of batches) {
    for (const row of batch) {
      if (++number > EXCEL_ROWS_MAX) {
        throw new ExcelLimitError('the result', EXCEL_ROWS_MAX - 1, 'rows');
      }
      xml += rowXml(row, number, columns, letters);
      if (xml.length < CHUNK_CHARS) continue;
      yield encode(xml);
      xml = '';
    }
  }
  yield encode(`${xml}</sheetData></worksheet>`);
}

function widthsXml(columns: readonly ColumnHead[]): string {
  const widths = columns.map(({ name, type }, at) => {
    const least = type === 'timestamp' ? WIDTH.timestamp : WIDTH.other;
    const width = Math.min(Math.max(least, name.length + 2), WIDTH.max);
    return `<col min="${at + 1}" max="${at + 1}" width="${width}" customWidth="1"/>`;
  });
  return widths.length === 0 ? '' : `<cols>${widths.join('')}</cols>`;
}

function headerXml(columns: readonly ColumnHead[]): string {
  const cells = columns.map(({ name }, at) => {
    if (name.length > EXCEL_CELL_CHARS_MAX) throw tooLong(`the name of column ${at + 1}`);
    return stringCellXml(`${columnLetters(at)}1`, name, STYLE.header);
  });
  return `<row r="1">${cells.join('')}</row>`;
}

/** NULL has no cell, whereas the empty string has an empty one. */
function rowXml(
  row: TextRow,
  number: number,
  columns: readonly ColumnHead[],
  letters: readonly string[],
): string {
  let xml = `<row r="${number}">`;
  for (const [at, { name, type }] of columns.entries()) {
    const text = row[at] ?? null;
    if (text === null) continue;
    if (text.length > EXCEL_CELL_CHARS_MAX) throw tooLong(`column ${name} of row ${number - 1}`);
    xml += cellXml(`${letters[at]}${number}`, text, type);
  }
  return `${xml}</row>`;
}

function tooLong(subject: string): ExcelLimitError {
  return new ExcelLimitError(subject, EXCEL_CELL_CHARS_MAX, 'characters');
}

/** Returns A for index 0, Z for 25 and AA for 26. */
function columnLetters(index: number): string {
  const last = String.fromCharCode(65 + (index % 26));
  return index < 26 ? last : columnLetters(Math.floor(index / 26) - 1) + last;
}
