/**
 * Executes one run of a scheduled query:
 *
 *   statement, @scheduled_runtime bound ──► pages ──► records ──► BatchWriter ──► ingest
 *                                             └─ invalid rows and rejected records ──► error report
 *
 * The run's trigger time is the record version, so a later run overwrites an earlier run's results
 * for the same timestamp.
 *
 * An aborted run is not recorded and is retried. An append-only target has no versions, so there a
 * run is a statement, of which one attempt is committed.
 */

import { type Caller, type CreatorOf, tableResource } from '../../base/caller.ts';
import { isTransient, ServiceError } from '../../base/errors.ts';
import { SCHEDULED_ERRORS_REPORTED_MAX } from '../../base/limits/catalog.ts';
import type { Catalog, RunStatus, ScheduledQueryEntry, ScheduledRun } from '../../catalog/api.ts';
import { type Clock, nowNanos } from '../../host/clock.ts';
import { type Random, randomHex } from '../../host/random.ts';
import type { TypedRecord } from '../../ingest/api.ts';
import { addRecord, BatchWriter, type Ingest, type RecordBatch } from '../../ingest/api.ts';
import type { ReportSink } from '../../magnetic/api.ts';
import type { ResultColumn } from '../../query/analyse/api.ts';
import { type ResultRow, scalarText, valuesOf } from '../../query/execute/api.ts';
import { bindParameter, withDefaultOrder } from '../../query/parse/api.ts';
import type { QueryService } from '../../statements/api.ts';
import type { AppendedRows, Transactions } from '../../transactions/api.ts';
import { putReport, type RunError } from './run-report.ts';
import { InvalidRowError, TargetRecords } from './target-records.ts';

export interface ScheduledRunDeps {
  readonly catalog: Catalog;
  readonly queries: QueryService;
  readonly ingest: Pick<Ingest, 'write' | 'delayResponse'>;
  readonly transactions: Pick<Transactions, 'run'>;
  readonly creatorOf: CreatorOf;
  readonly reports: ReportSink;
  readonly clock: Clock;
  readonly random: Random;
}

export interface RunContext {
  /** The account that the query belongs to. */
  readonly accountId: string;
  readonly trigger: 'AUTO' | 'MANUAL';
  readonly invocationMs: number;
  /** Whether the target takes old results even if its magnetic store writes are off. */
  readonly isHistory?: boolean;
  readonly signal: AbortSignal;
}

export interface RunOutcome {
  readonly run: ScheduledRun;
  /** Whether to disable the query, because its failure is permanent. */
  readonly disables: boolean;
  /** Whether the failure was a transient server error. */
  readonly mayPass: boolean;
  /** The start of a time bin whose value the run has computed from only some of its rows. */
  readonly partialBin?: bigint | undefined;
}

/** Errors that do not disable the schedule, besides the transient ones. */
const TOLERATED: ReadonlySet<string> = new Set([
  'QueryExecutionException',
  // The creator may get the permission back.
  'AccessDeniedException',
]);
const INCOMPLETE =
  'Schedule encountered some errors and is incomplete. Please take a look at error report for ' +
  'further details';

/** Executes a run and returns its outcome, or undefined if it was aborted. */
export async function runScheduledQuery(
  query: ScheduledQueryEntry,
  context: RunContext,
  deps: ScheduledRunDeps,
): Promise<RunOutcome | undefined> {
  const work = new RunWork(query, context, deps);
  try {
    await work.run();
  } catch (error) {
    if (context.signal.aborted) return undefined;
    if (!(error instanceof ServiceError)) throw error;
    const run = work.summary({ failureReason: error.message });
    const mayPass = isTransient(error);
    const disables = context.trigger === 'AUTO' && !mayPass && !TOLERATED.has(error.name);
    return { run, disables, mayPass };
  }
  const { partialBin } = work;
  return { run: await work.reported(), disables: false, mayPass: false, partialBin };
}

/** Rows go straight to the table, or into a transaction if a retry would store them twice. */
type Destination = Pick<Ingest, 'write'> & Partial<Pick<AppendedRows, 'settings'>>;

class RunWork {
  readonly #query: ScheduledQueryEntry;
  readonly #context: RunContext;
  readonly #deps: ScheduledRunDeps;
  readonly #triggerMs: number;
  readonly #startMs: number;
  readonly #errors: RunError[] = [];
  readonly #stats = { cumulativeBytesScanned: 0, recordsIngested: 0, queryResultRows: 0 };
  #records: TargetRecords | undefined;
  /** The start of the first time bin, if the statement reads only a part of it. */
  #cutBin: bigint | undefined;
  #hasWrittenCutBin = false;

  constructor(query: ScheduledQueryEntry, context: RunContext, deps: ScheduledRunDeps) {
    this.#query = query;
    this.#context = context;
    this.#deps = deps;
    // Catch-up runs may start in the same millisecond, but each needs a distinct version.
    const before = query.lastRun?.triggerMs ?? 0;
    this.#triggerMs = Math.max(Math.floor(deps.clock.nowMs()), before + 1);
    this.#startMs = deps.clock.elapsedMs();
  }

  get partialBin(): bigint | undefined {
    return this.#hasWrittenCutBin ? this.#cutBin : undefined;
  }

  async run(): Promise<void> {
    const { catalog, ingest, transactions } = this.#deps;
    const { accountId, trigger, invocationMs, signal } = this.#context;
    const table = catalog.forAccount(accountId).findTable(this.#target());
    if (!table?.schema.kind.keepsEqualRows) {
      const target = this.#query.definition.targetConfiguration?.timestreamConfiguration;
      return await this.#writeRows(ingest, target?.dimensionMappings.length === 0);
    }
    const key = trigger === 'AUTO' ? `${this.#query.id} ${invocationMs}` : undefined;
    const request = { key, keyLastsMs: Number.POSITIVE_INFINITY, signal };
    try {
      const { rows } = await transactions.run(request, async (transaction) =>
        this.#writeRows(await transaction.append(table), true),
      );
      this.#stats.recordsIngested = rows;
    } catch (error) {
      this.#stats.recordsIngested = 0;
      throw error;
    }
  }

  #target(): { readonly database: string; readonly table: string } {
    const target = this.#query.definition.targetConfiguration?.timestreamConfiguration;
    return { database: target?.databaseName ?? '', table: target?.tableName ?? '' };
  }

  async #writeRows(to: Destination, appends: boolean): Promise<void> {
    const catalog = this.#deps.catalog.forAccount(this.#context.accountId);
    const writer = new BatchWriter({
      ...this.#target(),
      version: BigInt(this.#triggerMs),
      settings: { rules: 'timestream', isLoad: this.#context.isHistory ?? false, ...to.settings },
      schemaOf: () => catalog.findTable(this.#target())?.schema,
      // A transaction records new measure names before it passes a batch on.
      mayDelay: true,
      write: (batch) => this.#write(batch, to),
    });
    await this.#copyRows(writer, appends).finally(() => writer.close());
    await writer.settled();
  }

  async #copyRows(writer: BatchWriter, appends: boolean): Promise<void> {
    const { signal } = this.#context;
    const caller = this.#caller();
    const sql = await this.#statement(caller, appends);
    // Appended results replace nothing, so the parts of a bin can be added up by a later query.
    if (!appends) this.#cutBin = await this.#findCutBin(sql, caller);
    let nextToken: string | undefined;
    do {
      signal.throwIfAborted();
      const result = await this.#deps.queries.query({
        sql,
        caller,
        nextToken,
        encoding: 'values',
        insights: false,
        maxRows: undefined,
        clientToken: undefined,
        signal: () => signal,
      });
      const rows = valuesOf(result.rows);
      result.release?.();
      nextToken = result.nextToken;
      this.#stats.cumulativeBytesScanned = result.bytesScanned;
      this.#stats.queryResultRows += rows.length;
      for (const [at, record] of this.#recordsOf(result.columns, rows).entries()) {
        this.#hasWrittenCutBin ||= record.time === this.#cutBin;
        const reason = addRecord(writer, record, at);
        if (reason !== undefined) this.#fail({ reason, records: [record] });
        if (writer.isBusy) await writer.waitForCapacity();
      }
    } while (nextToken !== undefined);
  }

  /** If the target appends the rows, those of an append-only source keep their order of arrival. */
  async #statement(caller: Caller, appends: boolean): Promise<string> {
    const { queryString, targetConfiguration } = this.#query.definition;
    const runtime = `from_milliseconds(${this.#context.invocationMs})`;
    const sql = bindParameter(queryString, 'scheduled_runtime', runtime);
    if (!appends) return sql;
    const time = targetConfiguration?.timestreamConfiguration?.timeColumn;
    const { columns } = await this.#deps.queries.prepare(sql, caller);
    const at = columns.findIndex(({ name, hasArrival }) => hasArrival && name === time);
    return at < 0 ? sql : withDefaultOrder(sql, at);
  }

  async #findCutBin(sql: string, caller: Caller): Promise<bigint | undefined> {
    const column = this.#query.definition.targetConfiguration?.timestreamConfiguration.timeColumn;
    if (column === undefined) return undefined;
    const bins = { column, nowNanos: nowNanos(this.#deps.clock) };
    return (await this.#deps.queries.prepare(sql, caller, { bins })).partialBin;
  }

  /** Returns the outcome, first writing an error report if records were rejected. */
  async reported(): Promise<ScheduledRun> {
    if (this.#errors.length === 0) return this.summary({});
    const { reports, random } = this.#deps;
    const { trigger, invocationMs, accountId } = this.#context;
    const errorReport = await putReport(reports, this.#query, {
      errors: this.#errors,
      trigger,
      reportId: randomHex(random, 16).toUpperCase(),
      accountId,
      run: { invocationMs, triggerMs: this.#triggerMs },
    });
    return this.summary({ errorReport, failureReason: INCOMPLETE });
  }

  summary(failure: Pick<ScheduledRun, 'errorReport' | 'failureReason'>): ScheduledRun {
    const { trigger, invocationMs } = this.#context;
    const outcome = failure.failureReason === undefined ? 'SUCCESS' : 'FAILURE';
    const runStatus: RunStatus = `${trigger}_TRIGGER_${outcome}`;
    const tookMs = Math.round(this.#deps.clock.elapsedMs() - this.#startMs);
    const executionStats = { executionTimeInMillis: tookMs, ...this.#stats };
    return { invocationMs, triggerMs: this.#triggerMs, runStatus, executionStats, ...failure };
  }

  #recordsOf(columns: readonly ResultColumn[], rows: readonly ResultRow[]): readonly TypedRecord[] {
    const target = this.#query.definition.targetConfiguration?.timestreamConfiguration;
    if (target === undefined) return [];
    this.#records ??= new TargetRecords(target, columns);
    const records = this.#records;
    return rows.flatMap((row) => {
      try {
        return records.of(row);
      } catch (error) {
        if (!(error instanceof InvalidRowError)) throw error;
        const texts = columns.map(({ type }, at) => scalarText(row[at] ?? null, type));
        this.#fail({ reason: error.message, rawLine: JSON.stringify(texts) });
        return [];
      }
    });
  }

  /** A run has the current permissions of the query's creator. */
  #caller(): Caller {
    const { id, creator } = this.#query;
    return this.#deps.creatorOf(this.#context.accountId, creator, `scheduled query ${id}`);
  }

  async #write(batch: RecordBatch, to: Destination): Promise<void> {
    const { ingest } = this.#deps;
    const caller = this.#caller();
    caller.require('timestream:WriteRecords', tableResource(batch));
    const outcome = await to.write(batch, caller.accountId);
    const rejected = outcome.kind === 'rejected' ? outcome.rejected : [];
    for (const { recordIndex: row, reason } of rejected) {
      const [series, shape, time] = [batch.series[row]!, batch.shapes[row]!, batch.time.i64[row]!];
      this.#fail({ reason, records: [{ series, shape, time, values: batch.valuesOf(row) }] });
    }
    this.#stats.recordsIngested += batch.records - rejected.length;
    await ingest.delayResponse(batch.bytes);
  }

  #fail(error: RunError): void {
    if (this.#errors.length < SCHEDULED_ERRORS_REPORTED_MAX) this.#errors.push(error);
  }
}
