/**
 * Reads an import's files from a given position, as batches that are sent and acknowledged as a
 * unit.
 */
import type { Mapping } from '../mapping.ts';
import type { BuiltRecord } from '../record-builder.ts';
import type { FileStore } from './file-store.ts';
import { foundRows, type RowSource } from './found-rows.ts';
import type { SourceFile } from './source-file.ts';

export interface RejectedRow {
  readonly source: RowSource;
  readonly reason: string;
}

/** A position between rows: the file index, and the number of its rows that are done. */
export interface ImportPosition {
  readonly file: number;
  readonly rows: number;
}

export interface Batch {
  readonly records: BuiltRecord[];
  /** The source row of each record. */
  readonly sources: RowSource[];
  /** Rows that could not be converted to records. */
  readonly faults: RejectedRow[];
  /** The number of rows without any measure value, which have nothing to store. */
  empty: number;
  /** The position that the import has reached once this batch is done. */
  place: ImportPosition;
}

export interface BatchSource {
  readonly files: readonly SourceFile[];
  /** Absent if all files are line protocol. */
  readonly mapping: Mapping | undefined;
  readonly from?: ImportPosition;
  readonly onBytes?: (bytes: number) => void;
}

/** About a megabyte of text, which is enough to amortise the per-request overhead. */
const ROWS_MAX = 2500;
const BEGIN: ImportPosition = { file: 0, rows: 0 };

export async function* importBatches(
  store: FileStore,
  { files, mapping, from = BEGIN, onBytes }: BatchSource,
): AsyncGenerator<Batch> {
  for (let file = from.file; file < files.length; file++) {
    const done = file === from.file ? from.rows : 0;
    let rows = 0;
    let batch = emptyBatch({ file, rows: done });
    for await (const some of foundRows(store, files[file]!, { mapping, onBytes, done })) {
      for (const found of some) {
        rows++;
        if (found === undefined) continue;
        const { source, record } = found;
        if (record === null) batch.empty++;
        else if (typeof record === 'string') batch.faults.push({ source, reason: record });
        else {
          batch.records.push(record);
          batch.sources.push(source);
        }
        batch.place = { file, rows };
        if (batch.records.length + batch.faults.length < ROWS_MAX) continue;
        yield batch;
        batch = emptyBatch(batch.place);
      }
    }
    yield { ...batch, place: { file: file + 1, rows: 0 } };
  }
}

function emptyBatch(place: ImportPosition): Batch {
  return { records: [], sources: [], faults: [], empty: 0, place };
}
