/**
 * `npm run bench -- shapes [--seeds 30] [--first-seed 1] [--memory-limit 1G] [--factor 5]
 * [--preset churn] [--rows N] [--delay-ms 50] [--port N]`
 *
 * Checks that the memory limit holds for tables of any shape. For each seed, it starts a server,
 * draws a shape (shapes/shape.ts), and writes request bodies of `--factor` times the memory limit
 * while queries run. `--rows` sets the size in rows instead. `--preset churn` writes ten million
 * series of one row each.
 *
 * The exit code is 1 if any of these is violated:
 *
 *  - No request fails, apart from temporary throttling, and all counts and checksums match.
 *  - The peak resident size is within the memory limit.
 *  - The consumers of the memory budget add up to within 15 % of the resident size.
 *  - The event loop is never delayed by more than `--delay-ms`. This needs an idle machine.
 *  - CPU time per byte over the whole run (10 N) is at most three times that of its first
 *    tenth (N).
 */
import { existsSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { sumOf } from '../src/base/arithmetic.ts';
import { numberFlag, textFlag } from './lib/flags.ts';
import { describeMachine } from './lib/machine.ts';
import { BenchServer } from './lib/server.ts';
import { createTable } from './lib/write-all.ts';
import { Monitor } from './shapes/monitor.ts';
import { DATABASE, RowSource, TABLE } from './shapes/rows.ts';
import { describeShape, PRESETS, randomShape, type Shape } from './shapes/shape.ts';
import { Workload } from './shapes/workload.ts';

const PRESET = textFlag('preset');
const SEEDS = numberFlag('seeds', PRESET === undefined ? 30 : 1);
const FIRST_SEED = numberFlag('first-seed', 1);
const LIMIT_BYTES = parseSize(textFlag('memory-limit') ?? '1G');
const FACTOR = numberFlag('factor', 5);
const DELAY_MS_MAX = numberFlag('delay-ms', 50);
const CONSUMERS_ERROR_MAX = 0.15;
/** The first tenth may end before the first seal, so it is cheaper even if all costs are linear. */
const CPU_GROWTH_MAX = 3;

console.log(`machine   ${describeMachine()}`);
const failedSeeds: number[] = [];
for (let seed = FIRST_SEED; seed < FIRST_SEED + SEEDS; seed++) {
  const shape = PRESET === undefined ? randomShape(seed) : PRESETS[PRESET];
  if (shape === undefined) throw new Error(`--preset takes ${Object.keys(PRESETS).join(' or ')}`);
  console.log(`\nseed ${String(seed).padEnd(5)}${describeShape(shape)}`);
  const violations = await withServer((server) => measure(server, shape, seed));
  for (const violation of violations) console.log(`VIOLATION ${violation}`);
  if (violations.length > 0) failedSeeds.push(seed);
}
const failures = failedSeeds.length > 0 ? `; failed seeds: ${failedSeeds.join(', ')}` : '';
console.log(`\n${SEEDS - failedSeeds.length} of ${SEEDS} passed${failures}`);
process.exitCode = failedSeeds.length > 0 ? 1 : 0;

async function withServer<T>(work: (server: BenchServer) => Promise<T>): Promise<T> {
  const dataDir = mkdtempSync(join(tmpdir(), 'tessera-bench-'));
  const port = String(numberFlag('port', 0));
  const flags = ['--memory-limit', String(LIMIT_BYTES), '--auth', 'none', '--port', port];
  const server = await BenchServer.start(dataDir, flags);
  try {
    await server.call('CreateDatabase', { DatabaseName: DATABASE });
    await createTable(server, TABLE, { memoryHours: 24, magneticDays: 365 });
    return await work(server);
  } finally {
    if (existsSync(`/proc/${server.pid}`)) await server.stop('SIGKILL');
    rmSync(dataDir, { recursive: true, force: true });
  }
}

/** Prints the measurements of one shape, and returns its violations. */
async function measure(server: BenchServer, shape: Shape, seed: number): Promise<string[]> {
  const source = new RowSource(shape, seed);
  const workload = new Workload(server, source);
  const monitor = new Monitor(server);
  const rows = numberFlag('rows', shape.rows ?? 0);
  const progress = (): number =>
    rows > 0 ? source.rows / rows : workload.bytes / (FACTOR * LIMIT_BYTES);
  const startSeconds = server.cpuSeconds();
  const nanosPerByteUntil = async (share: number): Promise<number> => {
    await workload.runUntil(() => progress() >= share);
    return ((server.cpuSeconds() - startSeconds) * 1e9) / workload.bytes;
  };
  const violations: string[] = [];
  try {
    const [small, large] = [await nanosPerByteUntil(0.1), await nanosPerByteUntil(1)];
    console.log(`cpu       ${small.toFixed(1)} ns per byte at N, ${large.toFixed(1)} at 10 N`);
    if (large > small * CPU_GROWTH_MAX) violations.push('CPU time per byte grows with the data');
    violations.push(...(await workload.verify()));
  } catch (error) {
    violations.push(`a request failed: ${String(error).replace(/\r\n.*\r\n\r\n/s, ' ')}`);
  }
  await monitor.stop();
  console.log(
    `load      ${source.rows} rows in ${megabytes(workload.bytes)}, ${workload.queries} queries, ` +
      `${workload.throttled} requests throttled, ${server.tileWork.length} maintenance tasks`,
  );
  return [...violations, ...checkMemory(monitor), ...checkDelay(monitor)];
}

function checkMemory({ peakBytes, largest: { residentBytes, consumers } }: Monitor): string[] {
  const sumBytes = sumOf([...consumers.values()], (bytes) => bytes);
  console.log(
    `memory    peak ${megabytes(peakBytes)} of ${megabytes(LIMIT_BYTES)}; ` +
      `consumers ${megabytes(sumBytes)} at ${megabytes(residentBytes)} resident`,
  );
  const sizes = [...consumers].map(([name, bytes]) => `${name} ${Math.round(bytes / 2 ** 20)}`);
  if (sizes.length > 0) console.log(`          ${sizes.join(', ')}`);
  const isAccounted = Math.abs(sumBytes - residentBytes) <= residentBytes * CONSUMERS_ERROR_MAX;
  return [
    ...(peakBytes > LIMIT_BYTES ? ['the resident size exceeded the memory limit'] : []),
    ...(isAccounted ? [] : ['the consumers do not add up to the resident size']),
  ];
}

/** The probe's latency includes the network and the scheduler, so the server's figure is preferred. */
function checkDelay({ delayMs, probeMs }: Monitor): string[] {
  const reported = delayMs === undefined ? 'not reported' : `${delayMs.toFixed(0)} ms`;
  console.log(`delay     event loop ${reported}, slowest /health ${probeMs.toFixed(0)} ms`);
  return (delayMs ?? probeMs) > DELAY_MS_MAX ? [`a delay exceeded ${DELAY_MS_MAX} ms`] : [];
}

function parseSize(text: string): number {
  const [, amount, unit] = /^(\d+(?:\.\d+)?)([MG])B?$/i.exec(text) ?? [];
  if (unit === undefined) throw new Error('--memory-limit takes a size such as 768M or 1G');
  return Math.round(Number(amount) * 2 ** (unit.toUpperCase() === 'G' ? 30 : 20));
}

function megabytes(bytes: number): string {
  return `${Math.round(bytes / 2 ** 20)} MB`;
}
