/**
 * Compares the results of generated queries. The expected result is that of the reference mode over
 * the table whose rows are all hot, or that of Trino. The reference mode is itself compared with an
 * evaluator that does not use DuckDB.
 *
 *     query ─┬ by the evaluator
 *            ├ on every layout, by a random executor, sometimes with fast paths disabled
 *            ├ again with other constants, which the plan cache may serve
 *            └ again after the clock has moved, if it reads the clock
 */
import { FAST_PATHS, type FastPath } from '../../src/base/fast-paths.ts';
import { Random } from '../fuzz/random.ts';
import { type ChoiceTree, emptyTree, shrink } from './choices.ts';
import { Database, EXECUTORS, type Executor, REFERENCE_HINT } from './database.ts';
import { type Dataset, datasetOf } from './dataset.ts';
import { Evaluator } from './evaluator/evaluate.ts';
import { type Statement, statementOf } from './grammar/statements.ts';
import { LAYOUTS, type Layout, loadLayouts } from './layouts.ts';
import { difference, type Result } from './results.ts';
import { Trino } from './trino.ts';

export interface CampaignOptions {
  /** The default is all. */
  readonly executors?: readonly Executor[];
  readonly seed: number;
  readonly queries: number;
  /** The address of a Trino with a catalog `memory`, which then replaces the reference mode. */
  readonly trinoUrl?: string | undefined;
  /** The layouts that are loaded; all by default. The first must be `hot`. */
  readonly loaded?: readonly Layout[];
  /** On how many of them each query runs; on all by default. */
  readonly layouts?: number;
  /** The campaign ends after this many differences. */
  readonly findingsMax?: number;
}

export interface Report {
  readonly queries: number;
  /** Each query counts once more for its other constants, and once more for the moved clock. */
  readonly rounds: number;
  readonly comparisons: number;
  /** Queries whose expected result is an error, or has no rows. They test little. */
  readonly rejected: readonly string[];
  readonly empty: number;
  /** What the evaluator lacks, for each query that it could not run. */
  readonly unevaluated: readonly string[];
  readonly fastPaths: ReadonlyMap<FastPath, number>;
  /** A description of each difference, with the shrunk query. */
  readonly findings: readonly string[];
}

/** One way of running a query. */
interface Route {
  readonly layout: Layout;
  readonly executor: Executor;
  readonly hint: string;
}

/** The constants of a query, and the time at which it runs. */
interface Round {
  readonly variant: number;
  readonly nowMs: number;
}

const REFERENCE: Route = { layout: 'hot', executor: 'default', hint: REFERENCE_HINT };

export async function runCampaign(options: CampaignOptions): Promise<Report> {
  const dataset = datasetOf(options.seed);
  const trino = options.trinoUrl === undefined ? undefined : new Trino(options.trinoUrl);
  const database = await Database.open();
  try {
    await loadLayouts(database, dataset, options.loaded);
    await trino?.load(dataset);
    return await new Campaign({ database, dataset, trino }, options).run();
  } finally {
    await database.close();
    await trino?.drop();
  }
}

interface Systems {
  readonly database: Database;
  readonly dataset: Dataset;
  readonly trino: Trino | undefined;
}

class Campaign {
  readonly #systems: Systems;
  readonly #options: CampaignOptions;
  readonly #evaluator: Evaluator;
  readonly #rejected: string[] = [];
  readonly #unevaluated: string[] = [];
  #rounds = 0;
  #comparisons = 0;
  #empty = 0;

  constructor(systems: Systems, options: CampaignOptions) {
    this.#systems = systems;
    this.#options = options;
    this.#evaluator = new Evaluator(systems.dataset);
  }

  async run(): Promise<Report> {
    const { seed, queries: queriesMax, findingsMax = 3 } = this.#options;
    const findings: string[] = [];
    let queries = 0;
    for (; queries < queriesMax && findings.length < findingsMax; queries++) {
      const finding = await this.#test(
        new Random(Math.imul(seed, 1_000_003) + Math.imul(queries, 7919)),
      );
      if (finding !== undefined) findings.push(`seed ${seed}, query ${queries}: ${finding}`);
    }
    return {
      queries,
      findings,
      rounds: this.#rounds,
      comparisons: this.#comparisons,
      rejected: this.#rejected,
      empty: this.#empty,
      unevaluated: this.#unevaluated,
      fastPaths: await this.#systems.database.fastPathCounts(),
    };
  }

  async #test(random: Random): Promise<string | undefined> {
    const { dataset, trino } = this.#systems;
    const tree = emptyTree('statement');
    const first: Round = { variant: 0, nowMs: dataset.endMs };
    const { readsClock } = this.#render(tree, first, 'hot', random);
    const routes = this.#routes(random);
    const later: Round[] = [
      { ...first, variant: 1 + random.below(5) },
      ...(readsClock ? [{ ...first, nowMs: first.nowMs + dataset.spanMs * 0.6 }] : []),
    ];
    for (const round of trino ? [first] : [first, ...later]) {
      if (
        round.variant > 0 &&
        this.#render(tree, round, 'hot').sql === this.#render(tree, first, 'hot').sql
      )
        continue;
      const expected = await this.#expected(tree, round);
      this.#rounds += 1;
      if (round === first) {
        this.#count(expected, tree, round);
        const finding = trino ? undefined : await this.#evaluate(tree, round, expected);
        if (finding !== undefined) return finding;
      }
      for (const route of round === first ? routes : routes.slice(0, 2)) {
        this.#comparisons += 1;
        const found = await this.#compare(tree, round, route, expected);
        if (found !== undefined) return await this.#describe(tree, { first, round, route, found });
      }
    }
    return undefined;
  }

  /** Compares the result of the reference mode with the evaluator's, and shrinks a difference. */
  async #evaluate(tree: ChoiceTree, round: Round, result: Result): Promise<string | undefined> {
    const textOf = (each: ChoiceTree) => this.#render(each, round, 'hot').sql;
    const differenceOf = (each: ChoiceTree, actual: Result) => {
      const statement = this.#render(each, round, 'hot');
      const expected = this.#evaluator.query(statement.sql, round.nowMs);
      if (!('lacks' in expected)) return difference(expected, actual, statement);
      if (each === tree) this.#unevaluated.push(expected.lacks);
      return undefined;
    };
    let found = differenceOf(tree, result);
    if (found === undefined) return undefined;
    const shrunk = await shrink(tree, textOf, async (each) => {
      const again = differenceOf(each, await this.#run(each, round, REFERENCE));
      const isSameFailure = again !== undefined && kindOf(again) === kindOf(found!);
      if (isSameFailure) found = again;
      return isSameFailure;
    });
    return `the reference mode differs from the evaluator\n  ${textOf(shrunk)}\n  ${found}`;
  }

  #routes(random: Random): readonly Route[] {
    const { loaded = LAYOUTS } = this.#options;
    const first = random.below(loaded.length);
    const layouts = [...loaded.slice(first), ...loaded.slice(0, first)];
    return layouts.slice(0, this.#options.layouts).map((layout) => {
      const disabled = FAST_PATHS.filter(() => random.chance(0.15)).join(', ') || 'pruning';
      const some = `/*+ NO_FAST_PATHS(${disabled}) */ `;
      const hint = random.chance(0.75) ? '' : random.pick([some, some, some, REFERENCE_HINT]);
      return { layout, executor: random.pick(this.#options.executors ?? EXECUTORS), hint };
    });
  }

  #count(expected: Result, tree: ChoiceTree, round: Round): void {
    if ('error' in expected)
      this.#rejected.push(`${expected.error}: ${this.#render(tree, round, 'hot').sql}`);
    else if (expected.rows.length === 0) this.#empty += 1;
  }

  #render(tree: ChoiceTree, { variant }: Round, layout: Layout, random?: Random): Statement {
    const { dataset, trino } = this.#systems;
    const options = { dataset, variant, table: `iot.${layout}`, isPortable: trino !== undefined };
    return statementOf(tree, options, random);
  }

  async #expected(tree: ChoiceTree, round: Round): Promise<Result> {
    const { dataset, trino } = this.#systems;
    if (trino === undefined) return await this.#run(tree, round, REFERENCE);
    const { variant, nowMs: trinoNowMs } = round;
    const options = { dataset, variant, trinoNowMs, table: trino.table, isPortable: true };
    return await trino.query(statementOf(tree, options).sql);
  }

  async #run(tree: ChoiceTree, round: Round, { layout, executor, hint }: Route): Promise<Result> {
    const { database } = this.#systems;
    database.world.clock.set(round.nowMs);
    const sql = hint + this.#render(tree, round, layout).sql;
    if (executor === 'columns') await database.warm(sql, executor);
    return await database.query(sql, executor);
  }

  async #compare(tree: ChoiceTree, round: Round, route: Route, expected: Result) {
    const actual = await this.#run(tree, round, route);
    await this.#systems.database.settle();
    return difference(expected, actual, this.#render(tree, round, route.layout));
  }

  /** Shrinks the query. The first round runs before each attempt, as it fills the plan cache. */
  async #describe(
    tree: ChoiceTree,
    failure: {
      readonly first: Round;
      readonly round: Round;
      readonly route: Route;
      readonly found: string;
    },
  ): Promise<string> {
    const { first, round, route } = failure;
    let { found } = failure;
    const textOf = (each: ChoiceTree) => route.hint + this.#render(each, round, route.layout).sql;
    const shrunk = await shrink(tree, textOf, async (each) => {
      if (round !== first) await this.#run(each, first, route);
      const again = await this.#compare(each, round, route, await this.#expected(each, round));
      const isSameFailure = again !== undefined && kindOf(again) === kindOf(found);
      if (isSameFailure) found = again;
      return isSameFailure;
    });
    const history =
      round === first
        ? ''
        : round.variant > 0
          ? ', after other constants'
          : ', after the clock moved';
    return `executor ${route.executor}${history}\n  ${textOf(shrunk)}\n  ${found}`;
  }
}

/** Tells errors apart, so that shrinking does not turn one failure into another. */
function kindOf(difference: string): string | undefined {
  return /the error "[^:]*/.exec(difference)?.[0];
}

/** Returns the totals of a report, and a line for each fast path. */
export function summaryOf({
  queries,
  rounds,
  comparisons,
  rejected,
  empty,
  unevaluated,
  fastPaths,
}: Report): string {
  const totals = `${queries} queries in ${rounds} rounds, ${comparisons} comparisons; ${rejected.length} queries rejected, ${empty} without rows, ${unevaluated.length} not evaluated`;
  const lines = FAST_PATHS.map((path) => `  ${path.padEnd(24)}${fastPaths.get(path) ?? 0}`);
  return [totals, 'statements that took each fast path:', ...lines].join('\n');
}
