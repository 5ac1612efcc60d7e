/**
 * Opens the operators of a physical plan in the calling thread, and returns the result as a stream
 * of rows. thread-run.ts calls it. The root of the plan is one of two kinds:
 *
 *     output   one operator, whose rows are sorted and limited without DuckDB (direct-stream.ts)
 *     sql      SQL for DuckDB, which reads the output of each input operator as a table
 *
 * The plan's *exchanges*, which have other threads or processes run parts of it, must have been
 * replaced with their results (service/run-exchanges.ts).
 */

import { assertDefined } from '../../../base/assert.ts';
import { sumOf } from '../../../base/numbers/arithmetic.ts';
import { renderSql } from '../../../base/text/sql-template.ts';
import type { ResultStream, ScanSource } from '../../../engine/api.ts';
import { type Fragment, scanOf } from '../../../operators/api.ts';
import { resultRowsOf } from '../../../promql/api.ts';
import {
  meterCursors,
  type OpenOperator,
  openOperator,
  type ReadingThread,
  type RunContext,
  readingOf,
  timed,
  VALUE_BYTES,
} from '../../../scan/api.ts';
import { nearBins } from '../../physical/near-bins.ts';
import { isFragment, type Output, type Promql, type Sql } from '../../physical/physical-plan.ts';
import { DirectStream } from './direct-stream.ts';

export class PlanExecution {
  readonly #thread: ReadingThread;
  readonly #context: RunContext;
  readonly #opened: OpenOperator[] = [];
  /** The ids of the inputs that are registered with DuckDB, and that close() has to drop. */
  readonly #engineScans: number[] = [];

  constructor(thread: ReadingThread, context: RunContext) {
    this.#thread = thread;
    this.#context = context;
  }

  /**
   * The share of the rows that has been read, from 0 to 1. Rows that other threads or processes
   * have read for exchanges are not counted.
   */
  get progress(): number {
    const rows = sumOf(this.#opened, ({ rowsOpened }) => rowsOpened);
    if (rows === 0) return this.#opened.length === 0 ? 0 : 1;
    return Math.min(1, sumOf(this.#opened, ({ rowsRead }) => rowsRead) / rows);
  }

  /** The error of a scan that DuckDB has been reading from, which DuckDB itself may not report. */
  get failure(): unknown {
    return this.#opened.find(({ failure }) => failure !== undefined)?.failure;
  }

  /**
   * Resolves with the rows of the root, or with undefined if an operator gives up because it
   * exceeds a limit.
   */
  open(root: Sql | Output): Promise<ResultStream | undefined> {
    return root.kind === 'sql' ? this.#sql(root) : this.#output(root);
  }

  /** Closes the operators. The stream that open() has returned must be closed first. */
  async close(): Promise<void> {
    for (const opened of this.#opened) if (opened.close) await opened.close();
    for (const id of this.#engineScans) this.#thread.engine?.dropScan(id);
  }

  /**
   * Opens a plan without SQL. If it has a LIMIT and is sorted by time bin, only the newest or
   * oldest bins are aggregated at first. All rows are read only if those bins have too few groups.
   */
  async #output({ input, result }: Output): Promise<ResultStream | undefined> {
    if (input.kind === 'aggregate' && result.limit !== undefined) {
      for (const { aggregate, groupsWanted } of nearBins(input, result)) {
        const near = await this.#fragment(aggregate);
        if (near && (near.rowsKnown ?? Infinity) >= groupsWanted)
          return new DirectStream(near, result);
      }
    }
    const source = await this.#fragment(input);
    return source && new DirectStream(source, result);
  }

  async #sql(sql: Sql): Promise<ResultStream | undefined> {
    const { text, inputs, isLarge = false, threadBytes = 0 } = sql;
    const engine = assertDefined(this.#thread.engine, 'an engine');
    const ids = new Map<number, number>();
    for (const input of inputs) {
      if (input.kind === 'parquet-scan') continue;
      const source = await this.#table(input);
      if (source === undefined) return undefined;
      const id = engine.addScan(source);
      ids.set(slotOf(input), id);
      this.#engineScans.push(id);
    }
    const tableOf = (slot: number) =>
      engine.tableOf(assertDefined(ids.get(slot), 'a scan of the text'));
    const options = { signal: this.#context.signal, isLarge, threadBytes };
    return await engine.run(renderSql(text, tableOf), options);
  }

  async #table(input: Fragment | Promql): Promise<ScanSource | undefined> {
    if (isFragment(input)) return await this.#fragment(input);
    const meter = readingOf(input, this.#context);
    const source = await timed(meter, () => resultRowsOf(input.task, this.#thread, this.#context));
    meterCursors(source, meter, VALUE_BYTES);
    return source;
  }

  async #fragment(operator: Fragment): Promise<OpenOperator | undefined> {
    const opened = await openOperator(operator, this.#thread, this.#context);
    if (opened !== undefined) this.#opened.push(opened);
    return opened;
  }
}

/** Returns the id by which the text of the SQL refers to an input. */
function slotOf(input: Fragment | Promql): number {
  if (input.kind === 'promql') return assertDefined(input.task.rows, 'rows for SQL').scanId;
  return scanOf(input).scanId;
}
