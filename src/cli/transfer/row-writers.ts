/**
 * Writes rows of a query's result as lines of a file. Nothing is lost: an empty string differs from
 * NULL, and times keep their nanoseconds.
 *
 *   csv     NULL: nothing; an empty string: ""
 *   json    one object a line, without the columns that have no value
 *   lines   line protocol; fields `measure_value::double` are records with a single measure
 */
import { type ColumnHead, csvLine, jsonObjects, type TextRow } from '../../codecs/text/api.ts';
import { type Mapping, readNanos } from '../../import/api.ts';
import { CommandError, EXIT } from '../exit.ts';
import { usage } from './import-flags.ts';

export interface RowWriter {
  readonly header: string;
  line(row: TextRow): string;
}

export function csvWriter(columns: readonly ColumnHead[]): RowWriter {
  return {
    header: csvLine(columns.map(({ name }) => name)),
    line: (row) => csvLine(row, { empty: '""' }),
  };
}

/** Writes the CSV that becomes Parquet. DuckDB cannot parse all timestamps, so they are numbers. */
export function stagingWriter(columns: readonly ColumnHead[]): RowWriter {
  const { header, line } = csvWriter(columns);
  const staged = (text: string | null, at: number) =>
    text !== null && columns[at]?.type === 'timestamp' ? readNanos(text) : text;
  return { header, line: (row) => line(row.map(staged)) };
}

export function jsonWriter(columns: readonly ColumnHead[]): RowWriter {
  const object = jsonObjects(columns, { hasNulls: false });
  return { header: '', line: (row) => `${object(row)}\n` };
}

/** Throws CommandError for a name that line protocol cannot hold. */
export function pointWriter(columns: readonly ColumnHead[], mapping: Mapping): RowWriter {
  const at = (column: string) => columns.findIndex(({ name }) => name === column);
  if (mapping.time === undefined) throw usage('line protocol needs times; export CSV or Parquet');
  const time = at(mapping.time.column);
  const measureName = at(String(mapping.measureName));
  const tags = Object.keys(mapping.dimensions)
    .sort()
    .map((name) => ({ start: `,${escaped(name)}=`, at: at(name) }));
  const fields = Object.entries(mapping.measures).map(([name, { type }]) => ({
    start: `${escaped(name)}=`,
    at: at(name),
    type,
  }));
  return {
    header: '',
    line(row) {
      let text = measurement(row[measureName] ?? '');
      for (const tag of tags) {
        const value = row[tag.at];
        if (value !== null && value !== undefined) text += tag.start + escaped(value);
      }
      const values: string[] = [];
      for (const field of fields) {
        const value = row[field.at];
        if (value === null || value === undefined) continue;
        values.push(field.start + fieldText(value, field.type));
      }
      if (values.length === 0 || values.some((field) => /=(NaN|-?Infinity)$/.test(field)))
        throw usage('line protocol has no empty rows, NaN or infinities; export CSV or Parquet');
      return `${text} ${values.join(',')} ${readNanos(row[time] ?? '')}\n`;
    },
  };
}

function fieldText(value: string, type: string): string {
  if (type === 'varchar') return `"${value.replace(/["\\]/g, '\\$&')}"`;
  if (type === 'timestamp') return `${readNanos(value)}i`;
  return type === 'bigint' ? `${value}i` : value;
}

/** A line that begins with `#` is a comment. */
function measurement(name: string): string {
  return name.startsWith('#') ? rejectName(name) : escaped(name);
}

function escaped(name: string): string {
  if (name === '' || /[\r\n]|\\$/.test(name)) rejectName(name);
  return name.replace(/[,= ]/g, '\\$&');
}

function rejectName(name: string): never {
  const message = `line protocol cannot hold the name ${JSON.stringify(name)}; choose another --format`;
  throw new CommandError(EXIT.failed, message);
}
