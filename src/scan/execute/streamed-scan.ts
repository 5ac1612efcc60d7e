/**
 * Exposes Parquet objects as a table that SQL reads, and fetches them one at a time. DuckDB's own
 * Parquet reader needs all files on disk from the start of a query to its end. The planner chooses
 * this scan instead if they do not fit in the disk cache together, or if the first few rows
 * suffice.
 *
 *     for each object: pinned and fetched ─► batches of rows ─► queue ─► the engine's vectors
 *                                              └ released after the last one
 *
 * Fetching is asynchronous, but the engine calls a cursor synchronously. A cursor therefore reads
 * ahead into a queue, and returns SCAN_NOT_READY while that is empty. It stops reading while the
 * queue is full. It pins one object at a time and never waits for another reader, so readers cannot
 * deadlock.
 */

import { assertDefined } from '../../base/assert.ts';
import { STREAMED_BATCH_BYTES } from '../../base/limits/store.ts';
import { sumOf } from '../../base/numbers/arithmetic.ts';
import { ROW_BYTES } from '../../codecs/parquet/api.ts';
import {
  SCAN_NOT_READY,
  type ScanColumn,
  type ScanCursor,
  type ScanSource,
} from '../../engine/api.ts';
import type { ObjectSplit, Scan, StoredColumn } from '../../operators/api.ts';
import { ScanOrdinals } from '../kernel/texts/text-ordinals.ts';
import { fillFrom, type GatheredColumn, gather, passingRows } from '../read/gather-rows.ts';
import { type GroupScan, scanObject } from '../read/object-scan.ts';
import type { ReadContext, ReadingThread } from '../read/read-context.ts';
import { CALL_ROWS_MIN, CALL_TEXT_BYTES, physicalType } from './tile-scan-source.ts';

/** Some rows of an object. They stay valid after its file is gone. */
interface RowBatch {
  readonly rows: number;
  readonly columns: readonly GatheredColumn[];
  /** Its memory, with all strings of its row group, however few of their rows are selected. */
  readonly bytes: number;
  /** The average size of a row's strings. */
  readonly rowTextBytes: number;
}

export class StreamedScanSource implements ScanSource {
  readonly columns: ScanSource['columns'];
  readonly rowsEstimated: number;
  readonly mayWait = true;
  /** The rows of the objects that all cursors have finished. */
  rowsRead = 0;
  readonly rowsOpened: number;
  readonly #scan: Scan;
  readonly #objects: readonly ObjectSplit[];
  readonly #thread: ReadingThread;
  readonly #reading: ReadContext;
  readonly #cursors: BatchCursor[] = [];

  constructor(scan: Scan, thread: ReadingThread, reading: ReadContext) {
    this.#scan = scan;
    this.#objects = scan.splits.filter((split) => split.kind === 'object');
    this.#thread = thread;
    this.#reading = reading;
    this.rowsEstimated = assertDefined(scan.streamedRows, 'an estimate of the rows');
    this.rowsOpened = sumOf(this.#objects, ({ resident }) => resident.rows);
    this.columns = scan.columns.map(({ name, source }) => ({ name, type: physicalType(source) }));
  }

  get failure(): unknown {
    return this.#cursors.find(({ failure }) => failure !== undefined)?.failure;
  }

  open(projected: readonly number[]): ScanCursor {
    const columns = projected.map((at) => this.#scan.columns[at]!.source);
    const cursor = new BatchCursor(
      this.#batches(columns),
      this.#scan.isLimited ? 1 : STREAMED_BATCH_BYTES,
    );
    this.#cursors.push(cursor);
    return cursor;
  }

  async close(): Promise<void> {
    for (const cursor of this.#cursors) await cursor.close();
  }

  async *#batches(columns: readonly StoredColumn[]): AsyncGenerator<RowBatch, void> {
    const deps = { thread: this.#thread, reading: this.#reading, ordinals: new ScanOrdinals() };
    const scan = { read: this.#scan.filter, outputs: columns, isLimited: this.#scan.isLimited };
    const rowsMax = Math.ceil(STREAMED_BATCH_BYTES / (ROW_BYTES * (1 + columns.length)));
    for (const object of this.#objects) {
      for await (const group of scanObject(scan, object, deps)) {
        const positions = passingRows(group);
        for (let from = 0; from < positions.length; from += rowsMax)
          yield batchOf(group, columns, positions.subarray(from, from + rowsMax));
      }
      this.rowsRead += object.resident.rows;
    }
  }
}

/** Decodes one column at a time, so that a wide table needs no more memory than a narrow one. */
function batchOf(
  { reader, rows: { group } }: GroupScan,
  stored: readonly StoredColumn[],
  positions: Int32Array,
): RowBatch {
  reader.narrowTo({ from: positions[0]!, until: positions.at(-1)! + 1 });
  let textBytes = 0;
  const columns = stored.map((each) => {
    const column = gather(reader, each, positions);
    if (column.kind === 'codes') textBytes += reader.detach(each);
    else reader.release(each);
    return column;
  });
  const rows = positions.length;
  const bytes = rows * ROW_BYTES * (1 + columns.length) + textBytes;
  return { rows, columns, bytes, rowTextBytes: textBytes / (group.until - group.from) };
}

class BatchCursor implements ScanCursor {
  failure: unknown;
  readonly #batches: AsyncGenerator<RowBatch, void>;
  readonly #queue: RowBatch[] = [];
  /** The cursor continues to read ahead while its queue has fewer bytes than this. */
  readonly #aheadBytes: number;
  #queuedBytes = 0;
  /** The next row of the first batch in the queue. */
  #row = 0;
  #state: 'idle' | 'reading' | 'ended' = 'idle';
  #error: unknown;

  constructor(batches: AsyncGenerator<RowBatch, void>, aheadBytes: number) {
    this.#aheadBytes = aheadBytes;
    this.#batches = batches;
  }

  next(out: readonly ScanColumn[], rowsMax: number): number {
    this.failure = this.#error;
    if (this.failure !== undefined) throw this.failure;
    if (this.#state === 'idle') void this.#readAhead();
    const [batch] = this.#queue;
    if (batch === undefined) return this.#state === 'ended' ? 0 : SCAN_NOT_READY;
    const textRowsMax = Math.max(CALL_ROWS_MIN, Math.floor(CALL_TEXT_BYTES / batch.rowTextBytes));
    const from = this.#row;
    const until = Math.min(batch.rows, from + Math.min(rowsMax, textRowsMax));
    for (const [at, column] of out.entries()) fillFrom(column, batch.columns[at]!, from, until);
    this.#row = until;
    if (until === batch.rows) {
      this.#queue.shift();
      this.#queuedBytes -= batch.bytes;
      this.#row = 0;
    }
    return until - from;
  }

  /** A generator finishes the batch that it is reading before it returns. */
  async close(): Promise<void> {
    await this.#batches.return();
  }

  async #readAhead(): Promise<void> {
    this.#state = 'reading';
    try {
      while (this.#queuedBytes < this.#aheadBytes) {
        const { value: batch } = await this.#batches.next();
        if (batch === undefined) {
          this.#state = 'ended';
          return;
        }
        this.#queue.push(batch);
        this.#queuedBytes += batch.bytes;
      }
      this.#state = 'idle';
    } catch (error) {
      this.#error = error;
    }
  }
}
