/** Tracks the time span of an import's rows, on which its first chart opens. */
import { ColumnReader } from '../../src/codecs/columns/api.ts';
import type { Batch } from '../../src/import/send/api.ts';
import type { Span } from '../query/table-chart.ts';

export class ImportedSpan {
  /** Undefined until there is a row. */
  span: Span | undefined;

  /** Notes the times of the batch's rows. */
  add({ columns }: Batch): void {
    for (const { bytes } of columns) this.#add(ColumnReader.ofChecked(bytes));
  }

  #add({ rows, view, timesAt }: ColumnReader): void {
    if (rows === 0) return;
    let { fromMs = Number.POSITIVE_INFINITY, toMs = Number.NEGATIVE_INFINITY } = this.span ?? {};
    for (let row = 0; row < rows; row++) {
      const ms = Number(view.getBigInt64(timesAt + 8 * row, true) / 1_000_000n);
      fromMs = Math.min(fromMs, ms);
      toMs = Math.max(toMs, ms + 1);
    }
    this.span = { fromMs, toMs };
  }
}
