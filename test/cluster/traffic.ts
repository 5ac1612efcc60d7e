/**
 * Clients that write and read continuously on any available member, and record the responses.
 * Acknowledged rows must be stored once, and rows that were never sent must not appear.
 */

import { setTimeout as sleep } from 'node:timers/promises';
import {
  QueryCommand,
  type Row,
  type TimestreamQueryClient,
} from '@aws-sdk/client-timestream-query';
import { onTestFinished } from 'vitest';
import { READ_BARRIER_MS_MAX } from '../../src/base/limits/cluster.ts';
import { scaled } from '../harness/scale.ts';
import type { Tessera } from '../support/servers/tessera.ts';
import { PROTOCOLS, type Protocol } from './protocols.ts';

const RECORDS = 10;
/** A partitioned member refuses a query after READ_BARRIER_MS_MAX, and later on a busy machine. */
const QUERY_MS_MAX = 2 * READ_BARRIER_MS_MAX;
/** Each client's pause between requests, which leaves CPU time for starting members. */
const PAUSE_MS = 1000 / scaled(20, 5);
/** Age of the oldest row. Each value has a millisecond of its own after that. */
const AGE_MS = 3_600_000;

export interface TrafficOptions {
  readonly members: () => readonly Tessera[];
  readonly database: string;
  /** A table that no other clients write to, as all number their rows from 1. */
  readonly table: string;
  readonly writers: number;
  /** WriteRecords by default. */
  readonly protocol?: Protocol;
  /** The client timeout for a write. */
  readonly timeoutMs?: number;
  /** See PAUSE_MS. */
  readonly pauseMs?: number;
  /** See AGE_MS. */
  readonly ageMs?: number;
}

export class Traffic {
  readonly acknowledged = new Set<number>();
  readonly sent = new Set<number>();
  /** The longest time without an acknowledgement since the last reset. */
  #stallMs = 0;
  #lastMs = performance.now();
  writeErrors = 0;
  queries = 0;
  queryErrors = 0;
  /** Error responses that clients received. */
  readonly failures: string[] = [];
  /** Queries that missed a row that had been acknowledged before. */
  readonly stale: string[] = [];
  readonly #options: TrafficOptions;
  readonly #startMs: number;
  /** The latency of each completed request since the last reset. */
  readonly #latenciesMs: number[] = [];
  readonly #running: Promise<void>[] = [];
  #isOver = false;
  #next = 1;

  constructor(options: TrafficOptions) {
    this.#options = options;
    this.#startMs = Date.now() - (options.ageMs ?? AGE_MS);
    for (let writer = 0; writer < options.writers; writer++)
      this.#running.push(this.#write(writer));
    this.#running.push(this.#read());
    // A test that fails must not disturb the next one.
    onTestFinished(() => this.stop());
  }

  /** Returns the longest stall in milliseconds, and resets the measurement. */
  takeStall(): number {
    const stallMs = Math.max(this.#stallMs, performance.now() - this.#lastMs);
    this.#stallMs = 0;
    this.#lastMs = performance.now();
    return stallMs;
  }

  takeLatencies(): readonly number[] {
    return this.#latenciesMs.splice(0);
  }

  async stop(): Promise<void> {
    this.#isOver = true;
    await Promise.all(this.#running);
  }

  toString(): string {
    const { acknowledged, writeErrors, queries, queryErrors } = this;
    const failed = `${writeErrors} writes and ${queryErrors} of ${queries} queries failed`;
    return `${acknowledged.size} rows; ${failed}`;
  }

  /** Returns the violations on a member: each acknowledged row must be stored exactly once. */
  async faultsAt({ query }: Tessera): Promise<readonly string[]> {
    const { database, table } = this.#options;
    const sql = `SELECT ${this.#protocol.value} FROM ${database}.${table}`;
    const valuesOf = async () =>
      (await rowsOf(query, sql)).map(({ Data }) => Number(Data?.[0]?.ScalarValue));
    const stored = await valuesOf();
    const once = new Set(stored);
    const missing = [...this.acknowledged].filter((value) => !once.has(value));
    const strange = [...once].filter((value) => !this.sent.has(value));
    const twice = repeatedIn(stored);
    // The rows that were read, and whether the next result has them too, help to locate their
    // source.
    const circumstances = async () => [
      `${twice.length} are there twice in ${table}: ${twice}`,
      `and ${repeatedIn(await valuesOf()).length} in the next answer`,
      ...(await rowsOf(query, `EXPLAIN ${sql}`)).map(textOf),
    ];
    return [
      ...(twice.length > 0 ? await circumstances() : []),
      ...missing.map((value) => `${value} is missing`),
      ...strange.map((value) => `${value} was never sent`),
    ];
  }

  get #protocol(): Protocol {
    return this.#options.protocol ?? PROTOCOLS.records;
  }

  get #pauseMs(): number {
    return this.#options.pauseMs ?? PAUSE_MS;
  }

  async #write(writer: number): Promise<void> {
    for (let turn = writer; !this.#isOver; turn++) {
      const values = Array.from({ length: RECORDS }, () => this.#next++);
      for (const value of values) this.sent.add(value);
      // A failed request may have taken effect, so it is retried until it gets a response.
      while (!(await this.#send(values, writer, turn))) {
        turn++;
        if (this.#isOver) return;
        await sleep(this.#pauseMs);
      }
      const nowMs = performance.now();
      this.#stallMs = Math.max(this.#stallMs, nowMs - this.#lastMs);
      this.#lastMs = nowMs;
      for (const value of values) this.acknowledged.add(value);
      await sleep(this.#pauseMs);
    }
  }

  async #send(values: readonly number[], writer: number, turn: number): Promise<boolean> {
    const { database, table, members, timeoutMs = 3000 } = this.#options;
    const all = members();
    const member = all[turn % all.length];
    if (member === undefined) return false;
    const points = values.map((value) => ({
      writer: `w${writer}`,
      name: `m${value % 5}`,
      value,
      timeMs: this.#startMs + value,
    }));
    const sentMs = performance.now();
    try {
      const signal = AbortSignal.timeout(timeoutMs);
      await this.#protocol.send({ member, database, table, signal }, points);
      this.#latenciesMs.push(performance.now() - sentMs);
      return true;
    } catch (error) {
      this.failures.push(`write: ${error}`);
      this.writeErrors++;
      return false;
    }
  }

  /** Counts the rows repeatedly. The count must include all rows acknowledged before the query. */
  async #read(): Promise<void> {
    const { database, table, members } = this.#options;
    for (let turn = 0; !this.#isOver; turn++) {
      const all = members();
      const member = all[turn % all.length];
      const before = this.acknowledged.size;
      const QueryString = `SELECT count(*) FROM ${database}.${table}`;
      this.queries++;
      const sentMs = performance.now();
      try {
        const [row] = await rowsOf(member!.query, QueryString);
        this.#latenciesMs.push(performance.now() - sentMs);
        const count = Number(row?.Data?.[0]?.ScalarValue);
        if (count < before) this.stale.push(`${count} rows where ${before} were acknowledged`);
      } catch (error) {
        this.failures.push(`query: ${error}`);
        this.queryErrors++;
      }
      await sleep(this.#pauseMs);
    }
  }
}

function repeatedIn(values: readonly number[]): readonly number[] {
  const seen = new Set<number>();
  return values.filter((value) => seen.has(value) || !seen.add(value));
}

function textOf({ Data }: Row): string {
  return Data?.[0]?.ScalarValue ?? '';
}

export async function rowsOf(client: TimestreamQueryClient, sql: string): Promise<Row[]> {
  const rows: Row[] = [];
  let NextToken: string | undefined;
  do {
    const command = new QueryCommand({ QueryString: sql, ...(NextToken && { NextToken }) });
    const page = await client.send(command, { abortSignal: AbortSignal.timeout(QUERY_MS_MAX) });
    rows.push(...(page.Rows ?? []));
    NextToken = page.NextToken;
  } while (NextToken !== undefined);
  return rows;
}
