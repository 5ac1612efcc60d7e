/**
 * `npm run bench -- sql-rows [--hosts 1000] [--hours 12] [--runs 7] [--json FILE]`
 *
 * Measures the overhead of scanning Tessera's tiles from SQL. Each statement runs alternately on a
 * server with all rows in memory, and on DuckDB with the same number of threads and the rows in a
 * native table. Tessera's times include HTTP and serialising the pages; DuckDB's end when it has
 * the result. On a busy machine only CPU time is comparable, because the server's query workers
 * yield to other processes.
 */
import { join } from 'node:path';
import { numberFlag } from './lib/flags.ts';
import { Harness, loadText } from './lib/harness.ts';
import { writeResults } from './lib/json-file.ts';
import { cpuMs, describeMachine, median } from './lib/machine.ts';
import { cpuRows, type DataScope, END_MS, hostName, rowCount } from './lib/tsbs/cpu-data.ts';
import { measureLoad } from './lib/tsbs/measure.ts';
import { Tessera } from './lib/tsbs/tessera.ts';
import { NativeTable } from './sql-rows/native-table.ts';

const SCOPE: DataScope = { hosts: numberFlag('hosts', 1000), hours: numberFlag('hours', 12) };
const RUNS = numberFlag('runs', 7);

/** Some statements select only the last two hours. */
const RECENT_MS = 2 * 3_600_000;
const FROM = BigInt(END_MS - RECENT_MS) * 1_000_000n;

/**
 * A statement template. It takes the table, the start of the recent rows and an hour expression.
 */
type Statement = (cpu: string, from: string, hour: string) => string;
const STATEMENTS: readonly (readonly [name: string, sql: Statement])[] = [
  [
    'rows by an integer function',
    (cpu) => `SELECT count(*) FROM ${cpu} WHERE mod(CAST(usage_user AS bigint), 7) = 3`,
  ],
  ['rows by a sine', (cpu) => `SELECT count(*) FROM ${cpu} WHERE sin(usage_user) > 0.5`],
  [
    'a sum for hosts by a string function',
    (cpu) => `SELECT sum(usage_user) FROM ${cpu} WHERE reverse(hostname) LIKE '7%'`,
  ],
  [
    'an average by hour of the day',
    (cpu, _, hour) =>
      `SELECT max(mean) FROM (SELECT avg(usage_user) AS mean FROM ${cpu} GROUP BY ${hour})`,
  ],
  [
    'rows above the average of their host',
    (cpu) =>
      `SELECT count(*) FROM ${cpu} a
           JOIN (SELECT hostname, avg(usage_user) AS mean FROM ${cpu} GROUP BY hostname) b
           ON a.hostname = b.hostname WHERE a.usage_user > b.mean`,
  ],
  [
    'a join by host and time, two hours',
    (cpu, from) =>
      `SELECT sum(a.usage_user - b.usage_system) FROM ${cpu} a JOIN ${cpu} b
           ON a.hostname = b.hostname AND a.time = b.time WHERE a.time >= ${from} AND b.time >= ${from}`,
  ],
  [
    'a window over each host, two hours',
    (cpu, from) =>
      `SELECT max(delta) FROM (SELECT
             usage_user - lag(usage_user) OVER (PARTITION BY hostname ORDER BY time) AS delta
           FROM ${cpu} WHERE time >= ${from})`,
  ],
];

interface Cost {
  readonly ms: number;
  readonly cpuMs: number;
}

const machine = describeMachine();
console.log(`machine   ${machine}`);
await Harness.run(async (harness) => {
  const dataDir = join(harness.directory, 'tessera');
  const tessera = new Tessera({ dataDir, hours: SCOPE.hours, takes: 'lines' });
  await harness.start(tessera);
  await measureLoad(tessera, SCOPE);
  const table = await NativeTable.of(cpuRows(SCOPE), hostName, join(harness.directory, 'spill'));
  console.log(`rows      ${rowCount(SCOPE)}`);
  const statements: Record<string, object> = {};
  for (const [name, sql] of STATEMENTS) {
    const ours = sql('bench.cpu', `from_nanoseconds(${FROM})`, 'hour(time)');
    const theirs = sql('cpu', String(FROM), '(time // 3600000000000) % 24');
    const tiles: Cost[] = [];
    const native: Cost[] = [];
    for (let run = 0; run <= RUNS; run++) {
      const [one, other] = [
        await measureTessera(tessera, ours),
        await measureNativeTable(table, theirs),
      ];
      if (one.value !== other.value) {
        throw new Error(`${name}: ${one.value} from Tessera, ${other.value} from DuckDB`);
      }
      // The first run only warms up.
      if (run === 0) continue;
      tiles.push(one);
      native.push(other);
    }
    const result = { tiles: middle(tiles), own_table: middle(native) };
    statements[name] = result;
    console.log(`query     ${name}: ${textOf(result.tiles, result.own_table)}, load ${loadText()}`);
  }
  writeResults({ sql_rows: { machine, rows: rowCount(SCOPE), statements } });
  await table.close();
  await harness.stop();
});

async function measureTessera(tessera: Tessera, sql: string): Promise<Cost & { value: number }> {
  const cpuBefore = tessera.cpuSeconds();
  const { ms, rows } = await tessera.executeSql(sql);
  return { ms, cpuMs: (tessera.cpuSeconds() - cpuBefore) * 1000, value: Number(rows[0]?.[0]) };
}

async function measureNativeTable(
  table: NativeTable,
  sql: string,
): Promise<Cost & { value: number }> {
  const [cpuBefore, startMs] = [cpuMs(), performance.now()];
  const value = await table.execute(sql);
  return { ms: performance.now() - startMs, cpuMs: cpuMs() - cpuBefore, value };
}

/** Returns the median latency and the mean CPU time, which has a resolution of only 10 ms. */
function middle(costs: readonly Cost[]): Cost {
  const cpu = costs.reduce((sum, cost) => sum + cost.cpuMs, 0);
  return { ms: median(costs.map(({ ms }) => ms)), cpuMs: cpu / costs.length };
}

function textOf(tiles: Cost, native: Cost): string {
  const text = ({ ms, cpuMs: cpu }: Cost): string => `${ms.toFixed(0)} ms (CPU ${cpu.toFixed(0)})`;
  const ratio = `${(tiles.ms / native.ms).toFixed(2)} (CPU ${(tiles.cpuMs / native.cpuMs).toFixed(2)})`;
  return `tiles ${text(tiles)}, DuckDB's table ${text(native)}, ratio ${ratio}`;
}
