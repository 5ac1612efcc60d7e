/**
 * `npm run bench -- accounts [--seconds 5] [--connections 64] [--json FILE]`
 *
 * Measures isolation between the accounts of one server. A quiet account sends writes, small
 * queries and queries that need SQL, each at a fixed rate: first alone, then while a busy account
 * floods the server with heavy queries over many connections, then while it floods it with writes.
 *
 * The load generator and the server share the CPUs, and the busy account keeps all of them busy.
 * Some slowdown is therefore expected; the benchmark shows whether the quiet account is queued
 * behind the busy one.
 */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { numberFlag } from './lib/flags.ts';
import { writeResults } from './lib/json-file.ts';
import { Connection, sendAll, sendOne } from './lib/load.ts';
import { describeMachine, median, quantile } from './lib/machine.ts';
import { sendPacedFromChild } from './lib/paced-writer.ts';
import { RequestSource } from './lib/request-source.ts';
import { BenchServer } from './lib/server.ts';
import { type PreparedRequest, sign, type Target } from './lib/signed-requests.ts';

const SECONDS = numberFlag('seconds', 5);
const CONNECTIONS = numberFlag('connections', 64);
const INTERVAL_MS = { write: 20, query: 20, sql: 200 };
const EARLY_MS = 1000;
/** Write requests that preload each account, with 100 records each. */
const LOADED = { quiet: 600, busy: 3000 };
/** Number of write requests (about 100 KB each) that are built and signed at a time. */
const PREPARED = 200;
const LOADING_CONNECTIONS = 8;

const SMALL = `SELECT BIN(time, 1m) AS t, AVG(usage_0) FROM quiet.cpu
  WHERE hostname = 'host_7' GROUP BY BIN(time, 1m) ORDER BY t`;
const WITH_SQL = `SELECT MAX(delta) FROM (
  SELECT usage_0 - LAG(usage_0) OVER (ORDER BY time) AS delta FROM quiet.cpu
  WHERE hostname = 'host_7')`;
const HEAVY = `SELECT hostname, MAX(delta) FROM (
  SELECT hostname, usage_0 - LAG(usage_0) OVER (PARTITION BY hostname ORDER BY time) AS delta
  FROM busy.cpu) GROUP BY hostname`;

interface Account {
  readonly target: Target;
  readonly source: RequestSource;
}

type Latencies = Readonly<Record<'median_ms' | 'p99_ms', number>>;

const directory = mkdtempSync(join(tmpdir(), 'tessera-bench-'));
const machine = describeMachine();
console.log(`machine   ${machine}`);
const KEYS = {
  quiet: { accessKeyId: 'TSRAQUIET', secretAccessKey: 'quiet', accountId: '111111111111' },
  busy: { accessKeyId: 'TSRABUSY', secretAccessKey: 'busy', accountId: '222222222222' },
};
const keys = Object.values(KEYS);
writeFileSync(join(directory, 'credentials.json'), JSON.stringify({ keys }), { mode: 0o600 });
const server = await BenchServer.start(directory);
try {
  const quiet = await accountOf('quiet', LOADED.quiet);
  const busy = await accountOf('busy', LOADED.busy);
  const alone = await measure(quiet, 'alone');
  const heavy = [sign(busy.target, 'Query', { QueryString: HEAVY })];
  const queries = await flooded(
    () => heavy,
    () => measure(quiet, 'during heavy queries'),
  );
  const writes = await flooded(
    () => busy.source.next(PREPARED),
    () => measure(quiet, 'during writes'),
  );
  writeResults({ accounts: { machine, alone, beside_queries: queries, beside_writes: writes } });
} finally {
  await server.stop('SIGKILL');
  rmSync(directory, { recursive: true, force: true });
}

/** Creates and preloads a database that is named after the account. */
async function accountOf(name: keyof typeof KEYS, requests: number): Promise<Account> {
  const target = { ...KEYS[name], host: server.target.host };
  const call = (operation: string, input: object) =>
    sendOne(server.port, sign(target, operation, input));
  await call('CreateDatabase', { DatabaseName: name });
  const RetentionProperties = {
    MemoryStoreRetentionPeriodInHours: 24,
    MagneticStoreRetentionPeriodInDays: 30,
  };
  await call('CreateTable', { DatabaseName: name, TableName: 'cpu', RetentionProperties });
  const source = new RequestSource(target, name);
  while (source.written < requests) {
    await sendAll(server.port, source.next(PREPARED), LOADING_CONNECTIONS);
  }
  return { target, source };
}

/** Measures the latency of each request type in turn, at a fixed request rate. */
async function measure(
  { target, source }: Account,
  when: string,
): Promise<Readonly<Record<string, Latencies>>> {
  const queries = { query: SMALL, sql: WITH_SQL };
  const results: Record<string, Latencies> = {};
  for (const kind of ['write', 'query', 'sql'] as const) {
    const intervalMs = INTERVAL_MS[kind];
    const count = Math.ceil((EARLY_MS + SECONDS * 1000) / intervalMs);
    const requests =
      kind === 'write'
        ? source.next(count)
        : Array.from({ length: count }, () =>
            sign(target, 'Query', { QueryString: queries[kind] }),
          );
    const load = { port: server.port, requests, intervalMs, earlyMs: EARLY_MS };
    const times = await sendPacedFromChild(load);
    const latencies = { median_ms: median(times), p99_ms: quantile(times, 0.99) };
    const [middle, high] = Object.values(latencies).map((ms) => ms.toFixed(1));
    console.log(`${kind.padEnd(9)} ${when}: median ${middle} ms, p99 ${high} ms`);
    results[kind] = latencies;
  }
  return results;
}

/** Sends requests back to back on all connections until `during` completes. */
async function flooded<T>(
  next: () => readonly PreparedRequest[],
  during: () => Promise<T>,
): Promise<T> {
  let isOver = false;
  let completed = 0;
  let throttled = 0;
  let ready: PreparedRequest[] = [];
  const send = async (): Promise<void> => {
    const connection = await Connection.open(server.port);
    while (!isOver) {
      if (ready.length === 0) ready = [...next()];
      // The busy account is expected to be throttled.
      await connection.send(ready.pop()!).then(
        () => (completed += 1),
        () => (throttled += 1),
      );
    }
    connection.close();
  };
  const startMs = performance.now();
  const sending = Array.from({ length: CONNECTIONS }, send);
  const result = await during();
  const seconds = (performance.now() - startMs) / 1000;
  isOver = true;
  console.log(
    `          the busy account: ${(completed / seconds).toFixed(1)}/s, ${throttled} throttled`,
  );
  await Promise.all(sending);
  return result;
}
