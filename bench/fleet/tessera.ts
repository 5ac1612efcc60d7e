/** Loads a fleet into a single server, lets it compact, and reports what its queries read. */
import { join, resolve } from 'node:path';
import { numberFlag, switchFlag, textFlag } from '../lib/flags.ts';
import type { Harness } from '../lib/harness.ts';
import { peakMemoryBytes, readBytes } from '../lib/machine.ts';
import type { TimedRows } from '../lib/tsbs/system.ts';
import { DIALECT, Tessera } from '../lib/tsbs/tessera.ts';
import { bodiesOf } from './lines.ts';
import { measureWarm, type Outcome, repeat } from './measure.ts';
import { Home, type Scenario, tesseraHome } from './scenario.ts';
import { type Dialect, type FleetQuery, HOUR_MS, TABLE } from './workloads.ts';

export const SQL: Dialect = { ...DIALECT, maxBy: 'max_by', regexpLike: 'regexp_like' };
export const MEMORY_FLAGS = ['--memory-limit', textFlag('memory-limit') ?? '2G'];
/** The kinds of maintenance that the scheduler limits to half of the time. */
const THROTTLED = ['divide', 'merge', 'compact', 'retile'];
const COUNTERS = [
  'tessera_query_index_lookups_total',
  'tessera_magnetic_ranges_read_total',
  'tessera_magnetic_range_bytes_read_total',
];

/** `program` is that of another checkout, which has a data directory of its own. */
export async function measureTessera(
  harness: Harness,
  scenario: Scenario,
  program?: string,
): Promise<Outcome> {
  const label = program && `against${resolve(program, '..', '..').replaceAll(/\W/g, '-')}`;
  const reloads = program === undefined && switchFlag('reload');
  const home = new Home(tesseraHome(scenario, label), { reloads });
  const hours = Math.ceil((Date.now() - scenario.fromMs) / HOUR_MS);
  const dataDir = join(home.path, 'data');
  const tessera = new Tessera({ dataDir, hours, takes: 'lines', flags: MEMORY_FLAGS, program });
  await harness.start(tessera);
  if (home.isLoaded) await compact(tessera, hours);
  else await load(tessera, scenario, hours);
  const count = Number((await tessera.executeSql(`SELECT count(*) FROM ${TABLE}`)).rows[0]?.[0]);
  if (count !== scenario.series * scenario.readings) throw new Error(`the table has ${count} rows`);
  home.markLoaded();
  const runs = new Map<string, readonly TimedRows[]>();
  for (const query of scenario.queries) runs.set(query.name, await measureReads(tessera, query));
  const warm = await measureWarm(scenario.queries, ({ sql }, run) =>
    tessera.executeSql(sql(run, SQL)),
  );
  for (const [name, later] of warm) runs.set(name, later);
  const bytes = tessera.objectBytes();
  await harness.stop();
  return { name: program === undefined ? 'Tessera' : `other ${tessera.version}`, runs, bytes };
}

async function load(tessera: Tessera, scenario: Scenario, hours: number): Promise<void> {
  const rows = scenario.series * scenario.readings;
  await tessera.createTable('fleet', hours + 1, scenario.partitionKey);
  const rate = numberFlag('rate', Number.POSITIVE_INFINITY);
  const loading = await tessera.streamLines('fleet', bodiesOf(scenario, rate));
  const due = await tessera.metric('tessera_tile_work_due');
  console.log(
    `load      ${Math.round(rows / loading)} rows/s for ${loading.toFixed(0)} s; ${due} tasks due`,
  );
  const draining = await compact(tessera, hours);
  const written = await tessera.metric('tessera_seal_rows_written_total');
  const bytes = await tessera.metric('tessera_magnetic_written_bytes_total');
  const work = await tessera.metric('tessera_tile_work_seconds_sum');
  let throttled = 0;
  for (const kind of THROTTLED)
    throttled += await tessera.metric('tessera_tile_work_seconds_sum', `kind="${kind}"`);
  console.log(
    `compact   ${draining.toFixed(0)} s more; ${(written / rows).toFixed(2)} writes per row, ` +
      `${(bytes / tessera.objectBytes()).toFixed(2)} per byte; ` +
      `${(work - throttled).toFixed(0)} s of seals and ${throttled.toFixed(0)} s of compaction; ` +
      `${tessera.cpuSeconds().toFixed(0)} s of CPU, peak RSS ${(peakMemoryBytes(tessera.pid) / 1e6).toFixed(0)} MB`,
  );
  // Tasks run one at a time. Advancing the clock suspends the pause after each throttled one.
  const sustained = rows / Math.max(loading + draining, work + throttled);
  console.log(`sustained ${Math.round(sustained)} rows/s, including all compaction and its pauses`);
}

/** Resolves with the seconds that the remaining maintenance has taken. */
async function compact(tessera: Tessera, hours: number): Promise<number> {
  const startMs = performance.now();
  // The first step seals all rows. By the second, their last window has stopped growing.
  await tessera.advance(hours + 3);
  await tessera.advance(hours + 48);
  return (performance.now() - startMs) / 1000;
}

/** Runs a query, and prints what pruning leaves of the table and what a run reads on average. */
async function measureReads(
  tessera: Tessera,
  { name, sql }: FleetQuery,
): Promise<readonly TimedRows[]> {
  const counters = () => Promise.all(COUNTERS.map((counter) => tessera.metric(counter)));
  const before = await counters();
  const readBefore = readBytes(tessera.pid);
  const runs = await repeat((run) => tessera.executeSql(sql(run, SQL)));
  const read = (readBytes(tessera.pid) - readBefore) / runs.length;
  const [lookups = 0, ranges = 0, rangeBytes = 0] = (await counters()).map(
    (count, at) => (count - before[at]!) / runs.length,
  );
  const plan = (await tessera.executeSql(`EXPLAIN ${sql(0, SQL)}`)).rows.join('\n');
  console.log(
    `reads     ${name.padEnd(22)}${/\d+ of \d+ objects/.exec(plan)?.[0] ?? 'no objects'}, ` +
      `${lookups.toFixed(1)} by index; ${ranges.toFixed(1)} ranges with ${(rangeBytes / 1e3).toFixed(0)} kB; ` +
      `${(read / 1e3).toFixed(0)} kB in all; first of ${runs.length} runs ${runs[0]?.ms.toFixed(1)} ms`,
  );
  return runs;
}
