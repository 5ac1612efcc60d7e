/** Measures one system's ingest throughput and its latency for the ten query types. */
import { sendAll } from '../load.ts';
import { median, quantile } from '../machine.ts';
import { cpuRows, type DataScope, MEASURES, rowCount } from './cpu-data.ts';
import { type Question, questionKinds } from './questions.ts';
import type { Answer, Reply, System } from './system.ts';

/**
 * Number of queries that warm up caches and JIT compilers, and the minimum time for which they are
 * repeated. Both are the same for all systems.
 */
const WARM_UPS = 20;
const WARM_MS_MIN = 1000;
/** Connection counts at which query throughput is measured. */
const CONNECTIONS = [1, 8] as const;
const QUERIES_PER_CONNECTION = 500;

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

export interface AskedKind {
  readonly result: QueryResult;
  /** One result per run. */
  readonly answers: readonly Answer[];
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

export async function measureLoad(system: System, scope: DataScope): Promise<IngestResult> {
  const cpuBefore = system.cpuSeconds();
  const seconds = await system.load(cpuRows(scope));
  const cpu = system.cpuSeconds() - cpuBefore;
  const rows = rowCount(scope);
  return { rows_per_s: Math.round(rows / seconds), rows_per_cpu_s: Math.round(rows / cpu) };
}

export async function measureQueries(
  system: System,
  { scope, runs, kinds, kindMsMax = Number.POSITIVE_INFINITY }: QueryRuns,
): Promise<ReadonlyMap<string, AskedKind>> {
  const asked = new Map<string, AskedKind>();
  const all = questionKinds(scope, runs + WARM_UPS).filter(
    ({ name }) => kinds === undefined || kinds.includes(name),
  );
  // Warm up all types before measuring any: they share code, and their order must not affect the
  // results.
  for (const { questions } of all) await warmUp(system, questions.slice(0, WARM_UPS), kindMsMax);
  for (const { name, questions } of all) {
    await warmUp(system, questions.slice(0, WARM_UPS), kindMsMax);
    const cpuBefore = system.cpuSeconds();
    const replies = await askAll(system, questions.slice(WARM_UPS), kindMsMax);
    asked.set(name, resultOf(replies, system.cpuSeconds() - cpuBefore));
  }
  return asked;
}

async function warmUp(
  system: System,
  questions: readonly Question[],
  msMax: number,
): Promise<void> {
  const untilMs = performance.now() + Math.min(WARM_MS_MIN, msMax);
  do {
    await askAll(system, questions, msMax);
  } while (performance.now() < untilMs);
}

/** Runs the queries sequentially and stops after `msMax`. */
export async function askAll(
  system: System,
  questions: readonly Question[],
  msMax: number,
): Promise<readonly Reply[]> {
  const replies: Reply[] = [];
  const untilMs = performance.now() + msMax;
  for (const question of questions) {
    replies.push(await system.ask(question));
    if (performance.now() > untilMs) break;
  }
  return replies;
}

/** Computes the latency quantiles and the mean CPU time of one query type. */
export function resultOf(replies: readonly Reply[], cpuSeconds: number): AskedKind {
  const times = replies.map(({ ms }) => ms);
  return {
    result: {
      median_ms: median(times),
      p95_ms: quantile(times, 0.95),
      cpu_ms: (cpuSeconds / times.length) * 1000,
    },
    answers: replies.map(({ answer }) => answer),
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
    const [kind] = questionKinds(scope, connections * QUERIES_PER_CONNECTION);
    const requests = (kind?.questions ?? []).map((question) => http.request(question));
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
