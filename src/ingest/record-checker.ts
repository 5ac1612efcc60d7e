/** Applies the rules of a table to records without storing them, for a dry run. */
import type { TableEntry } from '../catalog/api.ts';
import { admitRecords } from './admit.ts';
import type { RecordBatch } from './batch/record-batch.ts';
import { type IngestOutcome, ingestOutcome, type RecordOutcome } from './record-outcomes.ts';
import { RecordStates } from './record-states.ts';
import { ConflictingWrite, isPlainWrite } from './row-conflicts.ts';
import { TableWrites } from './table-writes.ts';
import { TimeWindow } from './time-window.ts';

export class RecordChecker {
  /** Its schema grows as that of the real table would. */
  #table: TableEntry;
  readonly #writes: TableWrites;
  readonly #window: TimeWindow;
  readonly #rows = new RecordStates();

  constructor(table: TableEntry, nowMs: number) {
    this.#table = table;
    this.#writes = new TableWrites(table.id);
    this.#window = new TimeWindow(table, nowMs, { rules: 'store' });
  }

  /** Like Ingest.write(), but without the version rule, which needs the stored rows. */
  async write(batch: RecordBatch): Promise<IngestOutcome> {
    const { schema } = this.#table;
    if (isPlainWrite(batch, schema)) return ingestOutcome(await this.#check(batch));
    const write = new ConflictingWrite(batch, schema, { firstId: 0n, arrivalOffset: undefined });
    return ingestOutcome(await write.run((attempt) => this.#check(attempt)));
  }

  async #check(batch: RecordBatch): Promise<readonly RecordOutcome[]> {
    const rows = this.#rows;
    const rules = { table: this.#table, writes: this.#writes, window: this.#window };
    rows.begin(batch.records);
    const additions = admitRecords(batch, rows, rules);
    if (additions) this.#table = { ...this.#table, schema: this.#table.schema.extended(additions) };
    return Array.from({ length: rows.count }, (_, row): RecordOutcome => {
      const reason = rows.rejection[row]?.reason;
      return reason === undefined ? { kind: 'memory' } : { kind: 'rejected', reason };
    });
  }
}
