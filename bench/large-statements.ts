/**
 * `npm run bench -- large-statements [--objects 2000,20000] [--only DELETE] [--compacting]
 * [--kills]`
 *
 * Measures statements that change every object of a table, on a server with `--memory-limit 1G`:
 * a DELETE of one device, an UPDATE of one, and an upsert that fails at its last row and is rolled
 * back. Their time should grow in proportion to the number of objects. All results are checked.
 *
 * With `--compacting`, the server has the default size of tiles, so that it merges and compacts the
 * objects while the statement runs. With `--kills`, each statement is also killed at each crash
 * point, and has to be applied entirely or not at all after the restart.
 */
import { rmSync } from 'node:fs';
import type { CrashPoint } from '../src/maintenance/crash-points.ts';
import {
  buildManyObjects,
  checkTable,
  type LargeStatement,
  largeStatements,
  type ManyObjects,
  runStatement,
  runUntilKilled,
  startOnCopy,
} from '../test/support/workloads/many-objects.ts';
import { listFlag, switchFlag } from './lib/flags.ts';
import { cpuSeconds, describeMachine, peakMemoryBytes } from './lib/machine.ts';

const SIZES = (listFlag('objects') ?? ['2000', '20000']).map(Number);
const ONLY = listFlag('only');
const ARGS = switchFlag('compacting') ? ['--tile-rows', '2000000'] : [];
const PING_MS = 100;

/** A run is killed at its first point, and the recovery from that at each of the others in turn. */
type Kills = readonly (readonly [CrashPoint, ...CrashPoint[]])[];

const MUTATION_KILLS: Kills = [
  ['change: written'],
  ['change: put'],
  ['change: staged'],
  ['change: recorded'],
];
/** Only an upsert writes hot rows, which have to be sealed. A rollback stages nothing. */
const UPSERT_KILLS: Kills = [
  [
    'seal: frozen',
    'seal: drained',
    'seal: written',
    'seal: put one',
    'seal: put all',
    'seal: recorded',
  ],
  ['seal: trimmed'],
  ['change: written', 'change: put', 'change: recorded', 'rollback: part'],
];

interface Measurement {
  readonly objects: number;
  readonly seconds: number;
  readonly cpu: number;
}

console.log(`machine   ${describeMachine()}`);
const previous = new Map<string, Measurement>();
for (const size of SIZES) {
  const fromMs = performance.now();
  const table = await buildManyObjects(size);
  try {
    const seconds = ((performance.now() - fromMs) / 1000).toFixed(1);
    console.log(`table     ${table.objects} objects of ${table.rows} rows, built in ${seconds} s`);
    for (const statement of largeStatements(table)) {
      if (ONLY?.includes(statement.name) === false) continue;
      await measure(table, statement);
      if (switchFlag('kills')) await kill(table, statement);
    }
  } finally {
    rmSync(table.dataDir, { recursive: true, force: true });
  }
}

async function measure(table: ManyObjects, statement: LargeStatement): Promise<void> {
  const server = await startOnCopy(table, ARGS);
  try {
    const [fromMs, fromCpu] = [performance.now(), cpuSeconds(server.pid)];
    const running = runStatement(server, statement);
    const stallMs = await longestResponseMs(server.url, running);
    await running;
    const seconds = (performance.now() - fromMs) / 1000;
    const now = { objects: table.objects, seconds, cpu: cpuSeconds(server.pid) - fromCpu };
    const peakMb = peakMemoryBytes(server.pid) / 2 ** 20;
    await checkTable(server, statement.after);
    console.log(
      `${statement.name.padEnd(15)} ${seconds.toFixed(1)} s, ${now.cpu.toFixed(1)} s of CPU, ` +
        `peak ${peakMb.toFixed(0)} MB, slowest health check ${stallMs.toFixed(0)} ms` +
        growthOf(previous.get(statement.name), now),
    );
    previous.set(statement.name, now);
  } finally {
    await server.kill();
    await server.dispose();
  }
}

/** Shows how long the statement keeps the server from answering others. */
async function longestResponseMs(url: string, work: Promise<void>): Promise<number> {
  const ended = work.then(
    () => true,
    () => true,
  );
  const pause = () => new Promise<false>((resolve) => setTimeout(resolve, PING_MS, false));
  let longestMs = 0;
  while (!(await Promise.race([ended, pause()]))) {
    const fromMs = performance.now();
    await (await fetch(`${url}/ready`)).arrayBuffer();
    longestMs = Math.max(longestMs, performance.now() - fromMs);
  }
  return longestMs;
}

function growthOf(before: Measurement | undefined, now: Measurement): string {
  if (before === undefined) return '';
  const ratio = (field: keyof Measurement) => (now[field] / before[field]).toFixed(1);
  const [objects, seconds, cpu] = [ratio('objects'), ratio('seconds'), ratio('cpu')];
  return `; ${objects} × the objects, ${seconds} × the time, ${cpu} × the CPU`;
}

async function kill(table: ManyObjects, statement: LargeStatement): Promise<void> {
  for (const points of statement.result === undefined ? UPSERT_KILLS : MUTATION_KILLS) {
    const [first, ...again] = points;
    const outcome = await runUntilKilled(table, statement, first, again);
    console.log(`  killed at '${points.join("', then '")}': ${outcome}`);
  }
}
