/**
 * Defines the physical plan of a query, and the functions that walk it. choose-plan.ts builds the
 * plan, and query/execute/ runs it. It is a tree of operators and plain data, so any thread can run
 * it. This file defines the roots, and operators/operators.ts the operators below them.
 *
 *     output ─ aggregate ─ scan         a result without SQL
 *     sql ─┬ aggregate ─ scan           SQL (DuckDB) over groups that are computed for it,
 *          ├ scan                       over rows in memory,
 *          └ parquet-scan               and over files
 *
 * An *exchange* has subtrees, its *fragments*, run by other threads or processes. A plan runs in
 * two steps: first its exchanges (exchangesOf()), and then the rest, in which their results have
 * replaced them (afterExchanges()).
 */

import type { SqlTemplate } from '../../base/text/sql-template.ts';
import {
  type Exchange,
  exchangesBelow,
  exchangesIn,
  type Fragment,
  type FragmentResult,
  type Gathered,
  type Metered,
  type Ordered,
  type Scan,
  type Subplan,
  subqueriesOf,
  withResults,
} from '../../operators/api.ts';
import type { MetricsTask } from '../../promql/api.ts';
import type { SqlType } from '../analyse/api.ts';
import type { DirectResult } from '../plan/api.ts';
import type { FilesTask } from '../results/files/files-task.ts';

export interface PhysicalPlan<Root = Sql | Output | Promql> {
  readonly root: Root;
  /** Logical types of the result's columns. DuckDB knows only their physical types. */
  readonly types: readonly SqlType[];
  /** Present for UNLOAD, whose result is written into files instead of pages. */
  readonly files?: FilesTask;
}

export type Operator = PhysicalPlan['root'] | SqlInput | Gathered | Subplan | Ordered<Scan>;

export type SqlInput = Fragment | ParquetScan | Promql;

/** Lets DuckDB compute what no other operator does. */
export interface Sql extends Metered {
  readonly kind: 'sql';
  /** SQL with a placeholder for each input, or plain text if there are no inputs. */
  readonly text: SqlTemplate | string;
  readonly inputs: readonly SqlInput[];
  /** Whether it reads enough rows to use all cores. */
  readonly isLarge?: boolean;
  /** The estimated memory that each thread of the engine needs and cannot spill. */
  readonly threadBytes?: number;
}

/** Selects, computes, sorts and limits the columns of its input. */
export interface Output extends Metered {
  readonly kind: 'output';
  readonly result: DirectResult;
  readonly input: Fragment;
}

/** Evaluates PromQL. As the root, it returns the body of a response as its only page. */
export interface Promql extends Metered {
  readonly kind: 'promql';
  readonly task: MetricsTask;
}

/** Stands for the files that DuckDB reads itself, and that the text of its SQL names. */
export interface ParquetScan extends Metered {
  readonly kind: 'parquet-scan';
  readonly scanId: number;
  readonly files: number;
  /** The total size of the files, in rows and bytes. DuckDB may skip parts of them. */
  readonly rows: number;
  readonly bytes: number;
  /** Whether SQL joins some of them with hot rows, to find the newest versions. */
  readonly isJoined: boolean;
}

/**
 * SQL may read one scan of the logical plan as a UNION ALL of several scan operators
 * (choose/table-relation.ts). Each adds a multiple of this number to the scan's id, so `scanId %
 * BRANCH_STEP` is the id in the logical plan.
 */
export const BRANCH_STEP = 2 ** 20;

export function inputsOf(operator: Operator): readonly Operator[] {
  switch (operator.kind) {
    case 'sql':
    case 'subplan':
      return operator.inputs;
    case 'output':
    case 'partition':
    case 'select':
    case 'window':
      return [operator.input];
    case 'asof-join':
      return [operator.input, operator.right];
    case 'by-series':
      return operator.gathered ?? [operator.input];
    case 'promql':
      return operator.task.scans.flat().map(({ input }) => input);
    case 'aggregate':
      return [operator.input, ...(operator.gathered ?? []), ...subqueriesOf(operator)];
    case 'scan':
      return operator.gathered ?? [];
    case 'exchange':
      return operator.fragments;
    default:
      return [];
  }
}

/** Returns a copy of an operator with each direct input replaced, in the order of inputsOf(). */
export function mapInputs<O extends Operator>(
  parent: O,
  map: <Input extends Operator>(input: Input) => Input,
): O {
  const operator: Operator = parent;
  switch (operator.kind) {
    case 'sql':
    case 'subplan':
      return { ...parent, inputs: operator.inputs.map(map) };
    case 'output':
    case 'partition':
    case 'select':
    case 'window':
      return { ...parent, input: map(operator.input) };
    case 'asof-join':
      return { ...parent, input: map(operator.input), right: map(operator.right) };
    case 'by-series':
      if (operator.gathered) return { ...parent, gathered: operator.gathered.map(map) };
      return { ...parent, input: map(operator.input) };
    case 'promql': {
      const scans = operator.task.scans.map((own) =>
        own.map((scan) => ({ ...scan, input: map(scan.input) })),
      );
      return { ...parent, task: { ...operator.task, scans } };
    }
    case 'aggregate': {
      const [input, gathered] = [map(operator.input), operator.gathered?.map(map)];
      const subqueries = subqueriesOf(operator).map(map);
      const mode = subqueries.length > 0 ? { ...operator.mode, subqueries } : operator.mode;
      return { ...parent, input, gathered, mode };
    }
    case 'scan':
      return { ...parent, gathered: operator.gathered?.map(map) };
    case 'exchange':
      return { ...parent, fragments: operator.fragments.map(map) };
    default:
      return parent;
  }
}

/** Whether the operator needs neither SQL nor PromQL. It need not be below an exchange. */
export function isFragment(operator: Operator): operator is Fragment {
  return operator.kind === 'scan' || operator.kind === 'aggregate' || operator.kind === 'by-series';
}

/**
 * Lists the exchanges of a plan, each after those that it depends on. The search need not go
 * deeper: only the inputs of a root have exchanges, and the subplans that merge partitions
 * (operators/partitions.ts).
 */
export function exchangesOf({ root }: PhysicalPlan): readonly Exchange[] {
  const exchanges: Exchange[] = [];
  for (const input of inputsOf(root)) {
    if (!isFragment(input) || input.gathered === undefined) continue;
    for (const each of exchangesIn(input)) exchanges.push(...exchangesBelow(each), each);
  }
  return exchanges;
}

/** Returns the plan that remains when the exchanges have run. */
export function afterExchanges(
  plan: PhysicalPlan,
  resultsOf: (exchange: Exchange) => readonly FragmentResult[],
): PhysicalPlan {
  const root = mapInputs(plan.root, (each) =>
    isFragment(each) ? withResults(each, resultsOf) : each,
  );
  return { ...plan, root };
}
