/**
 * Runs one system at a time, with all data in a temporary directory. On completion or Ctrl-C, the
 * system is stopped and the directory is removed.
 */
import { mkdtempSync, rmSync } from 'node:fs';
import { loadavg, tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import type { System } from './tsbs/system.ts';

const INTERRUPTED = 130;
const STOP_MS_MAX = 5000;

export class Harness {
  readonly directory = mkdtempSync(join(tmpdir(), 'tessera-bench-'));
  /** Set after Ctrl-C, so that no further system is started. */
  isInterrupted = false;
  #running: System | undefined;

  static async run(work: (harness: Harness) => Promise<void>): Promise<void> {
    const harness = new Harness();
    for (const signal of ['SIGINT', 'SIGTERM'] as const) {
      process.once(signal, () => {
        harness.isInterrupted = true;
        void harness.#clear().finally(() => process.exit(INTERRUPTED));
      });
    }
    try {
      await work(harness);
    } finally {
      await harness.#clear();
    }
  }

  async start(system: System): Promise<void> {
    console.log(`run       ${system.name} ${system.version}, load ${loadText()}`);
    this.#running = system;
    await system.start();
  }

  async stop(): Promise<void> {
    await this.#running?.stop();
    this.#running = undefined;
  }

  async #clear(): Promise<void> {
    // Ctrl-C also reaches the servers, and stop() may hang on one that has already exited.
    const timer = new AbortController();
    await Promise.race([this.stop(), sleep(STOP_MS_MAX, undefined, { signal: timer.signal })]);
    timer.abort();
    rmSync(this.directory, { recursive: true, force: true });
  }
}

export function loadText(): string {
  return loadavg()[0]?.toFixed(1) ?? 'unknown';
}
