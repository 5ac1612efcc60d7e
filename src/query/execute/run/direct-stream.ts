/**
 * Produces the result of a statement that needs no DuckDB (plan/direct.ts). It reads the rows of a
 * scan or the groups of an aggregate, adds computed columns, and applies ORDER BY, OFFSET and
 * LIMIT. It has the same interface as a result of DuckDB, so both are encoded into pages by the
 * same code. plan-execution.ts creates it.
 *
 * Rows are read in *vectors*, which hold the values of a column for up to SCAN_ROWS_MAX rows.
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

/** After this many vectors, the stream yields to the event loop, so that a cancel can arrive. */
const VECTORS_PER_TURN = 32;

/** `rowsKnown` is an upper bound on the number of rows. */
type DirectSource = ScanSource & { readonly rowsKnown?: number | undefined };

/** Rows that have been read, and the numbers of those that are still to be returned, in order. */
interface Batch {
  readonly columns: readonly FilledColumn[];
  left: Int32Array;
}

/**
 * If the result is sorted, the stream reads all rows before it returns the first. Otherwise it
 * reads one vector at a time.
 */
export class DirectStream implements ResultStream {
  readonly columns: ResultStream['columns'];
  readonly #source: DirectSource;
  readonly #direct: DirectResult;
  readonly #cursor: ScanCursor;
  #batch: Batch | undefined;
  #vectors = 0;
  /** The number of rows that OFFSET has yet to skip. */
  #skipped: number;
  /** The number of rows that LIMIT still allows. */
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

  /**
   * Reads the next batch, which for a sorted result has all rows. Resolves with undefined after the
   * last row.
   */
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

  /**
   * Reads one vector into the columns, and returns its number of rows. A RangeError, such as that
   * of a sum that exceeds its type, is caused by the data and is reported to the client.
   */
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
