/** Defines what planning depends on besides the statement and the schemas of its tables. */

import type { FastPaths } from '../../base/fast-paths.ts';
import type { Unload } from '../analyse/api.ts';
import type { Constants } from '../analyse/functions/overload.ts';
import type { ColumnId, Expression } from '../analyse/typed.ts';

export interface PlanContext extends Constants {
  readonly fastPaths: FastPaths;
  readonly unload?: Unload;
  /** The values that probes have found for columns (join-keys.ts). */
  readonly probed?: ReadonlyMap<ColumnId, readonly Expression[]>;
}
