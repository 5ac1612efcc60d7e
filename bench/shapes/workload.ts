/** Writes the rows of a shape, runs queries meanwhile, and verifies the table afterwards. */
import { setTimeout as sleep } from 'node:timers/promises';
import { Connection } from '../lib/load.ts';
import type { BenchServer } from '../lib/server.ts';
import { sign } from '../lib/signed-requests.ts';
import { type ColumnTally, DATABASE, type RowSource, TABLE, WEIGHTS } from './rows.ts';

const CONNECTIONS = 4;
const RETRY_MS = 100;
/** A request that is throttled for this long means that the server has stopped, not slowed down. */
const THROTTLED_MS_MAX = 120_000;
const QUERY_PAUSE_MS = 1000;
/** Concurrent queries read only this many of the newest rows, so that their cost does not grow. */
const QUERIED_ROWS = 200_000;
const COLUMNS_PER_CHECK = 32;
const FROM = `FROM ${DATABASE}.${TABLE}`;

export class Workload {
  /** Bytes of all request bodies so far. */
  bytes = 0;
  throttled = 0;
  queries = 0;
  readonly #server: BenchServer;
  readonly #source: RowSource;

  constructor(server: BenchServer, source: RowSource) {
    this.#server = server;
    this.#source = source;
  }

  /** Writes and queries until `isDone`. Rejects if a request fails. */
  async runUntil(isDone: () => boolean): Promise<void> {
    let hasFailed = false;
    const isOver = (): boolean => hasFailed || isDone();
    const clients = Array.from({ length: CONNECTIONS }, () => this.#write(isOver));
    try {
      await Promise.all([...clients, this.#query(isOver)]);
    } catch (error) {
      hasFailed = true;
      throw error;
    }
  }

  /** Returns a message for each column whose count or checksum differs from what was written. */
  async verify(): Promise<readonly string[]> {
    const { columns } = this.#source;
    const mismatches: string[] = [];
    for (let from = 0; from < columns.length; from += COLUMNS_PER_CHECK) {
      const checked = columns.slice(from, from + COLUMNS_PER_CHECK);
      const row = await this.#firstRow(`SELECT ${checked.map(tallySql).join(', ')} ${FROM}`);
      for (const [at, { name, count, checksum }] of checked.entries()) {
        const [foundCount, foundChecksum] = row.slice(2 * at);
        if (foundCount === count && foundChecksum === checksum) continue;
        mismatches.push(
          `${name} has ${foundCount} values with checksum ${foundChecksum}, ` +
            `expected ${count} with ${checksum}`,
        );
      }
    }
    return mismatches;
  }

  async #write(isOver: () => boolean): Promise<void> {
    const connection = await Connection.open(this.#server.port);
    try {
      while (!isOver()) {
        const request = sign(this.#server.target, 'WriteRecords', this.#source.nextBody());
        this.bytes += request.body.length;
        await this.#retrying(() => connection.send(request));
      }
    } finally {
      connection.close();
    }
  }

  async #query(isOver: () => boolean): Promise<void> {
    for (await sleep(QUERY_PAUSE_MS); !isOver(); await sleep(QUERY_PAUSE_MS)) {
      const { startMicros, rows } = this.#source;
      const fromMs = Math.floor((startMicros + rows - QUERIED_ROWS) / 1000);
      const recent = `${FROM} WHERE time >= from_milliseconds(${fromMs})`;
      const statements = [
        `SELECT count(*), max(time) ${recent}`,
        `SELECT measure_name, avg(seq) ${recent} GROUP BY 1 ORDER BY 2 DESC LIMIT 10`,
        `SELECT approx_percentile(seq, 0.99), approx_distinct(id) ${recent}`,
        `SELECT * ${recent} LIMIT 10`,
      ];
      await this.#firstRow(statements[this.queries++ % statements.length] ?? '');
    }
  }

  async #firstRow(QueryString: string): Promise<readonly number[]> {
    let NextToken: string | undefined;
    let first: { Data: { ScalarValue?: string }[] } | undefined;
    do {
      const input = { QueryString, NextToken };
      const body = await this.#retrying(() => this.#server.call('Query', input)).catch((cause) => {
        throw new Error(`${QueryString.slice(0, 80)}: ${cause}`, { cause });
      });
      const page = JSON.parse(body);
      first ??= page.Rows[0];
      NextToken = page.NextToken;
    } while (NextToken !== undefined);
    return first?.Data.map(({ ScalarValue }) => Number(ScalarValue)) ?? [];
  }

  async #retrying(send: () => Promise<string>): Promise<string> {
    for (const fromMs = performance.now(); ; await sleep(RETRY_MS)) {
      try {
        return await send();
      } catch (error) {
        const isThrottled = String(error).includes('ThrottlingException');
        if (!isThrottled || performance.now() - fromMs > THROTTLED_MS_MAX) throw error;
        this.throttled++;
      }
    }
  }
}

function tallySql({ name, type }: ColumnTally): string {
  const value = type === 'VARCHAR' ? `length(${name})` : name;
  return `count(${name}), sum(${value} * (seq % ${WEIGHTS} + 1))`;
}
