/** Compares the results of given statements with those of the reference mode. */
import { expect } from 'vitest';
import type { FastPath } from '../../src/base/fast-paths.ts';
import { type Database, type Executor, REFERENCE_HINT } from './database.ts';
import { type Comparison, difference, type Result } from './results.ts';

/** The fast paths of which one is taken if a scan does not pass all its rows to SQL. */
export const KERNEL: readonly FastPath[] = ['kernels', 'direct_rows'];

export interface Expectation extends Partial<Comparison> {
  readonly executors?: readonly Executor[];
  /** The statement has to take one of these fast paths, or the comparison would prove nothing. */
  readonly takes?: readonly FastPath[];
  /** Another statement with the same result, which the reference mode runs instead. */
  readonly reference?: string;
  /** Whether the statement may be refused. It then has to be refused in the same words. */
  readonly mayFail?: boolean;
}

/** Resolves with the result. By default, the order of rows is ignored and all values are exact. */
export async function expectReferenceResult(
  database: Database,
  sql: string,
  { executors = ['default'], takes, reference = sql, mayFail = false, ...how }: Expectation = {},
): Promise<Result> {
  const expected = await database.query(REFERENCE_HINT + reference);
  if (!mayFail) expect(expected, reference).toHaveProperty('rows');
  for (const executor of executors) {
    const { result, fastPaths } = await database.trace(sql, executor);
    const what = `${sql}, ${executor}`;
    if ('error' in expected) {
      expect(withoutRow(result), what).toEqual({ ...withoutRow(expected), isInternal: false });
      continue;
    }
    const comparison = { isOrdered: false, approximate: [], ...how };
    expect(difference(expected, result, comparison), what).toBeUndefined();
    if (takes !== undefined)
      expect(fastPaths, what).toSatisfy(() => takes.some((path) => fastPaths.includes(path)));
  }
  return expected;
}

/** If several rows overflow, any of them may be the one that is reported. */
function withoutRow(result: Result): Result {
  return 'error' in result
    ? { ...result, error: result.error.replace(/(overflow): .*/, '$1') }
    : result;
}
