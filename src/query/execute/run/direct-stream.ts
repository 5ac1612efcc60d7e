/**
 * Streams the result of a statement that needs no SQL (kernel groups or tile rows) through the same
 * interface as the engine's results.
 */
import { assert, assertDefined } from '../../../base/assert.ts';
import {
  type ResultChunk,
  type ResultStream,
  SCAN_ROWS_MAX,
  type ScanCursor,
  type ScanSource,
  type VectorType,
  type VectorView,
} from '../../../engine/api.ts';
import { nextTurn } from '../../../host/timers.ts';
import { RunFailure } from '../../../operators/api.ts';
import { computedColumn, FilledColumn, firstRows, inOrder } from '../../../scan/api.ts';
import { queryErrorText } from '../../analyse/api.ts';
import type { DirectResult } from '../../plan/api.ts';

/** Vectors that are read before the thread handles its messages. */
const VECTORS_PER_TURN = 32;

/** `rowsKnown` is an upper bound on the number of rows. */
type DirectSource = ScanSource & { readonly rowsKnown?: number | undefined };

/** Rows that have been read, and the numbers of those that are still to be returned, in order. */
interface Batch {
  readonly columns: readonly FilledColumn[];
  left: Int32Array;
}

/** Reads all rows before it returns the first if they are to be sorted, and else a vector at a time. */
export class DirectStream implements ResultStream {
  readonly columns: ResultStream['columns'];
  readonly #source: DirectSource;
  readonly #direct: DirectResult;
  readonly #cursor: ScanCursor;
  #batch: Batch | undefined;
  #vectors = 0;
  #skipped: number;
  #remaining: number;
  #isInterrupted = false;

  constructor(source: DirectSource, direct: DirectResult) {
    this.#source = source;
    this.#direct = direct;
    this.#cursor = source.open(source.columns.map((_, ordinal) => ordinal));
    this.#skipped = Number(direct.offset ?? 0);
    this.#remaining = Number(direct.limit ?? Number.POSITIVE_INFINITY);
    this.columns = direct.outputs.map((ordinal) => {
      const { name = `computed${ordinal}`, type = 'double' } = source.columns[ordinal] ?? {};
      return { name, type: type as VectorType };
    });
  }

  async next(): Promise<ResultChunk | null> {
    while (!this.#batch?.left.length) {
      this.#batch = this.#remaining > 0 ? await this.#read() : undefined;
      if (this.#batch === undefined) return null;
    }
    const { columns, left } = this.#batch;
    const order = left.subarray(0, SCAN_ROWS_MAX);
    this.#batch.left = left.subarray(order.length);
    const from = rangeStart(order);
    const views = this.#direct.outputs.map((ordinal): VectorView => {
      const column = assertDefined(columns[ordinal], 'a column');
      return from < 0 ? inOrder(column.view(), order) : column.view(from, from + order.length);
    });
    return {
      rows: order.length,
      column: (at) => assertDefined(views[at], 'a column of the result'),
    };
  }

  interrupt(): void {
    this.#isInterrupted = true;
  }

  async close(): Promise<void> {}

  /** Resolves with undefined after the last row. */
  async #read(): Promise<Batch | undefined> {
    const { computed, order } = this.#direct;
    // A result of few rows does not need memory for a whole vector.
    const needed = order.length > 0 ? SCAN_ROWS_MAX : this.#skipped + this.#remaining;
    const vectorRows = Math.max(
      1,
      Math.min(SCAN_ROWS_MAX, needed, this.#source.rowsKnown ?? needed),
    );
    const columns = this.#source.columns.map(({ type }) => {
      assert(typeof type === 'string', 'a result with lists is made by SQL');
      return new FilledColumn(type, vectorRows);
    });
    let count = 0;
    while (count === 0 || order.length > 0) {
      if (++this.#vectors % VECTORS_PER_TURN === 0) await nextTurn();
      const rows = this.#fill(columns, vectorRows);
      if (rows === 0) break;
      for (const column of columns) column.keep(rows);
      count += rows;
    }
    if (count === 0) return undefined;
    const views = computed.length === 0 ? [] : columns.map((column) => column.view());
    columns.push(...computed.map((value) => computedColumn(value, views, count)));
    const by = order.map(({ column, descending, nullsFirst }) => ({
      column: columns[column]!.view(),
      descending,
      nullsFirst,
    }));
    const from = Math.min(this.#skipped, count);
    const left = firstRows(count, by, from + this.#remaining).subarray(from);
    this.#skipped -= from;
    this.#remaining -= left.length;
    return { columns, left };
  }

  /** An error in the rows, such as a sum that exceeds its type, is reported to the client. */
  #fill(columns: readonly FilledColumn[], rowsMax: number): number {
    if (this.#isInterrupted) throw new RunFailure('cancelled', 'cancelled');
    try {
      return this.#cursor.next(columns, rowsMax);
    } catch (error) {
      if (!(error instanceof RangeError)) throw error;
      throw new RunFailure('user', queryErrorText(error.message) ?? error.message);
    }
  }
}

/** Returns the first row number if the rows are consecutive, and -1 otherwise. */
function rangeStart(order: Int32Array): number {
  const first = order[0] ?? 0;
  for (let at = 1; at < order.length; at++) if (order[at] !== first + at) return -1;
  return first;
}
