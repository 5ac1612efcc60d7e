/**
 * A churning fleet and its ledger. Requests are repeated until they succeed, so the ledger
 * has exactly the rows that must exist. Each activity keeps to rows of its own age, which lets
 * queries check exact results while the others run:
 *
 *     days ago   0 ─ new and late rows ─ 2 ─ mutations ─ 4 ─ queries ─ 9
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { expect } from 'vitest';
import { sumOf } from '../../../src/base/numbers/arithmetic.ts';
import { matrixOf, promqlClient } from '../../promql/client.ts';
import { seededRandom } from '../../support/seeded-random.ts';
import type { Tessera } from '../../support/servers/tessera.ts';
import { rowsOf } from '../../support/sql/rows.ts';
import { testSeed } from '../../support/test-seed.ts';
import { LINES, PROTOCOLS, type Protocol, REMOTE_WRITE, type Reading } from './protocols.ts';

export const DAY_MS = 86_400_000;
const HOUR_MS = 3_600_000;
export const ROUND_MS = 8 * HOUR_MS;
const RETENTION_DAYS = 10;
/** The view is checked this far back, which is beyond the retention of its source. */
const VIEW_MS = 48 * DAY_MS;
const RETRIES_MS_MAX = 240_000;
/** The share of devices that are replaced in each round, and of those that report late. */
const CHURN = 0.02;
/** The rows of one INSERT. */
const BATCH_ROWS = 500;

export class Fleet {
  /** Rounds begin at half past, so no row lies exactly on the boundary of a retention. */
  readonly startMs = Math.ceil(Date.now() / HOUR_MS) * HOUR_MS + HOUR_MS / 2;
  nowMs = this.startMs;
  acknowledged = 0;
  /** The latencies of successful requests. The reader empties them. */
  readonly latenciesMs = { write: [] as number[], query: [] as number[], other: [] as number[] };
  /** How often each error has caused a retry. */
  readonly errors = new Map<string, number>();
  servers: () => readonly Tessera[] = () => [];
  /** The servers of other cells, whose clocks keep the same time. */
  neighbours: readonly Tessera[] = [];
  readonly #ledger = new Map<Protocol, Reading[]>();
  readonly #random = seededRandom(testSeed);
  readonly #directory: string;

  constructor(directory: string) {
    this.#directory = directory;
  }

  async create(): Promise<void> {
    await this.sql('CREATE SCHEMA IF NOT EXISTS fleet');
    for (const { table, column, retentionDays = RETENTION_DAYS } of PROTOCOLS) {
      await this.sql(
        `CREATE TABLE IF NOT EXISTS fleet.${table} (time timestamp, device varchar, "${column}" double)
         WITH (memory_retention = 6h, magnetic_retention = ${retentionDays}d)`,
      );
    }
    await this.sql(
      `CREATE TABLE IF NOT EXISTS fleet.batches (time timestamp, batch varchar, item varchar, n bigint)
       WITH (memory_retention = 6h, magnetic_retention = ${RETENTION_DAYS}d)`,
    );
    await this.sql(
      `CREATE OR REPLACE MATERIALIZED VIEW fleet.daily WITH (retention = 49d) AS
       SELECT bin(time, 1d) AS day, count(*) AS readings, sum(level) AS total FROM fleet.lines GROUP BY 1`,
    );
  }

  /** Moves the clocks, and makes the requests of one round while the work that is then due runs. */
  async round(): Promise<void> {
    this.nowMs += ROUND_MS;
    const settled = Promise.all(this.#clocks().map((_, at) => this.#advance(at)));
    const requests = async () => {
      await Promise.all(this.#clocks().map((_, at) => this.#untilAdvanced(at)));
      await Promise.all([
        ...PROTOCOLS.map((protocol) => this.#write(protocol)),
        this.#mutate(this.#pick(PROTOCOLS)!),
        this.#query(),
        this.#runStatements(),
      ]);
    };
    await Promise.all([settled, requests()]);
  }

  /** Compares checksums for each time of each table with the ledger, and the bins of the view. */
  async audit(): Promise<void> {
    for (const protocol of PROTOCOLS) {
      const { table, column, retentionDays = RETENTION_DAYS } = protocol;
      const found = await this.sql(
        `SELECT to_milliseconds(time), count(*), sum(${column} * CAST(device AS bigint))
         FROM fleet.${table} GROUP BY 1 ORDER BY 1`,
      );
      const rows = this.#between(protocol, this.nowMs - retentionDays * DAY_MS - 6 * HOUR_MS);
      expect(found, table).toEqual(totals(rows, 1, ({ value, device }) => value * device));
    }
    const fromMs = Math.ceil((this.nowMs - VIEW_MS) / DAY_MS) * DAY_MS;
    const bins = await this.sql(
      `SELECT to_milliseconds(day), readings, total FROM fleet.daily
       WHERE day >= from_milliseconds(${fromMs}) ORDER BY 1`,
    );
    const expected = totals(this.#between(LINES, fromMs), DAY_MS, ({ value }) => value);
    expect(bins, 'the view').toEqual(expected);
  }

  async sql(text: string, kind: 'query' | 'other' = 'other'): Promise<readonly number[][]> {
    const rows = await this.#retried(kind, ({ query }) => rowsOf(query, text));
    return rows.map((row) => row.map(Number));
  }

  async #write(protocol: Protocol): Promise<void> {
    const { devices, rowsPerRequest } = protocol;
    const first = ((this.nowMs - this.startMs) / ROUND_MS) * devices * CHURN;
    const report = (length: number, timeMs: number) =>
      Array.from({ length }, (_, at) => ({ device: first + at, timeMs, value: this.#value() }));
    const readings = [
      ...report(devices, this.nowMs - HOUR_MS / 2),
      ...report(devices * CHURN, this.nowMs - DAY_MS - HOUR_MS / 4),
    ];
    for (let from = 0; from < readings.length; from += rowsPerRequest) {
      const part = readings.slice(from, from + rowsPerRequest);
      await this.#retried('write', (server) => protocol.send(server, part, this.#directory));
    }
    this.acknowledged += readings.length;
    this.#ledger.set(protocol, this.#between(protocol, this.nowMs - VIEW_MS).concat(readings));
  }

  async #mutate(protocol: Protocol): Promise<void> {
    const { rows, where } = this.#oneDevice(protocol, 4, 2);
    const { table, column } = protocol;
    const value = this.#value();
    if (value % 2 === 0) {
      await this.sql(`UPDATE fleet.${table} SET ${column} = ${value} ${where}`);
      for (const row of rows) row.value = value;
    } else {
      await this.sql(`DELETE FROM fleet.${table} ${where}`);
      const left = this.#between(protocol, 0).filter((row) => !rows.includes(row));
      this.#ledger.set(protocol, left);
    }
  }

  /** Two INSERTs and a DELETE change one table at once. A reader must see each whole, or not at all. */
  async #runStatements(): Promise<void> {
    const [now, before] = [0, ROUND_MS].map((ago) => `from_milliseconds(${this.nowMs - ago})`);
    const insert = (batch: string) =>
      this.sql(`INSERT INTO fleet.batches SELECT ${now}, '${batch}', CAST(n AS varchar), n
        FROM UNNEST(sequence(1, ${BATCH_ROWS})) AS items (n)`);
    const count = async () =>
      (await this.sql(`SELECT count(*) FROM fleet.batches WHERE time >= ${before}`))[0]![0]!;
    let isOver = false;
    const watch = async () => {
      for (; !isOver; await sleep(50)) expect((await count()) % BATCH_ROWS).toBe(0);
    };
    const statements = Promise.all([
      insert('kept'),
      insert('deleted'),
      this.sql(`DELETE FROM fleet.batches WHERE batch = 'deleted' AND time = ${before}`),
    ]).finally(() => {
      isOver = true;
    });
    await Promise.all([statements, watch()]);
    expect(await count()).toBe((this.nowMs === this.startMs + ROUND_MS ? 2 : 3) * BATCH_ROWS);
  }

  async #query(): Promise<void> {
    for (const protocol of PROTOCOLS) {
      const { rows, where } = this.#oneDevice(protocol, 9, 4);
      const text = `SELECT to_milliseconds(time), 1, ${protocol.column} FROM fleet.${protocol.table} ${where} ORDER BY time`;
      expect(await this.sql(text, 'query'), text).toEqual(totals(rows, 1, ({ value }) => value));
    }
    const [{ timeMs } = { timeMs: 0 }] = this.#oneDevice(REMOTE_WRITE, 9, 4).rows;
    const scrape = this.#between(REMOTE_WRITE, timeMs, timeMs + 1);
    const start = timeMs / 1000;
    const request = { query: 'sum(level) or vector(0)', start, end: start + 2, step: 2 };
    const [found] = await this.#retried('query', async (server) =>
      matrixOf(await promqlClient(server, 'fleet').ask(request)),
    );
    // All series are stale at the second step.
    const expected = [sumOf(scrape, ({ value }) => value), 0];
    expect(found?.values.map(([, value]) => Number(value))).toEqual(expected);
  }

  #oneDevice(protocol: Protocol, fromDaysAgo: number, untilDaysAgo: number) {
    const fromMs = this.nowMs - fromDaysAgo * DAY_MS;
    const untilMs = this.nowMs - untilDaysAgo * DAY_MS;
    const all = this.#between(protocol, fromMs, untilMs);
    const device = this.#pick(all)?.device;
    return {
      rows: all.filter((row) => row.device === device),
      where: `WHERE device = '${device}' AND time >= from_milliseconds(${fromMs}) AND time < from_milliseconds(${untilMs})`,
    };
  }

  #between(protocol: Protocol, fromMs: number, untilMs = Infinity): Reading[] {
    const rows = this.#ledger.get(protocol) ?? [];
    return rows.filter(({ timeMs }) => timeMs >= fromMs && timeMs < untilMs);
  }

  #clocks(): readonly Tessera[] {
    return [...this.servers(), ...this.neighbours];
  }

  #advance(at: number): Promise<void> {
    return this.#retried('other', async () => {
      const { url } = this.#clocks()[at]!;
      const body = JSON.stringify({ by: `${await this.#behindMs(url)}ms` });
      const response = await fetch(`${url}/clock/advance`, { method: 'POST', body });
      if (!response.ok) throw new Error(await response.text());
    });
  }

  async #untilAdvanced(at: number): Promise<void> {
    while (await this.#retried('other', () => this.#behindMs(this.#clocks()[at]!.url)))
      await sleep(20);
  }

  async #behindMs(url: string): Promise<number> {
    const { now } = JSON.parse(await (await fetch(`${url}/clock`)).text());
    return this.nowMs - Date.parse(now);
  }

  async #retried<T>(kind: keyof Fleet['latenciesMs'], request: (server: Tessera) => Promise<T>) {
    const deadlineMs = performance.now() + RETRIES_MS_MAX;
    for (;;) {
      const startMs = performance.now();
      try {
        const result = await request(this.#pick(this.servers())!);
        this.latenciesMs[kind].push(performance.now() - startMs);
        return result;
      } catch (error) {
        if (startMs > deadlineMs) throw error;
        const text = String(error).trim().split('\n').at(-1)!.replaceAll(/\d+/g, 'N');
        if (!this.errors.has(text)) console.log(`retrying after ${error}`);
        this.errors.set(text, (this.errors.get(text) ?? 0) + 1);
        await sleep(500);
      }
    }
  }

  #value(): number {
    return 1 + this.#random.integer(1000);
  }

  #pick<T>(items: readonly T[]): T | undefined {
    return items[this.#random.integer(items.length)];
  }
}

/** Returns the start, the number of rows and the sum of each bin, in order of time. */
function totals(rows: readonly Reading[], binMs: number, term: (row: Reading) => number) {
  const bins = new Map<number, [number, number, number]>();
  for (const row of rows) {
    const start = row.timeMs - (row.timeMs % binMs);
    const [, count, sum] = bins.get(start) ?? [start, 0, 0];
    bins.set(start, [start, count + 1, sum + term(row)]);
  }
  return [...bins.values()].sort(([a], [b]) => a - b);
}
