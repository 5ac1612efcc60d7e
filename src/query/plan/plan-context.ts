/**
 * Defines what planning depends on besides the statement and the schemas of its tables. Nearly
 * every rule of the planner takes this context. Its base type supplies the value of now().
 */

import type { FastPaths } from '../../base/fast-paths.ts';
import type { Unload } from '../analyse/api.ts';
import type { Constants } from '../analyse/functions/overload.ts';
import type { ColumnId, Expression } from '../analyse/typed.ts';

export interface PlanContext extends Constants {
  /** Says which optimisations the statement may use, and records those that it does use. */
  readonly fastPaths: FastPaths;
  /** Present if the statement is an UNLOAD, which writes its result to files. */
  readonly unload?: Unload;
  /**
   * For join keys of lookup tables, all values that were read ahead of the query (join-keys.ts).
   */
  readonly probed?: ReadonlyMap<ColumnId, readonly Expression[]>;
}
