/**
 * Checks a scheduled query of a simulated cell. Each scheduled time must produce one row and one
 * message to its topic, also if its target keeps every row that it is sent.
 */
import type { Notification } from '../../../src/substrate/notifications/api.ts';
import type { SimSdk } from './sim-sdk.ts';

const EVERY_MS = 60 * 60_000;
const TABLE = { DatabaseName: 'sim', TableName: 'runs' };
/** The maximum lag of a member's clock. */
const CLOCKS_DIFFER_MS = 60_000;
/** Missed runs are caught up at one per second. */
const LATE_S_MAX = 100;

export class ScheduleWatcher {
  readonly violations: string[] = [];
  /** Messages of successful runs, by the time of the schedule in seconds. */
  readonly #traced = new Map<number, string>();
  readonly #isAppendOnly: boolean;
  #sdk: SimSdk;
  #createdMs = 0;

  constructor(sdk: SimSdk, { isAppendOnly = false } = {}) {
    this.#isAppendOnly = isAppendOnly;
    this.#sdk = sdk;
  }

  get runs(): number {
    return this.#traced.size;
  }

  moveTo(sdk: SimSdk): void {
    this.#sdk = sdk;
  }

  async begin(): Promise<void> {
    const kept = {
      MemoryStoreRetentionPeriodInHours: 24,
      MagneticStoreRetentionPeriodInDays: 3650,
    };
    await this.#sdk.call('CreateTable', {
      ...TABLE,
      RetentionProperties: kept,
      MagneticStoreWriteProperties: { EnableMagneticStoreWrites: true },
    });
    if (this.#isAppendOnly)
      await this.#sdk.query('ALTER TABLE sim.runs SET PROPERTIES append_only = true');
    await this.#sdk.call('CreateScheduledQuery', {
      Name: 'counted',
      QueryString: "SELECT 'all' AS what, @scheduled_runtime AS at, count(*) AS rows FROM sim.cell",
      ScheduleConfiguration: { ScheduleExpression: `rate(${EVERY_MS / 60_000} minutes)` },
      NotificationConfiguration: { SnsConfiguration: { TopicArn: 'arn:aws:sns:us-east-1:0:t' } },
      ScheduledQueryExecutionRoleArn: 'arn:aws:iam::000000000000:role/r',
      ErrorReportConfiguration: { S3Configuration: { BucketName: 'errors' } },
      ClientToken: this.#sdk.newToken(),
      TargetConfiguration: {
        TimestreamConfiguration: {
          ...TABLE,
          TimeColumn: 'at',
          DimensionMappings: [{ Name: 'what', DimensionValueType: 'VARCHAR' }],
          MixedMeasureMappings: [
            { MeasureName: 'rows', SourceColumn: 'rows', MeasureValueType: 'BIGINT' },
          ],
        },
      },
    });
    this.#createdMs = this.#sdk.nowMs;
  }

  /** Records a notification that a member sends to users. */
  hear(member: string, { type, body }: Notification): void {
    if (!type.startsWith('AUTO')) return;
    const run = JSON.parse(body).scheduledQueryRunSummary;
    const atS: number = run.invocationEpochSecond;
    if (type !== 'AUTO_TRIGGER_SUCCESS') {
      this.#sdk.trace(`a run of the scheduled query fails at ${member}: ${run.failureReason}`);
      return;
    }
    const other = this.#traced.get(atS);
    if (other !== undefined)
      this.violations.push(`the run of ${atS} is traced by ${other} and ${member}`);
    this.#traced.set(atS, member);
  }

  /** Waits for all due runs, and expects a row from each. */
  async check(): Promise<void> {
    const dueMs = this.#sdk.nowMs - CLOCKS_DIFFER_MS;
    const sql = 'SELECT to_milliseconds(time) FROM sim.runs ORDER BY time';
    let times: readonly number[] = [];
    for (let tries = 0; tries < LATE_S_MAX; tries++) {
      times = (await this.#sdk.query(sql)).map(([time]) => Number(time));
      if ((times.at(-1) ?? this.#createdMs) > dueMs - EVERY_MS) break;
      await this.#sdk.sleep(1000);
    }
    for (const [at, time] of times.slice(1).entries()) {
      if (time - times[at]! === EVERY_MS) continue;
      this.violations.push(`after the run of ${times[at]} comes that of ${time}`);
    }
    if ((times[0] ?? 0) > this.#createdMs + EVERY_MS)
      this.violations.push('the first run is missing');
    const last = times.at(-1) ?? this.#createdMs;
    if (last <= dueMs - EVERY_MS) this.violations.push(`no run has left a row after ${last}`);
  }
}
