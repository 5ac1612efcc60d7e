/**
 * Downsampled views under random writes, backfills, deletions and changes of retention. Two tables
 * get the same samples: `whole` keeps them all and has no view, and `long` loses them to its views.
 *
 *     the table has all samples of a query    instant queries, SQL and remote read equal `whole`
 *     otherwise, and for range queries        they equal `whole`, or have a note, or fail with a
 *     remedy
 *
 * The samples lie in half hours that are whole days apart. The clock keeps its time of day, which
 * is chosen so that retention and expiry end in the middle of their bins.
 */
import { expect, onTestFinished, test } from 'vitest';
import { MEMORY_RETENTION_HOURS_DEFAULT } from '../../../src/base/limits/catalog.ts';
import { quotedText } from '../../../src/base/text/sql-quotes.ts';
import { scaled } from '../../harness/scale.ts';
import { differenceOf, matrixOf, promqlClient, type Query } from '../../promql/client.ts';
import { RandomMetrics } from '../../promql/random-queries.ts';
import type { SentSeries } from '../../support/clients/messages.ts';
import { seededRandom } from '../../support/seeded-random.ts';
import { type ClockedServer, startClockedServer } from '../../support/servers/clocked-server.ts';
import { testSeed } from '../../support/test-seed.ts';

const [MINUTE, DAY] = [60, 86_400];
const TABLES = ['whole', 'long'];
const SELECTORS = ['hits_total', 'level', 'rule:odd'];
const OVER_TIME = 'avg count first last max min sum stddev'.replace(/\w+/g, '$&_over_time');
const FUNCTIONS = `rate delta irate idelta changes resets ${OVER_TIME}`.split(' ');
const REMEDY = /have expired.*(HTTP API|max_source_resolution)/;

/** A half hour with samples. Times are in seconds. */
interface Period {
  readonly start: number;
  readonly metrics: RandomMetrics;
  readonly series: readonly SentSeries[];
  /** Whether the retention has ever ended after its start. */
  mayHaveExpired: boolean;
}

class Model {
  readonly outcomes = { raw: 0, exact: 0, noted: 0 };
  readonly #clocked: ClockedServer;
  readonly #random: ReturnType<typeof seededRandom>;
  readonly #periods: Period[] = [];
  readonly #history: string[] = [];
  #now = 0;
  #retentionDays = 30;
  #backfills = 0;

  constructor(clocked: ClockedServer, seed: number) {
    this.#clocked = clocked;
    this.#random = seededRandom(seed);
  }

  async run(): Promise<void> {
    const nowMs = await this.#clocked.now();
    this.#now =
      Math.ceil(nowMs / 1000 / DAY) * DAY + MEMORY_RETENTION_HOURS_DEFAULT * 3600 + 7 * MINUTE;
    await this.#clocked.advance(`${this.#now * 1000 - nowMs}ms`);
    for (const table of TABLES) {
      await this.#clocked.createTable(table);
      await this.#sql(`ALTER TABLE labs.${table} SET PROPERTIES magnetic_writes = true`);
    }
    await this.#retain(30);
    for (const days of [9, 6, 4, 1]) await this.#addPeriod(days);
    const [first, second] = this.#pick([
      ['1m', '5m'],
      ['5m', '1m'],
    ]);
    const view = (name: string, retention: string, every?: string) =>
      this.#sql(`CREATE MATERIALIZED VIEW labs.${name} WITH (retention = ${retention})
        AS DOWNSAMPLE labs.long EVERY ${every}`);
    const steps = [() => view('lasting', '400d', first)];
    // Each cycle lets samples expire, and then writes into their bins.
    for (const _ of [1, 2]) {
      steps.push(
        () => this.#retain(2 + this.#random.integer(3)),
        () => this.#advance(1 + this.#random.integer(4)),
        () => this.#retain(30),
        () => this.#backfill(),
        () => this.#pick([() => this.#backfill(), () => this.#advance(1)])(),
      );
    }
    steps.push(
      () => this.#retain(2),
      () => this.#advance(6),
    );
    for (const step of [
      () => view('brief', '12d', second),
      () => this.#deleteSeries(),
      () => this.#addPeriod(1),
    ])
      steps.splice(1 + this.#random.integer(steps.length), 0, step);
    for (const step of steps) {
      await step();
      for (const period of this.#periods) await this.#check(period);
    }
  }

  async #addPeriod(daysAgo: number): Promise<void> {
    const start = this.#now - (this.#now % DAY) - daysAgo * DAY;
    if (this.#periods.some((period) => period.start === start)) return;
    const metrics = new RandomMetrics(this.#random.integer(2 ** 30), start);
    const series = metrics.series().filter(({ labels }) => labels['instance'] === 'a:1');
    this.#periods.push({ start, metrics, series, mayHaveExpired: false });
    await this.#write(`samples of ${start}`, series);
  }

  /** Writes a stretch of each period again, as another series, or between the original samples. */
  async #backfill(): Promise<void> {
    const number = ++this.#backfills;
    for (const { start, series } of this.#periods) {
      const kind = this.#pick(['again', 'another series', 'in between']);
      const from = start + this.#pick([0, this.#random.integer(20 * MINUTE)]);
      const until = from + this.#pick([DAY, this.#random.integer(10 * MINUTE)]);
      const shiftMs = BigInt(kind === 'in between' ? 1000 * number : 0);
      const written = series
        .filter(({ labels }) => labels['job'] === 'api')
        .map(({ labels, samples }) => ({
          labels: kind === 'another series' ? { ...labels, instance: `b.${number}` } : labels,
          samples: samples
            .filter(([, ms]) => from * 1000 <= ms && ms < until * 1000)
            .map(([value, ms]) => [value, ms + shiftMs] as const),
        }));
      await this.#write(`backfill ${kind} from ${from} until ${until}`, written);
    }
  }

  async #deleteSeries(): Promise<void> {
    for (const table of TABLES) await this.#sql(`DELETE FROM labs.${table} WHERE pod = 'y'`);
  }

  async #retain(days: number): Promise<void> {
    this.#retentionDays = days;
    await this.#sql(`ALTER TABLE labs.long SET PROPERTIES retention = ${days}d`);
  }

  async #advance(days: number): Promise<void> {
    const seconds = days * DAY + this.#random.integer(3 * MINUTE);
    this.#now += seconds;
    this.#history.push(`advance to ${this.#now}`);
    await this.#clocked.advance(`${seconds}s`);
  }

  async #check(period: Period): Promise<void> {
    period.mayHaveExpired ||= period.start - DAY < this.#now - this.#retentionDays * DAY;
    for (let round = 0; round < scaled(4, 2); round++) {
      const query = round === 0 ? period.metrics.query() : this.#windowQuery(period);
      await this.#checkHttp(query, period);
      await this.#checkSql(query, period);
    }
    const from = period.start + this.#random.integer(30 * MINUTE);
    const read = (table: string) =>
      this.#client(table).read(SELECTORS[from % 3]!, from, from + (from % 400));
    const [found, expected] = [await read('long'), await read('whole')];
    const context = this.#context(`remote read from ${from}`);
    if (!this.#isNoted(found.error, period, context)) expect(found, context).toEqual(expected);
  }

  /** Most of these have windows of whole bins, for which a view gives no note. */
  #windowQuery({ start }: Period): Query {
    const unit = this.#pick([5 * MINUTE, 5 * MINUTE, MINUTE, 7]);
    const window = `[${unit * (1 + this.#random.integer(6))}s]`;
    const call = `${this.#pick(FUNCTIONS)}(${this.#pick(SELECTORS)}${window})`;
    const query = this.#pick([
      call,
      call,
      this.#pick(SELECTORS),
      `${this.#pick(FUNCTIONS)}(${call}[20m:${this.#pick(['5m', '8m'])}])`,
    ]);
    const first = start + unit * this.#random.integer((30 * MINUTE) / unit);
    const step = this.#pick([0, unit]);
    return { query, start: first, end: first + 6 * step, step };
  }

  async #checkHttp(query: Query, period: Period): Promise<void> {
    const expected = await this.#client('whole').ask(query);
    const found = await this.#client('long').ask(query);
    const context = this.#context(JSON.stringify(query));
    if (query.step === 0 && !period.mayHaveExpired) expect(found, context).toEqual(expected);
    else if (expected.error === undefined && found.infos === undefined) {
      const difference = differenceOf(matrixOf(found), matrixOf(expected), { distance: 1e-6 });
      expect(difference, context).toBeUndefined();
    }
  }

  async #checkSql({ query, start, end, step }: Query, period: Period): Promise<void> {
    const times = [start, end].map((seconds) => `from_milliseconds(${seconds * 1000})`);
    const steps = step === 0 ? times[0] : `${times}, ${step}s`;
    const ask = (table: string) =>
      this.#clocked
        .rows(`SELECT * FROM promql(labs.${table}, ${quotedText(query)}, ${steps})`)
        .catch((error: Error) => error.message);
    const [found, expected] = [await ask('long'), await ask('whole')];
    const context = this.#context(`${query} in SQL at ${steps}`);
    if (typeof expected === 'string') return;
    if (this.#isNoted(typeof found === 'string' ? found : undefined, period, context)) return;
    // A view adds up the values in another order.
    const isClose = (cell: unknown, value: number) =>
      period.mayHaveExpired && Math.abs(Number(cell) - value) <= 1e-6 + 1e-9 * Math.abs(value);
    const tolerated = expected.map((row, at) => {
      const cell = found[at]?.at(-1);
      return isClose(cell, Number(row.at(-1))) ? [...row.slice(0, -1), cell] : row;
    });
    expect(found, context).toEqual(tolerated);
  }

  #isNoted(error: string | undefined, { mayHaveExpired }: Period, context: string): boolean {
    if (!mayHaveExpired) expect(error, context).toBeUndefined();
    else if (error !== undefined) expect(error, context).toMatch(REMEDY);
    this.outcomes[error === undefined ? (mayHaveExpired ? 'exact' : 'raw') : 'noted']++;
    return error !== undefined;
  }

  async #write(description: string, series: readonly SentSeries[]): Promise<void> {
    this.#history.push(description);
    for (const table of TABLES) await this.#client(table).write(series);
  }

  async #sql(text: string): Promise<void> {
    this.#history.push(text);
    await this.#clocked.rows(text);
  }

  #client(table: string) {
    return promqlClient(this.#clocked.server, `labs/${table}`);
  }

  #context(request: string): string {
    return [...this.#history, request].join('\n');
  }

  #pick<T>(options: readonly T[]): T {
    return options[this.#random.integer(options.length)]!;
  }
}

const seeds = Array.from({ length: scaled(4) }, (_, at) => 100 * testSeed + at);

test.each(seeds)('every protocol is exact or says that it is not (seed %d)', async (seed) => {
  // Without a cache, objects are read one after the other, and bins are merged as they complete.
  const args = seed % 2 === 0 ? ['--object-cache-limit', '1'] : [];
  const clocked = await startClockedServer({ tileRows: 400, args });
  onTestFinished(clocked.server.dispose);
  const model = new Model(clocked, seed);
  await model.run();
  for (const count of Object.values(model.outcomes)) expect(count).toBeGreaterThan(10);
});
