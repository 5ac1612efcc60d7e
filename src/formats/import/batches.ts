/** Reads the files of an import from some place on, as batches that are sent and settled together. */
import type { Mapping } from '../mapping.ts';
import type { BuiltRecord } from '../record-builder.ts';
import type { FileStore } from './file-store.ts';
import { foundRows, type RowSource } from './found-rows.ts';
import type { SourceFile } from './source-file.ts';

export interface Fault {
  readonly source: RowSource;
  readonly reason: string;
}

/** A place between two rows: the file that is read, and how many of its rows are done. */
export interface ImportPosition {
  readonly file: number;
  readonly rows: number;
}

export interface Batch {
  readonly records: BuiltRecord[];
  /** Where each record comes from. */
  readonly sources: RowSource[];
  /** Rows that no record could be made of. */
  readonly faults: Fault[];
  /** How many rows have no measured value, so that there is nothing to store. */
  empty: number;
  /** Rows up to here are done when the batch is. */
  place: ImportPosition;
}

export interface BatchSource {
  readonly files: readonly SourceFile[];
  /** Absent if all files are line protocol. */
  readonly mapping: Mapping | undefined;
  readonly from?: ImportPosition;
  readonly onBytes?: (bytes: number) => void;
}

/** About a megabyte of text: enough that a request costs less than its records. */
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
