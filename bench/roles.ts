/**
 * `npm run bench -- roles [--rounds N] [--requests N] [--queries N] [--members N]`
 *
 * Measures whether ingestion and queries scale separately in a cluster with roles. All requests go
 * through a gateway.
 *
 *   isolation  One member of each kind. A fixed amount of work for one kind is measured alone, and
 *              while the other kind is saturated, in alternating rounds.
 *   scaling    The same writes and the same queries with 1, 2 and 4 members of each kind.
 *
 * All processes share this machine, so the figures are CPU time, less what a member uses when idle.
 */
import { sumOf } from '../src/base/numbers/arithmetic.ts';
import { systemTimers } from '../src/host/timers.ts';
import { startCommonParts } from '../test/support/servers/cluster.ts';
import { metricOf } from '../test/support/servers/metric-of.ts';
import type { Tessera } from '../test/support/servers/tessera.ts';
import { rowsOf } from '../test/support/sql/rows.ts';
import { numberFlag } from './lib/flags.ts';
import { Connection, sendAll, sendOne } from './lib/load.ts';
import { cpuSeconds, describeMachine, median } from './lib/machine.ts';
import { RequestSource } from './lib/request-source.ts';
import { type PreparedRequest, RECORDS_PER_REQUEST, sign } from './lib/signed-requests.ts';

const ROUNDS = numberFlag('rounds', 3);
/** The number of write requests, and of queries, in one measurement. */
const REQUESTS = numberFlag('requests', 1200);
const QUERIES = numberFlag('queries', 240);
const STEPS = [1, 2, 4].filter((count) => count <= numberFlag('members', 4));
/** There is one table to write to and one to query for each shard. */
const SHARDS = 8;
/** Write requests that fill each queried table. These tables then stay as they are. */
const FILL_REQUESTS = 100;
/** Connections for each member of a kind, which keep it saturated. */
const CONNECTIONS = 4;
const LOG_CHARS = 3000;
const IDLE_MS = 3000;
/** Replicas move five seconds after the last member has joined, and ownership follows them. */
const REBALANCE_MS = 8000;

const heavyQuery = (table: string) => `SELECT hostname, MAX(delta) FROM (
  SELECT hostname, usage_0 - LAG(usage_0) OVER (PARTITION BY hostname ORDER BY time) AS delta
  FROM ${table}) GROUP BY hostname ORDER BY 2 DESC LIMIT 10`;
const smallQuery = (table: string) => `SELECT BIN(time, 1m), MAX(usage_0) FROM ${table}
  WHERE hostname = 'host_7' GROUP BY 1 ORDER BY 1`;

/** The CPU seconds of each member, by role. */
type Cpu = Readonly<Record<'ingest' | 'query', readonly number[]>>;

console.log(`machine    ${describeMachine()}`);
const parts = await startCommonParts();
const members = { ingest: [] as Tessera[], query: [] as Tessera[] };
const sources: RequestSource[] = [];
let gateway: Tessera;
let idlePerSecond: Cpu;
try {
  await grow(1);
  gateway = await parts.startProcess('gateway', 'a', ['--role', 'gateway']);
  await createTables();
  for (const count of STEPS) {
    await grow(count);
    await settle(count);
    if (count === 1) await measureIsolation();
    await measureScaling(count);
  }
} catch (error) {
  // On an overloaded machine members miss heartbeats, which their logs show as failovers.
  for (const member of members.ingest) console.error(member.log().slice(-LOG_CHARS));
  throw error;
} finally {
  await parts.dispose();
}

async function grow(count: number): Promise<void> {
  for (const role of ['ingest', 'query'] as const) {
    while (members[role].length < count) {
      const name = `${role}-${members[role].length + 1}`;
      const flags = ['--role', role, '--shards', `${SHARDS}`];
      members[role].push(await parts.startProcess(name, 'a', flags));
    }
  }
}

async function createTables(): Promise<void> {
  const RetentionProperties = {
    MemoryStoreRetentionPeriodInHours: 24,
    MagneticStoreRetentionPeriodInDays: 30,
  };
  for (const prefix of ['written', 'queried']) {
    for (let at = 0; at < SHARDS; at++) {
      const DatabaseName = `${prefix}${at}`;
      await sendOne(port(), sign(target(), 'CreateDatabase', { DatabaseName }));
      const table = { DatabaseName, TableName: 'cpu', RetentionProperties };
      await sendOne(port(), sign(target(), 'CreateTable', table));
      const source = new RequestSource(target(), DatabaseName);
      if (prefix === 'written') sources.push(source);
      else await saturate(source.next(FILL_REQUESTS));
    }
  }
}

/** Waits until the shards are balanced, warms the members up, and measures their idle CPU time. */
async function settle(count: number): Promise<void> {
  if (count > 1) await systemTimers.sleep(REBALANCE_MS);
  const isBalanced = async () =>
    (await rowsOf(gateway.query, 'SHOW MEMBERS')).every(
      (row) => Number(row[4]) === (row.at(-1) === 'ingest' ? SHARDS / count : 0),
    );
  for (let tries = 0; !(await isBalanced()); tries++) {
    if (tries === 120) throw new Error('the shards are not divided evenly among the members');
    await systemTimers.sleep(500);
  }
  await saturate(writes(300 * (count + 1)));
  await saturate(queries(heavyQuery, 120 * (count + 1)));
  if (count === 1) await saturate(queries(smallQuery, 1000));
  idlePerSecond = { ingest: [], query: [] };
  // Compilation and garbage collection continue for a while, so the lower sample counts.
  const sample = () => cpuDuring(() => systemTimers.sleep(IDLE_MS));
  const [first, second] = [await sample(), await sample()];
  idlePerSecond = eachOf(
    first,
    (seconds, role, at) => (Math.min(seconds, second[role][at]!) * 1000) / IDLE_MS,
  );
}

async function measureIsolation(): Promise<void> {
  const rounds: Awaited<ReturnType<typeof isolationRound>>[] = [];
  while (rounds.length < ROUNDS) rounds.push(await isolationRound());
  const of = (name: keyof (typeof rounds)[number]) => median(rounds.map((round) => round[name]));
  const change = (now: number, alone: number) => `${((now / alone - 1) * 100).toFixed(0)} %`;
  const row = (seconds: number) => `${(seconds * 1e6).toFixed(1)} µs`;
  const query = (seconds: number) => `${(seconds * 1e3).toFixed(1)} ms`;
  console.log(
    `isolation  ingest member, per row: ${row(of('row'))} alone, ` +
      `${row(of('rowBesideHeavy'))} beside heavy queries ` +
      `(${change(of('rowBesideHeavy'), of('row'))}), ` +
      `${row(of('rowBesideSmall'))} beside small queries ` +
      `(${change(of('rowBesideSmall'), of('row'))})`,
  );
  console.log(
    `isolation  query member, per query: ${query(of('query'))} alone, ` +
      `${query(of('queryBesideWrites'))} beside writes ` +
      `(${change(of('queryBesideWrites'), of('query'))}); with the ` +
      `${row(of('replicatedRow'))} that its replica spends on each row, ` +
      `${query(of('queryWithReplication'))} (${change(of('queryWithReplication'), of('query'))})`,
  );
}

/** Returns CPU seconds per row or per query. */
async function isolationRound() {
  const perRow = async (background?: readonly PreparedRequest[]) => {
    const requests = writes(REQUESTS / 2);
    const { ingest } = await cpuDuring(() => beside(background, () => saturate(requests)));
    return ingest[0]! / (requests.length * RECORDS_PER_REQUEST);
  };
  const row = await perRow();
  const rowBesideHeavy = await perRow(queries(heavyQuery, SHARDS));
  const rowBesideSmall = await perRow(queries(smallQuery, SHARDS));

  const asked = queries(heavyQuery, QUERIES);
  const alone = await cpuDuring(() => saturate(asked));
  const [first, second] = [writes(REQUESTS / 2), writes(REQUESTS)];
  const replication = await cpuDuring(() => saturate(first));
  const replicatedRow = replication.query[0]! / (first.length * RECORDS_PER_REQUEST);
  const both = await cpuDuring(() => Promise.all([saturate(second), saturate(asked)]));
  const replicated = replicatedRow * second.length * RECORDS_PER_REQUEST;
  return {
    row,
    rowBesideHeavy,
    rowBesideSmall,
    query: alone.query[0]! / asked.length,
    queryBesideWrites: (both.query[0]! - replicated) / asked.length,
    queryWithReplication: both.query[0]! / asked.length,
    replicatedRow,
  };
}

async function measureScaling(count: number): Promise<void> {
  const requests = writes(REQUESTS);
  const fragments = () => metricOf(members.query, 'tessera_query_fragments_total');
  const before = await fragments();
  const writing = await cpuDuring(() => saturate(requests));
  const querying = await cpuDuring(() => saturate(queries(heavyQuery, QUERIES)));
  const fetched = (await fragments()) - before;
  const text = (seconds: readonly number[]) =>
    `${(sumOf(seconds, (each) => each) / count).toFixed(2)} s ` +
    `(at most ${Math.max(...seconds).toFixed(2)})`;
  console.log(
    `scaling    ${count} of each kind: ${requests.length * RECORDS_PER_REQUEST} rows cost an ` +
      `ingest member ${text(writing.ingest)} and a query member ${text(writing.query)}; ` +
      `${QUERIES} queries cost a query member ${text(querying.query)}; ` +
      `${fetched} of them fetched their rows from another member`,
  );
}

/** Repeats the background requests as fast as they are answered, for as long as `work` takes. */
async function beside(
  background: readonly PreparedRequest[] = [],
  work: () => Promise<unknown>,
): Promise<void> {
  let isDone = false;
  const repeat = async (request: PreparedRequest): Promise<void> => {
    const connection = await Connection.open(port());
    while (!isDone) await connection.send(request);
    connection.close();
  };
  const finish = (): void => {
    isDone = true;
  };
  await Promise.all([work().finally(finish), ...background.map(repeat)]);
}

async function cpuDuring(work: () => Promise<unknown>): Promise<Cpu> {
  const read = (): Cpu => ({
    ingest: members.ingest.map(({ pid }) => cpuSeconds(pid)),
    query: members.query.map(({ pid }) => cpuSeconds(pid)),
  });
  const [before, startMs] = [read(), performance.now()];
  await work();
  const seconds = (performance.now() - startMs) / 1000;
  return eachOf(
    read(),
    (after, role, at) => after - before[role][at]! - seconds * (idlePerSecond[role][at] ?? 0),
  );
}

function eachOf(cpu: Cpu, map: (seconds: number, role: keyof Cpu, at: number) => number): Cpu {
  return {
    ingest: cpu.ingest.map((seconds, at) => map(seconds, 'ingest', at)),
    query: cpu.query.map((seconds, at) => map(seconds, 'query', at)),
  };
}

function writes(count: number): readonly PreparedRequest[] {
  return Array.from({ length: count }, (_, at) => sources[at % SHARDS]!.next(1)[0]!);
}

function queries(sqlOf: (table: string) => string, count: number): readonly PreparedRequest[] {
  return Array.from({ length: count }, (_, at) =>
    sign(target(), 'Query', { QueryString: sqlOf(`queried${at % SHARDS}.cpu`) }),
  );
}

function saturate(requests: readonly PreparedRequest[]): Promise<unknown> {
  return sendAll(port(), requests, CONNECTIONS * members.ingest.length);
}

function target() {
  const { url, accessKeyId, secretAccessKey } = gateway;
  return { host: new URL(url).host, accessKeyId, secretAccessKey };
}

function port(): number {
  return Number(new URL(gateway.url).port);
}
