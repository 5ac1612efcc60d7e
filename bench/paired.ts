/**
 * `npm run bench -- paired --against PROGRAM [--rows 1000000] [--seed 1] [--workloads A,B…]`
 *
 * Finds regressions against the bin/tessera.cjs of another checkout, on the workloads of
 * `fast-paths`. Both servers load the rows at the same time, and then take turns with each query, so
 * that changes in the machine's speed affect both. A ratio is this build's time divided by the
 * other's: CPU time for writes and seals, and wall-clock time for queries.
 *
 * Where tiles are cut depends on timing. Both servers therefore get the other build's sealed rows,
 * so that build must be the older one.
 */
import { cpSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { sumOf } from '../src/base/numbers/arithmetic.ts';
import { type AblatedWorkload, WORKLOADS } from './fast-paths/workloads.ts';
import { listFlag, numberFlag, textFlag } from './lib/flags.ts';
import { Harness } from './lib/harness.ts';
import { describeMachine, median } from './lib/machine.ts';
import { Tessera } from './lib/tsbs/tessera.ts';

type Pair = readonly [own: Tessera, other: Tessera];

/** A query is repeated for so long, within these numbers of pairs. The first third is not counted. */
const QUERY_MS = numberFlag('query-ms', 1000);
const [PAIRS_MIN, PAIRS_MAX] = [9, 600];
/** Queries with a higher ratio are listed. */
const LISTED_RATIO = 1.1;
const UNCACHED = '/*+ NO_FAST_PATHS(object_cache, last_value_cache) */ ';

const against = textFlag('against');
const size = { rows: numberFlag('rows', 1_000_000), seed: numberFlag('seed', 1) };
const names = listFlag('workloads') ?? Object.keys(WORKLOADS);
if (against === undefined) throw new Error('--against names the program of the other build');
if (!names.every((name) => name in WORKLOADS))
  throw new Error(`--workloads takes ${Object.keys(WORKLOADS).join(', ')}`);

console.log(`machine   ${describeMachine()}`);
for (const name of names) {
  await Harness.run(async ({ directory }) => {
    const workload = WORKLOADS[name]!(size);
    const serverOf = (home: string, program?: string) =>
      new Tessera({
        dataDir: join(directory, home),
        hours: workload.hours,
        takes: 'lines',
        program,
      });
    const pair: Pair = [serverOf('own'), serverOf('other', against)];
    try {
      for (const server of pair) await server.start();
      await measure(name, workload, pair, directory);
    } finally {
      for (const server of pair) await server.stop();
    }
  });
}

async function measure(
  name: string,
  workload: AblatedWorkload,
  pair: Pair,
  directory: string,
): Promise<void> {
  const { hours, queries } = workload;
  await compareCpu(`${name}, writes`, pair, (server) => workload.load(server));
  await compareQueries(`${name}, hot`, pair, queries);
  await compareCpu(`${name}, seals`, pair, async (server) => {
    await server.makeMagnetic();
    await server.advance(hours + 48);
  });
  for (const server of pair) await server.stop();
  rmSync(join(directory, 'own'), { recursive: true });
  cpSync(join(directory, 'other'), join(directory, 'own'), { recursive: true });
  for (const server of pair) await server.start();
  // An object enters the object cache after it has been requested twice.
  for (const sql of [...queries, ...queries])
    for (const server of pair) await server.executeSql(sql);
  await Promise.all(pair.map((server) => server.settle()));
  await compareQueries(`${name}, cached`, pair, queries);
  await compareQueries(
    `${name}, uncached`,
    pair,
    queries.map((sql) => UNCACHED + sql),
  );
}

async function compareCpu(group: string, pair: Pair, work: (server: Tessera) => Promise<unknown>) {
  const before = pair.map((server) => server.cpuSeconds());
  await Promise.all(pair.map(work));
  const [own = 0, other = 0] = pair.map((server, at) => server.cpuSeconds() - before[at]!);
  console.log(`${group.padEnd(24)}${(own / other).toFixed(2)} of ${other.toFixed(1)} CPU seconds`);
}

async function compareQueries(group: string, pair: Pair, queries: readonly string[]) {
  const all = [];
  for (const sql of queries) all.push({ sql, ...(await ratioOf(pair, sql)) });
  const mean = Math.exp(sumOf(all, ({ ratio }) => Math.log(ratio)) / all.length);
  const worst = Math.max(...all.map(({ ratio }) => ratio));
  console.log(
    `${group.padEnd(24)}${mean.toFixed(2)} in the geometric mean, at worst ${worst.toFixed(2)}`,
  );
  for (const { sql, ratio, otherMs } of all.filter(({ ratio }) => ratio > LISTED_RATIO))
    console.log(`  ${ratio.toFixed(2)} of ${otherMs.toFixed(1)} ms: ${sql.replace(UNCACHED, '')}`);
}

/** Each server goes first in half of the pairs. */
async function ratioOf([own, other]: Pair, sql: string) {
  const runs: { readonly ratio: number; readonly otherMs: number }[] = [];
  for (let ms = 0; runs.length < (ms < QUERY_MS ? PAIRS_MAX : PAIRS_MIN);) {
    const early = runs.length % 2 === 0 ? await other.executeSql(sql) : undefined;
    const [ours, theirs] = [await own.executeSql(sql), early ?? (await other.executeSql(sql))];
    if (ours.rows.length !== theirs.rows.length) throw new Error(`the result differs: ${sql}`);
    runs.push({ ratio: ours.ms / theirs.ms, otherMs: theirs.ms });
    ms += ours.ms + theirs.ms;
  }
  const counted = runs.slice(Math.floor(runs.length / 3));
  return {
    ratio: median(counted.map(({ ratio }) => ratio)),
    otherMs: median(counted.map(({ otherMs }) => otherMs)),
  };
}
