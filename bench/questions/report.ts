/**
 * Reports the results of `bench/questions.ts`: CPU time ratios across all queries, and the worst
 * queries with their plans.
 */
import { differenceOf, type Rows } from '../lib/compare-results.ts';
import { quantile } from '../lib/machine.ts';
import type { RandomQuery } from './grammar.ts';

/** The result of one query on one system. */
export interface Measurement {
  readonly rows: Rows;
  readonly ms: number;
  readonly cpuMs: number;
  readonly error?: string;
}

export interface QueryComparison {
  readonly query: RandomQuery;
  readonly sql: string;
  readonly plan: readonly string[];
  /** Measured with some rows in memory, including late rows. */
  readonly mixed: Measurement;
  readonly stored: Measurement;
  /** Measured on the table that covers a quarter of the time range. */
  readonly subset: Measurement;
  readonly duckDb: Measurement;
  readonly clickHouse?: Measurement | undefined;
  /** The result with exact percentiles, if the query uses any. */
  readonly exact?: Measurement;
}

const WORST = 10;
/** Shorter times are rounded up to this, because users do not notice the difference. */
const NOTICEABLE_MS = 5;

export function printComparisons(results: readonly QueryComparison[]): void {
  const ratios = (name: string, of: (result: QueryComparison) => number | undefined): void => {
    const values = results.flatMap((result) => {
      const ratio = of(result);
      return ratio === undefined || Number.isNaN(ratio) ? [] : [ratio];
    });
    if (values.length === 0) return;
    const share = (max: number): string =>
      `${Math.round((100 * values.filter((ratio) => ratio <= max).length) / values.length)} %`;
    const at = (q: number): string => quantile(values, q).toFixed(2).padStart(6);
    console.log(
      `${name.padEnd(44)} median ${at(0.5)}  p90 ${at(0.9)}  worst ${at(1)}  ` +
        `up to 1.0: ${share(1)}, 1.3: ${share(1.3)}, 2: ${share(2)}`,
    );
  };
  console.log(
    `\nCPU time ratios of ${results.length} queries; times are rounded up to at least ${NOTICEABLE_MS} ms`,
  );
  ratios('stored rows / DuckDB on the same objects', (r) => ratio(r.stored, r.duckDb));
  ratios('stored rows / ClickHouse', (r) => ratio(r.stored, r.clickHouse));
  ratios('some in memory / DuckDB, all in objects', (r) => ratio(r.mixed, r.duckDb));
  ratios('all rows / a quarter of the rows', (r) => ratio(r.stored, r.subset));
  const worst = [...results]
    .filter(({ stored }) => stored.error === undefined)
    .sort((a, b) => worstRatio(b) - worstRatio(a))
    .slice(0, WORST);
  for (const result of worst) {
    const { sql, plan, stored, mixed, duckDb, clickHouse } = result;
    const text = (name: string, measurement: Measurement | undefined): string =>
      measurement === undefined ? '' : `, ${name} ${measurement.cpuMs.toFixed(0)}`;
    console.log(
      `\n${worstRatio(result).toFixed(1)} times DuckDB: CPU ms stored ${stored.cpuMs.toFixed(0)}` +
        `${text('mixed', mixed)}${text('DuckDB', duckDb)}${text('ClickHouse', clickHouse)}\n  ${sql}`,
    );
    for (const line of plan) console.log(`    ${line}`);
  }
  for (const result of results) {
    for (const text of differencesOf(result)) console.log(`\n≠ ${text}\n  ${result.sql}`);
  }
}

/**
 * Returns one message for each result that differs from the reference: the exact result if there is
 * one, otherwise Tessera's result on sealed rows.
 */
export function differencesOf({ query, ...measurement }: QueryComparison): readonly string[] {
  const { stored, mixed, exact, duckDb, clickHouse } = measurement;
  const own = { tessera: stored, 'tessera, some rows in memory': mixed };
  const others = { duckdb: duckDb, clickhouse: clickHouse };
  const errors = Object.entries({ ...own, ...others, exact }).flatMap(([name, result]) =>
    result?.error === undefined ? [] : `${name}: ${result.error}`,
  );
  if (errors.length > 0) return errors;
  // The other systems define percentiles differently from Timestream.
  return Object.entries(exact ? own : { ...own, ...others }).flatMap(([name, result]) => {
    // ClickHouse computes deviations and correlations from sums of squares, losing precision.
    const isRough = name === 'clickhouse' && /stddev|corr/.test(measurement.sql);
    const allowed = isRough ? { ...query, tolerance: 1e-5 } : query;
    const difference = result && differenceOf(allowed, (exact ?? stored).rows, result.rows);
    return difference === undefined ? [] : `${name} has ${difference}`;
  });
}

export function comparisonsJson(results: readonly QueryComparison[], about: object): object {
  const times = ({ ms, cpuMs }: Measurement) => ({ ms, cpu_ms: cpuMs });
  return {
    ...about,
    questions: results.map(({ sql, stored, mixed, subset, duckDb, clickHouse }) => ({
      sql,
      stored: times(stored),
      mixed: times(mixed),
      part: times(subset),
      duckdb: times(duckDb),
      ...(clickHouse && { clickhouse: times(clickHouse) }),
    })),
  };
}

function worstRatio({ stored, mixed, duckDb }: QueryComparison): number {
  return Math.max(ratio(stored, duckDb) ?? 0, ratio(mixed, duckDb) ?? 0);
}

function ratio(one: Measurement, other: Measurement | undefined): number | undefined {
  return other && Math.max(NOTICEABLE_MS, one.cpuMs) / Math.max(NOTICEABLE_MS, other.cpuMs);
}
