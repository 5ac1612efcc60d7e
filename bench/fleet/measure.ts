/** Times the queries of a fleet, and compares the outcomes of two systems. */
import { differenceOf } from '../lib/compare-results.ts';
import { median } from '../lib/machine.ts';
import type { TimedRows } from '../lib/tsbs/system.ts';
import type { FleetQuery } from './workloads.ts';

export interface Outcome {
  readonly name: string;
  /** The runs of each query, by its name. */
  readonly runs: ReadonlyMap<string, readonly TimedRows[]>;
  readonly bytes: number;
}

const RUNS = 21;

export async function measure(
  queries: readonly FleetQuery[],
  execute: (query: FleetQuery, run: number) => Promise<TimedRows>,
): Promise<Outcome['runs']> {
  const all = new Map<string, TimedRows[]>();
  for (const query of queries) {
    const runs = [];
    for (let run = 0; run < RUNS; run++) runs.push(await execute(query, run));
    all.set(query.name, runs);
  }
  return all;
}

export function medianMs({ runs }: Outcome, { name }: FleetQuery): number {
  return median(runs.get(name)?.map(({ ms }) => ms) ?? []);
}

/** Returns the peer's time and Tessera's ratio to it. Throws if any result differs. */
export function comparison(query: FleetQuery, own: Outcome, peer: Outcome): string {
  const expected = peer.runs.get(query.name);
  if (expected === undefined) return '';
  for (const [run, { rows }] of expected.entries()) {
    const difference = differenceOf(query, rows, own.runs.get(query.name)?.[run]?.rows ?? []);
    if (difference) throw new Error(`${query.name} differs from ${peer.name}: ${difference}`);
  }
  const ms = medianMs(peer, query);
  return `${peer.name} ${ms.toFixed(1)} ms, ratio ${(medianMs(own, query) / ms).toFixed(2)}`;
}
