/** Prepares a statement that has nothing to wait for. */

import { runWaits } from '../../../src/base/concurrency/waits.ts';
import { THRESHOLDS } from '../../../src/operators/api.ts';
import {
  type PreparedStatement,
  prepare,
  type StatementDeps,
} from '../../../src/query/execute/prepare/prepare-statement.ts';

export function prepareAtOnce(
  sql: string,
  deps: Omit<StatementDeps, 'thresholds'> & Partial<StatementDeps>,
): PreparedStatement {
  const prepared = runWaits(prepare(sql, { thresholds: THRESHOLDS, ...deps }));
  if (prepared instanceof Promise) throw new Error(`the statement has to wait: ${sql}`);
  return prepared;
}
