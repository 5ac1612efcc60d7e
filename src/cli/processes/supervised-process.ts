/**
 * Supervises a child process: if it exits unexpectedly, it alone is restarted after a delay.
 *
 *   start ──► ready ──► exit ──► delay ──► start …          stop(): SIGTERM, no restart
 *
 * The child has its own process group, so that Ctrl-C reaches only the parent, which then stops its
 * children in order. The child is killed if the parent exits without waiting for it.
 */
import type { ChildProcess } from 'node:child_process';
import { closeSync, openSync, readFileSync, writeFileSync } from 'node:fs';
import type { Logger } from '../../host/logger.ts';
import { systemTimers } from '../../host/timers.ts';
import { StartFailure } from '../../server/processes/start-failure.ts';

/** How processes of a kind are started, and how to find out that they are ready. */
export interface ProcessKind {
  /** Starts a detached process, which writes its errors to `stderr`. */
  begin(stderr: 'inherit' | number): ChildProcess;
  /**
   * Whether the process becomes ready. The promise need not settle when the process ends before
   * that.
   */
  ready(child: ChildProcess): Promise<boolean>;
}

export interface SupervisedProcessOptions {
  /** The name of the process, as people see it. */
  readonly name: string;
  readonly kind: ProcessKind;
  readonly restartPauseMs: number;
  /** The base path for the `.log` and `.pid` files. If absent, the child inherits stderr. */
  readonly record?: string;
  readonly logger: Logger;
}

/**
 * Longer than a server takes to finish its requests and queries. A suspended process never ends by
 * itself.
 */
const STOP_MS_MAX = 30_000;

export class SupervisedProcess {
  readonly #options: SupervisedProcessOptions;
  readonly #stopRequested: Promise<void>;
  #requestStop: () => void = () => {};
  #child: ChildProcess;
  #ended: Promise<void> = Promise.resolve();
  #isStopping = false;

  private constructor(options: SupervisedProcessOptions) {
    this.#options = options;
    this.#stopRequested = new Promise((resolve) => {
      this.#requestStop = resolve;
    });
    this.#child = this.#begin();
    // Node.js takes more than ten listeners for a leak, and a cluster has more processes.
    process.setMaxListeners(process.getMaxListeners() + 1);
    process.on('exit', () => this.#child.kill('SIGKILL'));
  }

  /** Resolves when the process is ready. Throws StartFailure when its first start fails. */
  static async start(options: SupervisedProcessOptions): Promise<SupervisedProcess> {
    const kept = new SupervisedProcess(options);
    const isReady = await Promise.race([
      options.kind.ready(kept.#child),
      endOf(kept.#child).then(() => false),
    ]);
    if (!isReady) throw new StartFailure(`${options.name} has not started; ${lastWords(options)}`);
    kept.#ended = kept.#keepRunning();
    return kept;
  }

  async stop(): Promise<void> {
    this.#isStopping = true;
    this.#requestStop();
    this.#child.kill('SIGTERM');
    const cancel = systemTimers.after(STOP_MS_MAX, () => this.#child.kill('SIGKILL'));
    await this.#ended;
    cancel();
  }

  #begin(): ChildProcess {
    const { kind, record } = this.#options;
    if (record === undefined) return kind.begin('inherit');
    const log = openSync(`${record}.log`, 'a');
    const child = kind.begin(log);
    closeSync(log);
    writeFileSync(`${record}.pid`, `${child.pid ?? ''}\n`);
    return child;
  }

  async #keepRunning(): Promise<void> {
    const { name, logger, restartPauseMs } = this.#options;
    for (;;) {
      const [code, signal] = await endOf(this.#child);
      if (this.#isStopping) return;
      logger.error({ process: name, code, signal }, 'a process exited; restarting it');
      await Promise.race([systemTimers.sleep(restartPauseMs), this.#stopRequested]);
      if (this.#isStopping) return;
      this.#child = this.#begin();
    }
  }
}

function endOf(child: ChildProcess): Promise<[number | null, NodeJS.Signals | null]> {
  return new Promise((resolve) => child.once('exit', (...how) => resolve(how)));
}

function lastWords({ record }: SupervisedProcessOptions): string {
  if (record === undefined) return 'its own message says why';
  const last = readFileSync(`${record}.log`, 'utf8').trimEnd().split('\n').at(-1);
  return `${record}.log ends with: ${last}`;
}
