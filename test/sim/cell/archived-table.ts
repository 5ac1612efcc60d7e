/**
 * A table with a long history, whose tiles move into and out of manifests. One client changes old
 * rows and reads the table back. It changes each row at most once, so a request that takes effect
 * again after its retry makes no difference, and every result must be exact. It reads the same
 * totals from a materialized view, and from one that is stacked on it.
 */
import { LOST_PAGE, type SimSdk } from './sim-sdk.ts';

const TABLE = { DatabaseName: 'sim', TableName: 'archive' };
const DAY_MS = 86_400_000;
const DAYS = 12;
const HOSTS = 50;
/** No tile fills up in between. It would be cut in space, at a moment that depends on timing. */
const DAYS_PER_SEAL = 3;
/** Maintenance divides a tile that has several full objects within this time. */
const MAINTENANCE_MS = 1500;
/** The earlier days have so few series that their tiles are offloaded without being re-tiled. */
const EARLY_SERIES = 8;
const VIEWS = {
  hourly:
    'SELECT bin(time, 1h), host, count(*) AS n, sum(measure_value::bigint) AS total ' +
    'FROM sim.archive GROUP BY 1, 2',
  daily: 'SELECT bin(time, 1d), sum(n) AS n, sum(total) AS total FROM sim.hourly GROUP BY 1',
};
const TOTALS = [
  'SELECT count(*), sum(measure_value::bigint) FROM sim.archive',
  ...Object.keys(VIEWS).map((name) => `SELECT sum(n), sum(total) FROM sim.${name}`),
];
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

  /** A statement that deletes nothing seals the rows of the backfill. */
  async begin(): Promise<void> {
    await this.#sdk.call('CreateTable', {
      ...TABLE,
      RetentionProperties: {
        MemoryStoreRetentionPeriodInHours: 1,
        MagneticStoreRetentionPeriodInDays: 3650,
      },
      MagneticStoreWriteProperties: { EnableMagneticStoreWrites: true },
    });
    this.#startMs = (Math.floor(this.#sdk.nowMs / DAY_MS) - DAYS - 1) * DAY_MS;
    const hosts = Array.from({ length: HOSTS }, (_, host) => host);
    for (let day = 0; day < DAYS; day++) {
      await this.#write(day, hosts, 1);
      if (day % DAYS_PER_SEAL < DAYS_PER_SEAL - 1) continue;
      await this.#execute('DELETE FROM sim.archive WHERE measure_value::bigint < 0');
      await this.#sdk.sleep(MAINTENANCE_MS);
    }
    for (const [name, query] of Object.entries(VIEWS)) {
      await this.#execute(`CREATE MATERIALIZED VIEW IF NOT EXISTS sim.${name} AS ${query}`);
    }
  }

  act(): Promise<void> {
    this.#working ??= this.#changeAndRead().finally(() => {
      this.#working = undefined;
    });
    return this.#working;
  }

  async check(): Promise<void> {
    await this.#working;
    for (const totals of TOTALS) await this.#read(totals, 0, DAYS);
    for (const name of Object.keys(VIEWS)) {
      const tiles = await this.#sdk.query(`SHOW TILES FROM sim.${name}`);
      if (tiles.every((tile) => tile[10] === '0')) this.violations.push(`${name} stores no bins`);
    }
  }

  async #changeAndRead(): Promise<void> {
    const { random } = this.#sdk;
    const [day, kind] = [random.integer(DAYS), random.integer(6)];
    const host = kind < 2 && this.changes < HOSTS ? this.changes++ : undefined;
    const { name, timeMs } = this.#keyOf(day, host ?? 0);
    const row = `host = '${name}' AND time = from_milliseconds(${timeMs})`;
    if (host !== undefined && kind === 0) {
      await this.#write(day, [host], 2);
      // The statement seals the late row, so that its tile can be offloaded again.
      await this.#execute(`DELETE FROM sim.archive WHERE ${row} AND measure_value::bigint < 0`);
    } else if (host !== undefined) {
      await this.#execute(`UPDATE sim.archive SET measure_value::bigint = 3 WHERE ${row}`);
      this.#days[day]!.set(host, 3);
    }
    await this.#read(TOTALS[random.integer(TOTALS.length)]!, random.integer(day + 1), day + 1);
  }

  #timeOf(day: number): number {
    return this.#startMs + day * DAY_MS;
  }

  #keyOf(day: number, host: number) {
    const series = day < DAYS - DAYS_PER_SEAL ? EARLY_SERIES : HOSTS;
    return { name: `h${host % series}`, timeMs: this.#timeOf(day) + Math.floor(host / series) };
  }

  async #write(day: number, hosts: readonly number[], version: number): Promise<void> {
    await this.#sdk.call('WriteRecords', {
      ...TABLE,
      CommonAttributes: {
        MeasureName: 'v',
        MeasureValue: `${version}`,
        MeasureValueType: 'BIGINT',
        Version: version,
      },
      Records: hosts.map((host) => {
        const { name, timeMs } = this.#keyOf(day, host);
        return { Dimensions: [{ Name: 'host', Value: name }], Time: `${timeMs}` };
      }),
    });
    for (const host of hosts) this.#days[day]!.set(host, version);
  }

  async #execute(sql: string): Promise<void> {
    this.#sdk.trace(`client: sends ${sql}`);
    for (;;) {
      try {
        return void (await this.#sdk.execute(sql, this.#sdk.newToken()));
      } catch (error) {
        if (!INCONCLUSIVE.test((error as Error).message)) throw error;
      }
    }
  }

  async #read(totals: string, from: number, until: number): Promise<void> {
    const [fromMs, untilMs] = [this.#timeOf(from), this.#timeOf(until)];
    const sql = `${totals} WHERE time >= from_milliseconds(${fromMs}) AND time < from_milliseconds(${untilMs})`;
    const values = this.#days.slice(from, until).flatMap((day) => [...day.values()]);
    const expected = `${values.length},${values.reduce((sum, value) => sum + value, 0)}`;
    const found = `${await this.#sdk.query(sql)}`;
    if (found !== expected) this.violations.push(`${sql} gives ${found}, not ${expected}`);
  }
}
