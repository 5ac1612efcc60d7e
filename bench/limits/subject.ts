/**
 * The server of the `limits` benchmark, with the requests and measurements that its parts share.
 */
import assert from 'node:assert/strict';
import { Connection } from '../lib/load.ts';
import { mainThreadMs } from '../lib/machine.ts';
import { BenchServer } from '../lib/server.ts';
import { sign } from '../lib/signed-requests.ts';

export interface Plan {
  /** The numbers of tables or scheduled queries at which costs are measured, ascending. */
  readonly sizes: readonly number[];
  readonly reachesQuotas: boolean;
}

const CONNECTIONS = 16;

export class Subject {
  server: BenchServer;
  readonly #start: () => Promise<BenchServer>;

  private constructor(server: BenchServer, start: () => Promise<BenchServer>) {
    this.server = server;
    this.#start = start;
  }

  static async start(dataDir: string, flags: readonly string[]): Promise<Subject> {
    const start = () => BenchServer.start(dataDir, flags);
    return new Subject(await start(), start);
  }

  stop(): Promise<void> {
    return this.server.stop('SIGKILL');
  }

  /** Kills the server, and describes how long it takes to recover. */
  async restart(): Promise<string> {
    await this.stop();
    this.server = await this.#start();
    return `restarted after a crash in ${(this.server.startMs / 1000).toFixed(1)} s`;
  }

  /** Sends a request for each number from `from` up to `until`, over several connections. */
  async callEach(
    operation: string,
    [from, until]: readonly [number, number],
    inputOf: (at: number) => object,
  ): Promise<void> {
    const { port, target } = this.server;
    let next = from;
    const send = async (): Promise<void> => {
      const connection = await Connection.open(port);
      try {
        while (next < until) await connection.send(sign(target, operation, inputOf(next++)));
      } finally {
        connection.close();
      }
    };
    await Promise.all(Array.from({ length: CONNECTIONS }, send));
  }

  /** Returns the first value of a query's result. */
  async count(sql: string): Promise<number> {
    let page: { Rows?: { Data: { ScalarValue: string }[] }[]; NextToken?: string } = {};
    do {
      const input = { QueryString: sql, NextToken: page.NextToken };
      page = JSON.parse(await this.server.call('Query', input));
    } while (page.Rows?.length === 0 && page.NextToken !== undefined);
    return Number(page.Rows?.[0]?.Data[0]?.ScalarValue);
  }

  /** Checks the result of a counting query, and describes how long it took. */
  async expectCount(sql: string, expected: number): Promise<string> {
    const fromMs = performance.now();
    assert.equal(await this.count(sql), expected, sql);
    return `${Math.round(performance.now() - fromMs)} ms`;
  }

  /** Describes the CPU time of `work` for each of the units that it resolves with. */
  async cpuPer(unit: string, work: () => Promise<number>): Promise<string> {
    const read = () => [this.server.cpuSeconds() * 1000, mainThreadMs(this.server.pid)] as const;
    const before = read();
    const units = await work();
    const [all, main] = read().map((ms, at) => ((ms - before[at]!) / units).toFixed(2));
    return `${all} ms (${main} ms) per ${unit}`;
  }

  async memoryText(): Promise<string> {
    const bytes = await this.server.metric('tessera_memory_consumer_bytes');
    return `${Math.round(bytes / 1e6)} MB`;
  }
}

export function report(count: number, what: string, text: string): void {
  console.log(`${count.toLocaleString('en').padStart(7)} ${what.padEnd(11)}${text}`);
}
