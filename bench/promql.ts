/**
 * `npm run bench -- promql [FLAGS]`
 *
 * Measures the queries of a node dashboard beside VictoriaMetrics without its result cache. Tessera
 * is queried with its rows in the memory store, and again after a seal and a restart.
 *
 *   --series N,N…        10,000 and 100,000
 *   --minutes N          the history, with a sample every 15 seconds; 60
 *   --keep DIRECTORY     keeps the peer and the data. Later runs measure only the sealed rows
 */
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { Home } from './fleet/scenario.ts';
import { preparedBodies } from './ingest/bodies.ts';
import { FROM_MS } from './ingest/samples.ts';
import { post } from './ingest/systems.ts';
import { WORKLOADS } from './ingest/workloads.ts';
import { recordFigures } from './lib/figures.ts';
import { listFlag, numberFlag, textFlag } from './lib/flags.ts';
import { Harness } from './lib/harness.ts';
import { sendAll } from './lib/load.ts';
import { describeMachine, median } from './lib/machine.ts';
import { VictoriaMetrics } from './lib/peers/victoria-metrics.ts';
import { BenchServer } from './lib/server.ts';

const MINUTES = numberFlag('minutes', 60);
const [WARM_UPS, RUNS] = [10, 15];
/** Lets one system's background threads finish before the other is timed. */
const PAUSE_MS = 20;
const FLAGS = ['--clock', 'manual', '--memory-limit', '4G'];
const TABLE = {
  DatabaseName: 'bench',
  TableName: 'prometheus',
  RetentionProperties: {
    MemoryStoreRetentionPeriodInHours: 8766,
    MagneticStoreRetentionPeriodInDays: 3650,
  },
};
/** The peer does not extrapolate rates, and also uses the sample before a window. */
const TOLERANCE = 0.05;

/** `#3` is the metric with that number. HOST changes from run to run. */
const QUERIES = {
  'one machine, gauges': '#20{HOST}',
  'one machine, rates': 'sum by (mode) (rate(#1{HOST}[5m]))',
  'one machine, ratio': '1 - sum(#21{HOST}) / sum(#22{HOST}) * 100',
  'one machine, pattern': 'max by (__name__) ({__name__=~"node_resource_1.*", HOST})',
  'all machines, rates': 'avg by (instance) (rate(#2{mode="idle"}[5m]))',
  'all machines, total': 'sum by (zone) (rate(#3[5m]))',
  'all machines, top': 'topk(5, sum by (instance) (avg_over_time(#23[5m])))',
  'all machines, join': 'sum(#4{mode=~"user|system"} / on (instance, device, mode) #5)',
  'instant, alert': 'avg by (instance) (rate(#6[5m])) > 0',
  'instant, count': 'count(#24{instance=~"node-1.*"})',
};

type Point = readonly [number, string];

console.log(`machine   ${describeMachine()}`);
for (const series of (listFlag('series') ?? [10_000, 100_000]).map(Number))
  await Harness.run((harness) => compare(harness, series));

async function compare(harness: Harness, series: number): Promise<void> {
  const root = textFlag('keep') ?? harness.directory;
  const bodies = preparedBodies(root, 'remote-write', { series, rows: series * MINUTES * 4 });
  const load = (port: number, header = '') => {
    const headers = WORKLOADS['remote-write']!.headers + header;
    return sendAll(
      port,
      bodies.map((body) => post('/api/v1/write?db=bench', headers, body)),
      4,
    );
  };
  const home = new Home(join(root, `promql-${series}-${MINUTES}`));
  const peer = await VictoriaMetrics.build(home.path, root);
  await harness.start(peer);
  if (!home.isLoaded) await load(peer.http.port).then(() => peer.settle());

  for (const state of home.isLoaded ? ['sealed'] : ['memory', 'sealed']) {
    const server = await BenchServer.start(join(home.path, 'tessera'), FLAGS);
    const key = `Token ${server.target.accessKeyId}:${server.target.secretAccessKey}`;
    try {
      if (state === 'memory') {
        await server.call('CreateDatabase', TABLE);
        await server.call('CreateTable', TABLE);
        await load(server.port, `authorization: ${key}\r\n`);
      }
      await server.advance('1s');
      console.log(
        `\n${series} series, ${state}: ${await server.metric('tessera_memory_rows')} hot rows`,
      );
      await measure(
        [`${server.port}/prometheus/bench`, `${peer.http.port}`],
        { series, state },
        key,
      );
      if (state === 'memory') for (const by of ['400d', '1h']) await server.advance(by);
      home.markLoaded();
    } finally {
      await server.stop('SIGTERM');
    }
  }
}

/** The systems take turns, so that changes in the machine's speed affect both. */
async function measure(
  locations: readonly string[],
  { series, state }: { readonly series: number; readonly state: string },
  authorization: string,
) {
  const end = `${FROM_MS / 1000 + MINUTES * 60 - 15}`;
  const times = { start: `${FROM_MS / 1000 + 300}`, end, time: end, step: '15', nocache: '1' };
  const ratios = [];
  for (const [name, text] of Object.entries(QUERIES)) {
    const call = name.startsWith('instant') ? 'query' : 'query_range';
    const systems = locations.map((location) => ({ location, runs: [] as number[], body: '' }));
    for (let run = 0; run < WARM_UPS + RUNS; run++) {
      const host = `instance="node-${(run * 7) % (series / 500)}.example:9100"`;
      const query = text
        .replaceAll('HOST', host)
        .replace(/#(\d+)/g, 'node_resource_$1_seconds_total');
      for (const system of systems) {
        const url = `http://127.0.0.1:${system.location}/api/v1/${call}?${new URLSearchParams({ query, ...times })}`;
        const startMs = performance.now();
        const response = await fetch(url, { headers: { authorization } });
        system.body = await response.text();
        if (run >= WARM_UPS) system.runs.push(performance.now() - startMs);
        if (!response.ok) throw new Error(system.body);
        await sleep(PAUSE_MS);
      }
    }
    const [sum = 0, peerSum = 0] = systems.map(({ body }) => sumOf(body));
    if (!(Math.abs(sum / peerSum - 1) < TOLERANCE))
      throw new Error(`${name}: ${sum} is not ${peerSum}`);
    const [ms = 0, peerMs = 0] = systems.map(({ runs }) => median(runs));
    const ratio = `${(ms / peerMs).toFixed(2)} of VictoriaMetrics's ${peerMs.toFixed(1)} ms`;
    console.log(`${name.padEnd(22)}${ms.toFixed(1).padStart(8)} ms  ${ratio}`);
    ratios.push(ms / peerMs);
    const cells = { [state]: ms, [`${state}, ratio`]: ms / peerMs };
    const chart = { line: `PromQL, ${state}, against VictoriaMetrics`, ratios: [ms / peerMs] };
    recordFigures({ table: 'promql', row: name, cells, chart });
  }
  console.log(
    `ratios    median ${median(ratios).toFixed(2)}, worst ${Math.max(...ratios).toFixed(2)}`,
  );
}

function sumOf(body: string): number {
  const result: { values?: Point[]; value: Point }[] = JSON.parse(body).data.result;
  const points = result.flatMap(({ value, values = [value] }) => values);
  return points.reduce((sum, [, value]) => sum + Number(value), 0);
}
