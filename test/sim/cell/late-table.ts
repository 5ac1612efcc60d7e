/**
 * A table whose history is corrected by agents. Each of their requests has late rows for all days,
 * and so for several tiles, whose objects seals, compactions and updates replace meanwhile. No
 * request may be refused, and every row must end with its last value.
 */
import { LOST_PAGE, type SimSdk } from './sim-sdk.ts';

const TABLE = { DatabaseName: 'sim', TableName: 'late' };
const DAY_MS = 86_400_000;
const DAYS = 6;
const HOSTS = 100;
/** Each agent owns the host with its number. The last host is changed by UPDATE. */
const AGENTS = 3;
const INCONCLUSIVE = new RegExp(`${LOST_PAGE.source}|cancel|timed out|Other work keeps`, 'i');

export class LateTable {
  readonly violations: string[] = [];
  /** The acknowledged requests with late rows. */
  requests = 0;
  #sdk: SimSdk;
  #startMs = 0;
  readonly #versions = Array.from({ length: AGENTS }, () => 1);
  #working: Promise<unknown> | undefined;

  constructor(sdk: SimSdk) {
    this.#sdk = sdk;
  }

  moveTo(sdk: SimSdk): void {
    this.#sdk = sdk;
  }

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
    for (let day = 0; day < DAYS; day++) {
      await this.#write(
        Array.from({ length: HOSTS }, (_, host) => ({ host, day })),
        1,
      );
      await this.#update(day);
    }
  }

  /** The agents write for as long as the update runs. */
  async act(): Promise<void> {
    if (this.#working !== undefined) return;
    let isUpdating = true;
    const update = this.#update(this.#sdk.random.integer(DAYS)).finally(() => {
      isUpdating = false;
    });
    const agents = this.#versions.map(async (_, host) => {
      const rows = Array.from({ length: DAYS }, (_, day) => ({ host, day }));
      for (let sent = 0; isUpdating && sent < DAYS; sent++) {
        await this.#write(rows, ++this.#versions[host]!);
        this.requests += 1;
      }
    });
    this.#working = Promise.all([update, ...agents]);
    await this.#working;
    this.#working = undefined;
  }

  async check(): Promise<void> {
    await this.#working;
    const sql =
      'SELECT count(*), min(measure_value::bigint), max(measure_value::bigint) FROM sim.late ' +
      `WHERE CAST(host AS integer) < ${AGENTS} GROUP BY host ORDER BY host`;
    const expected = `${this.#versions.map((version) => [DAYS, version, version])}`;
    const found = `${await this.#sdk.query(sql)}`;
    if (found !== expected) this.violations.push(`${sql} gives ${found}, not ${expected}`);
  }

  async #write(rows: readonly { host: number; day: number }[], version: number): Promise<void> {
    await this.#sdk.call('WriteRecords', {
      ...TABLE,
      CommonAttributes: {
        MeasureName: 'v',
        MeasureValue: `${version}`,
        MeasureValueType: 'BIGINT',
        Version: version,
      },
      Records: rows.map(({ host, day }) => ({
        Dimensions: [{ Name: 'host', Value: `${host}` }],
        Time: `${this.#startMs + day * DAY_MS}`,
      })),
    });
  }

  /** Seals the tile of the day, and replaces an object of it. */
  async #update(day: number): Promise<void> {
    const sql =
      'UPDATE sim.late SET measure_value::bigint = measure_value::bigint + 1 ' +
      `WHERE host = '${HOSTS - 1}' AND time = from_milliseconds(${this.#startMs + day * DAY_MS})`;
    try {
      await this.#sdk.execute(sql, this.#sdk.newToken());
    } catch (error) {
      if (!INCONCLUSIVE.test((error as Error).message)) throw error;
    }
  }
}
