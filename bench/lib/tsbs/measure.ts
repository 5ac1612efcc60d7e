/** Measures one system's ingest throughput and its latency for the ten query types. */
import { sendAll } from '../load.ts';
import { median, quantile } from '../machine.ts';
import { cpuRows, type DataScope, MEASURES, rowCount } from './cpu-data.ts';
import { type Query, queryTypes } from './queries.ts';
import type { ResultDigest, System, TimedDigest } from './system.ts';

/**
 * Number of queries that warm up caches and JIT compilers, and the minimum time for which they are
 * repeated. Both are the same for all systems.
 */
const WARM_UPS = 20;
const WARM_MS_MIN = 1000;
/** Connection counts at which query throughput is measured. */
const CONNECTIONS = [1, 8] as const;
const QUERIES_PER_CONNECTION = 500;
/** Time for which every system is under the load before its throughput is measured. */
const THROUGHPUT_WARM_MS = 5000;

export interface IngestResult {
  readonly rows_per_s: number;
  readonly rows_per_cpu_s: number;
}

export interface QueryResult {
  readonly median_ms: number;
  readonly p95_ms: number;
  readonly cpu_ms: number;
}

/** Query throughput for the first query type. */
export interface ThroughputResult {
  readonly connections: number;
  readonly queries_per_s: number;
  readonly cpu_ms: number;
}

export interface QueryTypeResult {
  readonly result: QueryResult;
  /** One result per run. */
  readonly digests: readonly ResultDigest[];
}

export interface QueryRuns {
  readonly scope: DataScope;
  /** Number of measured queries of each kind. */
  readonly runs: number;
  /** Names of the query types to run. The default is all. */
  readonly kinds?: readonly string[];
  /** Time limit for the warm-up and for the runs of one type. At least one query runs in each. */
  readonly kindMsMax?: number;
}

type Queried = Pick<System, 'execute' | 'cpuSeconds'>;

export async function measureLoad(system: System, scope: DataScope): Promise<IngestResult> {
  const cpuBefore = system.cpuSeconds();
  const seconds = await system.load(cpuRows(scope));
  const cpu = system.cpuSeconds() - cpuBefore;
  const rows = rowCount(scope);
  return { rows_per_s: Math.round(rows / seconds), rows_per_cpu_s: Math.round(rows / cpu) };
}

export async function measureQueries(
  system: Queried,
  { scope, runs, kinds, kindMsMax = Number.POSITIVE_INFINITY }: QueryRuns,
): Promise<ReadonlyMap<string, QueryTypeResult>> {
  const resultsByType = new Map<string, QueryTypeResult>();
  const all = queryTypes(scope, runs + WARM_UPS).filter(
    ({ name }) => kinds === undefined || kinds.includes(name),
  );
  // Warm up all types before measuring any: they share code, and their order must not affect the
  // results.
  for (const { queries } of all) await warmUp(system, queries.slice(0, WARM_UPS), kindMsMax);
  for (const { name, queries } of all) {
    await warmUp(system, queries.slice(0, WARM_UPS), kindMsMax);
    const cpuBefore = system.cpuSeconds();
    const results = await executeAll(system, queries.slice(WARM_UPS), kindMsMax);
    resultsByType.set(name, resultOf(results, system.cpuSeconds() - cpuBefore));
  }
  return resultsByType;
}

async function warmUp(system: Queried, queries: readonly Query[], msMax: number): Promise<void> {
  const untilMs = performance.now() + Math.min(WARM_MS_MIN, msMax);
  do {
    await executeAll(system, queries, msMax);
  } while (performance.now() < untilMs);
}

/** Runs the queries sequentially and stops after `msMax`. */
export async function executeAll(
  system: Queried,
  queries: readonly Query[],
  msMax: number,
): Promise<readonly TimedDigest[]> {
  const results: TimedDigest[] = [];
  const untilMs = performance.now() + msMax;
  for (const query of queries) {
    results.push(await system.execute(query));
    if (performance.now() > untilMs) break;
  }
  return results;
}

/** Computes the latency quantiles and the mean CPU time of one query type. */
export function resultOf(results: readonly TimedDigest[], cpuSeconds: number): QueryTypeResult {
  const times = results.map(({ ms }) => ms);
  return {
    result: {
      median_ms: median(times),
      p95_ms: quantile(times, 0.95),
      cpu_ms: (cpuSeconds / times.length) * 1000,
    },
    digests: results.map(({ digest }) => digest),
  };
}

/** Measures queries per second. Returns no results for a system without an HTTP interface. */
export async function measureThroughput(
  system: System,
  scope: DataScope,
): Promise<readonly ThroughputResult[]> {
  const { http } = system;
  if (http === undefined) return [];
  const results: ThroughputResult[] = [];
  for (const connections of CONNECTIONS) {
    const count = connections * QUERIES_PER_CONNECTION;
    const [kind] = queryTypes(scope, 2 * count);
    const requests = (kind?.queries ?? []).map((query) => http.request(query));
    // Other queries than the measured ones, so that no cache of results can answer those.
    const warmUps = requests.splice(count);
    const warmUntilMs = performance.now() + THROUGHPUT_WARM_MS;
    while (performance.now() < warmUntilMs) await sendAll(http.port, warmUps, connections);
    const cpuBefore = system.cpuSeconds();
    const { seconds } = await sendAll(http.port, requests, connections);
    const cpu = system.cpuSeconds() - cpuBefore;
    results.push({
      connections,
      queries_per_s: Math.round(requests.length / seconds),
      cpu_ms: (cpu / requests.length) * 1000,
    });
  }
  return results;
}

export async function bytesPerValue(system: System, scope: DataScope): Promise<number> {
  return (await system.diskBytes()) / (rowCount(scope) * MEASURES.length);
}
