/**
 * `npm run bench -- fleet [FLAGS]`
 *
 * Measures what one device of a large fleet costs after compaction. Rows arrive as line protocol in
 * time order, with churn and late rows. The results of all systems must be equal.
 *
 *   --series N,N…        sizes of the fleet, with equal history; 1,000, 100,000 and a million
 *   --readings N         rows of each series; 64
 *   --scrapes            Prometheus samples instead of meter readings
 *   --no-partition-key   leaves the table with the default key
 *   --memory-limit SIZE  2G
 *   --rate N             writes this many rows a second, instead of as many as the server takes
 *   --queries A,B…       only the queries whose names contain one of these strings
 *   --peers A,B…         of clickhouse and victoria-metrics (for scrapes; built with Go), or none
 *   --against PROGRAM    also loads and queries the bin/tessera.cjs of another checkout
 *   --s3                 also counts the bytes that a cluster transfers from Ceph (transfers.ts)
 *   --keep DIRECTORY     keeps the peers and the data of all systems, for later runs to reuse
 *   --reload             loads this checkout's data again, although it has been kept
 */

import { comparison, medianMs, type Outcome, warmed } from './fleet/measure.ts';
import { measureClickHouse, measureVictoriaMetrics } from './fleet/peers.ts';
import { type Scenario, scenarioOf } from './fleet/scenario.ts';
import { measureTessera } from './fleet/tessera.ts';
import { reportTransfers } from './fleet/transfers.ts';
import type { FleetQuery } from './fleet/workloads.ts';
import { recordFigures } from './lib/figures.ts';
import { listFlag, switchFlag, textFlag } from './lib/flags.ts';
import { Harness } from './lib/harness.ts';
import { describeMachine } from './lib/machine.ts';

const SIZES = (listFlag('series') ?? [1000, 100_000, 1_000_000]).map(Number);
const PEERS = { clickhouse: measureClickHouse, 'victoria-metrics': measureVictoriaMetrics };
const chosen = listFlag('peers') ?? Object.keys(PEERS);
if (!SIZES.every((size) => Number.isInteger(size) && size > 0))
  throw new Error('--series takes positive integers');
if (!chosen.every((name) => name in PEERS || name === 'none'))
  throw new Error(`--peers takes ${Object.keys(PEERS).join(', ')} or none`);

console.log(describeMachine());
let smallest: Outcome | undefined;
for (const series of SIZES) {
  await Harness.run(async (harness) => {
    const scenario = scenarioOf(series, textFlag('keep') ?? harness.directory);
    console.log(`\n${scenario.name}`);
    const own = await compare(harness, scenario);
    if (smallest !== undefined) reportGrowth(scenario, own, smallest);
    smallest ??= own;
    if (switchFlag('s3')) await reportTransfers(harness.directory, scenario, own);
  });
}

async function compare(harness: Harness, scenario: Scenario): Promise<Outcome> {
  const own = await measureTessera(harness, scenario);
  const others: Outcome[] = [];
  const program = textFlag('against');
  if (program !== undefined) others.push(await measureTessera(harness, scenario, program));
  for (const [name, measurePeer] of Object.entries(PEERS)) {
    const outcome = chosen.includes(name) ? await measurePeer(harness, scenario) : undefined;
    if (outcome !== undefined) others.push(outcome);
  }
  for (const query of scenario.queries.flatMap(withWarm)) {
    const time = `${query.name.padEnd(22)}${medianMs(own, query).toFixed(1).padStart(8)} ms`;
    const ratios = others.flatMap((other) => comparison(query, own, other) ?? []);
    console.log([time, ...ratios].join('  '));
    if (others[0] !== undefined) recordQuery(query, own, others[0]);
  }
  for (const { name, bytes } of [own, ...others]) {
    console.log(`size      ${name} ${(bytes / 1e6).toFixed(1)} MB`);
    recordFigures({
      table: 'fleet',
      row: 'size in MB',
      cells: { [name === own.name ? 'Tessera' : name]: bytes / 1e6 },
    });
  }
  return own;
}

/** Compares the first query, which by default reads one series, with that of the first fleet. */
function reportGrowth({ queries }: Scenario, own: Outcome, first: Outcome): void {
  for (const query of queries.slice(0, 1).flatMap(withWarm)) {
    const ratio = medianMs(own, query) / medianMs(first, query);
    console.log(
      `growth    ${query.name}: ${ratio.toFixed(2)} of the time among ${SIZES[0]} series`,
    );
  }
}

function withWarm(query: FleetQuery): readonly FleetQuery[] {
  return query.isAlsoWarm ? [query, warmed(query)] : [query];
}

function recordQuery(query: FleetQuery, own: Outcome, peer: Outcome): void {
  const [ms, peerMs] = [medianMs(own, query), medianMs(peer, query)];
  const cells = { Tessera: ms, [peer.name]: peerMs, ratio: ms / peerMs };
  const chart = { line: `A large fleet, against ${peer.name}`, ratios: [cells.ratio] };
  recordFigures({ table: 'fleet', row: query.name, cells, chart });
}
