/**
 * `npm run bench -- views [--hosts 1000] [--days 5]`
 *
 * Measures an hourly materialized view of the TSBS cpu table, after one day of history and after
 * all days. The defaults load 43 million rows, and a further nine million for the last two figures.
 *
 *   backfill    from CREATE until no bin is stale; DuckDB computes the same from the objects
 *   queries     on the view, and the equivalent on the table; their results must be equal
 *   late row    the number of bins that are recomputed after it
 *   ingestion   server CPU time per row until all is sealed and refreshed, with and without a view
 */
import assert from 'node:assert/strict';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { differenceOf } from './lib/compare-results.ts';
import { numberFlag } from './lib/flags.ts';
import { Harness } from './lib/harness.ts';
import { describeMachine, median } from './lib/machine.ts';
import { ObjectReader } from './lib/object-reader.ts';
import { cpuRows, END_MS, rowCount } from './lib/tsbs/cpu-data.ts';
import { Tessera } from './lib/tsbs/tessera.ts';

const HOUR_MS = 3_600_000;
const HOSTS = numberFlag('hosts', 1000);
const HISTORY_HOURS = 24 * numberFlag('days', 5);
const SLICE_HOURS = 6;
const SLICES = [false, true, true, false];
/** All rows are older than the table's hour of memory retention. */
const FROM_MS = END_MS - (HISTORY_HOURS + SLICES.length * SLICE_HOURS + 2) * HOUR_MS;
const RUNS = 7;

const AGGREGATES = 'avg(usage_user) AS mean, max(usage_system) AS peak, count(*) AS samples';
const HOURLY = `SELECT bin(time, 1h) AS hour, hostname, ${AGGREGATES} FROM bench.cpu GROUP BY 1, 2`;
const QUERIES = {
  'one host by hour': (from: string) => `SELECT hour, mean FROM ${from} WHERE hostname = 'host_7'`,
  'all hosts by hour': (from: string) =>
    `SELECT hour, avg(mean), max(peak) FROM ${from} GROUP BY 1`,
};

console.log(`machine   ${describeMachine()}`);
await Harness.run(async (harness) => {
  const dataDir = join(harness.directory, 'tessera');
  const tessera = new Tessera({ dataDir, hours: HISTORY_HOURS, memoryHours: 1, takes: 'lines' });
  await harness.start(tessera);
  let loadedHours = 0;
  const load = async (hours: number): Promise<void> => {
    await tessera.loadAhead({ hosts: HOSTS, hours }, FROM_MS + loadedHours * HOUR_MS);
    loadedHours += hours;
    await tessera.advance(1);
  };
  for (const hours of new Set([24, HISTORY_HOURS])) {
    await load(hours - loadedHours);
    console.log(`${rowCount({ hosts: HOSTS, hours }).toLocaleString('en')} rows`);
    await measureView(tessera, dataDir);
  }
  const seconds = { withView: 0, without: 0 };
  for (const hasView of SLICES) {
    if (!hasView) await tessera.executeSql('DROP MATERIALIZED VIEW IF EXISTS bench.hourly');
    else await backfill(tessera);
    const before = tessera.cpuSeconds();
    await load(SLICE_HOURS);
    seconds[hasView ? 'withView' : 'without'] += tessera.cpuSeconds() - before;
  }
  const rows = rowCount({ hosts: HOSTS, hours: (SLICES.length / 2) * SLICE_HOURS });
  const [without, withView] = [seconds.without, seconds.withView].map((all) =>
    ((all * 1e6) / rows).toFixed(2),
  );
  const share = (100 * (seconds.withView / seconds.without - 1)).toFixed(0);
  console.log(
    `ingestion   ${without} µs per row without a view, ${withView} µs with it: ${share} %`,
  );
});

/** Resolves with the seconds that it took. */
async function backfill(tessera: Tessera): Promise<number> {
  const startMs = performance.now();
  await tessera.executeSql(`CREATE MATERIALIZED VIEW IF NOT EXISTS bench.hourly AS ${HOURLY}`);
  while ((await tessera.metric('tessera_views_stale')) > 0) await sleep(100);
  return (performance.now() - startMs) / 1000;
}

async function measureView(tessera: Tessera, dataDir: string): Promise<void> {
  const seconds = await backfill(tessera);
  const reader = await ObjectReader.open(dataDir);
  const { ms: peerMs } = await reader.executeSql(
    `SELECT sum(mean), sum(peak), sum(samples) FROM (SELECT ${AGGREGATES} FROM ${reader.tables[0]}
       GROUP BY date_trunc('hour', time), hostname)`,
  );
  await reader.close();
  const ratio = ((seconds * 1000) / peerMs).toFixed(2);
  console.log(
    `  backfill  ${seconds.toFixed(1)} s; DuckDB ${(peerMs / 1000).toFixed(1)} s; ratio ${ratio}`,
  );
  await tessera.advance(1);
  for (const [name, query] of Object.entries(QUERIES)) {
    const view = await timed(tessera, query('bench.hourly'));
    const table = await timed(tessera, query(`(${HOURLY})`));
    assert.equal(differenceOf({ keys: 1 }, table.rows, view.rows), undefined);
    console.log(`  ${name}  view ${view.ms.toFixed(1)} ms; table ${table.ms.toFixed(1)} ms`);
  }
  const refreshed = () => tessera.metric('tessera_view_bins_refreshed_total');
  const before = await refreshed();
  const late = cpuRows({ hosts: 1, hours: 1, intervalMs: HOUR_MS }, FROM_MS + before * 1000 + 1);
  await tessera.load(late);
  await tessera.advance(1);
  console.log(`  late row  ${(await refreshed()) - before} bin recomputed`);
  await tessera.executeSql('DROP MATERIALIZED VIEW bench.hourly');
}

async function timed(tessera: Tessera, sql: string) {
  const runs = [];
  for (let run = 0; run < RUNS; run++) runs.push(await tessera.executeSql(sql));
  return { ms: median(runs.map(({ ms }) => ms)), rows: runs[0]!.rows };
}
