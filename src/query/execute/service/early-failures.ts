/**
 * Runs a query again if it may have failed in a row that it excludes.
 *
 * Some fast paths compute values before the joins and conditions that decide whether they are
 * needed. DuckDB evaluates a cast below a join (lower/evaluation-order.ts). Kernels and subplans
 * add up partial groups, whose sums may overflow although the group is dropped later or its total
 * fits. Such a failure is not the query's, so the query runs again without these fast paths, and
 * the outcome of that run counts. This is possible only until the first page has been returned.
 */
import type { FastPath } from '../../../base/fast-paths.ts';
import { RunFailure } from '../../../operators/api.ts';
import type { Attempt, PageSource } from '../../results/pages.ts';
import type { PreparedQuery } from '../prepare/open-statement.ts';
import { FallbackPages } from './fallback-pages.ts';

/** This is compared exactly, because the message for an overflow of `+` begins with it too. */
const SUM_OVERFLOW = 'bigint addition overflow';
const PARTIAL_SUMS: readonly FastPath[] = ['kernels', 'subplans', 'remote_aggregation'];

/**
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
      return undefined;
    }
  };
  const first = { page, cancel: () => rows.cancel() };
  return new FallbackPages(first, () => again([...disabled, ...suspects]));
}

function suspectsOf({ message }: RunFailure, used: ReadonlySet<FastPath>): readonly FastPath[] {
  const isPartial = message === SUM_OVERFLOW && PARTIAL_SUMS.some((path) => used.has(path));
  if (isPartial) return PARTIAL_SUMS;
  return used.has('early_evaluation') ? ['early_evaluation'] : [];
}
