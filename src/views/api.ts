/** Keeps materialized views current: finds their stale bins, and computes and stores them. */

export type { StaleViewsOptions } from './stale-views.ts';
export { StaleViews } from './stale-views.ts';
export { viewObjects, withViewRows } from './view-objects.ts';
export type { ViewRowsDeps } from './view-rows.ts';
export { viewRows } from './view-rows.ts';
