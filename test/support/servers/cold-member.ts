/**
 * A cluster of one member whose objects are in a distant store. Its table `lab.hosts` has a long
 * history, and the member can be replaced by one with empty caches.
 */
import { rm } from 'node:fs/promises';
import { request } from 'node:http';
import { setTimeout } from 'node:timers/promises';
import { DistantStore } from '../faults/distant-store.ts';
import { type CommonParts, startCommonParts } from './cluster.ts';
import type { S3Account } from './s3-server.ts';
import type { Tessera } from './tessera.ts';

const HOUR_MS = 3_600_000;
export const DAY_MS = 24 * HOUR_MS;
const LINES_PER_REQUEST = 20_000;
/** It sends only the first rows of the history. */
export const SILENT_DEVICE = 'd0001';

export interface History {
  readonly devices: number;
  readonly readings: number;
  readonly stepMs: number;
}

type Rows = readonly (readonly (string | undefined)[])[];

interface Page {
  readonly Rows: readonly { readonly Data: readonly { readonly ScalarValue?: string }[] }[];
  readonly NextToken?: string;
}

export class ColdMember {
  readonly store: DistantStore;
  readonly parts: CommonParts;
  /** The history ends before this time. */
  readonly endMs = Math.floor(Date.now() / DAY_MS - 10) * DAY_MS;
  readonly #flags: readonly string[];
  #nowMs = this.endMs + HOUR_MS;
  #server: Tessera | undefined;

  private constructor(store: DistantStore, parts: CommonParts, flags: readonly string[]) {
    this.store = store;
    this.parts = parts;
    this.#flags = flags;
  }

  /** The account is disposed with the member. */
  static async start(account: S3Account, flags: readonly string[]): Promise<ColdMember> {
    const store = await DistantStore.before(account);
    const member = new ColdMember(store, await startCommonParts({ s3: store.account }), flags);
    await member.restart().catch(async (error: unknown) => {
      await member.parts.dispose();
      throw error;
    });
    return member;
  }

  get server(): Tessera {
    return this.#server!;
  }

  /** Replaces the member by a new process, with an empty disk unless `keepsDisk` is set. */
  async restart({
    flags = [] as readonly string[],
    keepsDisk = false,
    program = '',
  } = {}): Promise<void> {
    await this.#server?.kill();
    if (this.#server && !keepsDisk) await rm(this.#server.dataDir, { recursive: true });
    const clock = ['--clock', 'manual', '--clock-start', String(this.#nowMs)];
    const all = ['--shards', '1', '--auth', 'none', ...clock, ...this.#flags, ...flags];
    this.#server = await this.parts.startProcess('member', 'a', all, program ? { program } : {});
    this.store.take();
  }

  /** Writes and seals the history. Each device has eight tags and five measures. */
  async load(
    history: History,
    around = (_step: string, work: () => Promise<void>) => work(),
  ): Promise<void> {
    await around('writing', () => this.#writeAll(history));
    await around('compacting and re-tiling', async () => {
      for (let day = 0; day < 4; day++) await this.advance(DAY_MS);
    });
  }

  async #writeAll({ devices, readings, stepMs }: History): Promise<void> {
    await this.sql('CREATE SCHEMA lab');
    let seed = 1;
    const random = (below: number): number => {
      seed = (seed * 48_271) % 2_147_483_647;
      return seed % below;
    };
    const heads = Array.from({ length: devices }, (_, at) => `hosts,${tagsOf(at)} `);
    let lines: string[] = [];
    let sending = Promise.resolve();
    for (let reading = 0; reading < readings; reading++) {
      const timeMs = this.endMs - (readings - reading) * stepMs;
      for (const [device, head] of heads.entries()) {
        if (device === 1 && reading >= 10) continue;
        const gauges = `volts=${(22_500 + random(1000)) / 100},amps=${random(1600) / 100}`;
        const others = `celsius=${15 + random(100) / 10},rssi=${-60 - random(30)}i,step=${reading}i`;
        lines.push(`${head}${gauges},${others} ${timeMs}`);
      }
      if (lines.length < LINES_PER_REQUEST && reading < readings - 1) continue;
      await sending;
      sending = this.write(lines.join('\n'));
      lines = [];
    }
    await sending;
  }

  /** Writes lines with times in milliseconds, and retries while the member is busy. */
  async write(lines: string): Promise<void> {
    for (;;) {
      const { status, text } = await this.#post('/api/v2/write?bucket=lab&precision=ms', lines);
      if (status === 204) return;
      if (status !== 429 && status !== 503) throw new Error(text);
      await setTimeout(200);
    }
  }

  /** Resolves when the work that has become due is done. */
  async advance(ms: number): Promise<void> {
    this.#nowMs += ms;
    await this.#post('/clock/advance', JSON.stringify({ by: `${ms}ms` }));
  }

  async sql(QueryString: string): Promise<Rows> {
    const rows: Rows[number][] = [];
    for (let NextToken: string | undefined; ;) {
      const page = (await this.call('Query', { QueryString, NextToken })) as Page;
      for (const { Data } of page.Rows) rows.push(Data.map((cell) => cell.ScalarValue));
      NextToken = page.NextToken;
      if (NextToken === undefined) return rows;
    }
  }

  /** Evaluates PromQL at the end of each of the last days. */
  async promql(query: string, days: number): Promise<unknown> {
    const [start, end] = [this.endMs - days * DAY_MS, this.endMs].map((ms) => `${ms / 1000}`);
    const form = new URLSearchParams({ query, start: start!, end: end!, step: '1d' });
    const headers = { 'content-type': 'application/x-www-form-urlencoded' };
    const { status, text } = await this.#post(
      '/prometheus/lab/hosts/api/v1/query_range',
      `${form}`,
      headers,
    );
    if (status !== 200) throw new Error(text);
    return JSON.parse(text).data.result;
  }

  startWorker(name: string, flags: readonly string[] = []): Promise<Tessera> {
    return this.parts.startProcess(name, 'a', [
      '--role',
      'worker',
      '--query-workers',
      '1',
      ...flags,
    ]);
  }

  async call(operation: string, input: object): Promise<unknown> {
    const target = { 'x-amz-target': `Timestream_20181101.${operation}` };
    const headers = { ...target, 'content-type': 'application/x-amz-json-1.0' };
    const { status, text } = await this.#post('/', JSON.stringify(input), headers);
    if (status !== 200) throw new Error(text);
    return JSON.parse(text);
  }

  /** Unlike fetch(), it waits for as long as a compaction takes. */
  #post(path: string, body: string, headers = {}): Promise<{ status: number; text: string }> {
    return new Promise((resolve, reject) => {
      const url = `${this.server.url}${path}`;
      const sent = request(url, { method: 'POST', headers, agent: false }, (response) => {
        response.toArray().then((chunks) => {
          resolve({ status: response.statusCode ?? 0, text: Buffer.concat(chunks).toString() });
        }, reject);
      });
      sent.on('error', reject).end(body);
    });
  }
}

export function tagsOf(device: number): string {
  const tags = { site: 40, dc: 6, rack: 23, os: 3, arch: 2, team: 11, service: 19 };
  const others = Object.entries(tags).map(([name, count]) => `${name}=${name}${device % count}`);
  return `device=d${String(device).padStart(4, '0')},${others.join()}`;
}
