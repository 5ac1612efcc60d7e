/** Measures what a load does to live requests, and from which size the bulk writer pays. */
import { join } from 'node:path';
import { setTimeout } from 'node:timers/promises';
import { BULK_ROWS_MIN } from '../../src/base/limits/bulk.ts';
import { recordFigures } from '../lib/figures.ts';
import { quantile } from '../lib/machine.ts';
import type { BenchServer } from '../lib/server.ts';
import type { History } from './files.ts';
import { importFiles, KEPT, rowsOf, settle } from './tessera.ts';

const USUAL_MS = 15_000;
const INTERVAL_MS = 10;
const HOSTS = 100;
const DASHBOARD = `SELECT bin(time, 1m), max(measure_value::double) FROM bench.live
  WHERE host = 'h7' AND time > ago(1h) GROUP BY 1`;
const THRESHOLD_RUNS = 10;

/** A write of 100 records and a dashboard query are each sent every 10 ms, whether or not others wait. */
export async function measureLiveRequests(server: BenchServer, { directory }: History) {
  await server.call('CreateTable', { DatabaseName: 'bench', TableName: 'live' });
  let timeMs = Date.now() - 600_000;
  const write = () => {
    const Time = `${timeMs++}`;
    const Records = Array.from({ length: HOSTS }, (_, host) => {
      const Dimensions = [{ Name: 'host', Value: `h${host}` }];
      return { Dimensions, MeasureName: 'load', MeasureValue: `${host}`, Time };
    });
    return server.call('WriteRecords', { DatabaseName: 'bench', TableName: 'live', Records });
  };
  await write();
  const requests = { write, query: () => rowsOf(server, DASHBOARD) };
  const during = (work: Promise<unknown>) =>
    Promise.all(Object.values(requests).map((request) => slowestPercentile(request, work)));
  await during(setTimeout(USUAL_MS / 3));
  const usual = await during(setTimeout(USUAL_MS));
  const loading = await during(importFiles(server, 'beside', join(directory, 'parquet')));
  for (const [at, name] of Object.keys(requests).entries()) {
    const [before, now] = [usual[at]!, loading[at]!];
    const cells = { usually: before, 'during an import': now, ratio: now / before };
    recordFigures({ table: 'live requests', row: name, cells });
    const text = `${before.toFixed(1)} ms usually, ${now.toFixed(1)} ms during an import`;
    console.log(`  p99 of a ${name}: ${text}; ratio ${cells.ratio.toFixed(1)}`);
  }
}

async function slowestPercentile(request: () => Promise<unknown>, work: Promise<unknown>) {
  const ended = work.then(() => true);
  const times: Promise<number>[] = [];
  do {
    const fromMs = performance.now();
    times.push(request().then(() => performance.now() - fromMs));
  } while (!(await Promise.race([ended, setTimeout(INTERVAL_MS, false)])));
  return quantile(await Promise.all(times), 0.99);
}

/** Copies one row fewer than the threshold, which takes the write path, and then just as many. */
export async function measureThreshold(server: BenchServer, source: string) {
  let tables = 0;
  for (const rows of [BULK_ROWS_MIN - 1, BULK_ROWS_MIN]) {
    let [answeredMs, cpu] = [0, 0];
    // The first run warms up.
    for (let run = 0; run <= THRESHOLD_RUNS; run++) {
      const [fromMs, fromCpu] = [performance.now(), server.cpuSeconds()];
      await rowsOf(
        server,
        `CREATE TABLE bench.part_${tables++} ${KEPT} AS ${source} LIMIT ${rows}`,
      );
      if (run > 0) answeredMs += (performance.now() - fromMs) / THRESHOLD_RUNS;
      await settle(server);
      if (run > 0) cpu += (1000 * (server.cpuSeconds() - fromCpu)) / THRESHOLD_RUNS;
    }
    const path = rows < BULK_ROWS_MIN ? 'the write path' : 'the bulk writer';
    console.log(
      `  ${rows} rows through ${path}: ${answeredMs.toFixed(0)} ms, ${cpu.toFixed(0)} ms of CPU until sealed`,
    );
  }
}
