/** Describes the bins in which a materialized view may lack rows that were written to its source. */
import type { MsRange } from '../../../base/time/ms-ranges.ts';
import { type AccountState, ignoredBins, type MaterializedView } from '../../../catalog/api.ts';

/** Returns the empty string if there are none. */
export function warningOf(state: AccountState, view: MaterializedView): string {
  const { partial = [] } = view.materialization;
  return [
    ...sentence(ignoredBins(state, view), 'are final, and ignore rows that were written later'),
    ...sentence(partial, 'may lack rows that expired before the view could store them'),
  ].join(' ');
}

function sentence(bins: readonly MsRange[], predicate: string): readonly string[] {
  const [first, last] = [bins[0], bins.at(-1)];
  if (first === undefined || last === undefined) return [];
  const at = (ms: number) => new Date(ms).toISOString();
  return [`Bins from ${at(first[0])} until ${at(last[1])} ${predicate}.`];
}
