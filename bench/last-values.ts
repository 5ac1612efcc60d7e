/**
 * `npm run bench -- last-values [--hosts 100] [--hours 1,4,16] [--runs 200]`
 *
 * Measures how the query for the newest row of each host grows with the history of a table, with
 * and without its fast paths. Tiles are small, so that a short history has many objects. The newest
 * rows are first in the memory store, and then sealed.
 */
import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { numberFlag, textFlag } from './lib/flags.ts';
import { Harness } from './lib/harness.ts';
import { describeMachine, median } from './lib/machine.ts';
import { MEASURES, rowCount } from './lib/tsbs/cpu-data.ts';
import { measureLoad } from './lib/tsbs/measure.ts';
import { newestRowsBy } from './lib/tsbs/sql.ts';
import { Tessera } from './lib/tsbs/tessera.ts';

const HOSTS = numberFlag('hosts', 100);
const HOURS = (textFlag('hours') ?? '1,4,16').split(',').map(Number);
const RUNS = numberFlag('runs', 200);
const TILE_ROWS = 20_000;
const QUERY = newestRowsBy('MAX_BY', 'bench.cpu')(MEASURES);
const VARIANTS = { 'last rows': QUERY, 'all rows': `/*+ NO_FAST_PATHS(last_rows) */ ${QUERY}` };

console.log(`machine   ${describeMachine()}`);
await Harness.run(async (harness) => {
  for (const hours of HOURS) {
    const scope = { hosts: HOSTS, hours };
    const dataDir = join(harness.directory, `tessera-${hours}`);
    const flags = ['--tile-rows', `${TILE_ROWS}`];
    const tessera = new Tessera({ dataDir, hours, takes: 'lines', flags });
    await harness.start(tessera);
    await measureLoad(tessera, scope);
    await measure(tessera, `${rowCount(scope)} rows, newest hot`);
    await tessera.makeMagnetic();
    await measure(tessera, `${rowCount(scope)} rows, all sealed`);
    await harness.stop();
    rmSync(dataDir, { recursive: true, force: true });
  }
});

async function measure(tessera: Tessera, state: string): Promise<void> {
  // These runs fill the caches, and let the JIT compiler finish.
  for (const sql of Object.values(VARIANTS)) {
    for (let run = 0; run < RUNS; run++) await tessera.executeSql(sql);
  }
  await tessera.settle();
  const { rows: plan } = await tessera.executeSql(`EXPLAIN ${QUERY}`);
  const objects = /(\d+) objects answered by the last-value cache/.exec(plan.join())?.[1] ?? 0;
  console.log(`history   ${state}; the cache replaces ${objects} objects`);
  for (const [name, sql] of Object.entries(VARIANTS)) {
    const times: number[] = [];
    const cpuSeconds = tessera.cpuSeconds();
    for (let run = 0; run < RUNS; run++) {
      const { ms, rows } = await tessera.executeSql(sql);
      if (rows.length !== HOSTS) throw new Error(`${sql} returned ${rows.length} rows`);
      times.push(ms);
    }
    const cpuMs = ((tessera.cpuSeconds() - cpuSeconds) * 1000) / RUNS;
    console.log(
      `query     ${name}: median ${median(times).toFixed(2)} ms, CPU ${cpuMs.toFixed(2)} ms`,
    );
  }
}
