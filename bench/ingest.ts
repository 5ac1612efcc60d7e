/**
 * `npm run bench -- ingest [FLAGS]`
 *
 * Measures every write protocol. Request bodies are prepared beforehand. Rows per second cover the
 * time until the last acknowledgement. CPU time and memory also cover the sealing and compaction of
 * all rows, which are then counted.
 *
 *   --workloads A,B…     of records, lines, events, remote-write and otlp; all
 *   --series N,N…        active series; 1,000, 100,000 and a million
 *   --rows N             rows of each run; by default 3 to 36 million, depending on their width
 *   --memory-limit SIZE  4G
 *   --alone              skips VictoriaMetrics, which is built with Go
 *   --against PROGRAM    also measures the bin/tessera.cjs of another checkout
 *   --cluster            runs Tessera as three members on NATS and Ceph, whose CPU is not counted
 *   --hot                keeps the rows in the memory store, and reports their size instead
 *   --keep DIRECTORY     keeps the peer and the bodies for later runs
 */
import { mkdirSync } from 'node:fs';
import { preparedBodies } from './ingest/bodies.ts';
import { type Cost, type Load, loadTessera, loadVictoriaMetrics } from './ingest/systems.ts';
import { WORKLOADS } from './ingest/workloads.ts';
import { recordFigures } from './lib/figures.ts';
import { listFlag, numberFlag, switchFlag, textFlag } from './lib/flags.ts';
import { Harness } from './lib/harness.ts';
import { describeMachine, quantile } from './lib/machine.ts';

const ALL = Object.keys(WORKLOADS);
const names = listFlag('workloads') ?? ALL;
const sizes = (listFlag('series') ?? [1000, 100_000, 1_000_000]).map(Number);
if (!names.every((name) => ALL.includes(name))) throw new Error(`--workloads takes ${ALL.join()}`);
if (!sizes.every((size) => Number.isInteger(size) && size > 0))
  throw new Error('--series takes positive integers');

console.log(`machine   ${describeMachine()}`);
for (const name of names) await measureSizes(name);

async function measureSizes(name: string): Promise<void> {
  let smallest: Cost | undefined;
  for (const series of sizes) {
    await Harness.run(async (harness) => {
      const own = await compare(harness, name, series);
      const growth = smallest && (own.cpuSeconds / smallest.cpuSeconds).toFixed(2);
      if (growth) console.log(`growth    ${growth} times the CPU time of ${sizes[0]} series`);
      smallest ??= own;
    });
  }
}

async function compare(harness: Harness, name: string, series: number): Promise<Cost> {
  const rows = numberFlag('rows', WORKLOADS[name]!.rows);
  const root = textFlag('keep') ?? harness.directory;
  mkdirSync(root, { recursive: true });
  const loadOf = (each: string): Load => ({
    workload: WORKLOADS[each]!,
    bodies: preparedBodies(root, each, { series, rows }),
    rows,
  });
  console.log(`\n${name}: ${rows} rows of ${series} series`);
  const load = loadOf(name);
  const own = await loadTessera(harness, load);
  const report = (system: string, cost: Cost): void => {
    const ratios = `${(own.seconds / cost.seconds).toFixed(2)} of its time, ${(own.cpuSeconds / cost.cpuSeconds).toFixed(2)} of its CPU`;
    console.log(
      `${system.padEnd(10)}${(rows / cost.seconds / 1e3).toFixed(0)} thousand rows/s, ` +
        `${((1e6 * cost.cpuSeconds) / rows).toFixed(2)} µs of CPU per row, ` +
        `peak ${(cost.peakBytes / 1e6).toFixed(0)} MB, ` +
        `p99 ${quantile(cost.latenciesMs, 0.99).toFixed(0)} ms` +
        (cost === own ? '' : `; Tessera takes ${ratios}`),
    );
  };
  report('Tessera', own);
  const row = `${name}, ${series.toLocaleString('en-US')} series`;
  recordCosts(row, rows, own);
  const program = textFlag('against');
  if (program !== undefined) report('other', await loadTessera(harness, load, program));
  const { peer } = load.workload;
  if (peer !== undefined && !switchFlag('alone')) {
    const sent = peer.workload === undefined ? load : loadOf(peer.workload);
    const theirs = await loadVictoriaMetrics(harness, root, sent);
    report('Victoria', theirs);
    recordCosts(row, rows, own, theirs);
  }
  return own;
}

function recordCosts(row: string, rows: number, own: Cost, peer?: Cost): void {
  const line = 'Writes, against VictoriaMetrics';
  const chart = peer && { line, ratios: [own.seconds / peer.seconds] };
  const both = (figure: (cost: Cost) => string) => figure(own) + (peer ? ` (${figure(peer)})` : '');
  const cells = {
    Tessera: rows / own.seconds / 1e3,
    VictoriaMetrics: peer ? rows / peer.seconds / 1e3 : '',
    'million rows': rows / 1e6,
    'CPU per row, µs': both(({ cpuSeconds }) => ((1e6 * cpuSeconds) / rows).toFixed(1)),
    'peak memory, MB': both(({ peakBytes }) => (peakBytes / 1e6).toFixed(0)),
    'p99, ms': both(({ latenciesMs }) => quantile(latenciesMs, 0.99).toFixed(0)),
  };
  recordFigures({ table: 'ingest rate', row, cells, chart });
}
