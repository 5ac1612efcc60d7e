/**
 * The package's programmatic API. It starts a private in-memory server with a manual clock for a
 * test suite, or a durable server with a data directory for other programs.
 *
 *     import { startServer } from 'tessera-db';
 *     const server = await startServer();
 *     const lasting = await startServer({ port: 8453, dataDir: './tessera-data' });
 *
 * The server is the regular executable, run as a child process. It stops when its IPC channel
 * closes, so it exits with its parent however the parent terminates. It does not keep the parent
 * alive.
 */
import { type ChildProcess, spawn } from 'node:child_process';
import { randomUUID } from 'node:crypto';
import { mkdtemp, readFile, rm } from 'node:fs/promises';
import type { Socket } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

export interface ServerOptions {
  /** A free port when absent. */
  readonly port?: number;
  /**
   * The data directory. When absent, a test server is started: it keeps everything in memory, and
   * its clock is frozen until it is advanced.
   */
  readonly dataDir?: string;
}

export interface Server {
  /** Endpoint of both APIs, write and query. */
  readonly url: string;
  readonly region: string;
  readonly accessKeyId: string;
  readonly secretAccessKey: string;
  /**
   * The same settings as environment variables for the AWS SDKs and CLI. Assign them to
   * `process.env`, or pass them to child processes.
   */
  readonly environment: Readonly<Record<string, string>>;
  /** Stops the server. */
  stop(): Promise<void>;
}

/** A server for tests. */
export interface TestServer extends Server {
  /**
   * Deletes all databases, tables, rows and scheduled queries, restores the default account
   * settings, and resets the clock to the system time. Resolves with that time.
   */
  reset(): Promise<Date>;
  /**
   * Advances the frozen clock by a duration such as `'90s'`, `'6h'` or `'30d'` (units are ms, s, m,
   * h and d). Resolves with the new time once all work that became due has finished: moving rows to
   * the magnetic store, retention, and scheduled queries.
   */
  advance(by: string): Promise<Date>;
}

const PROGRAM = join(import.meta.dirname, '..', 'bin', 'tessera.cjs');
const START_MS_MAX = 60_000;
const REGION = 'us-east-1';

/** Starts a local server, and resolves when it is ready. */
export async function startServer(options: ServerOptions & { dataDir: string }): Promise<Server>;
export async function startServer(
  options?: ServerOptions & { dataDir?: never },
): Promise<TestServer>;
export async function startServer(options: ServerOptions = {}): Promise<Server> {
  const { child, ended, settings } = await spawnServer(options);
  release(child);
  const url = extract('AWS_ENDPOINT_URL_TIMESTREAM_WRITE', settings);
  const accessKeyId = extract('AWS_ACCESS_KEY_ID', settings);
  const secretAccessKey = extract('AWS_SECRET_ACCESS_KEY', settings);
  const server: Server = {
    url,
    region: REGION,
    accessKeyId,
    secretAccessKey,
    environment: {
      AWS_ENDPOINT_URL_TIMESTREAM_WRITE: url,
      AWS_ENDPOINT_URL_TIMESTREAM_QUERY: url,
      AWS_REGION: REGION,
      AWS_DEFAULT_REGION: REGION,
      AWS_ACCESS_KEY_ID: accessKeyId,
      AWS_SECRET_ACCESS_KEY: secretAccessKey,
    },
    async stop() {
      child.ref();
      child.kill();
      await ended;
    },
  };
  if (options.dataDir !== undefined) return server;
  const control: Omit<TestServer, keyof Server> = {
    reset: () => post(`${url}/reset`, {}),
    advance: (by) => post(`${url}/clock/advance`, { by }),
  };
  return { ...server, ...control };
}

/** The server prints no secret to a pipe, so its settings are read from a temporary ready-file. */
async function spawnServer(options: ServerOptions) {
  const directory = await mkdtemp(join(tmpdir(), 'tessera-ready-'));
  const readyFile = join(directory, 'ready.env');
  try {
    const args = [PROGRAM, ...argumentsOfServer(options), '--ready-file', readyFile];
    const child = spawn(process.execPath, args, {
      env: environmentOfServer(),
      stdio: ['ignore', 'pipe', 'pipe', 'ipc'],
    });
    const ended = new Promise<void>((resolve) => child.once('close', () => resolve()));
    await untilReady(child);
    const settings = await readFile(readyFile, 'utf8').catch((error: unknown) => {
      child.kill();
      throw error;
    });
    return { child, ended, settings };
  } finally {
    await rm(directory, { recursive: true, force: true });
  }
}

function argumentsOfServer({ port = 0, dataDir }: ServerOptions): readonly string[] {
  const serve = ['serve', '--host', '127.0.0.1', '--port', String(port), '--region', REGION];
  const quiet = ['--log-level', 'warn'];
  if (dataDir !== undefined) return [...serve, ...quiet, '--data', dataDir];
  // Nothing is written to this directory. CLI commands locate a server by its data directory, and
  // should find the developer's server rather than this one.
  const directory = join(tmpdir(), `tessera-test-${randomUUID()}`);
  return [...serve, ...quiet, '--data', directory, '--in-memory', '--clock', 'manual'];
}

/** The environment without `TESSERA_` variables, which may be intended for another server. */
function environmentOfServer(): NodeJS.ProcessEnv {
  const inherited = Object.entries(process.env).filter(([name]) => !name.startsWith('TESSERA_'));
  return Object.fromEntries(inherited);
}

/** Resolves when the server has reported that it is ready. */
async function untilReady(child: ChildProcess): Promise<void> {
  let log = '';
  child.stdout?.resume();
  child.stderr?.on('data', (text) => (log = `${log}${String(text)}`.slice(-4000)));
  await new Promise<void>((resolve, reject) => {
    const fail = (why: string): void => {
      clearTimeout(timer);
      child.kill('SIGKILL');
      reject(new Error(`The Tessera server ${why}. ${log}`.trim()));
    };
    const timer = setTimeout(() => fail('did not get ready in a minute'), START_MS_MAX);
    child.once('error', (error) => fail(`could not be started: ${error.message}`));
    child.once('close', (code) => fail(`ended with ${code} while starting`));
    child.once('message', () => {
      clearTimeout(timer);
      resolve();
    });
  });
}

/** Unrefs the child, so that this process can exit while the server runs. */
function release(child: ChildProcess): void {
  child.unref();
  child.channel?.unref();
  for (const stream of [child.stdout, child.stderr]) (stream as Socket | null)?.unref();
}

function extract(name: string, settings: string): string {
  const [, value] = new RegExp(`^${name}=(.+)$`, 'm').exec(settings) ?? [];
  if (value === undefined) throw new Error(`The Tessera server did not report ${name}.`);
  return value;
}

async function post(url: string, body: object): Promise<Date> {
  const response = await fetch(url, { method: 'POST', body: JSON.stringify(body) });
  const text = await response.text();
  if (!response.ok)
    throw new Error(`The Tessera server answered ${response.status}: ${text.trim()}`);
  return new Date((JSON.parse(text) as { readonly now: string }).now);
}
