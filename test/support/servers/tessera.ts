/**
 * A real server for tests: the built program as a child process on a free port, with its own data
 * directory and real SDK clients.
 */

import { type ChildProcess, spawn } from 'node:child_process';
import { mkdtemp, rm } from 'node:fs/promises';
import { Agent } from 'node:https';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout } from 'node:timers/promises';
import { TimestreamQueryClient } from '@aws-sdk/client-timestream-query';
import { TimestreamWriteClient } from '@aws-sdk/client-timestream-write';
import { scrub, testSetting } from '../../harness/environment.ts';
import { bannerKey } from './banner-key.ts';

export const PROGRAM = join(process.cwd(), 'bin', 'tessera.cjs');
/** The test runner needs a recent Node, but the program may be given another one. */
const NODE = testSetting('TESSERA_TEST_NODE') ?? process.execPath;
const START_MS_MAX = 100_000;
const END_MS_MAX = 60_000;
const CRASH_SIGNALS = ['SIGABRT', 'SIGBUS', 'SIGFPE', 'SIGILL', 'SIGSEGV', 'SIGTRAP'];

export interface Tessera {
  readonly url: string;
  readonly pid: number;
  readonly dataDir: string;
  readonly accessKeyId: string;
  readonly secretAccessKey: string;
  readonly write: TimestreamWriteClient;
  readonly query: TimestreamQueryClient;
  /** The banner that the server printed on stdout. */
  banner(): string;
  /** What the server has printed on stderr so far. */
  log(): string;
  /** Resolves with the terminating signal when the process exits; rejects if it does not exit. */
  ended(): Promise<NodeJS.Signals | null>;
  /** Kills the process, which to the process is the same as a power loss. */
  kill(): Promise<void>;
  /** SIGTERM; resolves with the exit code. */
  stop(): Promise<number | null>;
  /**
   * Ends the process and removes the data directory. Dispose servers that share one in reverse
   * start order.
   */
  dispose(): Promise<void>;
}

export interface StartOptions {
  /** The path of the Node that runs it. */
  readonly node?: string;
  /** An installed program; that of this checkout when absent. */
  readonly program?: string;
  /** A command that runs its arguments in its own process, such as `nsenter …`. */
  readonly launcher?: readonly string[];
  /** The command to run; `serve` by default. */
  readonly command?: readonly string[];
  readonly dataDir?: string;
  /** The working directory. */
  readonly cwd?: string;
  readonly args?: readonly string[];
  /** Variables in addition to those of the test. */
  readonly environment?: NodeJS.ProcessEnv;
  /** Whether the server stops by itself when this process has exited. */
  readonly endsWithParent?: boolean;
  readonly startMsMax?: number;
  /** The CA of the server's certificate, in PEM format. The clients trust no other. */
  readonly authority?: string;
  /** The clients' access key, for a server that has none of its own. */
  readonly key?: { readonly accessKeyId: string; readonly secretAccessKey: string };
  /** Called with its id before the process does anything. */
  readonly started?: (pid: number) => void;
}

export async function makeDataDir(): Promise<string> {
  return await mkdtemp(join(tmpdir(), 'tessera-'));
}

/** Runs a `tessera` command to its end. */
export async function runCommand(
  args: readonly string[],
  environment: NodeJS.ProcessEnv = {},
): Promise<{ readonly code: number | null; readonly stdout: string; readonly stderr: string }> {
  const child = spawn(NODE, [PROGRAM, ...args], {
    env: { ...process.env, ...environment },
    stdio: ['ignore', 'pipe', 'pipe'],
  });
  const output = collect(child);
  const code = await exitOf(child);
  return { code, stdout: output.stdout, stderr: output.stderr };
}

export async function startTessera(options: StartOptions = {}): Promise<Tessera> {
  const dataDir = options.dataDir ?? (await makeDataDir());
  const { command = ['serve'], program = PROGRAM } = options;
  const flags = ['--port', '0', '--data', dataDir, ...(options.args ?? [])];
  const args = [...command, ...flags];
  // Global setups and benchmarks call this too, and their own environment is not scrubbed.
  const inherited = { ...process.env };
  scrub(inherited);
  const [executable, ...before] = [...(options.launcher ?? []), options.node ?? NODE];
  const child = spawn(executable!, [...before, program, ...args], {
    cwd: options.cwd,
    // The default number of request threads depends on the machine.
    env: {
      ...inherited,
      TESSERA_LOG_FORMAT: 'json',
      TESSERA_REQUEST_THREADS: '1',
      ...options.environment,
    },
    stdio: ['ignore', 'pipe', 'pipe', options.endsWithParent ? 'ipc' : 'ignore'],
  });
  options.started?.(child.pid ?? 0);
  const output = collect(child);
  const exited = exitOf(child);
  await bannerOf(child, output, options.startMsMax ?? START_MS_MAX).catch((error: unknown) => {
    child.kill('SIGKILL');
    throw error;
  });
  const url = /API\s+(https?:\/\/\S+)/.exec(output.stdout)?.[1] ?? '';
  const { accessKeyId, secretAccessKey } = options.key ?? bannerKey(output.stdout);
  const { write, query } = clientsOf({ url, accessKeyId, secretAccessKey }, options.authority);
  let isToldToEnd = false;
  void exited.then((code) => {
    const hasCrashed = CRASH_SIGNALS.includes(child.signalCode ?? '');
    if (!hasCrashed && (isToldToEnd || !code)) return;
    console.error(`tessera ended with ${child.signalCode ?? code}:\n${output.stderr.slice(-4000)}`);
  });
  const end = async (signal: NodeJS.Signals) => {
    isToldToEnd = true;
    if (child.exitCode === null && child.signalCode === null) child.kill(signal);
    const code = await exited;
    write.destroy();
    query.destroy();
    return code;
  };
  return {
    url,
    pid: child.pid ?? 0,
    dataDir,
    accessKeyId,
    secretAccessKey,
    write,
    query,
    banner: () => output.stdout,
    log: () => output.stderr,
    async ended() {
      const late = setTimeout(END_MS_MAX, 'did not end', { ref: false });
      const code = await Promise.race([exited, late]);
      if (code === 'did not end') throw new Error(`tessera did not end:\n${output.stderr}`);
      return child.signalCode;
    },
    kill: async () => void (await end('SIGKILL')),
    async stop() {
      const code = await end('SIGTERM');
      // Node 20 loses the code if a thread still computes (src/host/process/end-process.ts).
      const isLost = child.signalCode === 'SIGKILL' && !('execve' in process);
      const hasStopped = /"msg":"(stopped|a component did not stop in time; exiting anyway)"/;
      return isLost && hasStopped.test(output.stderr) ? 0 : code;
    },
    dispose: async () => {
      // Killing saves the time of an orderly stop. That is needed only if the process may leave
      // something outside its data directory: what a launcher or a command other than `serve` has
      // started, or the temporary directory of --in-memory.
      const needsStop = options.launcher || options.command || args.includes('--in-memory');
      await end(needsStop ? 'SIGTERM' : 'SIGKILL');
      await rm(dataDir, { recursive: true, force: true });
    },
  };
}

/** Real SDK clients of a server; `authority` signs its certificate, if it has one. */
export function clientsOf(
  server: Pick<Tessera, 'url' | 'accessKeyId' | 'secretAccessKey'>,
  authority?: string,
): Pick<Tessera, 'write' | 'query'> {
  const { url, accessKeyId, secretAccessKey } = server;
  const settings = {
    endpoint: url,
    region: 'us-east-1',
    credentials: { accessKeyId, secretAccessKey },
    maxAttempts: 1,
    ...(authority && { requestHandler: { httpsAgent: new Agent({ ca: authority }) } }),
  };
  return { write: new TimestreamWriteClient(settings), query: new TimestreamQueryClient(settings) };
}

interface Output {
  stdout: string;
  stderr: string;
}

function collect(child: ChildProcess): Output {
  const output: Output = { stdout: '', stderr: '' };
  child.stdout?.on('data', (text) => (output.stdout += String(text)));
  child.stderr?.on('data', (text) => (output.stderr += String(text)));
  return output;
}

async function exitOf(child: ChildProcess): Promise<number | null> {
  return await new Promise((resolve) => child.once('close', (code) => resolve(code)));
}

/** Resolves when the server has printed its banner, which means that it is ready. */
async function bannerOf(child: ChildProcess, output: Output, startMsMax: number): Promise<void> {
  await new Promise<void>((resolve, reject) => {
    const fail = (why: string) => reject(new Error(`tessera ${why}:\n${output.stderr}`));
    const timer = globalThis.setTimeout(() => fail('did not get ready'), startMsMax);
    child.once('close', (code) => fail(`ended with ${code} while starting`));
    child.stdout?.on('data', () => {
      if (!/^tessera .* ready/.test(output.stdout) || !output.stdout.endsWith('\n')) return;
      clearTimeout(timer);
      resolve();
    });
  });
}
