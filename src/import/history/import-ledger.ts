/**
 * Keeps the records of a running import up to date. A file is recorded before any of its rows is
 * sent, and rows are added to the record only after the server has stored them. So a record never
 * claims too much. After a crash, the rows that it lacks are sent again, and the server recognizes
 * those that it has. An import that replaces others is recorded by its commit instead.
 */
import { type Interval, withoutAll } from '../../base/numbers/intervals.ts';
import { storedRanges } from '../../base/rows/import-records.ts';
import type { ImportPosition } from '../send/batch.ts';
import type { DoneRows } from '../send/write-batches.ts';
import { type ImportTable, type NewRecord, recordImports } from './import-table.ts';
import type { RecognizedFile } from './recognize-files.ts';

/** Progress is recorded whenever this many further rows are done, and at the end. */
const RECORDED_EVERY_ROWS = 1_000_000;

export class ImportLedger {
  /** Present if the import replaces others. Its stream then commits these records with its rows. */
  readonly replacing: readonly NewRecord[] | undefined;
  readonly #table: ImportTable;
  readonly #files: readonly RecognizedFile[];
  #place: ImportPosition = { file: 0, rows: 0 };
  /** The stored rows that the server has not been told of, by the index of their file. */
  readonly #pending = new Map<number, readonly Interval[]>();
  #pendingRows = 0;
  #recording: Promise<void> = Promise.resolve();

  private constructor(table: ImportTable, files: readonly RecognizedFile[]) {
    const records = files.flatMap(({ record }) => record ?? []);
    this.replacing = records.some(({ replaces }) => replaces) ? records : undefined;
    this.#table = table;
    this.#files = files;
  }

  static async begin(table: ImportTable, files: readonly RecognizedFile[]): Promise<ImportLedger> {
    const ledger = new ImportLedger(table, files);
    if (ledger.replacing === undefined)
      await recordImports(
        table,
        'Begun',
        files.flatMap(({ record }) => record ?? []),
      );
    return ledger;
  }

  /** Takes the outcomes of all batches, in their order. */
  add({ place, rejected }: DoneRows): void {
    const { file: index, rows: from } = this.#place;
    const { record, skipped } = this.#files[index]!;
    this.#place = place;
    if (record === undefined) return;
    const until = place.file === index ? place.rows : record.rows;
    const failed = rejected.map(({ source: { row } }): Interval => [row, row + 1]);
    const stored = withoutAll([[from, until]], [...skipped, ...failed]);
    this.#pending.set(index, storedRanges([...(this.#pending.get(index) ?? []), ...stored]));
    this.#pendingRows += until - from;
    if (this.#pendingRows < RECORDED_EVERY_ROWS) return;
    // After a failure, the rows are recorded by the next request.
    this.flush().catch(() => {});
  }

  /** Resolves when the server knows of all rows that are stored so far. */
  flush(): Promise<void> {
    this.#pendingRows = 0;
    const record = async (): Promise<void> => {
      const sent = [...this.#pending];
      const progress = sent.map(([index, stored]) => {
        const { file, load } = this.#files[index]!.record!;
        return { file, load, stored };
      });
      await recordImports(this.#table, 'Progress', progress);
      for (const [index, stored] of sent)
        if (this.#pending.get(index) === stored) this.#pending.delete(index);
    };
    this.#recording = this.#recording.then(record, record);
    return this.#recording;
  }
}
