/**
 * Runs a query again if its error may come from a row that is not part of its result.
 * statement-pages.ts wraps the pages of every query with this.
 *
 * Some optimisations (fast paths) compute values before the joins and conditions that decide
 * whether they are needed. DuckDB may evaluate a cast below a join (lower/evaluation-order.ts).
 * Two-phase aggregation adds up partial groups, whose sums may overflow although the group is
 * dropped later or its total fits. The query as written would not fail, so it runs again without
 * these fast paths, and the outcome of that run counts. This is possible only until the first page
 * has been returned.
 */
import type { FastPath } from '../../../base/fast-paths.ts';
import { RunFailure } from '../../../operators/api.ts';
import type { Attempt, PageSource } from '../../results/pages.ts';
import type { PreparedQuery } from '../prepare/open-statement.ts';
import { FallbackPages } from './fallback-pages.ts';

/**
 * The message of a sum that overflows. It is compared exactly, because the message for an overflow
 * of `+` begins with the same words.
 */
const SUM_OVERFLOW = 'bigint addition overflow';
/** The fast paths that compute partial sums. */
const PARTIAL_SUMS: readonly FastPath[] = ['kernels', 'subplans', 'remote_aggregation'];

/**
 * Returns the pages of `rows`, or those of `again` if the first page fails with such an error.
 * `disabled` are the fast paths that earlier runs have ruled out. `again` gets these and at least
 * one more, so the number of runs is limited.
 */
export function withoutEarlyFailures(
  rows: PageSource,
  { physical, planned: { fastPaths } }: PreparedQuery,
  disabled: readonly FastPath[],
  again: (disabled: readonly FastPath[]) => PageSource,
): PageSource {
  // Only DuckDB drops rows or groups after they have been computed. If it runs no part of the plan,
  // here or in a subplan, every failure is the query's own.
  if (physical.root.kind !== 'sql' && !fastPaths.used.has('subplans')) return rows;
  let hasPage = false;
  let suspects: readonly FastPath[] = [];
  const page: Attempt['page'] = async (request) => {
    try {
      const result = await rows.page(request);
      hasPage = true;
      return result;
    } catch (error) {
      if (hasPage || !(error instanceof RunFailure) || error.kind !== 'user') throw error;
      suspects = suspectsOf(error, fastPaths.used).filter((path) => !disabled.includes(path));
      if (suspects.length === 0) throw error;
      // An undefined page makes FallbackPages start the other run.
      return undefined;
    }
  };
  const first = { page, cancel: () => rows.cancel() };
  return new FallbackPages(first, () => again([...disabled, ...suspects]));
}

/** Returns the fast paths that may have caused the failure. */
function suspectsOf({ message }: RunFailure, used: ReadonlySet<FastPath>): readonly FastPath[] {
  const isPartial = message === SUM_OVERFLOW && PARTIAL_SUMS.some((path) => used.has(path));
  if (isPartial) return PARTIAL_SUMS;
  return used.has('early_evaluation') ? ['early_evaluation'] : [];
}
