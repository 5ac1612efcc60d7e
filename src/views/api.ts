/** Keeps materialized views current: finds their stale bins, and computes and stores them. */
export { viewObjects, withViewRows } from './view-objects.ts';
export type { ViewRowsDeps } from './view-rows.ts';
export { viewRows } from './view-rows.ts';
