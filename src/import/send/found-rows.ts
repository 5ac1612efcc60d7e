/** Reads the rows or points of a file, in order to convert them to records. */

import { reportedRow, TextDecoding } from '../../codecs/text/api.ts';
import { locationOf, type SourceFile } from '../detect/source-file.ts';
import { type Mapping, mappedColumns } from '../infer/mapping.ts';
import { FileError, type FileStore } from '../read/file-store.ts';
import { LinePoints } from '../read/line-points.ts';
import { allOf, type ReadOptions, type ReadRows, readRows, textOf } from '../read/read-file.ts';
import { cellOf, type RowValues } from '../read/rows.ts';
import { RecordBuilder } from './record-builder.ts';

/** A row's location and original content, for reporting rejected rows. */
export class RowSource {
  readonly path: string;
  readonly line: number;
  /** The number of the file's rows before it. */
  readonly row: number;
  readonly #values: string | RowValues;

  constructor(
    path: string,
    { line, row }: Pick<RowSource, 'line' | 'row'>,
    values: string | RowValues,
  ) {
    this.path = path;
    this.line = line;
    this.row = row;
    this.#values = values;
  }

  /** The whole row, which `text` may shorten. */
  get content(): string {
    return typeof this.#values === 'string' ? this.#values : this.#values.map(cellOf).join('\0');
  }

  get text(): string {
    return reportedRow(typeof this.#values === 'string' ? this.#values : this.#values.map(cellOf));
  }
}

export interface RowOptions {
  readonly mapping: Mapping | undefined;
  readonly onBytes?: ((bytes: number) => void) | undefined;
}

/** Opens a file in any format except line protocol, with the builder that converts its rows. */
export async function mappedRows(
  store: FileStore,
  file: SourceFile,
  { mapping, onBytes }: RowOptions,
): Promise<Pick<ReadRows, 'rows'> & { readonly builder: RecordBuilder }> {
  const path = locationOf(file);
  const decoding = new TextDecoding(file.encoding);
  if (mapping === undefined) throw new FileError(`${path} has no mapping`);
  const wanted = mappedColumns(mapping);
  const read = await readRows(store, file, { columns: wanted, decoding, onBytes });
  const { columns, rows } = read;
  const { column, clock = column } = mapping.time ?? {};
  const missing = [column, clock].find((name) => name !== undefined && !columns.includes(name));
  if (missing !== undefined) {
    throw new FileError(`${path} has no column ${missing}, which has the times.`);
  }
  return { rows, builder: new RecordBuilder(mapping, columns) };
}

/** Yields the points of a line protocol file. */
export async function* pointsOf(
  store: FileStore,
  file: SourceFile,
  observers: Pick<ReadOptions, 'onBytes' | 'onText'>,
) {
  const reading = { decoding: new TextDecoding(file.encoding), ...observers };
  const points = new LinePoints(file.unit, file.times, file.isScattered);
  for await (const chunk of textOf(store, file, reading)) {
    points.add(chunk);
    yield allOf(() => points.next());
  }
  points.end();
  yield allOf(() => points.next());
}
