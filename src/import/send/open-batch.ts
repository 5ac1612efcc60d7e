/** Collects a batch of an import from rows that are converted one at a time. */
import type { ColumnBatch } from '../../codecs/columns/api.ts';
import type { Batch, ImportPosition, RejectedRow } from './batch.ts';
import type { RowSource } from './found-rows.ts';

/** Enough rows to amortise the per-request overhead. */
const ROWS_MAX = 2500;

export class OpenBatch {
  #sources: RowSource[] = [];
  #positions: number[] = [];
  #rejected: RejectedRow[] = [];
  #empty = 0;

  get nextId(): number {
    return this.#sources.length;
  }

  get isFull(): boolean {
    return this.#sources.length + this.#rejected.length >= ROWS_MAX;
  }

  /** `result` is undefined for an encoded row, null for an empty one, or an error message. */
  add(source: RowSource, result: string | null | undefined, position: number): void {
    this.#positions[this.nextId] = position;
    if (result === undefined) this.#sources.push(source);
    else if (result === null) this.#empty++;
    else this.#rejected.push({ source, reason: result });
  }

  close(columns: readonly ColumnBatch[], position: ImportPosition): Batch {
    const [sources, positions] = [this.#sources, this.#positions];
    const batch = {
      columns,
      records: sources.length,
      sourceOf: (id: number) => sources[id]!,
      positionOf: (id: number) => positions[id]!,
      rowOf: (id: number) => sources[id]!.row,
      faults: this.#rejected,
      empty: this.#empty,
      place: position,
    };
    this.#sources = [];
    this.#positions = [];
    this.#rejected = [];
    this.#empty = 0;
    return batch;
  }
}
