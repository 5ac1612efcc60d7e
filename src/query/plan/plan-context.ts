/** Defines what planning depends on besides the statement and the schemas of its tables. */
import type { FastPaths } from '../../base/fast-paths.ts';
import type { Constants } from '../analyse/functions/overload.ts';

export interface PlanContext extends Constants {
  readonly fastPaths: FastPaths;
}
