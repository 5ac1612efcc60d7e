/**
 * Turns the rows of a result into text, a page at a time. CSV and TSV are read by programs, so
 * values that a spreadsheet would evaluate as formulas are not escaped.
 *
 *   table                 for people
 *   csv, tsv, markdown    with the names of the columns first
 *   json, jsonl           one list of objects, or an object a line
 */
import {
  type ColumnHead,
  csvLine,
  jsonObjects,
  markdownHead,
  markdownLine,
  type TextRow,
} from '../codecs/text/api.ts';
import type { RowFormat } from './flags.ts';
import { TableText } from './render.ts';

export interface ResultText {
  /** The text of some rows. */
  rows(rows: readonly TextRow[]): string;
  /** What follows the last row. */
  end(): string;
}

export function resultText(format: RowFormat, columns: readonly ColumnHead[]): ResultText {
  const names = columns.map(({ name }) => name);
  switch (format) {
    case 'table':
      return new TableText(columns);
    case 'csv':
      return linesText(csvLine(names), csvLine);
    case 'tsv':
      return linesText(tsvLine(names), tsvLine);
    case 'markdown':
      return linesText(markdownHead(columns), markdownLine);
    case 'jsonl': {
      const object = jsonObjects(columns, { hasNulls: true });
      return linesText('', (row) => `${object(row)}\n`);
    }
    case 'json':
      return listText(jsonObjects(columns, { hasNulls: true }));
  }
}

function linesText(header: string, line: (row: TextRow) => string): ResultText {
  let head = header;
  return {
    rows(rows) {
      const text = head + rows.map((row) => line(row)).join('');
      head = '';
      return text;
    },
    end: () => head,
  };
}

function listText(object: (row: TextRow) => string): ResultText {
  let before = '[\n';
  return {
    rows(rows) {
      let text = '';
      for (const row of rows) {
        text += before + object(row);
        before = ',\n';
      }
      return text;
    },
    end: () => (before === '[\n' ? '[]\n' : '\n]\n'),
  };
}

/** Tabs and line breaks are written as in the TSV of other databases, with a backslash. */
function tsvLine(row: TextRow): string {
  const escapes: Readonly<Record<string, string>> = {
    '\t': '\\t',
    '\n': '\\n',
    '\r': '\\r',
    '\\': '\\\\',
  };
  const fields = row.map((text) =>
    text === null ? '\\N' : text.replaceAll(/[\t\n\r\\]/g, (found) => escapes[found] ?? found),
  );
  return `${fields.join('\t')}\n`;
}
