/**
 * A model of the rows that a table must hold, derived from the responses to its writers.
 *
 * Each host and time has a list of possible values. An acknowledged request rules out the values
 * before its own. A request without a response leaves both the previous value and its own.
 */
import type { _Record as Record } from '@aws-sdk/client-timestream-write';
import { type ClockedServer, point } from '../support/servers/clocked-server.ts';

const MINUTE = 60_000;
/** Requests are small, so that many are in flight at any time. */
const REQUEST_ROWS = 6;
const HOSTS = 7;

interface Row {
  readonly host: string;
  readonly timeMs: number;
  /** The values that the row may have; undefined stands for no row. */
  possible: readonly (number | undefined)[];
  version: number;
}

export class Ledger {
  readonly table: string;
  readonly #rows = new Map<string, Row>();
  readonly #expected = new Map<string, string>();
  #serial = 0;

  constructor(table: string) {
    this.table = table;
  }

  get size(): number {
    return this.#rows.size;
  }

  /** Writes new rows at times up to `backMinutes` ago, in several requests at once. */
  async write(
    clocked: ClockedServer,
    { rows, backMinutes, hosts = HOSTS }: { rows: number; backMinutes: number; hosts?: number },
  ) {
    const now = await clocked.now();
    const made = Array.from({ length: rows }, (_, at): Row => {
      this.#serial += 1;
      const host = `h${this.#serial % hosts}`;
      const timeMs = Math.floor(now - (backMinutes * MINUTE * (rows - at)) / rows) + this.#serial;
      const row = { host, timeMs, possible: [undefined], version: 0 };
      this.#rows.set(`${host} ${timeMs}`, row);
      return row;
    });
    await this.#send(clocked, made);
  }

  /** Writes new values for the newest existing rows. */
  async change(clocked: ClockedServer, rows: number): Promise<void> {
    await this.#send(clocked, [...this.#rows.values()].slice(-rows));
  }

  /** Deletes the rows of a host. Nothing may be written meanwhile. */
  async delete(clocked: ClockedServer, host: string): Promise<void> {
    const rows = [...this.#rows.values()].filter((row) => row.host === host);
    for (const row of rows) row.possible = [...row.possible, undefined];
    await clocked.rows(`DELETE FROM labs.${this.table} WHERE host = '${host}'`);
    for (const row of rows) row.possible = [undefined];
  }

  /** Replaces the value of every row by an upsert that fails, so that none may change. */
  async failUpsert(clocked: ClockedServer): Promise<void> {
    const table = `labs.${this.table}`;
    const columns = 'host, measure_name, time';
    await clocked.rows(`INSERT INTO ${table} (${columns}, measure_value::bigint)
      SELECT ${columns}, -1 FROM ${table} WHERE time < ago(2h)
      UNION ALL SELECT 'z', min(measure_name), now() + 1d, -1 FROM ${table} ON CONFLICT DO UPDATE`);
  }

  /** From now on, the query must have this single value. */
  expect(sql: string, value: string): void {
    this.#expected.set(sql, value);
  }

  /** Sends several requests concurrently. Once all have settled, rejects with the first error. */
  async #send(clocked: ClockedServer, rows: readonly Row[]): Promise<void> {
    const requests: Promise<void>[] = [];
    for (let from = 0; from < rows.length; from += REQUEST_ROWS) {
      requests.push(this.#request(clocked, rows.slice(from, from + REQUEST_ROWS)));
    }
    const outcomes = await Promise.allSettled(requests);
    for (const outcome of outcomes) if (outcome.status === 'rejected') throw outcome.reason;
  }

  async #request(clocked: ClockedServer, rows: readonly Row[]): Promise<void> {
    const values = rows.map(() => ++this.#serial);
    const records: Record[] = rows.map((row, at) => {
      row.version += 1;
      row.possible = [...row.possible, values[at]];
      return point(row.host, row.timeMs, values[at]!, row.version);
    });
    await clocked.write(this.table, records);
    // A later request for the same row may still be in flight, or may have been acknowledged first.
    for (const [at, row] of rows.entries()) {
      row.possible = row.possible.slice(Math.max(0, row.possible.indexOf(values[at])));
    }
  }

  /**
   * Describes the differences between the table and this ledger. Rows before `keptMs` must be gone.
   */
  async faults(clocked: ClockedServer, keptMs: number): Promise<readonly string[]> {
    const sql = `SELECT host, to_milliseconds(time), measure_value::bigint FROM labs.${this.table}`;
    const found = new Map<string, (string | null)[]>();
    // A table whose server crashed before the first write has no columns yet.
    const columns = await clocked.rows(`DESCRIBE labs.${this.table}`);
    const hasColumns = columns.some(([name]) => name === 'host');
    for (const [host, timeMs, value] of hasColumns ? await clocked.rows(sql) : []) {
      const key = `${host} ${timeMs}`;
      found.set(key, [...(found.get(key) ?? []), value as string | null]);
    }
    const faults: string[] = [];
    for (const [key, { timeMs, possible }] of this.#rows) {
      const values = found.get(key) ?? [];
      found.delete(key);
      const wanted = timeMs < keptMs ? [undefined] : possible;
      if (values.length > 1) faults.push(`${key} is there ${values.length} times`);
      const value = values[0] === undefined ? undefined : Number(values[0]);
      if (!wanted.includes(value)) faults.push(`${key} is ${value}, not one of ${wanted.join()}`);
      else if (timeMs >= keptMs) this.#rows.get(key)!.possible = [value];
    }
    for (const key of found.keys()) faults.push(`${key} was never written`);
    for (const [query, wanted] of this.#expected) {
      const value = String(await clocked.rows(query));
      if (value !== wanted) faults.push(`${query} is ${value}, not ${wanted}`);
    }
    return faults;
  }
}
