/**
 * Reports the results of `bench/questions.ts`: CPU time ratios across all queries, and the worst
 * queries with their plans.
 */
import { differenceOf, type Rows } from '../history/answers.ts';
import { quantile } from '../machine.ts';
import type { RandomQuestion } from './grammar.ts';

/** The result of one query on one system. */
export interface Asked {
  readonly rows: Rows;
  readonly ms: number;
  readonly cpuMs: number;
  readonly error?: string;
}

export interface QuestionResult {
  readonly question: RandomQuestion;
  readonly sql: string;
  readonly plan: readonly string[];
  /** Measured with some rows in memory, including late rows. */
  readonly mixed: Asked;
  readonly stored: Asked;
  /** Measured on the table that covers a quarter of the time range. */
  readonly part: Asked;
  readonly duckDb: Asked;
  readonly clickHouse?: Asked | undefined;
  /** The result with exact percentiles, if the query uses any. */
  readonly exact?: Asked;
}

const WORST = 10;
/** Shorter times are rounded up to this, because users do not notice the difference. */
const FELT_MS = 5;

export function printQuestions(results: readonly QuestionResult[]): void {
  const ratios = (name: string, of: (result: QuestionResult) => number | undefined): void => {
    const known = results.flatMap((result) => {
      const ratio = of(result);
      return ratio === undefined || Number.isNaN(ratio) ? [] : [ratio];
    });
    if (known.length === 0) return;
    const share = (max: number): string =>
      `${Math.round((100 * known.filter((ratio) => ratio <= max).length) / known.length)} %`;
    const at = (part: number): string => quantile(known, part).toFixed(2).padStart(6);
    console.log(
      `${name.padEnd(44)} median ${at(0.5)}  nine of ten below ${at(0.9)}  worst ${at(1)}  ` +
        `up to 1.0: ${share(1)}, 1.3: ${share(1.3)}, 2: ${share(2)}`,
    );
  };
  console.log(
    `\nratios of processor time, ${results.length} questions; answers below ${FELT_MS} ms count as that`,
  );
  ratios('stored rows / DuckDB on the same objects', (r) => ratio(r.stored, r.duckDb));
  ratios('stored rows / ClickHouse', (r) => ratio(r.stored, r.clickHouse));
  ratios('some in memory / DuckDB, all in objects', (r) => ratio(r.mixed, r.duckDb));
  ratios('four times the rows / a part of them', (r) => ratio(r.stored, r.part));
  const worst = [...results]
    .filter(({ stored }) => stored.error === undefined)
    .sort((a, b) => worstRatio(b) - worstRatio(a))
    .slice(0, WORST);
  for (const result of worst) {
    const { sql, plan, stored, mixed, duckDb, clickHouse } = result;
    const text = (name: string, asked: Asked | undefined): string =>
      asked === undefined ? '' : `, ${name} ${asked.cpuMs.toFixed(0)}`;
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
export function differencesOf({ question, ...asked }: QuestionResult): readonly string[] {
  const { stored, mixed, exact, duckDb, clickHouse } = asked;
  const own = { tessera: stored, 'tessera, some rows in memory': mixed };
  const others = { duckdb: duckDb, clickhouse: clickHouse };
  const errors = Object.entries({ ...own, ...others, exact }).flatMap(([name, answer]) =>
    answer?.error === undefined ? [] : `${name}: ${answer.error}`,
  );
  if (errors.length > 0) return errors;
  // The other systems define percentiles differently from Timestream.
  return Object.entries(exact ? own : { ...own, ...others }).flatMap(([name, answer]) => {
    // ClickHouse computes deviations and correlations from sums of squares, losing precision.
    const isRough = name === 'clickhouse' && /stddev|corr/.test(asked.sql);
    const allowed = isRough ? { ...question, tolerance: 1e-5 } : question;
    const difference = answer && differenceOf(allowed, (exact ?? stored).rows, answer.rows);
    return difference === undefined ? [] : `${name} has ${difference}`;
  });
}

export function questionsJson(results: readonly QuestionResult[], about: object): object {
  const times = ({ ms, cpuMs }: Asked) => ({ ms, cpu_ms: cpuMs });
  return {
    ...about,
    questions: results.map(({ sql, stored, mixed, part, duckDb, clickHouse }) => ({
      sql,
      stored: times(stored),
      mixed: times(mixed),
      part: times(part),
      duckdb: times(duckDb),
      ...(clickHouse && { clickhouse: times(clickHouse) }),
    })),
  };
}

function worstRatio({ stored, mixed, duckDb }: QuestionResult): number {
  return Math.max(ratio(stored, duckDb) ?? 0, ratio(mixed, duckDb) ?? 0);
}

function ratio(one: Asked, other: Asked | undefined): number | undefined {
  return other && Math.max(FELT_MS, one.cpuMs) / Math.max(FELT_MS, other.cpuMs);
}
