/**
 * `npm run bench -- questions [--seed N] [--table events|metrics] [--rows 1000000]
 * [--questions 40] [--states memory,cold,warm,constrained] [--alone] [--keep DIRECTORY] [--json FILE]`
 *
 * Runs random queries on a random table, both generated from the seed. Odd seeds generate events
 * and even seeds metrics, unless `--table` is given. Tessera is measured by wall clock and by CPU
 * time in each state, beside a peer:
 *
 *   memory        rows stay in the memory store if they fit   ClickHouse
 *   cold          the first query after a restart             a new DuckDB instance
 *   warm          all rows are sealed, and caches are warm    ClickHouse
 *   constrained   the data is much larger than memory         DuckDB with the same memory limit
 *   mixed         only recent and late rows are in memory     ClickHouse; not run by default
 *
 * DuckDB reads the objects that Tessera wrote. ClickHouse is the chdb library, and `--alone` skips
 * it. `--keep` keeps its installation for later runs. The benchmark fails if a query fails or its
 * result differs from DuckDB's exact result.
 */
import { recordVersion } from './lib/figures.ts';
import { numberFlag, switchFlag, textFlag } from './lib/flags.ts';
import { Harness, loadText } from './lib/harness.ts';
import { writeResults } from './lib/json-file.ts';
import { describeMachine } from './lib/machine.ts';
import { DUCKDB_VERSION } from './lib/object-reader.ts';
import { Random } from './lib/random.ts';
import type { Measurement } from './questions/measure.ts';
import { coldDuckDb, constrainedDuckDb, exactResults, warmClickHouse } from './questions/peers.ts';
import {
  comparisonsJson,
  differencesOf,
  printComparisons,
  type QueryComparison,
  recordComparisons,
} from './questions/report.ts';
import { parseStates, STATES, type State } from './questions/states.ts';
import { DIALECT, TesseraStates } from './questions/tessera-states.ts';
import { eventWorkload, metricWorkload } from './questions/workloads.ts';

const HOUR_MS = 3_600_000;

const seed = numberFlag('seed', (Date.now() % 1e6) + 1);
const states = parseStates(textFlag('states'));
const kind = textFlag('table') ?? (seed % 2 === 1 ? 'events' : 'metrics');
if (kind !== 'events' && kind !== 'metrics') throw new Error('--table takes events or metrics');
const workload = (kind === 'events' ? eventWorkload : metricWorkload)(new Random(seed), {
  rows: numberFlag('rows', 1_000_000),
  queries: numberFlag('questions', 40),
  untilMs: Math.floor(Date.now() / HOUR_MS) * HOUR_MS,
});

console.log(`machine   ${describeMachine()}`);
console.log(`table     seed ${seed}, ${kind}: ${JSON.stringify(workload.table)}`);
await Harness.run(async (harness) => {
  const results = await compare(harness);
  printComparisons(states, results);
  recordComparisons(kind, results);
  recordVersion('DuckDB', DUCKDB_VERSION);
  console.log(`load      ${loadText()} after the run, which took ${process.uptime().toFixed(0)} s`);
  const { rows } = workload.table;
  writeResults({ questions: { seed, table: kind, rows, questions: comparisonsJson(results) } });
  if (results.some((result) => differencesOf(result).length > 0)) process.exitCode = 1;
});

async function compare(harness: Harness): Promise<readonly QueryComparison[]> {
  const tessera = new TesseraStates(harness, workload);
  const { dataDir } = tessera;
  const inMemory = await tessera.load(states.includes('memory'));
  const exact = await exactResults(dataDir, workload);
  const needsClickHouse =
    !switchFlag('alone') && states.some((state) => STATES[state].peer === 'ClickHouse');
  const clickHouse = needsClickHouse ? await warmClickHouse(harness, dataDir, workload) : [];
  const measurePeer = async (state: State): Promise<readonly Measurement[]> => {
    if (STATES[state].peer === 'ClickHouse') return clickHouse;
    return await (state === 'cold' ? coldDuckDb : constrainedDuckDb)(dataDir, workload);
  };
  const runs: { state: State; ours: readonly Measurement[]; peer: readonly Measurement[] }[] = [];
  for (const state of states) {
    const ours = state === 'memory' ? inMemory : await tessera[state]();
    runs.push({ state, ours, peer: await measurePeer(state) });
  }
  return workload.queries.map((query, at) => ({
    query,
    sql: query.sql(DIALECT),
    exact: exact[at] as Measurement,
    states: new Map(
      runs.map(({ state, ours, peer }) => [
        state,
        { tessera: ours[at] as Measurement, peer: peer[at] },
      ]),
    ),
  }));
}
