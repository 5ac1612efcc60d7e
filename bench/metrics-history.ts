/**
 * `npm run bench -- metrics-history [--samples 20000000,200000000] [--keep DIRECTORY]`
 *
 * Measures `sum(rate(x[1h]))` by the hour over long ranges at `--memory-limit 1G`: from raw samples
 * and from a downsampled view, beside VictoriaMetrics without its result cache. There are 1,000
 * counters that are scraped every 15 seconds, and restart now and then.
 */
import { join } from 'node:path';
import { snappyCompress } from 'hyparquet-writer/src/snappy.js';
import { ProtobufWriter } from '../src/codecs/protobuf/api.ts';
import { encodeLabels, encodeSamples } from '../src/promql/api.ts';
import { Home } from './fleet/scenario.ts';
import { post } from './ingest/systems.ts';
import { WORKLOADS } from './ingest/workloads.ts';
import { recordFigures } from './lib/figures.ts';
import { listFlag, textFlag } from './lib/flags.ts';
import { Harness } from './lib/harness.ts';
import { sendAll } from './lib/load.ts';
import { describeMachine, median, peakMemoryBytes } from './lib/machine.ts';
import { VictoriaMetrics } from './lib/peers/victoria-metrics.ts';
import { BenchServer } from './lib/server.ts';

const [SERIES, HOUR_SAMPLES, HOUR_MS, RUNS] = [1000, 240, 3_600_000, 3];
const FROM_MS = Date.UTC(2026, 0, 1);
const HOURS = (listFlag('samples') ?? [2e7, 2e8]).map((each) =>
  Math.round(+each / SERIES / HOUR_SAMPLES),
);
const ALL_HOURS = Math.max(...HOURS);

console.log(`machine   ${describeMachine()}`);
await Harness.run(async (harness) => {
  const root = textFlag('keep') ?? harness.directory;
  const home = new Home(join(root, `metrics-history-${ALL_HOURS}`));
  const peer = await VictoriaMetrics.build(home.path, root);
  await harness.start(peer);
  const serve = async (memory: string, use: (server: BenchServer) => Promise<void>) => {
    const clock = ['--clock', 'manual', '--clock-start', `${FROM_MS + ALL_HOURS * HOUR_MS}`];
    const server = await BenchServer.start(join(home.path, 'tessera'), [
      ...clock,
      '--memory-limit',
      memory,
      '--auth',
      'none',
    ]);
    await use(server).finally(() => server.stop('SIGTERM'));
  };
  if (!home.isLoaded) await serve('4G', (server) => load(server, peer));
  home.markLoaded();
  for (const hours of HOURS) await serve('1G', (server) => compare(server, peer.http.port, hours));
});

async function load(server: BenchServer, peer: VictoriaMetrics): Promise<void> {
  const totals = new Float64Array(SERIES);
  let seed = 1;
  for (let hour = 0; hour < ALL_HOURS; hour++) {
    const request = new ProtobufWriter();
    for (let series = 0; series < SERIES; series++) {
      const times = new Float64Array(HOUR_SAMPLES).map(
        (_, at) => FROM_MS + hour * HOUR_MS + at * 15_000 + 7 * series,
      );
      const values = times.map(() => {
        seed = (seed * 48_271) % 2_147_483_647;
        totals[series] = (seed < 50_000 ? 0 : totals[series]!) + (seed % (20 + (hour % 24)));
        return totals[series]!;
      });
      const labels = [
        '__name__',
        'requests_total',
        'instance',
        `node-${series >> 3}`,
        'route',
        `r${series % 8}`,
      ];
      request.bytes(
        1,
        Buffer.concat([
          encodeLabels(labels),
          encodeSamples({ times, values, count: HOUR_SAMPLES }),
        ]),
      );
    }
    const body = Buffer.from(snappyCompress(request.written));
    const sent = post(
      '/api/v1/write?db=bench&create=all',
      WORKLOADS['remote-write']!.headers!,
      body,
    );
    await Promise.all([server.port, peer.http.port].map((port) => sendAll(port, [sent], 1)));
  }
  await server.advance('2d');
  const before = server.cpuSeconds();
  const QueryString =
    'CREATE MATERIALIZED VIEW bench.hourly AS DOWNSAMPLE bench.prometheus EVERY 1h';
  await server.call('Query', { QueryString });
  await server.advance('2d');
  console.log(`downsampling took ${(server.cpuSeconds() - before).toFixed(1)} s of CPU`);
  await peer.settle();
}

async function compare(server: BenchServer, peerPort: number, hours: number): Promise<void> {
  const own = `${server.url}/prometheus/bench`;
  const raw = await measure(own, hours, { max_source_resolution: '0' });
  const peakBytes = peakMemoryBytes(server.pid);
  const downsampled = await measure(own, hours, {});
  const peer = await measure(`http://127.0.0.1:${peerPort}`, hours, { nocache: '1' });
  for (const { rates } of [downsampled, peer]) {
    if (
      !raw.rates.every((rate, at) => Math.abs(rates[at]! / rate - 1) < 0.01) ||
      raw.rates.length !== hours
    )
      throw new Error('the rates differ by more than 1 %');
  }
  const row = `${Math.round((hours * HOUR_SAMPLES * SERIES) / 1e6)} million samples`;
  const cells = {
    'raw, ms': raw.ms,
    'raw, ratio': raw.ms / peer.ms,
    'peak memory, MiB': peakBytes / 2 ** 20,
    'downsampled, ms': downsampled.ms,
    'downsampled, ratio': downsampled.ms / peer.ms,
  };
  console.log(row, JSON.stringify(cells));
  const chart = {
    line: 'PromQL over weeks, raw, against VictoriaMetrics',
    ratios: [raw.ms / peer.ms],
  };
  recordFigures({ table: 'metrics history', row, cells, chart });
}

async function measure(url: string, hours: number, more: Readonly<Record<string, string>>) {
  const [start, end] = [1, hours].map((hour) => `${(FROM_MS + hour * HOUR_MS) / 1000}`);
  const query = new URLSearchParams({
    query: 'sum(rate(requests_total[1h]))',
    start: start!,
    end: end!,
    step: '1h',
    ...more,
  });
  const runs: number[] = [];
  let body = '';
  while (runs.length < RUNS) {
    const startMs = performance.now();
    const response = await fetch(`${url}/api/v1/query_range?${query}`);
    body = await response.text();
    if (!response.ok) throw new Error(body);
    runs.push(performance.now() - startMs);
  }
  const points: readonly (readonly [number, string])[] = JSON.parse(body).data.result[0].values;
  return { ms: median(runs), rates: points.map(([, rate]) => Number(rate)) };
}
