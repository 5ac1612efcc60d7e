/** Loads a workload into Tessera, puts the server into each state, and measures the queries. */
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { dividedBytes } from '../../src/host/config/memory-plan.ts';
import type { Harness } from '../lib/harness.ts';
import { objectBytes } from '../lib/server.ts';
import { Tessera } from '../lib/tsbs/tessera.ts';
import { TESSERA } from './dialects.ts';
import { type Measurement, measureAll, measureOnce, runAll, type SqlSystem } from './measure.ts';
import { CONSTRAINED_BYTES, type State } from './states.ts';
import type { Workload } from './workload.ts';

const HOUR_MS = 3_600_000;
const TABLE = 'generated';
export const DIALECT = TESSERA(`bench.${TABLE}`);
/** The constrained state stands for objects of this many times the memory limit. */
const DATA_TO_MEMORY = 10;
/** The share of memory that `--object-cache-limit auto` uses while the memory store is empty. */
const AUTO_CACHE_SHARE = 0.35;
const IDLE_POLL_MS = 100;
const IDLE_POLLS_MAX = 20;

export class TesseraStates {
  /** Holds the sealed table once `load` has returned. */
  readonly dataDir: string;
  readonly #harness: Harness;
  readonly #workload: Workload;
  readonly #hours: number;

  constructor(harness: Harness, workload: Workload) {
    this.dataDir = join(harness.directory, 'tessera');
    this.#harness = harness;
    this.#workload = workload;
    this.#hours = (workload.table.untilMs - workload.table.fromMs) / HOUR_MS;
  }

  /** Loads and seals all rows. In between, it measures the memory state if that is requested. */
  async load(measuresMemory: boolean): Promise<readonly Measurement[]> {
    const tessera = await this.#start(this.dataDir);
    await tessera.createTable(TABLE, this.#hours + 24);
    for (const phase of ['old', 'recent', 'late'] as const) {
      await tessera.loadLines(TABLE, this.#workload.lines(phase));
    }
    const measurements = measuresMemory ? await this.#measure('memory', tessera) : [];
    await tessera.makeMagnetic();
    await this.#harness.stop();
    return measurements;
  }

  async cold(): Promise<readonly Measurement[]> {
    const tessera = await this.#start(this.dataDir);
    await printState('cold', tessera);
    const measurements = [];
    for (const query of this.#workload.queries) {
      await tessera.stop();
      await tessera.start();
      await untilIdle(tessera);
      measurements.push(await measureOnce(systemOf(tessera), query));
    }
    await this.#harness.stop();
    return measurements;
  }

  async warm(): Promise<readonly Measurement[]> {
    return this.#measureAndStop('warm', await this.#start(this.dataDir));
  }

  async constrained(): Promise<readonly Measurement[]> {
    const bytes = objectBytes(this.dataDir);
    const scale = bytes / (DATA_TO_MEMORY * CONSTRAINED_BYTES);
    const flags = ['--memory-limit', `${CONSTRAINED_BYTES / 2 ** 20}M`];
    if (scale < 1) {
      const cacheBytes = scale * AUTO_CACHE_SHARE * dividedBytes(CONSTRAINED_BYTES, 1, 0);
      flags.push('--object-cache-limit', `${Math.ceil(cacheBytes / 1024)}K`);
    }
    console.log(
      `limits    ${flags.join(' ')}, for ${(bytes / 2 ** 20).toFixed(1)} MiB of objects ` +
        `(${(scale * DATA_TO_MEMORY).toFixed(2)} times the memory limit)`,
    );
    return this.#measureAndStop('constrained', await this.#start(this.dataDir, flags));
  }

  async mixed(): Promise<readonly Measurement[]> {
    const { table, lines } = this.#workload;
    const tessera = await this.#start(`${this.dataDir}-mixed`);
    await tessera.createTable(TABLE, Math.ceil(this.#hours * table.hotShare) + 1);
    await tessera.loadLines(TABLE, lines('old'));
    await tessera.advance(1);
    await tessera.loadLines(TABLE, lines('recent'));
    await tessera.loadLines(TABLE, lines('late'));
    return this.#measureAndStop('mixed', tessera);
  }

  async #start(dataDir: string, flags: readonly string[] = []): Promise<Tessera> {
    const tessera = new Tessera({ dataDir, hours: this.#hours, takes: 'lines', flags });
    await this.#harness.start(tessera);
    return tessera;
  }

  async #measureAndStop(state: State, tessera: Tessera): Promise<readonly Measurement[]> {
    const measurements = await this.#measure(state, tessera);
    await this.#harness.stop();
    return measurements;
  }

  async #measure(state: State, tessera: Tessera): Promise<readonly Measurement[]> {
    const { queries } = this.#workload;
    const system = systemOf(tessera);
    await runAll(system, queries);
    if (state !== 'constrained') {
      // An object enters the object cache after it has been requested twice.
      await runAll(system, queries);
      await tessera.settle();
      // Each query worker maps strings to ordinals when it first reads them from memory.
      await runAll(system, queries);
    }
    await printState(state, tessera);
    return measureAll(system, queries);
  }
}

function systemOf(tessera: Tessera): SqlSystem {
  return {
    dialect: DIALECT,
    execute: (sql) => tessera.executeSql(sql),
    cpuMs: () => tessera.cpuSeconds() * 1000,
  };
}

async function printState(state: State, tessera: Tessera): Promise<void> {
  const rows = await tessera.metric('tessera_memory_rows');
  const cachedMib = (await tessera.metric('tessera_memory_cache_bytes')) / 2 ** 20;
  console.log(
    `state     ${state}: ${rows} rows in the memory store, ` +
      `${cachedMib.toFixed(1)} MiB in the object cache`,
  );
}

/** Waits for the work that continues after the server has begun to accept requests. */
async function untilIdle(tessera: Tessera): Promise<void> {
  for (let poll = 0; poll < IDLE_POLLS_MAX; poll++) {
    const before = tessera.cpuSeconds();
    await sleep(IDLE_POLL_MS);
    if (tessera.cpuSeconds() === before) return;
  }
}
