/**
 * Measures how concurrent queries and writes affect each other.
 *
 *   npm run bench -- reading-while-writing [--hosts 100] [--hours 12] [--seconds 5] [--share 0.5]
 *                                          [--json FILE]
 *
 * It first measures peak write throughput (signed WriteRecords requests of 100 records, each
 * acknowledged after fdatasync). It then writes at `--share` of that rate and measures write
 * latency, both alone and while each of the ten query types runs back to back. Query latency is
 * reported with and without the writes.
 *
 * The writes are for the same hosts but later than the queried time range, so only the result of
 * lastpoint changes. The load generator shares the machine with the server.
 */
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { numberFlag } from './lib/flags.ts';
import { Harness } from './lib/harness.ts';
import { writeResults } from './lib/json-file.ts';
import { sendAll } from './lib/load.ts';
import { describeMachine, median, quantile } from './lib/machine.ts';
import { sendPacedFromChild } from './lib/paced-writer.ts';
import type { PreparedRequest } from './lib/signed-requests.ts';
import { cpuRows, type DataScope, END_MS } from './lib/tsbs/cpu-data.ts';
import { executeAll, measureLoad } from './lib/tsbs/measure.ts';
import { type Query, queryTypes } from './lib/tsbs/queries.ts';
import { RECORDS_PER_REQUEST, Tessera } from './lib/tsbs/tessera.ts';

const SCOPE: DataScope = { hosts: numberFlag('hosts', 100), hours: numberFlag('hours', 12) };
const SECONDS = numberFlag('seconds', 5);
const SHARE = numberFlag('share', 0.5);
/** Writes continue after the data set, within the table's spare memory store retention. */
const AHEAD: DataScope = { hosts: SCOPE.hosts, hours: 20, intervalMs: 500 };
const CONNECTIONS = 8;
/** Peak throughput is the median of FULL_RUNS runs of FULL_REQUESTS requests each. */
const FULL_RUNS = 5;
const FULL_REQUESTS = 1000;
/** Number of distinct queries of each type, which run round-robin. */
const QUERIES = 100;
const WARM_UP_MS_MAX = 1000;
/** Writes in the first second do not count. */
const EARLY_SECONDS = 1;

interface Latencies {
  readonly median_ms: number;
  readonly p95_ms: number;
  readonly p99_ms: number;
  readonly max_ms: number;
}

const machine = describeMachine();
console.log(`machine   ${machine}`);
await Harness.run(async (harness) => {
  const dataDir = join(harness.directory, 'tessera');
  const tessera = new Tessera({ dataDir, hours: SCOPE.hours, takes: 'records' });
  await harness.start(tessera);
  await measureLoad(tessera, SCOPE);
  await tessera.advance(AHEAD.hours);
  const writes = tessera.writes(cpuRows(AHEAD, END_MS));
  const rowsPerSecond = await fullRate(tessera, writes);
  const paced = Math.round(rowsPerSecond * SHARE);
  console.log(
    `write     ${Math.round(rowsPerSecond)} rows/s at most; from here on ${paced} rows/s`,
  );
  const write = async (): Promise<Latencies> => {
    const perSecond = paced / RECORDS_PER_REQUEST;
    const requests = take(writes, Math.ceil(perSecond * (EARLY_SECONDS + SECONDS)));
    const load = { port: tessera.http.port, requests, intervalMs: 1000 / perSecond };
    return latenciesOf(await sendPacedFromChild({ ...load, earlyMs: EARLY_SECONDS * 1000 }));
  };
  const alone = await write();
  console.log(`write     alone: ${textOf(alone)}`);
  const results: Record<string, object> = {};
  for (const { name, queries } of queryTypes(SCOPE, QUERIES)) {
    await executeAll(tessera, queries, WARM_UP_MS_MAX);
    const own = await queryUntil(tessera, queries, sleep(SECONDS * 1000));
    const acknowledged = write();
    const beside = await queryUntil(tessera, queries, acknowledged);
    console.log(`query     ${name}, alone: ${textOf(own)}`);
    console.log(`query     ${name}, during writes: ${textOf(beside)}`);
    console.log(`write     during ${name}: ${textOf(await acknowledged)}`);
    results[name] = { alone: own, beside_writes: beside, acknowledged: await acknowledged };
  }
  const rates = { rows_per_s_max: Math.round(rowsPerSecond), rows_per_s: paced };
  writeResults({
    reading_while_writing: { machine, writes: { ...rates, alone }, queries: results },
  });
  await harness.stop();
});

/** Runs queries back to back until `end` settles. */
async function queryUntil(
  tessera: Tessera,
  queries: readonly Query[],
  end: Promise<unknown>,
): Promise<Latencies> {
  let isOver = false;
  const stop = (): void => {
    isOver = true;
  };
  void end.then(stop, stop);
  const times: number[] = [];
  while (!isOver) {
    times.push((await tessera.execute(queries[times.length % queries.length]!)).ms);
  }
  return latenciesOf(times);
}

/** Measures peak write throughput in rows per second. */
async function fullRate(tessera: Tessera, requests: Iterator<PreparedRequest>): Promise<number> {
  const rates: number[] = [];
  for (let run = 0; run < FULL_RUNS; run++) {
    const prepared = take(requests, FULL_REQUESTS);
    const { seconds } = await sendAll(tessera.http.port, prepared, CONNECTIONS);
    rates.push((FULL_REQUESTS * RECORDS_PER_REQUEST) / seconds);
  }
  return median(rates);
}

function take(requests: Iterator<PreparedRequest>, count: number): readonly PreparedRequest[] {
  return Array.from({ length: count }, () => {
    const { value, done } = requests.next();
    if (done === true) throw new Error('there are no more rows to write: use fewer --seconds');
    return value;
  });
}

function latenciesOf(times: readonly number[]): Latencies {
  return {
    median_ms: median(times),
    p95_ms: quantile(times, 0.95),
    p99_ms: quantile(times, 0.99),
    max_ms: quantile(times, 1),
  };
}

function textOf(latencies: Latencies): string {
  const [middle, high, higher, most] = Object.values(latencies).map((ms) => ms.toFixed(1));
  return `median ${middle} ms, p95 ${high} ms, p99 ${higher} ms, max ${most} ms`;
}
