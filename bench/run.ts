/**
 * `npm run bench -- run`
 *
 * An end-to-end benchmark of the server: WriteRecords requests of 100 multi-measure records with 10
 * measures each, then queries, then recovery after SIGKILL. For concurrent writes and queries, see
 * reading-while-writing.ts.
 *
 * The load generator shares the machine with the server, so records per server CPU-second are more
 * reliable than records per second. The first step includes JIT warm-up.
 */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Connection, sendAll } from './lib/load.ts';
import { describeMachine, latencyText, median } from './lib/machine.ts';
import { RequestSource } from './lib/request-source.ts';
import { BenchServer, logBytes } from './lib/server.ts';
import { HOSTS, MEASURES_PER_RECORD, RECORDS_PER_REQUEST, sign } from './lib/signed-requests.ts';

/** Number of requests in each step. All of their rows fit in the memory store's retention. */
const SIZES = [1000, 3000, 6000];
/** Number of requests (about 100 KB each) that are built and signed at a time. */
const PREPARED_MAX = 2000;
const CONNECTIONS = 16;
const QUERY_RUNS = 20;

const QUERIES = [
  [
    'one host, one measure, average by minute',
    `SELECT BIN(time, 1m) AS t, AVG(usage_0) FROM bench.cpu
     WHERE hostname = 'host_7' GROUP BY BIN(time, 1m) ORDER BY t`,
  ],
  [
    'all hosts, one measure, average by host and minute',
    `SELECT hostname, BIN(time, 1m) AS t, AVG(usage_0) FROM bench.cpu
     GROUP BY hostname, BIN(time, 1m) ORDER BY hostname, t`,
  ],
  [
    'last value of all hosts',
    'SELECT hostname, MAX_BY(usage_0, time) FROM bench.cpu GROUP BY hostname',
  ],
  [
    'heavy: all hosts, all measures, average by host and minute',
    `SELECT hostname, BIN(time, 1m) AS t, ${averages(MEASURES_PER_RECORD)} FROM bench.cpu
     GROUP BY hostname, BIN(time, 1m)`,
  ],
  [
    'heavy: a window over every row',
    `SELECT hostname, MAX(delta) FROM (
       SELECT hostname, usage_0 - LAG(usage_0) OVER (PARTITION BY hostname ORDER BY time) AS delta
       FROM bench.cpu) GROUP BY hostname`,
  ],
] as const;

const dataDir = mkdtempSync(join(tmpdir(), 'tessera-bench-'));
console.log(`machine   ${describeMachine()}`);
try {
  await benchmark();
} finally {
  rmSync(dataDir, { recursive: true, force: true });
}

async function benchmark(): Promise<void> {
  const server = await BenchServer.start(dataDir);
  await server.call('CreateDatabase', { DatabaseName: 'bench' });
  await server.call('CreateTable', {
    DatabaseName: 'bench',
    TableName: 'cpu',
    RetentionProperties: {
      MemoryStoreRetentionPeriodInHours: 24,
      MagneticStoreRetentionPeriodInDays: 30,
    },
  });
  const source = new RequestSource(server.target);
  for (const size of SIZES) await measureWrites(server, source, size);
  const rows = source.written * RECORDS_PER_REQUEST;
  for (const [name, sql] of QUERIES) await measureQuery(server, `${name}, ${rows} rows`, sql);
  await server.stop('SIGKILL');
  await measureRecovery(server.startMs, source.written * RECORDS_PER_REQUEST);
}

async function measureWrites(
  server: BenchServer,
  source: RequestSource,
  size: number,
): Promise<void> {
  const logBefore = logBytes(dataDir);
  const latenciesMs: number[] = [];
  let seconds = 0;
  let cpu = 0;
  for (let sent = 0; sent < size; sent += PREPARED_MAX) {
    const requests = source.next(Math.min(PREPARED_MAX, size - sent));
    const cpuBefore = server.cpuSeconds();
    const result = await sendAll(server.port, requests, CONNECTIONS);
    cpu += server.cpuSeconds() - cpuBefore;
    seconds += result.seconds;
    latenciesMs.push(...result.latenciesMs);
  }
  const records = size * RECORDS_PER_REQUEST;
  const logMb = (logBytes(dataDir) - logBefore) / 1e6;
  console.log(
    `write     ${records} records × ${MEASURES_PER_RECORD} measures, ${HOSTS} series: ` +
      `${Math.round(records / seconds)} records/s, ${Math.round(records / cpu)} per CPU-second, ` +
      `log ${(logMb / seconds).toFixed(1)} MB/s (${Math.round((logMb * 1e6) / records)} B/record), ` +
      `request ${latencyText(latenciesMs)}`,
  );
}

async function measureQuery(server: BenchServer, name: string, sql: string): Promise<void> {
  const connection = await Connection.open(server.port);
  const latenciesMs: number[] = [];
  const cpuBefore = server.cpuSeconds();
  for (let i = 0; i < QUERY_RUNS; i++) {
    const query = sign(server.target, 'Query', { QueryString: sql });
    const startMs = performance.now();
    await connection.send(query);
    latenciesMs.push(performance.now() - startMs);
  }
  connection.close();
  const cpuMs = ((server.cpuSeconds() - cpuBefore) / QUERY_RUNS) * 1000;
  console.log(
    `query     ${name}: median ${median(latenciesMs).toFixed(1)} ms, CPU ${cpuMs.toFixed(1)} ms`,
  );
}

async function measureRecovery(emptyStartMs: number, rows: number): Promise<void> {
  const megabytes = logBytes(dataDir) / 1e6;
  const server = await BenchServer.start(dataDir);
  const seconds = Math.max(0.001, (server.startMs - emptyStartMs) / 1000);
  console.log(
    `recovery  ${megabytes.toFixed(0)} MB of log, ${rows} rows in ${seconds.toFixed(2)} s: ` +
      `${(megabytes / seconds).toFixed(0)} MB/s (an empty start of ${emptyStartMs.toFixed(0)} ms ` +
      'subtracted)',
  );
  await server.stop('SIGKILL');
}

function averages(measures: number): string {
  return Array.from({ length: measures }, (_, at) => `AVG(usage_${at})`).join(', ');
}
