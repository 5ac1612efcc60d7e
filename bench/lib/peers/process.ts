/**
 * Starts a database server with its output in a log file, and kills it when the benchmark exits.
 */
import { type ChildProcess, spawn } from 'node:child_process';
import { openSync, readdirSync, readFileSync } from 'node:fs';
import { createServer } from 'node:net';

const TICKS_PER_SECOND = 100;
const START_MS_MAX = 30_000;
const LOG_TAIL_LENGTH = 1000;

export interface PeerCommand {
  readonly program: string;
  readonly args: readonly string[];
  /** The file that receives stdout and stderr. */
  readonly logFile: string;
  /** The user to run as. The default is the benchmark's user. */
  readonly user?: { readonly uid: number; readonly gid: number };
  readonly stopSignal: NodeJS.Signals;
}

export class PeerProcess {
  readonly #child: ChildProcess;
  readonly #command: PeerCommand;
  readonly #kill = (): void => {
    this.#child.kill('SIGKILL');
  };

  /** Resolves when `isReady` resolves for the first time. */
  static async start(command: PeerCommand, isReady: () => Promise<unknown>): Promise<PeerProcess> {
    const peer = new PeerProcess(command);
    const untilMs = performance.now() + START_MS_MAX;
    for (;;) {
      try {
        await isReady();
        return peer;
      } catch (error) {
        if (peer.#child.exitCode !== null || performance.now() > untilMs) {
          peer.#kill();
          const log = readFileSync(command.logFile, 'utf8').slice(-LOG_TAIL_LENGTH);
          throw new Error(`${command.program} did not start: ${log}`, { cause: error });
        }
        await sleep(100);
      }
    }
  }

  private constructor(command: PeerCommand) {
    this.#command = command;
    const log = openSync(command.logFile, 'a');
    this.#child = spawn(command.program, command.args, {
      stdio: ['ignore', log, log],
      ...command.user,
    });
    this.#child.on('error', () => undefined);
    process.on('exit', this.#kill);
  }

  /** CPU time of the process and its children, including exited ones, at 10 ms resolution. */
  cpuSeconds(): number {
    const own = ticksOf(this.#child.pid ?? 0);
    let ticks = own.ticks + own.endedChildren;
    for (const entry of readdirSync('/proc')) {
      if (!/^\d+$/.test(entry)) continue;
      try {
        const other = ticksOf(Number(entry));
        if (other.parent === this.#child.pid) ticks += other.ticks;
      } catch {
        // The process exited after /proc was listed.
      }
    }
    return ticks / TICKS_PER_SECOND;
  }

  get pid(): number | undefined {
    return this.#child.pid;
  }

  async stop(): Promise<void> {
    process.off('exit', this.#kill);
    if (this.#child.exitCode !== null) return;
    const ended = new Promise((resolve) => this.#child.once('exit', resolve));
    this.#child.kill(this.#command.stopSignal);
    const killer = setTimeout(this.#kill, START_MS_MAX);
    await ended;
    clearTimeout(killer);
  }
}

function ticksOf(pid: number): { parent: number; ticks: number; endedChildren: number } {
  const stat = readFileSync(`/proc/${pid}/stat`, 'utf8');
  const fields = stat
    .slice(stat.lastIndexOf(')') + 2)
    .split(' ')
    .map(Number);
  const [parent = 0, user = 0, system = 0, endedUser = 0, endedSystem = 0] = [
    fields[1],
    ...fields.slice(11, 15),
  ];
  return { parent, ticks: user + system, endedChildren: endedUser + endedSystem };
}

/** Returns a loopback port that was free at the time of the call. */
export function freePort(): Promise<number> {
  return new Promise((resolve, reject) => {
    const server = createServer();
    server.once('error', reject);
    server.listen(0, '127.0.0.1', () => {
      const address = server.address();
      server.close(() => resolve(typeof address === 'object' ? (address?.port ?? 0) : 0));
    });
  });
}

export function sleep(ms: number): Promise<void> {
  return new Promise((resolve) => setTimeout(resolve, ms));
}
