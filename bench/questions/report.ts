/**
 * Reports the results of `bench/questions.ts`: the ratios and targets of each state, the worst
 * queries, and all wrong results.
 */
import { differenceOf } from '../lib/compare-results.ts';
import { recordFigures } from '../lib/figures.ts';
import { median } from '../lib/machine.ts';
import type { Measurement } from './measure.ts';
import { STATES, type State } from './states.ts';
import type { RandomQuery } from './workload.ts';

/** One query in one state. */
interface Pair {
  readonly tessera: Measurement;
  readonly peer: Measurement | undefined;
}

export interface QueryComparison {
  readonly query: RandomQuery;
  readonly sql: string;
  readonly exact: Measurement;
  readonly states: ReadonlyMap<State, Pair>;
}

type Clock = 'ms' | 'cpuMs';

const WORST = 10;
/** Shorter times are rounded up to this, because users do not notice the difference. */
const NOTICEABLE_MS = 5;

export function printComparisons(
  states: readonly State[],
  results: readonly QueryComparison[],
): void {
  console.log(
    `\nTessera's time divided by the peer's, for ${results.length} queries; ` +
      `times below ${NOTICEABLE_MS} ms count as ${NOTICEABLE_MS} ms`,
  );
  for (const state of states) {
    printState(
      state,
      results.flatMap((result) => result.states.get(state) ?? []),
    );
  }
  if (states.includes('warm') && states.includes('cold')) printWarmAgainstCold(results);
  const worst = [...results].sort((a, b) => worstRatio(b) - worstRatio(a)).slice(0, WORST);
  console.log('\nWorst queries: wall-clock ms (CPU ms)');
  for (const result of worst) printQuery(result);
  const wrong = results.filter((result) => differencesOf(result).length > 0);
  for (const result of wrong) {
    console.log(`\n≠ ${result.sql}`);
    for (const text of differencesOf(result)) console.log(`  ${text}`);
  }
  console.log(`\nresults   ${wrong.length} of ${results.length} queries failed or differed`);
}

export function recordComparisons(kind: string, results: readonly QueryComparison[]): void {
  for (const state of results[0]?.states.keys() ?? []) {
    const pairs = results.flatMap(({ states }) => states.get(state) ?? []);
    const ratios = pairs.flatMap(({ tessera, peer }) => ratioOf(tessera, peer, 'ms') ?? []);
    const row = `Random ${kind}, ${state}, against ${STATES[state].peer}`;
    const cells = { best: Math.min(...ratios), median: median(ratios), worst: Math.max(...ratios) };
    recordFigures({ table: 'questions', row, cells, chart: { line: row, ratios } });
  }
}

function printState(state: State, pairs: readonly Pair[]): void {
  const { title, peer, target } = STATES[state];
  console.log(`\n${state}: ${title}, against ${peer}`);
  const ratiosBy = (clock: Clock): readonly number[] =>
    pairs.flatMap((pair) => ratioOf(pair.tessera, pair.peer, clock) ?? []);
  const wall = ratiosBy('ms');
  if (wall.length === 0) {
    console.log(`  not compared, because ${peer} has no results`);
    return;
  }
  console.log(`  wall clock  ${distributionText(wall)}`);
  console.log(`  CPU time    ${distributionText(ratiosBy('cpuMs'))}`);
  if (target === undefined) return;
  console.log(
    `  targets     nine of ten within ${target.most}×: ` +
      `${verdict(shareWithin(wall, target.most) >= 0.9)}; ` +
      `none above ${target.all}×: ${verdict(shareWithin(wall, target.all) === 1)}`,
  );
}

function printWarmAgainstCold(results: readonly QueryComparison[]): void {
  const slower = results.flatMap(({ sql, states }) => {
    const [warm, cold] = [states.get('warm')?.tessera, states.get('cold')?.tessera];
    if (warm === undefined || (ratioOf(warm, cold, 'ms') ?? 0) <= 1) return [];
    return `  warm ${timesText(warm)}, cold ${timesText(cold)}: ${sql}`;
  });
  console.log(`\nno query is slower warm than cold: ${verdict(slower.length === 0)}`);
  for (const line of slower) console.log(line);
}

function printQuery({ sql, states }: QueryComparison): void {
  console.log(`\n${sql}`);
  for (const [state, { tessera, peer }] of states) {
    const ratio = ratioOf(tessera, peer, 'ms');
    console.log(
      `  ${state.padEnd(12)}${timesText(tessera).padStart(16)}  ${STATES[state].peer.padEnd(10)}` +
        `${timesText(peer).padStart(16)}${ratio === undefined ? '' : `  ${ratio.toFixed(1)}×`}`,
    );
  }
}

/** Returns one message for each error, and for each result that differs from the exact one. */
export function differencesOf({ query, sql, exact, states }: QueryComparison): readonly string[] {
  if (exact.error !== undefined) return [`the exact result is missing: ${exact.error}`];
  const isApproximate = query.tolerance !== undefined || query.relativeTolerance !== undefined;
  return [...states].flatMap(([state, { tessera, peer }]) => {
    const name = STATES[state].peer;
    // ClickHouse computes deviations and correlations from sums of squares, losing precision.
    const isRough = name === 'ClickHouse' && /stddev|corr/.test(sql);
    const peerRule = isRough ? { ...query, tolerance: 1e-5 } : query;
    const ours = tessera.error ?? differenceOf(query, exact.rows, tessera.rows);
    // The peers have their own definitions and error bounds for approximate aggregates.
    const theirs =
      peer?.error ??
      (peer && !isApproximate ? differenceOf(peerRule, exact.rows, peer.rows) : undefined);
    return [
      ...(ours === undefined ? [] : [`Tessera, ${state}: ${ours}`]),
      ...(theirs === undefined ? [] : [`${name}, ${state}: ${theirs}`]),
    ];
  });
}

export function comparisonsJson(results: readonly QueryComparison[]): readonly object[] {
  const times = ({ ms, cpuMs, error }: Measurement) => ({ ms, cpu_ms: cpuMs, error });
  return results.map(({ sql, states }) => {
    const entries = [...states].map(([state, { tessera, peer }]) => [
      state,
      { tessera: times(tessera), [STATES[state].peer.toLowerCase()]: peer && times(peer) },
    ]);
    return { sql, ...Object.fromEntries(entries) };
  });
}

/** A query that fails on Tessera counts as infinitely slow. */
function ratioOf(
  one: Measurement,
  other: Measurement | undefined,
  clock: Clock,
): number | undefined {
  if (other === undefined || other.error !== undefined) return undefined;
  if (one.error !== undefined) return Number.POSITIVE_INFINITY;
  return Math.max(NOTICEABLE_MS, one[clock]) / Math.max(NOTICEABLE_MS, other[clock]);
}

function worstRatio({ states }: QueryComparison): number {
  return Math.max(
    ...[...states.values()].map((pair) => ratioOf(pair.tessera, pair.peer, 'ms') ?? 0),
  );
}

function shareWithin(ratios: readonly number[], max: number): number {
  return ratios.filter((ratio) => ratio <= max).length / ratios.length;
}

function distributionText(ratios: readonly number[]): string {
  const percent = (max: number): string =>
    `${Math.floor(100 * shareWithin(ratios, max) + 1e-9)} %`.padStart(5);
  return (
    `at or below ${percent(1)}, within 1.3× ${percent(1.3)}, within 2× ${percent(2)}, ` +
    `median ${median(ratios).toFixed(2)}, worst ${Math.max(...ratios).toFixed(2)}`
  );
}

function timesText(measurement: Measurement | undefined): string {
  if (measurement === undefined) return 'skipped';
  if (measurement.error !== undefined) return 'failed';
  return `${measurement.ms.toFixed(1)} (${measurement.cpuMs.toFixed(0)})`;
}

function verdict(isMet: boolean): string {
  return isMet ? 'met' : 'MISSED';
}
