/**
 * A client that changes rows by statements, one after the other, and reads the table after each:
 * then it has exactly the rows that the statements have left. An UPDATE adds to the old values, so
 * one that is carried out twice shows.
 *
 * A write that may have been sent twice could come back after a DELETE. Its rows are not used.
 */
import { LOST_PAGE, type SimSdk } from './sim-sdk.ts';

const HOSTS = 4;
const HOUR_MS = 3_600_000;
const TABLE = { DatabaseName: 'sim', TableName: 'edited' };
/** Deleted rows can be had back for a day. */
const DELETED_KEPT_MS = 23 * HOUR_MS;
/** A statement whose answer is lost may still be carried out for so long. */
const LINGERS_MS = 30_000;

interface DeletedRow {
  readonly value: number;
  readonly atMs: number;
}

export class RowEditor {
  readonly faults: string[] = [];
  statements = 0;
  #sdk: SimSdk;
  /** Values by host and time. */
  readonly #rows = new Map<string, number>();
  readonly #deleted = new Map<string, DeletedRow>();
  /** Rows that may be there or not. */
  readonly #doubtful = new Set<string>();
  /** Conditions of statements whose answers are lost, and until when they may take new rows. */
  readonly #lingering: { readonly holds: (key: string) => boolean; readonly untilMs: number }[] =
    [];
  #working: Promise<void> = Promise.resolve();

  constructor(sdk: SimSdk) {
    this.#sdk = sdk;
  }

  moveTo(sdk: SimSdk): void {
    this.#sdk = sdk;
  }

  async begin(): Promise<void> {
    const kept = {
      MemoryStoreRetentionPeriodInHours: 12,
      MagneticStoreRetentionPeriodInDays: 3650,
    };
    await this.#sdk.call('CreateTable', { ...TABLE, RetentionProperties: kept });
    await this.#write();
  }

  /** Does something, once all that it did before has ended. */
  act(): Promise<void> {
    const { random } = this.#sdk;
    const chosen = random.integer(6);
    const work = (): Promise<void> => {
      if (chosen < 2) return this.#write();
      if (chosen === 2) return this.#delete();
      if (chosen === 3) return this.#undelete();
      if (chosen === 4) return this.#update();
      return this.check();
    };
    this.#working = this.#working.then(work);
    return this.#working;
  }

  /** Resolves when nothing is left to do. */
  async settled(): Promise<void> {
    await this.#working;
  }

  async #write(): Promise<void> {
    const { random, nowMs } = this.#sdk;
    const firstMs = Math.floor(nowMs / 1000) * 1000 - random.integer(3 * HOUR_MS);
    const keys = Array.from(
      { length: 1 + random.integer(10) },
      (_, at) => `e${random.integer(HOSTS)} ${firstMs + at}`,
    ).filter((key) => !this.#rows.has(key) && !this.#deleted.has(key));
    if (keys.length === 0) return;
    const value = random.integer(1000);
    const lingering = this.#lingering.filter(({ untilMs }) => untilMs > nowMs - this.#sdk.leaptMs);
    const { leaptMs } = this.#sdk;
    const writing = this.#sdk.call('WriteRecords', {
      ...TABLE,
      CommonAttributes: { MeasureName: 'v', MeasureValue: `${value}`, MeasureValueType: 'BIGINT' },
      Records: keys.map((key) => {
        const [Value, Time] = key.split(' ');
        return { Dimensions: [{ Name: 'host', Value }], Time };
      }),
    });
    const { isClean } = await writing.catch((error: Error) => {
      // Rows get too old for the memory store while their request is repeated for hours.
      if (this.#sdk.leaptMs === leaptMs || !/RejectedRecords/.test(error.message)) throw error;
      return { isClean: false };
    });
    for (const key of keys) {
      if (isClean && !lingering.some(({ holds }) => holds(key))) this.#rows.set(key, value);
      else this.#doubtful.add(key);
    }
  }

  /** Returns a condition of a statement, and whether a row satisfies it. */
  #condition(): readonly [string, (key: string) => boolean] {
    const host = `e${this.#sdk.random.integer(HOSTS)}`;
    return [`host = '${host}'`, (key) => key.startsWith(`${host} `)];
  }

  async #delete(): Promise<void> {
    const [where, holds] = this.#condition();
    const count = await this.#change(`DELETE FROM sim.edited WHERE ${where}`, holds);
    const atMs = this.#sdk.nowMs;
    const rows = [...this.#rows].filter(([key]) => holds(key));
    for (const [key, value] of rows) {
      this.#rows.delete(key);
      this.#deleted.set(key, { value, atMs });
    }
    this.#compare('deleted', count, { least: rows.length, holds });
  }

  async #undelete(): Promise<void> {
    const [where, holds] = this.#condition();
    const count = await this.#change(`UNDELETE FROM sim.edited WHERE ${where}`, holds);
    let least = 0;
    for (const [key, { value, atMs }] of this.#deleted) {
      if (!holds(key)) continue;
      this.#deleted.delete(key);
      if (this.#sdk.nowMs - atMs < DELETED_KEPT_MS) {
        this.#rows.set(key, value);
        least += 1;
      } else {
        this.#doubtful.add(key);
      }
    }
    this.#compare('brought back', count, { least, holds });
  }

  async #update(): Promise<void> {
    const [where, holds] = this.#condition();
    const value = 'measure_value::bigint';
    const sql = `UPDATE sim.edited SET ${value} = ${value} + 1000 WHERE ${where}`;
    const count = await this.#change(sql, holds);
    const rows = [...this.#rows].filter(([key]) => holds(key));
    for (const [key, old] of rows) this.#rows.set(key, old + 1000);
    this.#compare('updated', count, { least: rows.length, holds });
  }

  /** Carries a statement out. Some clients send it twice at once, which must change nothing. */
  async #change(sql: string, holds: (key: string) => boolean): Promise<number> {
    this.statements += 1;
    const { random, leaptMs } = this.#sdk;
    const call = { QueryString: sql, ClientToken: this.#sdk.newToken() };
    const times = random.integer(3) === 0 ? 2 : 1;
    const counts = Array.from({ length: times }, () => this.#answerTo(call).catch(unknownCount));
    const [count = 0] = await Promise.all(counts);
    this.#sdk.tell(`client: ${sql}: ${count} rows`);
    // Members remember a token for an hour.
    if (this.#sdk.leaptMs !== leaptMs || Number.isNaN(count)) this.#doubt(holds);
    const untilMs = this.#sdk.nowMs - this.#sdk.leaptMs + LINGERS_MS;
    if (Number.isNaN(count)) this.#lingering.push({ holds, untilMs });
    return count;
  }

  #doubt(holds: (key: string) => boolean): void {
    for (const rows of [this.#rows, this.#deleted]) {
      for (const key of [...rows.keys()].filter(holds)) {
        rows.delete(key);
        this.#doubtful.add(key);
      }
    }
  }

  async #answerTo(call: object): Promise<number> {
    for (let next = {}; ; ) {
      const { answer } = await this.#sdk.call('Query', { ...call, ...next });
      const { Rows, NextToken } = answer as {
        readonly Rows: readonly { readonly Data: readonly { readonly ScalarValue: string }[] }[];
        readonly NextToken?: string;
      };
      if (Rows.length > 0) return Number(Rows[0]?.Data[0]?.ScalarValue);
      next = { NextToken };
    }
  }

  #compare(
    what: string,
    count: number,
    { least, holds }: { readonly least: number; readonly holds: (key: string) => boolean },
  ): void {
    const most = least + [...this.#doubtful].filter(holds).length;
    if (Number.isNaN(count) || (count >= least && count <= most)) return;
    this.faults.push(`${count} rows are ${what}, not ${least} to ${most}`);
  }

  async check(): Promise<void> {
    const sql = 'SELECT host, to_milliseconds(time), measure_value::bigint FROM sim.edited';
    const found = new Map<string, number>();
    for (const [host, time, value] of await this.#sdk.query(sql)) {
      const key = `${host} ${time}`;
      if (found.has(key)) this.faults.push(`${key} is there twice, by ${sql}`);
      found.set(key, Number(value));
      if (!this.#rows.has(key) && !this.#doubtful.has(key)) {
        this.faults.push(`${key} is there, which was deleted, by ${sql}`);
      }
    }
    for (const [key, value] of this.#rows) {
      if (found.get(key) === value) continue;
      this.faults.push(`${key} has ${found.get(key)}, not ${value}, by ${sql}`);
    }
  }
}

/** After hours nobody knows any more whether a statement was carried out. */
function unknownCount(error: Error): number {
  if (!LOST_PAGE.test(error.message)) throw error;
  return Number.NaN;
}
