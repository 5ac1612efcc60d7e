/** Exports the rows of a result as a file, or as text for the clipboard. */
import {
  type ColumnHead,
  csvLine,
  jsonObjects,
  markdownHead,
  markdownLine,
  type TextRow,
} from '../../src/formats/api.ts';
import type { ResultRows } from './rows.ts';

export type FileFormat = 'csv' | 'jsonl' | 'markdown';

const TYPES: Readonly<Record<FileFormat, string>> = {
  csv: 'text/csv',
  jsonl: 'application/x-ndjson',
  markdown: 'text/markdown',
};

interface Lines {
  readonly head: string;
  readonly line: (row: TextRow) => string;
}

const LINES: Readonly<Record<FileFormat, (columns: readonly ColumnHead[]) => Lines>> = {
  csv: (columns) => ({
    head: csvLine(columns.map(({ name }) => name)),
    line: (row) => csvLine(row),
  }),
  jsonl: (columns) => {
    const object = jsonObjects(columns, { hasNulls: true });
    return { head: '', line: (row) => `${object(row)}\n` };
  },
  markdown: (columns) => ({ head: markdownHead(columns), line: markdownLine }),
};

/** Rows are formatted in chunks of this size, so that a large file is never a single string. */
const ROWS_PER_PART = 10_000;

export function downloadRows(rows: ResultRows, format: FileFormat, name: string): void {
  const parts: string[] = [];
  for (let from = 0; from === 0 || from < rows.length; from += ROWS_PER_PART) {
    parts.push(textOfRows(rows, format, { from, until: from + ROWS_PER_PART }));
  }
  saveFile(
    new Blob(parts, { type: `${TYPES[format]};charset=utf-8` }),
    `${name}.${endingOf(format)}`,
  );
}

/** The Parquet writer is loaded on first use. */
export async function downloadParquet(rows: ResultRows, name: string): Promise<void> {
  const { parquetOf } = await import('./parquet.ts');
  const type = 'application/vnd.apache.parquet';
  saveFile(new Blob([parquetOf(rows)], { type }), `${name}.parquet`);
}

function endingOf(format: FileFormat): string {
  return format === 'markdown' ? 'md' : format;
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
  format: FileFormat,
  { from, until }: { readonly from: number; readonly until: number },
): string {
  const { columns, length } = rows;
  const { head, line } = LINES[format](columns);
  let lines = from === 0 ? head : '';
  for (let row = from; row < Math.min(until, length); row++) {
    lines += line(columns.map((_, column) => rows.text(row, column)));
  }
  return lines;
}
