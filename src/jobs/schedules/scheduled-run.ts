/**
 * Makes one run of a scheduled query:
 *
 *   statement, @scheduled_runtime bound ──► pages ──► records ──► WriteRecords, 100 at a time
 *                                             └─ what cannot be one, or is rejected ──► report
 *
 * Records have the time of the run as their version, so that a later run replaces what an earlier
 * one has computed for the same time.
 *
 * A run that was stopped does not count, and is repeated.
 */
import type { Caller, CreatorOf } from '../../base/caller.ts';
import { ServiceError } from '../../base/errors.ts';
import { SCHEDULED_ERRORS_REPORTED_MAX } from '../../base/limits/catalog.ts';
import { RECORDS_PER_WRITE_MAX } from '../../base/limits/write.ts';
import type { RunStatus, ScheduledQueryEntry, ScheduledRun } from '../../catalog/api.ts';
import type { Clock } from '../../host/clock.ts';
import { type Random, randomHex } from '../../host/random.ts';
import type { ReportSink } from '../../magnetic/api.ts';
import type { QueryService } from '../../query/execute/api.ts';
import { bindParameter } from '../../query/parse/api.ts';
import { putReport, type RunError } from './run-report.ts';
import { RowFault, type SourceRow, type TargetRecord, TargetRecords } from './target-records.ts';

export interface ScheduledRunDeps {
  readonly queries: QueryService;
  /** Carries out a WriteRecords request. Throws ServiceError. */
  readonly write: (request: object, caller: Caller) => Promise<void>;
  readonly creatorOf: CreatorOf;
  readonly reports: ReportSink;
  readonly clock: Clock;
  readonly random: Random;
}

export interface RunOccasion {
  /** The account that the query belongs to. */
  readonly accountId: string;
  readonly trigger: 'AUTO' | 'MANUAL';
  readonly invocationMs: number;
  readonly signal: AbortSignal;
}

export interface RunOutcome {
  readonly run: ScheduledRun;
  /** Whether the query is disabled: it failed for a reason of its own, and would do so again. */
  readonly disables: boolean;
  /** Whether the server could not make the run now, and may do so soon. */
  readonly mayPass: boolean;
}

/** Errors of a server that is busy, or cannot reach others. Soon it may be able to make the run. */
const SHORT: ReadonlySet<string> = new Set([
  'ThrottlingException',
  'ServiceUnavailableException',
  'InternalServerException',
]);
/** After these errors a schedule goes on, as they pass. */
const PASSING: ReadonlySet<string> = new Set([
  ...SHORT,
  'QueryExecutionException',
  // The creator may get the permission back.
  'AccessDeniedException',
]);
const INCOMPLETE =
  'Schedule encountered some errors and is incomplete. Please take a look at error report for ' +
  'further details';

/** Makes a run, and returns its outcome, or undefined when it was stopped. */
export async function runScheduledQuery(
  query: ScheduledQueryEntry,
  occasion: RunOccasion,
  deps: ScheduledRunDeps,
): Promise<RunOutcome | undefined> {
  const work = new RunWork(query, occasion, deps);
  try {
    await work.run();
  } catch (error) {
    if (occasion.signal.aborted) return undefined;
    if (!(error instanceof ServiceError)) throw error;
    const run = work.summary({ failureReason: error.message });
    const disables = occasion.trigger === 'AUTO' && !PASSING.has(error.name);
    return { run, disables, mayPass: SHORT.has(error.name) };
  }
  return { run: await work.reported(), disables: false, mayPass: false };
}

interface ResultPage {
  readonly Data: readonly { readonly ScalarValue?: string }[];
}

class RunWork {
  readonly #query: ScheduledQueryEntry;
  readonly #occasion: RunOccasion;
  readonly #deps: ScheduledRunDeps;
  readonly #triggerMs: number;
  readonly #startMs: number;
  readonly #errors: RunError[] = [];
  readonly #stats = { cumulativeBytesScanned: 0, recordsIngested: 0, queryResultRows: 0 };

  constructor(query: ScheduledQueryEntry, occasion: RunOccasion, deps: ScheduledRunDeps) {
    this.#query = query;
    this.#occasion = occasion;
    this.#deps = deps;
    // Runs that make up for missed ones may begin in the same millisecond, but each needs a version
    // of its own.
    const before = query.lastRun?.triggerMs ?? 0;
    this.#triggerMs = Math.max(Math.floor(deps.clock.nowMs()), before + 1);
    this.#startMs = deps.clock.elapsedMs();
  }

  async run(): Promise<void> {
    const { definition } = this.#query;
    const { invocationMs, signal } = this.#occasion;
    const caller = this.#caller();
    const runtime = `from_milliseconds(${invocationMs})`;
    const sql = bindParameter(definition.queryString, 'scheduled_runtime', runtime);
    const records: TargetRecord[] = [];
    let nextToken: string | undefined;
    do {
      signal.throwIfAborted();
      const answer = await this.#deps.queries.query({
        sql,
        caller,
        nextToken,
        insights: false,
        maxRows: undefined,
        clientToken: undefined,
        signal: () => signal,
      });
      const rows = JSON.parse(`[${Buffer.from(answer.rows)}]`) as readonly ResultPage[];
      answer.release?.();
      nextToken = answer.nextToken;
      this.#stats.cumulativeBytesScanned = answer.bytesScanned;
      this.#stats.queryResultRows += rows.length;
      records.push(...this.#recordsOf(answer.columnInfo, rows));
      while (records.length >= RECORDS_PER_WRITE_MAX) {
        await this.#write(records.splice(0, RECORDS_PER_WRITE_MAX));
      }
    } while (nextToken !== undefined);
    if (records.length > 0) await this.#write(records);
  }

  /** Returns the outcome. If records were refused, it writes a report first. */
  async reported(): Promise<ScheduledRun> {
    if (this.#errors.length === 0) return this.summary({});
    const { reports, random } = this.#deps;
    const { trigger, invocationMs, accountId } = this.#occasion;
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
    const { trigger, invocationMs } = this.#occasion;
    const outcome = failure.failureReason === undefined ? 'SUCCESS' : 'FAILURE';
    const runStatus: RunStatus = `${trigger}_TRIGGER_${outcome}`;
    const tookMs = Math.round(this.#deps.clock.elapsedMs() - this.#startMs);
    const executionStats = { executionTimeInMillis: tookMs, ...this.#stats };
    return { invocationMs, triggerMs: this.#triggerMs, runStatus, executionStats, ...failure };
  }

  #recordsOf(columnInfo: string, rows: readonly ResultPage[]): readonly TargetRecord[] {
    const target = this.#query.definition.targetConfiguration?.timestreamConfiguration;
    if (target === undefined) return [];
    const columns = JSON.parse(columnInfo) as readonly { readonly Name: string }[];
    const named = columns.map(({ Name: name }) => ({ name, type: undefined }));
    const records = new TargetRecords(target, named);
    return rows.flatMap(({ Data }) => {
      const row: SourceRow = Data.map(({ ScalarValue }) => ScalarValue);
      try {
        return records.of(row);
      } catch (error) {
        if (!(error instanceof RowFault)) throw error;
        this.#fail({ reason: error.message, rawLine: JSON.stringify(row) });
        return [];
      }
    });
  }

  /** A run may do what the creator of the query may do at this moment. */
  #caller(): Caller {
    const { id, creator } = this.#query;
    return this.#deps.creatorOf(this.#occasion.accountId, creator, `scheduled query ${id}`);
  }

  async #write(records: readonly TargetRecord[]): Promise<void> {
    const target = this.#query.definition.targetConfiguration?.timestreamConfiguration;
    let rejected: readonly RejectedRecord[] = [];
    try {
      const request = {
        DatabaseName: target?.databaseName,
        TableName: target?.tableName,
        CommonAttributes: { TimeUnit: 'NANOSECONDS', Version: this.#triggerMs },
        Records: records,
      };
      await this.#deps.write(request, this.#caller());
    } catch (error) {
      if (!(error instanceof ServiceError)) throw error;
      if (error.name === 'ValidationException') {
        await this.#refused(records, error.message);
        return;
      }
      if (error.name !== 'RejectedRecordsException') throw error;
      rejected = error.detail['RejectedRecords'] as readonly RejectedRecord[];
    }
    for (const { RecordIndex, Reason } of rejected) {
      this.#fail({ reason: Reason, records: records.slice(RecordIndex, RecordIndex + 1) });
    }
    this.#stats.recordsIngested += records.length - rejected.length;
  }

  /**
   * The API refuses a whole request when one of its records is not valid. The request is halved
   * until that record is alone, so that all others are written.
   */
  async #refused(records: readonly TargetRecord[], reason: string): Promise<void> {
    if (records.length === 1) {
      this.#fail({ reason, records });
      return;
    }
    const middle = records.length >>> 1;
    await this.#write(records.slice(0, middle));
    await this.#write(records.slice(middle));
  }

  #fail(error: RunError): void {
    if (this.#errors.length < SCHEDULED_ERRORS_REPORTED_MAX) this.#errors.push(error);
  }
}

interface RejectedRecord {
  readonly RecordIndex: number;
  readonly Reason: string;
}
