/**
 * `npm run bench -- fast-paths [--rows 1000000] [--seed 1] [--workloads A,B…]`
 *
 * Measures what each fast path gains. Every query of the dashboard, fleet, metric and event
 * workloads runs as it is, and then once more without each fast path that it has taken. Rows are
 * hot, sealed and cached, or sealed and uncached. A gain is the wall-clock time without the path
 * divided by the time with it.
 */
import { join } from 'node:path';
import { FAST_PATHS, type FastPath } from '../src/base/fast-paths.ts';
import { type AblatedWorkload, WORKLOADS } from './fast-paths/workloads.ts';
import { listFlag, numberFlag } from './lib/flags.ts';
import { Harness } from './lib/harness.ts';
import { describeMachine, median } from './lib/machine.ts';
import { Tessera } from './lib/tsbs/tessera.ts';

interface Gain {
  readonly path: FastPath;
  readonly workload: string;
  readonly ratio: number;
}

/** Pairs of runs are repeated until they have taken this long, or have reached this number. */
const PAIRS_MS = 200;
const PAIRS_MAX = 9;

const size = { rows: numberFlag('rows', 1_000_000), seed: numberFlag('seed', 1) };
const names = listFlag('workloads') ?? Object.keys(WORKLOADS);
if (!names.every((name) => name in WORKLOADS))
  throw new Error(`--workloads takes ${Object.keys(WORKLOADS).join(', ')}`);

console.log(`machine   ${describeMachine()}`);
const gains: Gain[] = [];
for (const name of names)
  await Harness.run((harness) => measure(harness, name, WORKLOADS[name]!(size)));
report();

async function measure(harness: Harness, name: string, workload: AblatedWorkload): Promise<void> {
  const { hours, queries } = workload;
  const dataDir = join(harness.directory, 'data');
  const tessera = new Tessera({ dataDir, hours, takes: 'lines' });
  await harness.start(tessera);
  await workload.load(tessera);
  const measureAll = async (disabled: readonly FastPath[], some = queries): Promise<void> => {
    for (const sql of some) {
      for (const path of await pathsOf(tessera, hinted(sql, disabled))) {
        // Any hint keeps a statement off the request threads, so the baseline stays off them too.
        const baseline: readonly FastPath[] =
          path === 'request_threads' ? [] : [...disabled, 'request_threads'];
        const ratio = await ratioOf(
          tessera,
          hinted(sql, [...baseline, path]),
          hinted(sql, baseline),
        );
        gains.push({ path, workload: name, ratio });
      }
    }
  };
  await measureAll([]);
  await tessera.makeMagnetic();
  // A window is re-tiled once it has stopped growing.
  await tessera.advance(hours + 48);
  // An object enters the object cache after it has been requested twice.
  for (const sql of [...queries, ...queries]) await tessera.executeSql(sql);
  await tessera.settle();
  await measureAll([]);
  await measureAll(['object_cache', 'last_value_cache']);
  for (const load of workload.lateLoads ?? []) {
    await load(tessera);
    await measureAll([], queries.slice(0, 1));
  }
}

function hinted(sql: string, disabled: readonly FastPath[]): string {
  return disabled.length === 0 ? sql : `/*+ NO_FAST_PATHS(${disabled}) */ ${sql}`;
}

/** Returns the fast paths of a statement's second run, which may find the plan of its first. */
async function pathsOf(tessera: Tessera, sql: string): Promise<readonly FastPath[]> {
  await tessera.executeSql(sql);
  const before = await tessera.metricSeries('tessera_query_fast_paths_total');
  await tessera.executeSql(sql);
  const after = await tessera.metricSeries('tessera_query_fast_paths_total');
  const changed = after.filter((line) => !before.includes(line));
  return FAST_PATHS.filter((path) => changed.some((line) => line.includes(`"${path}"`)));
}

/** The two statements alternate, so that noise affects both. A slow pair is run only once. */
async function ratioOf(tessera: Tessera, without: string, whole: string): Promise<number> {
  const ratios: number[] = [];
  for (let ms = 0; ms < PAIRS_MS && ratios.length < PAIRS_MAX;) {
    const [slow, fast] = [await tessera.executeSql(without), await tessera.executeSql(whole)];
    if (slow.rows.length !== fast.rows.length) throw new Error(`the result differs: ${without}`);
    ratios.push(slow.ms / fast.ms);
    ms += slow.ms + fast.ms;
  }
  return median(ratios);
}

function report(): void {
  const line = (cells: readonly string[]) =>
    console.log(
      cells
        .map((cell) => cell.padEnd(23))
        .join('')
        .trimEnd(),
    );
  console.log('\nmedian gain, best gain and (statements that took the path)');
  line(['', ...names]);
  for (const path of FAST_PATHS) {
    const cells = names.map((name) => {
      const ratios = gains
        .filter((gain) => gain.path === path && gain.workload === name)
        .map(({ ratio }) => ratio);
      if (ratios.length === 0) return '-';
      return `${median(ratios).toFixed(1)}, ${Math.max(...ratios).toFixed(1)} (${ratios.length})`;
    });
    line([path, ...cells]);
  }
}
