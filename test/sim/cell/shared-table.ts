/**
 * The table that several clients of a simulated cell change at the same time. Their rows lie in the
 * same tiles and objects, so their commits conflict, but each client owns its series and therefore
 * knows exactly what they must contain.
 *
 * The table itself is deleted from time to time. Whichever client misses it restores it, which also
 * covers a DeleteTable request that takes effect long after its retry was answered.
 */
import { type Called, LOST_PAGE, type NamedRow, type SimSdk } from './sim-sdk.ts';

export const SHARED_TABLE = 'sim.shared';
const TABLE = { DatabaseName: 'sim', TableName: 'shared' };
const MISSING = /table.*(does not exist|not found)/i;
/** After these errors a statement may or may not have been executed. */
const INCONCLUSIVE = new RegExp(`${LOST_PAGE.source}|${MISSING.source}|cancel|timed out`, 'i');
/** An UNDELETE that restores no rows says this if the table has had an erasure. */
const NOTHING_TO_RESTORE = /There are no such rows/;
/** A table can have 128 dimensions. */
const DIMENSIONS_MAX = 100;
const HOUR_MS = 3_600_000;

export interface Write {
  readonly dimensions: Readonly<Record<string, string>>;
  readonly times: readonly number[];
  readonly measures: Readonly<Record<string, number>>;
  readonly version: number;
}

export interface Executed {
  /** The row that the statement has returned; undefined if its outcome is unknown. */
  readonly result: NamedRow | undefined;
  /** Whether no duplicate of the request can still be on its way. */
  readonly isClean: boolean;
}

export class SharedTable {
  readonly violations: string[] = [];
  statements = 0;
  sdk: SimSdk;
  #ids = 0;
  #dimensions = 0;

  constructor(sdk: SimSdk) {
    this.sdk = sdk;
  }

  moveTo(sdk: SimSdk): void {
    this.sdk = sdk;
  }

  async begin(): Promise<void> {
    await this.sdk.call('CreateTable', {
      ...TABLE,
      RetentionProperties: {
        MemoryStoreRetentionPeriodInHours: 12,
        MagneticStoreRetentionPeriodInDays: 3650,
      },
      MagneticStoreWriteProperties: { EnableMagneticStoreWrites: true },
    });
    const first = { dimensions: { host: 'first' }, measures: { v: 0 }, version: 1 };
    await this.write({ ...first, times: this.recentTimes() });
  }

  /** Returns a number that is greater than all before it, for versions, values and names. */
  nextId(): number {
    return ++this.#ids;
  }

  /** Returns the name of a dimension that the table does not have yet, while it can take more. */
  newDimension(): string {
    return `d${this.#dimensions++ % DIMENSIONS_MAX}`;
  }

  /** Returns a few distinct times in the past hour, in ascending order. */
  recentTimes(): readonly number[] {
    const { random, nowMs } = this.sdk;
    const times = Array.from({ length: 2 + random.integer(8) }, () => {
      return Math.floor(nowMs) - random.integer(HOUR_MS);
    });
    return [...new Set(times)].sort((a, b) => a - b);
  }

  /** Resolves with whether no duplicate of the request can still be on its way. */
  async write({ dimensions, times, measures, version }: Write): Promise<boolean> {
    const { isClean } = await this.#call('WriteRecords', {
      ...TABLE,
      CommonAttributes: {
        Dimensions: Object.entries(dimensions).map(([Name, Value]) => ({ Name, Value })),
        MeasureName: 'm',
        MeasureValueType: 'MULTI',
        Version: version,
      },
      Records: times.map((time) => ({
        Time: `${time}`,
        MeasureValues: Object.entries(measures).map(([Name, value]) => {
          return { Name, Value: `${value}`, Type: 'BIGINT' };
        }),
      })),
    });
    this.sdk.trace(`client: writes ${JSON.stringify({ dimensions, measures, times, isClean })}`);
    return isClean;
  }

  /** Writes the rows as `tessera import` does, under an id by which they can be undone. */
  async load(id: string, { dimensions, times, measures, version }: Write): Promise<boolean> {
    const values = [...Object.values(dimensions), ...Object.values(measures)];
    const csv = times.map((time) => `${[time, ...values].join()}\n`).join('');
    const header = {
      TargetDatabaseName: TABLE.DatabaseName,
      TargetTableName: TABLE.TableName,
      RecordVersion: version,
      Columns: ['time', ...Object.keys(dimensions), ...Object.keys(measures)],
      DataModel: {
        TimeColumn: 'time',
        TimeUnit: 'MILLISECONDS',
        DimensionMappings: Object.keys(dimensions).map((SourceColumn) => ({ SourceColumn })),
        MultiMeasureMappings: {
          TargetMultiMeasureName: 'm',
          MultiMeasureAttributeMappings: Object.keys(measures).map((SourceColumn) => {
            return { SourceColumn, MeasureValueType: 'BIGINT' };
          }),
        },
      },
      LoadId: id,
      Bytes: csv.length,
    };
    const body = Buffer.from(`${JSON.stringify(header)}\n${csv}`);
    for (let tries = 1; ; tries++) {
      const { answer, isClean } = await this.#call('LoadRows', body);
      const [outcome] = answer['Outcomes'] as { readonly Rejected?: readonly unknown[] }[];
      const text = JSON.stringify(outcome);
      this.sdk.trace(`client: import ${id} of ${JSON.stringify({ dimensions, times })}: ${text}`);
      if (outcome?.Rejected?.length === 0) return isClean && tries === 1;
      if (MISSING.test(text)) await this.#restore();
      else if (/Throttling|Unavailable/.test(text)) await this.sdk.sleep(500);
      else throw new Error(`import ${id} has failed: ${text}`);
    }
  }

  /** Executes a statement. Some are sent twice at once, which must make no difference. */
  async execute(sql: string): Promise<Executed> {
    const { sdk } = this;
    const token = sdk.newToken();
    const times = sdk.random.integer(4) === 0 ? 2 : 1;
    this.statements += 1;
    sdk.trace(`client: sends ${sql}`);
    const attempts = Array.from({ length: times }, () => this.#attempt(sql, token));
    const outcomes = await Promise.all(attempts);
    const result = outcomes.find((outcome) => outcome.result !== undefined)?.result;
    sdk.trace(`client: ${sql}: ${JSON.stringify(result) ?? 'the outcome is unknown'}`);
    return { result, isClean: outcomes.every(({ isClean }) => isClean) };
  }

  async #attempt(sql: string, token: string): Promise<Executed> {
    try {
      return await this.sdk.execute(sql, token);
    } catch (error) {
      const { message } = error as Error;
      if (NOTHING_TO_RESTORE.test(message)) return { result: { rows: '0' }, isClean: false };
      if (!INCONCLUSIVE.test(message)) throw error;
      this.sdk.trace(`client: ${sql} fails: ${message}`);
      return { result: undefined, isClean: false };
    }
  }

  /** Runs a query, after restoring the table if necessary. */
  select(sql: string): Promise<readonly NamedRow[]> {
    return this.withTable(() => this.sdk.queryNamed(sql));
  }

  async deleteAndRestore(): Promise<void> {
    this.sdk.trace(`client: deletes ${SHARED_TABLE}`);
    await this.sdk.call('DeleteTable', TABLE).catch((error: Error) => {
      if (!MISSING.test(error.message)) throw error;
    });
    await this.#restore();
  }

  /** Retries the work for as long as it fails because the table is deleted. */
  async withTable<T>(work: (isRetry: boolean) => Promise<T>): Promise<T> {
    for (let isRetry = false; ; isRetry = true) {
      try {
        return await work(isRetry);
      } catch (error) {
        if (!MISSING.test((error as Error).message)) throw error;
        await this.#restore();
      }
    }
  }

  #call(name: string, request: object): Promise<Called> {
    return this.withTable(async (isRetry) => {
      const { answer, isClean } = await this.sdk.call(name, request);
      return { answer, isClean: isClean && !isRetry };
    });
  }

  /** An error is expected when another client has restored the table first. */
  async #restore(): Promise<void> {
    const { sdk } = this;
    await sdk.sleep(sdk.random.integer(300));
    const outcome = await sdk.execute(`UNDELETE TABLE ${SHARED_TABLE}`, sdk.newToken()).then(
      () => 'done',
      (error: Error) => error.message,
    );
    sdk.trace(`client: UNDELETE TABLE ${SHARED_TABLE}: ${outcome}`);
  }
}
