/**
 * After any sequence of writes, late rows, mutations, expiry and crashes, a materialized view and
 * one that is stacked on it equal their queries over a model that never forgets a row.
 */

import { rm } from 'node:fs/promises';
import { expect, test } from 'vitest';
import { scaled } from '../../harness/scale.ts';
import { seededRandom } from '../../support/seeded-random.ts';
import {
  type ClockedServer,
  createDatabase,
  point,
  retention,
  startClockedServer,
} from '../../support/servers/clocked-server.ts';
import { makeDataDir } from '../../support/servers/tessera.ts';
import { testSeed } from '../../support/test-seed.ts';

const MINUTE_MS = 60_000;
const HOUR_MS = 60 * MINUTE_MS;
const DAY_MS = 24 * HOUR_MS;
const RETENTION_MS = 25 * HOUR_MS;
const HOSTS = ['a', 'b', 'c'];
const STEPS = scaled(70, 10);
const VALUE = 'measure_value::bigint';

interface Row {
  readonly host: string;
  readonly timeMs: number;
  readonly value: number;
}

class Run {
  readonly #random;
  readonly #startMs: number;
  readonly #dataDir: string;
  readonly #rows = new Map<string, Row>();
  #clocked!: ClockedServer;
  #nowMs = 0;
  #version = 1;

  constructor(seed: number, dataDir: string) {
    this.#random = seededRandom(seed);
    this.#startMs = seededRandom(seed).integer(DAY_MS);
    this.#dataDir = dataDir;
  }

  async run(): Promise<void> {
    await this.#start();
    try {
      await this.#create();
      const steps = [
        ...[1, 2, 3].map(() => () => this.#write(30 * MINUTE_MS, 40)),
        () => this.#write(RETENTION_MS, 30),
        () => this.#write(RETENTION_MS, 1),
        () => this.#mutate(),
        () => this.#mutate(),
        () => this.#advance(`${1 + this.#random.integer(40)}m`),
        () => this.#advance(`${1 + this.#random.integer(9)}h`),
        () => this.#advance(`${1 + this.#random.integer(20)}h`),
      ];
      for (let step = 1; step <= STEPS; step++) {
        await (step % 30 === 0 ? this.#crash() : steps[this.#random.integer(steps.length)]!());
        await this.#check(step);
      }
      for (const by of ['5d', '11m']) await this.#advance(by);
      await this.#check(STEPS);
      const tiles = await this.#clocked.rows('SHOW TILES FROM labs.raw');
      expect(tiles.filter((tile) => tile[7] !== '0' || tile[10] !== '0')).toEqual([]);
      expect(await this.#clocked.metric('tessera_views_stale')).toBe(0);
      const log = this.#clocked.server.log().split('\n');
      expect(log.filter((line) => line.includes('materialized view failed'))).toEqual([]);
      expect(await this.#clocked.metric('tessera_view_refresh_failures_total')).toBe(0);
    } finally {
      await this.#clocked.server.kill();
    }
  }

  async #start(): Promise<void> {
    const args = ['--query-workers', '1', '--resident-tiles', '4'];
    this.#clocked = await startClockedServer({ tileRows: 100, dataDir: this.#dataDir, args });
  }

  async #create(): Promise<void> {
    const clocked = this.#clocked;
    await createDatabase(clocked.server);
    const late = { MagneticStoreWriteProperties: { EnableMagneticStoreWrites: true } };
    await clocked.createTable('raw', { ...retention(1, 1), ...late });
    // The time of day decides how rows fall into bins and tiles, so it is a part of the seed.
    await this.#advance(`${DAY_MS - ((await clocked.now()) % DAY_MS) + this.#startMs}ms`);
    await this.#write(3 * HOUR_MS, 40);
    await clocked.rows(`CREATE MATERIALIZED VIEW labs.short AS
      SELECT bin(time, 2h) AS start, host, sum(${VALUE}) AS total, count(*) AS n FROM labs.raw GROUP BY 1, 2`);
    await clocked.rows(`CREATE MATERIALIZED VIEW labs.long AS
      SELECT bin(start, 6h) AS start, host, sum(total) AS total, sum(n) AS n FROM labs.short GROUP BY 1, 2`);
    // Both views begin with the first bin that was complete when they were created.
    await this.#advance('7h');
  }

  async #advance(by: string): Promise<void> {
    await this.#clocked.advance(by);
    this.#nowMs = await this.#clocked.now();
  }

  /** The mutation leaves a refresh due or running when the server is killed. */
  async #crash(): Promise<void> {
    await this.#write(RETENTION_MS, 30);
    await this.#mutate();
    await this.#clocked.server.kill();
    await this.#start();
    const behindMs = this.#nowMs - (await this.#clocked.now());
    await this.#advance(`${Math.max(1, Math.ceil(behindMs / 1000))}s`);
  }

  /** Times are multiples of five minutes, so that many rows replace earlier ones. */
  #anyTime(ageMsMax: number): number {
    const gridMs = 5 * MINUTE_MS;
    return Math.floor((this.#nowMs - this.#random.integer(ageMsMax)) / gridMs) * gridMs;
  }

  async #write(ageMsMax: number, count: number): Promise<void> {
    const rows = new Map<string, Row>();
    for (let at = 0; at < count; at++) {
      const [host, timeMs] = [HOSTS[this.#random.integer(HOSTS.length)]!, this.#anyTime(ageMsMax)];
      rows.set(`${host} ${timeMs}`, { host, timeMs, value: this.#random.integer(1000) });
    }
    const version = ++this.#version;
    await this.#clocked.write(
      'raw',
      [...rows.values()].map((row) => point(row.host, row.timeMs, row.value, version)),
    );
    for (const [key, row] of rows) this.#rows.set(key, row);
  }

  /** Statements also change rows that have just expired, but do not count them. */
  async #mutate(): Promise<void> {
    if (this.#rows.size === 0) return;
    const host = HOSTS[this.#random.integer(HOSTS.length)]!;
    const fromMs = this.#anyTime(RETENTION_MS + 3 * HOUR_MS);
    const untilMs = fromMs + this.#random.integer(6 * HOUR_MS);
    const where = `WHERE host = '${host}' AND time >= from_milliseconds(${fromMs}) AND time < from_milliseconds(${untilMs})`;
    const visibleMs = Math.max(fromMs, this.#nowMs - RETENTION_MS);
    const matched = [...this.#rows].filter(
      ([, row]) => row.host === host && row.timeMs >= fromMs && row.timeMs < untilMs,
    );
    if (this.#random.integer(3) === 0) {
      await this.#clocked.rows(`UPDATE labs.raw SET ${VALUE} = ${VALUE} + 7 ${where}`);
      for (const [key, row] of matched) this.#rows.set(key, { ...row, value: row.value + 7 });
      return;
    }
    const [[count, id] = []] = await this.#clocked.rows(
      `DELETE FROM labs.raw ${where} RETURNING mutation_id`,
    );
    expect(Number(count)).toBe(matched.filter(([, row]) => row.timeMs >= visibleMs).length);
    for (const [key] of matched) this.#rows.delete(key);
    if (matched.length === 0 || this.#random.integer(2) === 0) return;
    await this.#check(0);
    await this.#clocked.rows(`UNDELETE FROM labs.raw MUTATION '${id}'`);
    for (const [key, row] of matched) this.#rows.set(key, row);
  }

  async #check(step: number): Promise<void> {
    for (const [view, binMs] of [
      ['short', 2 * HOUR_MS],
      ['long', 6 * HOUR_MS],
    ] as const) {
      const fromMs = this.#random.integer(2) === 0 ? 0 : this.#anyTime(3 * RETENTION_MS);
      const bins = new Map<string, readonly [total: number, count: number]>();
      for (const { host, timeMs, value } of this.#rows.values()) {
        const startMs = Math.floor(timeMs / binMs) * binMs;
        const [total, count] = bins.get(`${startMs},${host}`) ?? [0, 0];
        if (startMs >= fromMs) bins.set(`${startMs},${host}`, [total + value, count + 1]);
      }
      const found = await this.#clocked.rows(
        `SELECT to_milliseconds(start), host, total, n FROM labs.${view} WHERE start >= from_milliseconds(${fromMs})`,
      );
      expect(found.map(String).sort(), `${view} after step ${step}`).toEqual(
        [...bins].map(String).sort(),
      );
    }
  }
}

test.each([testSeed])(
  'views equal their queries over all rows ever written, with seed %i',
  async (seed) => {
    const dataDir = await makeDataDir();
    try {
      await new Run(seed, dataDir).run();
    } finally {
      await rm(dataDir, { recursive: true, force: true });
    }
  },
);
