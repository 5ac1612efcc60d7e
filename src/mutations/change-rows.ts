/** A planned mutation, with what it needs in order to run. */

import type { ExecuteSql } from '../query/execute/api.ts';
import type { Mutation } from './plan/plan-mutation.ts';

export interface RowsChange extends Mutation {
  /** The id of its transaction. */
  readonly transaction: string;
  readonly execute: ExecuteSql;
}
