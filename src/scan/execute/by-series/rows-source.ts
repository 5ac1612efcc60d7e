/**
 * Exposes the output rows of window functions and ASOF joins (by-series.ts) as a table that SQL
 * reads. Each cursor computes them on demand, one batch at a time (batches.ts), and copies the
 * requested columns into the engine's vectors.
 */
import { sumOf } from '../../../base/numbers/arithmetic.ts';
import type { ScanColumn, ScanCursor, ScanSource } from '../../../engine/api.ts';
import { columnTypeOf, type SeriesRows } from '../../../operators/api.ts';
import type { Batch } from '../../kernel/ordered/batch.ts';
import type { Cells } from '../../kernel/ordered/cells.ts';
import type { RunContext } from '../meters.ts';
import { textRowsMax } from '../tile-scan-source.ts';
import { batchesOf } from './batches.ts';
import type { OpenPartitions } from './open-partitions.ts';

export class RowsSource implements ScanSource {
  readonly columns: ScanSource['columns'];
  readonly rowsOpened: number;
  readonly rowsEstimated: number;
  failure: unknown;
  readonly #output: SeriesRows;
  readonly #open: OpenPartitions;
  readonly #context: RunContext;

  constructor(output: SeriesRows, open: OpenPartitions, context: RunContext) {
    this.#output = output;
    this.#open = open;
    this.#context = context;
    this.columns = output.columns.map(({ name, source }) => ({ name, type: columnTypeOf(source) }));
    this.rowsOpened = sumOf(open.sizes, (rows) => rows);
    this.rowsEstimated = this.rowsOpened;
  }

  get rowsRead(): number {
    return this.#open.rowsRead;
  }

  open(projected: readonly number[]): ScanCursor {
    const sources = projected.map((at) => this.#output.columns[at]!.source);
    const texts = sources.filter((source) => columnTypeOf(source) === 'varchar').length;
    const callRowsMax = [...this.#open.scans.values()]
      .flatMap(({ partitions }) => partitions.tiles)
      .reduce((least, tile) => Math.min(least, textRowsMax(tile, texts)), Infinity);
    const batches = batchesOf(this.#open, this.#context);
    let batch: Batch | undefined;
    let row = 0;
    return {
      next: (out, rowsMax) => {
        for (; batch === undefined || row === batch.rows; row = 0) {
          batch = this.#nextOf(batches);
          if (batch === undefined) return 0;
        }
        const from = row;
        row = Math.min(batch.rows, from + Math.min(rowsMax, callRowsMax));
        for (const [at, source] of sources.entries())
          this.#fill(out[at]!, batch.cellsOf(source), from, row);
        return row - from;
      },
    };
  }

  async close(): Promise<void> {
    this.#open.drop();
  }

  /** Keeps the error in `failure`, because the engine may not report what a cursor throws. */
  #nextOf(batches: Generator<Batch, void>): Batch | undefined {
    try {
      return batches.next().value ?? undefined;
    } catch (error) {
      this.failure = error;
      throw error;
    }
  }

  #fill(out: ScanColumn, { type, ints, valid }: Cells, from: number, until: number): void {
    if (type === 'varchar') {
      for (let row = from; valid && row < until; row++) if (valid[row] === 0) ints[row] = -1;
      out.putCodes(this.#open.dictionary, ints, { from, until, row: 0 });
      return;
    }
    if (type === 'boolean') out.bytes.set(ints.subarray(from, until));
    else out.cells32.set(ints.subarray(2 * from, 2 * until));
    for (let row = from; valid && row < until; row++) if (valid[row] === 0) out.setNull(row - from);
  }
}
