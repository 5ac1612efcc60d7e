/** Pairs each row of a file with the record that the mapping builds from it. */
import { LinePoints } from '../line-points.ts';
import { type Mapping, mappedColumns } from '../mapping.ts';
import { type BuildResult, RecordBuilder } from '../record-builder.ts';
import { reportedRow } from '../spreadsheet-text.ts';
import { TextDecoding } from '../text-encoding.ts';
import { FileError, type FileStore } from './file-store.ts';
import { allOf, readRows, textOf } from './read-file.ts';
import { locationOf, type SourceFile } from './source-file.ts';

/** A row's location and original content, for reporting rejected rows. */
export class RowSource {
  readonly path: string;
  readonly line: number;
  readonly #row: string | readonly (string | null)[];

  constructor(path: string, line: number, row: string | readonly (string | null)[]) {
    this.path = path;
    this.line = line;
    this.#row = row;
  }

  get text(): string {
    return reportedRow(this.#row);
  }
}

export interface FoundRow {
  readonly source: RowSource;
  readonly record: BuildResult;
}

export interface RowOptions {
  /** Absent if the file is line protocol. */
  readonly mapping: Mapping | undefined;
  readonly onBytes?: ((bytes: number) => void) | undefined;
  /** The number of leading rows to skip. */
  readonly done?: number;
}

/** Yields all rows of a file in batches, with undefined for each skipped row. */
export async function* foundRows(
  store: FileStore,
  file: SourceFile,
  options: RowOptions,
): AsyncGenerator<readonly (FoundRow | undefined)[]> {
  const path = locationOf(file);
  const { mapping, onBytes, done = 0 } = options;
  const decoding = new TextDecoding(file.encoding);
  let seen = 0;
  if (file.kind === 'lines') {
    for await (const points of pointsOf(store, file, { decoding, onBytes })) {
      yield points.map(({ line, text, record }) =>
        seen++ < done ? undefined : { source: new RowSource(path, line, text), record },
      );
    }
    return;
  }
  if (mapping === undefined) throw new FileError(`${path} has no mapping`);
  const wanted = mappedColumns(mapping);
  const read = await readRows(store, file, { columns: wanted, decoding, onBytes });
  const { columns, rows } = read;
  const { column, clock = column } = mapping.time;
  const missing = [column, clock].find((name) => !columns.includes(name));
  if (missing !== undefined) {
    throw new FileError(`${path} has no column ${missing}, which has the times.`);
  }
  const builder = new RecordBuilder(mapping, columns);
  for await (const some of rows) {
    yield some.map(({ line, cells, fault }) => {
      if (seen++ < done) return undefined;
      return { source: new RowSource(path, line, cells), record: fault ?? builder.build(cells) };
    });
  }
}

async function* pointsOf(
  store: FileStore,
  file: SourceFile,
  reading: { readonly decoding: TextDecoding; readonly onBytes: RowOptions['onBytes'] },
) {
  const points = new LinePoints(file.unit, file.times, file.isScattered);
  for await (const chunk of textOf(store, file, reading)) {
    points.add(chunk);
    yield allOf(() => points.next());
  }
  points.end();
  yield allOf(() => points.next());
}
