/**
 * A table with a long history, whose tiles move into and out of manifests. One client changes old
 * rows and reads the table back. It changes each row at most once, so a request that takes effect
 * again after its retry makes no difference, and every result must be exact.
 */
import { LOST_PAGE, type SimSdk } from './sim-sdk.ts';

const TABLE = { DatabaseName: 'sim', TableName: 'archive' };
const DAY_MS = 86_400_000;
const DAYS = 12;
const HOSTS = 50;
const INCONCLUSIVE = new RegExp(`${LOST_PAGE.source}|cancel|timed out`, 'i');

export class ArchivedTable {
  readonly violations: string[] = [];
  changes = 0;
  #sdk: SimSdk;
  #startMs = 0;
  /** The value of each row that exists, by day and host. */
  readonly #days = Array.from({ length: DAYS }, () => new Map<number, number>());
  #working: Promise<void> | undefined;

  constructor(sdk: SimSdk) {
    this.#sdk = sdk;
  }

  moveTo(sdk: SimSdk): void {
    this.#sdk = sdk;
  }

  /** The backfill is large enough for several tiles, which the first statement seals. */
  async begin(): Promise<void> {
    await this.#sdk.call('CreateTable', {
      ...TABLE,
      RetentionProperties: {
        MemoryStoreRetentionPeriodInHours: 1,
        MagneticStoreRetentionPeriodInDays: 3650,
      },
      MagneticStoreWriteProperties: { EnableMagneticStoreWrites: true },
    });
    this.#startMs = Math.floor(this.#sdk.nowMs) - (DAYS + 1) * DAY_MS;
    const hosts = Array.from({ length: HOSTS }, (_, host) => host);
    for (let day = 0; day < DAYS; day++) await this.#write(day, hosts, 1);
    await this.#execute('DELETE FROM sim.archive WHERE measure_value::bigint < 0');
  }

  act(): Promise<void> {
    this.#working ??= this.#changeAndRead().finally(() => {
      this.#working = undefined;
    });
    return this.#working;
  }

  async check(): Promise<void> {
    await this.#working;
    await this.#read(0, DAYS);
  }

  async #changeAndRead(): Promise<void> {
    const { random } = this.#sdk;
    const [day, kind] = [random.integer(DAYS), random.integer(6)];
    const host = kind < 2 && this.changes < HOSTS ? this.changes++ : undefined;
    const row = `host = 'h${host}' AND time = from_milliseconds(${this.#timeOf(day)})`;
    if (host !== undefined && kind === 0) {
      await this.#write(day, [host], 2);
      // The statement seals the late row, so that its tile can be offloaded again.
      await this.#execute(`DELETE FROM sim.archive WHERE ${row} AND measure_value::bigint < 0`);
    } else if (host !== undefined) {
      await this.#execute(`UPDATE sim.archive SET measure_value::bigint = 3 WHERE ${row}`);
      this.#days[day]!.set(host, 3);
    }
    await this.#read(random.integer(day + 1), day + 1);
  }

  #timeOf(day: number): number {
    return this.#startMs + day * DAY_MS;
  }

  async #write(day: number, hosts: readonly number[], version: number): Promise<void> {
    await this.#sdk.call('WriteRecords', {
      ...TABLE,
      CommonAttributes: {
        MeasureName: 'v',
        MeasureValue: `${version}`,
        MeasureValueType: 'BIGINT',
        Time: `${this.#timeOf(day)}`,
        Version: version,
      },
      Records: hosts.map((host) => ({ Dimensions: [{ Name: 'host', Value: `h${host}` }] })),
    });
    for (const host of hosts) this.#days[day]!.set(host, version);
  }

  async #execute(sql: string): Promise<void> {
    this.#sdk.tell(`client: sends ${sql}`);
    for (;;) {
      try {
        return void (await this.#sdk.execute(sql, this.#sdk.newToken()));
      } catch (error) {
        if (!INCONCLUSIVE.test((error as Error).message)) throw error;
      }
    }
  }

  async #read(from: number, until: number): Promise<void> {
    const [fromMs, untilMs] = [this.#timeOf(from), this.#timeOf(until)];
    const sql =
      'SELECT count(*), sum(measure_value::bigint) FROM sim.archive ' +
      `WHERE time >= from_milliseconds(${fromMs}) AND time < from_milliseconds(${untilMs})`;
    const values = this.#days.slice(from, until).flatMap((day) => [...day.values()]);
    const expected = `${values.length},${values.reduce((sum, value) => sum + value, 0)}`;
    const found = `${await this.#sdk.query(sql)}`;
    if (found !== expected) this.violations.push(`${sql} gives ${found}, not ${expected}`);
  }
}
