/** Applies the rules of a table to records without storing them, for a dry run. */
import type { TableEntry } from '../catalog/api.ts';
import { admitRecords } from './admit.ts';
import type { DecodedWrite } from './decoded-write.ts';
import { mergeRecords } from './merge.ts';
import { MergedRows } from './merged-rows.ts';
import { type IngestOutcome, ingestOutcome, type RecordOutcome } from './record-outcomes.ts';
import { TableWrites } from './table-writes.ts';
import { TimeWindow } from './time-window.ts';

export class RecordChecker {
  /** Its schema grows as that of the real table would. */
  #table: TableEntry;
  readonly #writes: TableWrites;
  readonly #window: TimeWindow;
  readonly #rows = new MergedRows();

  constructor(table: TableEntry, nowMs: number) {
    this.#table = table;
    this.#writes = new TableWrites(table.id);
    this.#window = new TimeWindow(table, nowMs);
  }

  /** Like Ingest.write(), but without the version rule, which needs the stored rows. */
  async write(decoded: DecodedWrite): Promise<IngestOutcome> {
    const rows = this.#rows;
    const rules = { window: this.#window, dimensionsMax: decoded.dimensionsMax };
    mergeRecords(decoded, this.#writes, rows);
    const additions = admitRecords(rows, this.#table, rules);
    if (additions) this.#table = { ...this.#table, schema: this.#table.schema.extended(additions) };
    const outcomes = Array.from({ length: rows.count }, (_, row): RecordOutcome => {
      const reason = rows.rejection[row]?.reason;
      return reason === undefined ? { kind: 'memory' } : { kind: 'rejected', reason };
    });
    rows.release();
    return ingestOutcome(outcomes);
  }
}
