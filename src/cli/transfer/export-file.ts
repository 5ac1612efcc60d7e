/**
 * Writes a query result to one file. The file has a `.part` suffix until it is complete. Arrow and
 * Parquet come from the server where possible; other files are built from pages of JSON.
 */
import { createWriteStream } from 'node:fs';
import { rename, rm } from 'node:fs/promises';
import { dirname } from 'node:path';
import { Readable } from 'node:stream';
import { pipeline } from 'node:stream/promises';
import { createGzip } from 'node:zlib';
import { paginateQuery } from '@aws-sdk/client-timestream-query';
import { quotedName, quotedText } from '../../base/text/sql-quotes.ts';
import {
  type ColumnHead,
  distinctNames,
  formulaCount,
  type TextRow,
} from '../../codecs/text/api.ts';
import { readRows } from '../../engine/api.ts';
import type { Mapping } from '../../import/api.ts';
import { datumText, typeName } from '../datum.ts';
import type { ExportKind } from '../flags.ts';
import {
  type Download,
  downloadArrow,
  downloadParquet,
  type WrittenFile,
} from './download-file.ts';
import { withEngine } from './local-engine.ts';
import {
  csvWriter,
  jsonWriter,
  pointWriter,
  type RowWriter,
  stagingWriter,
} from './row-writers.ts';

export interface ExportedRows extends Download {
  readonly path: string;
  readonly kind: ExportKind;
  /** Line protocol needs it. */
  readonly mapping: Mapping | undefined;
}

export async function exportFile(options: ExportedRows): Promise<WrittenFile> {
  const { path, kind } = options;
  const part = `${path}.part`;
  let downloaded: WrittenFile | undefined;
  if (kind === 'arrow') downloaded = await downloadArrow(options, part);
  if (kind === 'parquet') downloaded = await downloadParquet(options, part);
  if (downloaded === undefined) return await convertPages(options, part);
  await rename(part, path);
  return downloaded;
}

async function convertPages(options: ExportedRows, part: string): Promise<WrittenFile> {
  const { path, kind, isCompressed } = options;
  const written = { rows: 0, formulas: 0, columns: [] as readonly ColumnHead[] };
  const text = Readable.from(linesOf(options, written));
  await (isCompressed
    ? pipeline(text, createGzip({ level: 1 }), createWriteStream(part))
    : pipeline(text, createWriteStream(part)));
  if (kind === 'parquet') await toParquet(part, path, written.columns);
  else await rename(part, path);
  const names = written.columns.map(({ name }) => name);
  const formulas = kind === 'csv' ? written.formulas + formulaCount(names) : 0;
  return { rows: written.rows, names, formulas };
}

/** The text of the file, a page of the result at a time. */
async function* linesOf(
  options: ExportedRows,
  written: { rows: number; formulas: number; columns: readonly ColumnHead[] },
): AsyncGenerator<string> {
  const { client, sql, onRows } = options;
  let writer: RowWriter | undefined;
  for await (const page of paginateQuery({ client }, { QueryString: sql })) {
    if (writer === undefined) {
      written.columns = (page.ColumnInfo ?? []).map(({ Name = '', Type }) => ({
        name: Name,
        type: typeName(Type),
      }));
      writer = writerOf(options, written.columns);
      if (writer.header !== '') yield writer.header;
    }
    let text = '';
    for (const { Data } of page.Rows ?? []) {
      const row: TextRow = (Data ?? []).map(datumText);
      text += writer.line(row);
      if (options.kind === 'csv') written.formulas += formulaCount(row, written.columns);
    }
    const rows = page.Rows?.length ?? 0;
    written.rows += rows;
    onRows(rows);
    if (text !== '') yield text;
  }
}

function writerOf({ kind, mapping }: ExportedRows, columns: readonly ColumnHead[]): RowWriter {
  if (kind === 'json') return jsonWriter(columns);
  if (kind === 'lines' && mapping !== undefined) return pointWriter(columns, mapping);
  return kind === 'parquet' ? stagingWriter(columns) : csvWriter(columns);
}

const PARQUET_TYPES: Readonly<Record<string, string>> = {
  double: 'DOUBLE',
  bigint: 'BIGINT',
  integer: 'INTEGER',
  boolean: 'BOOLEAN',
  timestamp: 'BIGINT',
  date: 'DATE',
};

/** DuckDB reserves the largest timestamp for infinity, and writes that as the same 64 bits. */
function timestampOf(nanos: string): string {
  return `CASE WHEN ${nanos} = 9223372036854775807 THEN 'infinity'::TIMESTAMP_NS
    ELSE make_timestamp_ns(${nanos}) END`;
}

/** Converts the staged CSV file to Parquet with DuckDB, and removes it. */
async function toParquet(csv: string, path: string, columns: readonly ColumnHead[]): Promise<void> {
  const names = distinctNames(columns.map(({ name }) => name));
  const types = columns.map(
    ({ type }, at) => `${quotedText(names[at] ?? '')}: '${PARQUET_TYPES[type] ?? 'VARCHAR'}'`,
  );
  const values = names.map(quotedName).map((name, at) => {
    return columns[at]?.type === 'timestamp' ? `${timestampOf(name)} AS ${name}` : name;
  });
  const stagingFile = `${csv}.parquet`;
  await withEngine(dirname(path), async (engine) => {
    await readRows(
      engine,
      `COPY (SELECT ${values.join(', ')}
       FROM read_csv(${quotedText(csv)}, header = true, auto_detect = false,
         delim = ',', quote = '"', escape = '"', nullstr = '', allow_quoted_nulls = false,
         columns = {${types.join(', ')}}))
       TO ${quotedText(stagingFile)} (FORMAT parquet, COMPRESSION zstd)`,
    );
  });
  await rename(stagingFile, path);
  await rm(csv);
}
