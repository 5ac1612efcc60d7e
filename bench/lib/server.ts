/**
 * Runs the server under test as a child process, started through the CLI as a user would start it.
 * It verifies signatures and acknowledges each write after fdatasync.
 *
 * `TESSERA_BENCH_NODE="--cpu-prof --cpu-prof-dir=…"` passes flags to its Node process, for
 * profiling. `TESSERA_BENCH_PROGRAM=…` runs another build, for comparison.
 */

import { type ChildProcess, spawn } from 'node:child_process';
import { readdirSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { assertDefined } from '../../src/base/assert.ts';
import { bannerKey } from '../../test/support/servers/banner-key.ts';
import { sendOne } from './load.ts';
import { cpuSeconds } from './machine.ts';
import { sign, type Target } from './signed-requests.ts';

const PROGRAM = process.env['TESSERA_BENCH_PROGRAM'] ?? join(process.cwd(), 'bin', 'tessera.cjs');

/** Pino's info level. Log lines above it report a problem. */
const INFO = 30;

/** A completed maintenance task, as reported in the server's log. */
export interface TileWorkDone {
  readonly kind: string;
  /** Unix timestamp in milliseconds. */
  readonly endMs: number;
  readonly ms: number;
}

export class BenchServer {
  readonly port: number;
  readonly target: Target;
  /** Time from starting the process until it was ready. */
  readonly startMs: number;
  /** All tile maintenance tasks reported so far. */
  readonly tileWork: TileWorkDone[] = [];
  readonly #process: ChildProcess;

  private constructor(process: ChildProcess, banner: string, startMs: number) {
    this.#process = process;
    this.startMs = startMs;
    const url = new URL(/API\s+(http:\/\/\S+)/.exec(banner)?.[1] ?? '');
    this.port = Number(url.port);
    this.target = { host: url.host, ...bannerKey(banner) };
  }

  static async start(
    dataDir: string,
    options: readonly string[] = [],
    program = PROGRAM,
  ): Promise<BenchServer> {
    const fromMs = performance.now();
    const flags = (process.env['TESSERA_BENCH_NODE'] ?? '').split(' ').filter(Boolean);
    const child = spawn(
      process.execPath,
      [...flags, program, 'serve', ...['--port', '0', '--data', dataDir, ...options]],
      {
        stdio: ['ignore', 'pipe', 'pipe'],
        env: { ...process.env, TESSERA_LOG_LEVEL: 'info', TESSERA_LOG_FORMAT: 'json' },
      },
    );
    let banner = '';
    await new Promise<void>((resolve, reject) => {
      child.once('exit', (code) => reject(new Error(`the server exited with ${code}`)));
      child.stdout?.on('data', (text) => {
        banner += String(text);
        if (banner.includes('SHOW DATABASES')) resolve();
      });
    });
    const server = new BenchServer(child, banner, performance.now() - fromMs);
    // Lines logged before this point are buffered in the pipe.
    createInterface({ input: assertDefined(child.stderr ?? undefined, 'its stderr') }).on(
      'line',
      (line) => server.#readLog(line),
    );
    return server;
  }

  get pid(): number {
    return assertDefined(this.#process.pid, 'a running process');
  }

  get url(): string {
    return `http://${this.target.host}`;
  }

  /** Returns the sum of a metric's series, optionally only those that contain `labels`. */
  async metric(name: string, labels = ''): Promise<number> {
    return (await this.metricSeries(name))
      .filter((line) => line.includes(labels))
      .reduce((sum, line) => sum + Number(line.slice(line.lastIndexOf(' ') + 1)), 0);
  }

  /** Returns the line of each series of a metric. */
  async metricSeries(name: string): Promise<readonly string[]> {
    const text = await (await fetch(`${this.url}/metrics`)).text();
    return text.split('\n').filter((line) => new RegExp(`^${name}[ {]`).test(line));
  }

  /** Advances the manual clock and waits for the background work that becomes due. */
  async advance(by: string): Promise<void> {
    // fetch() would give up after five minutes, which the compaction of a large load can take.
    const body = Buffer.from(JSON.stringify({ by }));
    const head = `POST /clock/advance HTTP/1.1\r\nhost: ${this.target.host}\r\ncontent-length: ${body.length}\r\n\r\n`;
    await sendOne(this.port, { head: Buffer.from(head), body });
  }

  /** CPU seconds that the process has used, with all its threads. */
  cpuSeconds(): number {
    return cpuSeconds(this.#process.pid ?? 0);
  }

  call(operation: string, input: object): Promise<string> {
    return sendOne(this.port, sign(this.target, operation, input));
  }

  #readLog(line: string): void {
    // Node also writes non-JSON lines, for example when a debugger is attached.
    if (!line.startsWith('{')) return;
    const event = JSON.parse(line);
    if (event.msg === 'tile work done') {
      this.tileWork.push({ kind: event.kind, endMs: event.time, ms: event.ms });
    } else if (event.level > INFO) {
      console.error(line);
    }
  }

  /** SIGTERM lets the server finish its requests. SIGKILL leaves work for recovery. */
  async stop(signal: 'SIGTERM' | 'SIGKILL'): Promise<void> {
    // Waiting for a server that has crashed would hide the error and never end.
    if (this.#process.exitCode !== null || this.#process.signalCode !== null) return;
    const ended = new Promise((resolve) => this.#process.once('exit', resolve));
    this.#process.kill(signal);
    await ended;
  }
}

/** Size of all objects of the magnetic store. */
export function objectBytes(dataDir: string): number {
  return readdirSync(join(dataDir, 'objects', 'tiles'), { recursive: true, withFileTypes: true })
    .filter((entry) => entry.isFile())
    .reduce((sum, entry) => sum + statSync(join(entry.parentPath, entry.name)).size, 0);
}
