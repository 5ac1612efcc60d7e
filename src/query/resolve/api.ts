/** Resolves the names in a statement against the catalog, and checks the caller's permissions. */

export { analysed } from './analyse-allowed.ts';
export type { Reader, Use } from './catalog-lookup.ts';
export { CatalogLookup } from './catalog-lookup.ts';
export { ruleResource } from './rule-access.ts';
export { MERGE_ACTIONS } from './target-lookup.ts';
export { isExtensionOf } from './views/view-queries.ts';
