/**
 * Exposes the rows of objects as a table that SQL reads, if their files do not fit in the disk
 * cache together. It replaces objectsRelation(), which needs all files for the whole statement.
 *
 *     for each object: pinned and fetched ─► batches of rows ─► queue ─► the engine's vectors
 *                                              └ released after the last one
 *
 * A cursor pins one object at a time, and stops reading while its queue is full. It never waits for
 * another reader, so readers cannot deadlock.
 */

import { sumOf } from '../../base/arithmetic.ts';
import { assertDefined } from '../../base/assert.ts';
import { STREAMED_BATCH_BYTES } from '../../base/limits/store.ts';
import { ALL_TIMES } from '../../base/types.ts';
import {
  SCAN_NOT_READY,
  type ScanColumn,
  type ScanCursor,
  type ScanDictionary,
  type ScanSource,
} from '../../engine/api.ts';
import { nodeDisk } from '../../host/node-disk.ts';
import {
  type BatchColumn,
  type ColumnContent,
  objectColumn,
  objectRows,
  type RowBatch,
} from '../../magnetic/api.ts';
import { type StreamedScan, scanColumnOf } from '../../operators/api.ts';
import type { ReadContext } from '../read/read-context.ts';
import { CALL_ROWS_MIN, CALL_TEXT_BYTES, physicalType } from './tile-scan-source.ts';

type Fetch = NonNullable<ReadContext['fetch']>;

export class StreamedScanSource implements ScanSource {
  readonly columns: ScanSource['columns'];
  readonly rowsEstimated: number;
  readonly mayWait = true;
  /** The rows of the objects that all cursors have finished. */
  rowsRead = 0;
  readonly rowsOpened: number;
  readonly #scan: StreamedScan;
  readonly #fetch: Fetch;
  readonly #cursors: BatchCursor[] = [];

  constructor(scan: StreamedScan, { fetch }: ReadContext) {
    this.#scan = scan;
    this.#fetch = assertDefined(fetch, 'a way to fetch objects');
    this.rowsEstimated = scan.rowsEstimated;
    this.rowsOpened = sumOf(scan.objects, ({ rows }) => rows);
    this.columns = scan.columns.map((column) => ({
      name: objectColumn(column).name,
      type: physicalType(scanColumnOf(column)),
    }));
  }

  /** The error that a cursor has passed to the engine, which may not report it. */
  get failure(): unknown {
    return this.#cursors.find(({ failure }) => failure !== undefined)?.failure;
  }

  open(projected: readonly number[]): ScanCursor {
    const cursor = new BatchCursor(this.#batches(projected.map((at) => this.#scan.columns[at]!)));
    this.#cursors.push(cursor);
    return cursor;
  }

  /** Resolves when all files are closed and released. The reading must have been interrupted. */
  async close(): Promise<void> {
    for (const cursor of this.#cursors) await cursor.close();
  }

  async *#batches(columns: readonly ColumnContent[]): AsyncGenerator<RowBatch, void> {
    const { objects, where: requested } = this.#scan;
    for (const object of objects) {
      const isWhole = requested.fromTime <= object.minTime && object.maxTime < requested.untilTime;
      const where = isWhole ? { ...requested, ...ALL_TIMES } : requested;
      const release = await this.#fetch(object.key);
      try {
        yield* objectRows(nodeDisk, { object, columns, where });
      } finally {
        release();
      }
      this.rowsRead += object.rows;
    }
  }
}

class BatchCursor implements ScanCursor {
  failure: unknown;
  readonly #batches: AsyncGenerator<RowBatch, void>;
  readonly #queue: RowBatch[] = [];
  #queuedBytes = 0;
  /** The next row of the first batch in the queue. */
  #row = 0;
  #state: 'idle' | 'reading' | 'ended' = 'idle';
  #error: unknown;

  constructor(batches: AsyncGenerator<RowBatch, void>) {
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
    for (const [at, column] of out.entries()) fill(column, batch.columns[at], from, until);
    this.#row = until;
    if (until === batch.rows) {
      this.#queue.shift();
      this.#queuedBytes -= bytesOf(batch);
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
      while (this.#queuedBytes < STREAMED_BATCH_BYTES) {
        const { value: batch } = await this.#batches.next();
        if (batch === undefined) {
          this.#state = 'ended';
          return;
        }
        this.#queue.push(batch);
        this.#queuedBytes += bytesOf(batch);
      }
      this.#state = 'idle';
    } catch (error) {
      this.#error = error;
    }
  }
}

function bytesOf({ rows, columns, rowTextBytes }: RowBatch): number {
  // A batch keeps all strings of its row group, however few of its rows are selected.
  const texts = Math.max(rows, ...columns.map((column) => column?.texts?.count ?? 0));
  const cellBytes = sumOf(columns, (column) => column?.cells.byteLength ?? 0);
  return rows + cellBytes + Math.ceil(texts * (1 + rowTextBytes));
}

function fill(out: ScanColumn, column: BatchColumn | undefined, from: number, until: number): void {
  if (column === undefined) {
    out.setNulls(0, until - from);
    return;
  }
  const { cells, texts, nulls } = column;
  if (texts !== undefined) {
    out.putCodes(dictionaryOf(texts), cells, { from, until, row: 0 });
    return;
  }
  if (out.type === 'boolean') out.bytes.set(cells.subarray(from, until));
  else out.cells32.set(cells.subarray(2 * from, 2 * until));
  if (nulls === undefined) return;
  for (let row = from; row < until; row++) if (nulls[row] === 1) out.setNull(row - from);
}

function dictionaryOf(texts: NonNullable<BatchColumn['texts']>): ScanDictionary {
  return {
    utf8: (code) => texts.utf8(code),
    text(code) {
      const { bytes, from, length } = texts.utf8(code);
      return Buffer.from(bytes.subarray(from, from + length)).toString();
    },
  };
}
