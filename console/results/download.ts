/**
 * Exports the rows of a result as a file, or as text for the clipboard. `csv` and `tsv` are for
 * spreadsheets and escape formulas, whereas `exact-csv` is for programs.
 */
import {
  type ColumnHead,
  csvLine,
  jsonObjects,
  markdownHead,
  markdownLine,
  spreadsheetLine,
  type TextRow,
} from '../../src/codecs/text/api.ts';
import { newWorkbook } from '../../src/codecs/xlsx/api.ts';
import { queryFile } from '../server/request.ts';
import type { ResultRows } from './rows.ts';

const TEXT_FILES = {
  csv: { type: 'text/csv', extension: 'csv' },
  'exact-csv': { type: 'text/csv', extension: 'csv' },
  jsonl: { type: 'application/x-ndjson', extension: 'jsonl' },
} as const;

export type FileFormat = keyof typeof TEXT_FILES | 'xlsx';
type TextFormat = keyof typeof TEXT_FILES | 'tsv' | 'markdown';

interface Lines {
  readonly head: string;
  readonly line: (row: TextRow) => string;
}

const LINES: Readonly<Record<TextFormat, (columns: readonly ColumnHead[]) => Lines>> = {
  csv: (columns) => spreadsheetLines(columns, ','),
  tsv: (columns) => spreadsheetLines(columns, '\t'),
  'exact-csv': (columns) => ({
    head: csvLine(columns.map(({ name }) => name)),
    line: (row) => csvLine(row),
  }),
  jsonl: (columns) => {
    const object = jsonObjects(columns, { hasNulls: true });
    return { head: '', line: (row) => `${object(row)}\n` };
  },
  markdown: (columns) => ({ head: markdownHead(columns), line: markdownLine }),
};

function spreadsheetLines(columns: readonly ColumnHead[], separator: ',' | '\t'): Lines {
  const names = columns.map(({ name }) => name);
  return {
    head: spreadsheetLine(names, separator),
    line: (row) => spreadsheetLine(row, separator, columns),
  };
}

/** Rows are formatted in chunks of this size, so that a large file is never a single string. */
const ROWS_PER_CHUNK = 10_000;

/** Throws if the rows do not fit the format. The workbook writer is loaded on first use. */
export async function downloadRows(
  rows: ResultRows,
  format: FileFormat,
  name: string,
): Promise<void> {
  if (format === 'xlsx') return saveFile(await workbookOf(rows), `${name}.xlsx`);
  const chunks: string[] = [];
  for (let from = 0; from === 0 || from < rows.length; from += ROWS_PER_CHUNK) {
    chunks.push(textOfRows(rows, format, { from, until: from + ROWS_PER_CHUNK }));
  }
  const { type, extension } = TEXT_FILES[format];
  saveFile(new Blob(chunks, { type: `${type};charset=utf-8` }), `${name}.${extension}`);
}

/** Runs the statement again, so that the file has all rows, however many the page has fetched. */
export async function downloadResult(
  sql: string,
  format: 'arrow' | 'parquet',
  name: string,
): Promise<void> {
  saveFile(await queryFile(sql, format), `${name}.${format === 'arrow' ? 'arrows' : format}`);
}

async function workbookOf(rows: ResultRows): Promise<Blob> {
  const chunks: Uint8Array<ArrayBuffer>[] = [];
  const workbook = await newWorkbook((bytes) => void chunks.push(bytes.slice()));
  await workbook.addSheet(rows.columns, batchesOf(rows));
  await workbook.close();
  const type = 'application/vnd.openxmlformats-officedocument.spreadsheetml.sheet';
  return new Blob(chunks, { type });
}

/** Pauses after each batch, so that the page stays responsive. */
async function* batchesOf(rows: ResultRows): AsyncGenerator<readonly TextRow[]> {
  for (let from = 0; from < rows.length; from += ROWS_PER_CHUNK) {
    const length = Math.min(ROWS_PER_CHUNK, rows.length - from);
    yield Array.from({ length }, (_, at) => valuesOf(rows, from + at));
    await new Promise((resolve) => setTimeout(resolve));
  }
}

function valuesOf(rows: ResultRows, row: number): TextRow {
  return rows.columns.map((_, column) => rows.text(row, column));
}

function saveFile(blob: Blob, name: string): void {
  const link = document.createElement('a');
  link.href = URL.createObjectURL(blob);
  link.download = name;
  link.click();
  setTimeout(() => URL.revokeObjectURL(link.href), 60_000);
}

/** Formats the rows in [from, until). The header is included if `from` is 0. */
export function textOfRows(
  rows: ResultRows,
  format: TextFormat,
  { from, until }: { readonly from: number; readonly until: number },
): string {
  const { columns, length } = rows;
  const { head, line } = LINES[format](columns);
  let lines = from === 0 ? head : '';
  for (let row = from; row < Math.min(until, length); row++) {
    lines += line(valuesOf(rows, row));
  }
  return lines;
}
