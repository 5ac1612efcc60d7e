/** Times queries on any system, by wall clock and by CPU time. */
import type { Rows } from '../lib/compare-results.ts';
import { median } from '../lib/machine.ts';
import type { Dialect } from './dialects.ts';
import type { RandomQuery } from './workload.ts';

/** A system under test: its dialect, a query function and its cumulative CPU time. */
export interface SqlSystem {
  readonly dialect: Dialect;
  readonly execute: (sql: string) => Promise<{ readonly ms: number; readonly rows: Rows }>;
  readonly cpuMs: () => number;
}

/** The result of one query on one system. The times are NaN if it failed. */
export interface Measurement {
  readonly rows: Rows;
  readonly ms: number;
  readonly cpuMs: number;
  readonly error?: string;
}

/** A query is repeated until both minimums are reached, or until it has used the maximum. */
const RUNS_MIN = 3;
const MEASURED_MS_MIN = 150;
const MEASURED_MS_MAX = 1000;

export async function measureOnce(system: SqlSystem, query: RandomQuery): Promise<Measurement> {
  const sql = query.sql(system.dialect);
  const before = system.cpuMs();
  try {
    const { ms, rows } = await system.execute(sql);
    return { rows, ms, cpuMs: system.cpuMs() - before };
  } catch (error) {
    return { error: String(error), rows: [], ms: Number.NaN, cpuMs: Number.NaN };
  }
}

/** Runs each query once. */
export async function runAll(
  system: SqlSystem,
  queries: readonly RandomQuery[],
): Promise<readonly Measurement[]> {
  const measurements = [];
  for (const query of queries) measurements.push(await measureOnce(system, query));
  return measurements;
}

/** Repeats each query, and returns its median wall-clock time and its mean CPU time. */
export async function measureAll(
  system: SqlSystem,
  queries: readonly RandomQuery[],
): Promise<readonly Measurement[]> {
  const measurements = [];
  for (const query of queries) measurements.push(await measureRepeatedly(system, query));
  return measurements;
}

async function measureRepeatedly(system: SqlSystem, query: RandomQuery): Promise<Measurement> {
  const times: number[] = [];
  let spentMs = 0;
  let cpuMs = 0;
  for (;;) {
    const run = await measureOnce(system, query);
    if (run.error !== undefined) return run;
    times.push(run.ms);
    spentMs += run.ms;
    cpuMs += run.cpuMs;
    if (spentMs >= (times.length < RUNS_MIN ? MEASURED_MS_MAX : MEASURED_MS_MIN)) {
      return { rows: run.rows, ms: median(times), cpuMs: cpuMs / times.length };
    }
  }
}
