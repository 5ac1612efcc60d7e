/**
 * `npm run bench -- cells`
 *
 * Measures isolation between cells. It reports the latency of writes and small queries in a quiet
 * cell in four situations: alone, while another cell is saturated with writes and heavy queries,
 * after that cell is killed, and with the same load on the quiet cell itself, which is the case
 * that cells prevent.
 *
 * Both cells and the load generator share this machine's CPUs and disk, which cells cannot isolate.
 * On separate machines that contention would disappear.
 */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Connection, sendAll, sendPaced } from './lib/load.ts';
import { describeMachine, latencyText } from './lib/machine.ts';
import { RequestSource } from './lib/request-source.ts';
import { BenchServer } from './lib/server.ts';
import { sign } from './lib/signed-requests.ts';

const REQUESTS = 500;
const INTERVAL_MS = 20;
/** Enough connections to keep requests queued throughout the overload. */
const CONNECTIONS = 16;
/** Number of requests (about 100 KB each) that are built and signed at a time. */
const PREPARED = 200;
const SMALL_QUERY = `SELECT BIN(time, 1m) AS t, AVG(usage_0) FROM bench.cpu
  WHERE hostname = 'host_7' GROUP BY BIN(time, 1m) ORDER BY t`;
const HEAVY_QUERY = `SELECT hostname, MAX(delta) FROM (
  SELECT hostname, usage_0 - LAG(usage_0) OVER (PARTITION BY hostname ORDER BY time) AS delta
  FROM bench.cpu) GROUP BY hostname`;

interface Cell {
  readonly server: BenchServer;
  readonly source: RequestSource;
}

const directory = mkdtempSync(join(tmpdir(), 'tessera-bench-'));
console.log(`machine   ${describeMachine()}`);
try {
  const quiet = await startCell('quiet');
  const busy = await startCell('busy');
  await measure(quiet, 'alone');
  await overloaded(busy, () => measure(quiet, 'beside an overloaded cell'));
  await busy.server.stop('SIGKILL');
  await measure(quiet, 'beside a dead cell');
  await overloaded(quiet, () => measure(quiet, 'with the same load in the cell itself'));
  await quiet.server.stop('SIGKILL');
} finally {
  rmSync(directory, { recursive: true, force: true });
}

async function startCell(name: string): Promise<Cell> {
  const server = await BenchServer.start(join(directory, name));
  await server.call('CreateDatabase', { DatabaseName: 'bench' });
  const retention = {
    MemoryStoreRetentionPeriodInHours: 24,
    MagneticStoreRetentionPeriodInDays: 30,
  };
  const table = { DatabaseName: 'bench', TableName: 'cpu' };
  await server.call('CreateTable', { ...table, RetentionProperties: retention });
  const source = new RequestSource(server.target);
  await sendAll(server.port, source.next(PREPARED), CONNECTIONS);
  return { server, source };
}

/** An error response aborts the benchmark, because it would distort the latencies. */
async function measure({ server, source }: Cell, name: string): Promise<void> {
  const queries = Array.from({ length: REQUESTS }, () =>
    sign(server.target, 'Query', { QueryString: SMALL_QUERY }),
  );
  const writes = await sendPaced(server.port, source.next(REQUESTS), INTERVAL_MS);
  console.log(`write     ${name}: ${latencyText(writes.latenciesMs)}`);
  const reads = await sendPaced(server.port, queries, INTERVAL_MS);
  console.log(`query     ${name}: ${latencyText(reads.latenciesMs)}`);
}

/** Sends writes and heavy queries back to back until `during` completes. */
async function overloaded({ server, source }: Cell, during: () => Promise<void>): Promise<void> {
  let isOver = false;
  const before = { written: source.written, cpu: server.cpuSeconds(), ms: performance.now() };
  const write = async (): Promise<void> => {
    while (!isOver) await sendAll(server.port, source.next(PREPARED), CONNECTIONS);
  };
  const query = async (): Promise<void> => {
    const connection = await Connection.open(server.port);
    while (!isOver) {
      await connection.send(sign(server.target, 'Query', { QueryString: HEAVY_QUERY }));
    }
    connection.close();
  };
  const load = Promise.all([write(), query(), query()]);
  await during();
  isOver = true;
  await load;
  const seconds = (performance.now() - before.ms) / 1000;
  const cores = (server.cpuSeconds() - before.cpu) / seconds;
  const perSecond = (source.written - before.written) / seconds;
  console.log(`load      ${perSecond.toFixed(0)} write requests/s, ${cores.toFixed(1)} cores`);
}
