/** Times the queries of a fleet, and compares the outcomes of two systems. */
import { differenceOf } from '../lib/compare-results.ts';
import { median } from '../lib/machine.ts';
import type { TimedRows } from '../lib/tsbs/system.ts';
import type { FleetQuery } from './workloads.ts';

export interface Outcome {
  readonly name: string;
  /** The first runs of each query after a start, by its name, and by warmed() its later runs. */
  readonly runs: ReadonlyMap<string, readonly TimedRows[]>;
  readonly bytes: number;
}

/** A query that has taken QUERY_MS in total is not run more than RUNS_MIN times. */
const RUNS_MIN = 3;
const RUNS_MAX = 41;
const QUERY_MS = 1500;
/** The runs that are not timed, between the first and the later ones. All ask for other series. */
const WARM_UP = { first: 5000, runs: 500, ms: 5000 };

/** Names the runs of a query in a server that has compiled its code and cached its indexes. */
export function warmed(query: FleetQuery): FleetQuery {
  return { ...query, name: `${query.name}, warm` };
}

type Execute = (query: FleetQuery, run: number) => Promise<TimedRows>;

/** Measures some of the queries again, after a warm-up. */
export async function measureWarm(
  queries: readonly FleetQuery[],
  execute: Execute,
): Promise<Outcome['runs']> {
  const all = new Map<string, readonly TimedRows[]>();
  for (const query of queries.filter(({ isAlsoWarm }) => isAlsoWarm)) {
    for (let run = 0, ms = 0; run < WARM_UP.runs && ms < WARM_UP.ms; run++)
      ms += (await execute(query, WARM_UP.first + run)).ms;
    all.set(warmed(query).name, await repeat((run) => execute(query, RUNS_MAX + run)));
  }
  return all;
}

export async function repeat(
  execute: (run: number) => Promise<TimedRows>,
): Promise<readonly TimedRows[]> {
  const runs: TimedRows[] = [];
  for (let ms = 0; runs.length < (ms < QUERY_MS ? RUNS_MAX : RUNS_MIN); ms += runs.at(-1)!.ms) {
    runs.push(await execute(runs.length));
  }
  return runs;
}

export async function measure(
  queries: readonly FleetQuery[],
  execute: Execute,
): Promise<Outcome['runs']> {
  const all = new Map<string, readonly TimedRows[]>();
  for (const query of queries) all.set(query.name, await repeat((run) => execute(query, run)));
  return new Map([...all, ...(await measureWarm(queries, execute))]);
}

export function medianMs({ runs }: Outcome, { name }: FleetQuery): number {
  return median(runs.get(name)?.map(({ ms }) => ms) ?? []);
}

/** Returns the peer's time and Tessera's ratio to it, or undefined if the peer lacks the query. */
export function comparison(query: FleetQuery, own: Outcome, peer: Outcome): string | undefined {
  if (!peer.runs.has(query.name)) return undefined;
  checkResults(query, own, peer);
  const ms = medianMs(peer, query);
  return `${peer.name} ${ms.toFixed(1)} ms, ratio ${(medianMs(own, query) / ms).toFixed(2)}`;
}

/** Throws if the result of any run that both systems have made differs. */
export function checkResults(query: FleetQuery, own: Outcome, peer: Omit<Outcome, 'bytes'>): void {
  for (const [run, { rows }] of (peer.runs.get(query.name) ?? []).entries()) {
    const actual = own.runs.get(query.name)?.[run];
    const difference = actual && differenceOf(query, rows, actual.rows);
    if (difference) throw new Error(`${query.name} differs from ${peer.name}: ${difference}`);
  }
}
