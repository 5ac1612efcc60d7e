/**
 * Concurrent writers and readers of a table in a simulated cell. Every result is checked against
 * these expectations:
 *
 *   - each row that was acknowledged before the query started appears exactly once;
 *   - it has the newest version that was acknowledged by then, or a newer one that was sent;
 *   - no row appears that was never sent, or that is past the retention period.
 */
import { JUMP_MINUTES_MAX } from './cell-faults.ts';
import { SimError, type SimSdk } from './sim-sdk.ts';

const HOSTS = 12;
const HOUR_MS = 3_600_000;
const MEMORY_HOURS = 12;
const MAGNETIC_DAYS = 1;
const KEPT_MS = (MEMORY_HOURS + MAGNETIC_DAYS * 24) * HOUR_MS;
/** The maximum clock skew of a member. Its clock determines which rows it treats as expired. */
const CLOCKS_DIFFER_MS = (JUMP_MINUTES_MAX + 1) * 60_000;
export const TABLE = { DatabaseName: 'sim', TableName: 'cell' };

interface SentRow {
  readonly timeMs: number;
  /** The versions that were sent. The measure of a row is its version, too. */
  readonly sent: Set<number>;
  acknowledged: number;
}

interface Filter {
  readonly host?: string;
  readonly sinceMs?: number;
}

interface Expected {
  readonly version: number;
  readonly timeMs: number;
}

export class TableClients {
  readonly violations: string[] = [];
  rowsCompared = 0;
  #sdk: SimSdk;
  /** Rows by host and time. */
  readonly #rows = new Map<string, SentRow>();
  #version = 0;

  constructor(sdk: SimSdk) {
    this.#sdk = sdk;
  }

  /** Continues with another cell that has the same rows. */
  moveTo(sdk: SimSdk): void {
    this.#sdk = sdk;
  }

  async begin(): Promise<void> {
    await this.#sdk.call('CreateDatabase', { DatabaseName: TABLE.DatabaseName });
    await this.#sdk.call('CreateTable', {
      ...TABLE,
      RetentionProperties: {
        MemoryStoreRetentionPeriodInHours: MEMORY_HOURS,
        MagneticStoreRetentionPeriodInDays: MAGNETIC_DAYS,
      },
      MagneticStoreWriteProperties: { EnableMagneticStoreWrites: true },
    });
    // A table gets its columns with its first rows.
    await this.write();
  }

  /** Writes a few rows: new ones, late ones, and new versions of old ones. */
  async write(): Promise<void> {
    const { random } = this.#sdk;
    const keys = new Set(Array.from({ length: 1 + random.integer(20) }, () => this.#anyKey()));
    const version = ++this.#version;
    const records = [...keys].map((key) => {
      const [host = '', time = ''] = key.split(' ');
      const row = this.#rows.get(key) ?? { timeMs: Number(time), sent: new Set(), acknowledged: 0 };
      this.#rows.set(key, row);
      row.sent.add(version);
      return { Dimensions: [{ Name: 'host', Value: host }], Time: time };
    });
    const common = {
      MeasureName: 'v',
      MeasureValue: String(version),
      MeasureValueType: 'BIGINT',
      TimeUnit: 'MILLISECONDS',
      Version: version,
    };
    const request = { ...TABLE, CommonAttributes: common, Records: records };
    const rejected = await this.#sdk
      .call('WriteRecords', request)
      .then(() => new Map(), rejections);
    for (const [at, key] of [...keys].entries()) {
      const row = this.#rows.get(key)!;
      const reason = rejected.get(at);
      if (reason === undefined) row.acknowledged = Math.max(row.acknowledged, version);
      // A rejection for a version conflict proves that the newer version is stored.
      else if (!/version/.test(reason) && !this.#isNearlyExpired(row)) {
        this.violations.push(`${key} is rejected: ${reason}`);
      }
    }
  }

  #isNearlyExpired({ timeMs }: Pick<SentRow, 'timeMs'>): boolean {
    return timeMs < this.#sdk.nowMs - KEPT_MS + CLOCKS_DIFFER_MS;
  }

  #anyKey(): string {
    const { random, nowMs } = this.#sdk;
    if (random.integer(5) === 0) {
      const known = [...this.#rows].filter(([, row]) => !this.#isNearlyExpired(row));
      const chosen = known[random.integer(Math.max(1, known.length))];
      if (chosen !== undefined) return chosen[0];
    }
    const isLate = random.integer(10) === 0;
    // Current rows are newer than all others, so they belong above the latest cut of a tile.
    const recentMs = random.integer(4) === 0 ? 1 : HOUR_MS;
    const agoMs = random.integer(isLate ? KEPT_MS - 2 * CLOCKS_DIFFER_MS : recentMs);
    return `h${random.integer(HOSTS)} ${Math.floor((nowMs - agoMs) / 1000) * 1000}`;
  }

  async ask(): Promise<void> {
    const { random } = this.#sdk;
    const kind = random.integer(6);
    if (kind === 0) await this.#count();
    else if (kind === 1) await this.#group();
    else if (kind === 2) await this.readAll();
    else if (kind === 3) await this.#read({}, { rowsMax: 200, restMs: random.integer(8000) });
    else if (kind === 4) await this.readRecent();
    else await this.#read({ host: `h${random.integer(HOSTS)}` });
  }

  /** Reads by time, which misses rows that are stored in the wrong tile. */
  readRecent(): Promise<void> {
    return this.#read({ sinceMs: this.#sdk.nowMs - this.#sdk.random.integer(40_000) });
  }

  readAll(): Promise<void> {
    return this.#read({});
  }

  async #read({ host, sinceMs = 0 }: Filter, pages = {}): Promise<void> {
    const conditions = [
      ...(host === undefined ? [] : [`host = '${host}'`]),
      ...(sinceMs === 0 ? [] : [`time >= from_milliseconds(${sinceMs})`]),
    ];
    const where = conditions.length === 0 ? '' : ` WHERE ${conditions.join(' AND ')}`;
    const before = this.#acknowledged();
    const startMs = this.#sdk.nowMs;
    const sql = `SELECT host, to_milliseconds(time) AS t, measure_value::bigint AS v FROM sim.cell${where}`;
    const found = new Map<string, number>();
    for (const [series, time, value] of await this.#sdk.query(sql, pages)) {
      const key = `${series} ${time}`;
      if (found.has(key)) this.violations.push(`${key} is there twice, by ${sql}`);
      found.set(key, Number(value));
      if (!this.#rows.get(key)?.sent.has(Number(value))) {
        this.violations.push(`${key} has ${value}, which nobody has sent, by ${sql}`);
      }
      if (Number(time) < startMs - KEPT_MS - CLOCKS_DIFFER_MS) {
        this.violations.push(`${key} is there, which has expired, by ${sql}`);
      }
    }
    for (const [key, row] of before) {
      if (host !== undefined && !key.startsWith(`${host} `)) continue;
      if (row.timeMs < sinceMs || this.#isNearlyExpired(row)) continue;
      this.rowsCompared += 1;
      const value = found.get(key) ?? 0;
      if (value < row.version) {
        this.violations.push(`${key} has ${value}, not ${row.version}, by ${sql}`);
      }
    }
  }

  async #count(): Promise<void> {
    const before = this.#acknowledged();
    const startMs = this.#sdk.nowMs;
    const [[count] = []] = await this.#sdk.query('SELECT count(*) FROM sim.cell');
    const least = [...before.values()].filter((row) => !this.#isNearlyExpired(row)).length;
    const oldestMs = startMs - KEPT_MS - CLOCKS_DIFFER_MS;
    const most = [...this.#rows.values()].filter(({ timeMs }) => timeMs >= oldestMs).length;
    if (Number(count) >= least && Number(count) <= most) return;
    this.violations.push(`${count} rows are counted, not ${least} to ${most}`);
  }

  async #group(): Promise<void> {
    const newest = new Map<string, number>();
    for (const [key, { version }] of this.#acknowledged()) {
      const host = key.split(' ')[0]!;
      newest.set(host, Math.max(newest.get(host) ?? 0, version));
    }
    const sql = 'SELECT host, max(measure_value::bigint) FROM sim.cell GROUP BY host';
    const rows = await this.#sdk.query(sql);
    const found = new Map(rows.map(([host = '', value]) => [host, Number(value)]));
    const isWhole = rows.length === found.size;
    if (!isWhole) this.violations.push(`a group is there twice, by ${sql}`);
    for (const [host, version] of newest) {
      const isKept = [...this.#rows].some(
        ([key, row]) =>
          key.startsWith(`${host} `) && row.acknowledged === version && !this.#isNearlyExpired(row),
      );
      const value = found.get(host) ?? 0;
      if (isKept && value < version) {
        this.violations.push(`${host} has at most ${value}, not ${version}, by ${sql}`);
      }
    }
  }

  #acknowledged(): ReadonlyMap<string, Expected> {
    const rows = [...this.#rows].filter(([, { acknowledged }]) => acknowledged > 0);
    return new Map(
      rows.map(([key, { acknowledged: version, timeMs }]) => [key, { version, timeMs }]),
    );
  }
}

/** Returns the reasons by index of the rejected records. Rethrows all other errors. */
function rejections(error: unknown): ReadonlyMap<number, string> {
  if (!(error instanceof SimError)) throw error;
  const rejected = (error.detail['RejectedRecords'] ?? []) as readonly {
    readonly RecordIndex: number;
    readonly Reason: string;
  }[];
  if (rejected.length === 0) throw error;
  return new Map(rejected.map(({ RecordIndex, Reason }) => [RecordIndex, Reason]));
}
