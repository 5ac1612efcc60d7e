/** Describes to users how far a materialized view is up to date. */
import { sumOf } from '../../base/numbers/arithmetic.ts';
import type { MsRange } from '../../base/time/ms-ranges.ts';
import type { CatalogState } from '../catalog-state.ts';
import type { TableEntry } from '../tables/entries.ts';
import {
  finalBefore,
  ignoredBins,
  type MaterializedView,
  pendingBins,
  sealedSpans,
} from './materialized-views.ts';
import type { RefreshFailure } from './view.ts';
import { binCount } from './view-bins.ts';

type State = Pick<CatalogState, 'tables' | 'tiles'>;

interface ViewStatus {
  /** The number of bins that await a refresh. */
  readonly staleBins: number;
  /** The share of the source's sealed rows that are in other bins. */
  readonly progress: number;
  /** The end of the last final bin, if there is one. */
  readonly finalBeforeMs: number | undefined;
  readonly failure: RefreshFailure | undefined;
  /** Names the bins that may lack rows which were written to the source. It is empty if none do. */
  readonly warning: string;
}

export function viewStatus(state: State, view: MaterializedView): ViewStatus {
  const { failure, partial = [] } = view.materialization;
  const warning = [
    ...sentence(ignoredBins(state, view), 'are final, and ignore rows that were written later'),
    ...sentence(partial, 'may lack rows that expired before the view could store them'),
  ].join(' ');
  const finalBeforeMs = finalBefore(view.materialization);
  return { ...progressOf(state, view), finalBeforeMs, failure, warning };
}

/** Returns what `tessera inspect` prints about a view. Both parts are empty for a table. */
export function inspectView({ view, materialization }: TableEntry) {
  return {
    staleBins: materialization ? pendingBins(materialization) : [],
    json: { ...(view && { view }), ...(materialization && { materialization }) },
  };
}

/** An object counts in proportion to its time. */
function progressOf(state: State, { materialization }: MaterializedView) {
  const pending = pendingBins(materialization);
  const staleBins = sumOf(pending, (range) => binCount(range, materialization));
  if (staleBins === 0) return { staleBins, progress: 1 };
  const spans = sealedSpans(state, materialization.source);
  const staleRows = sumOf(spans, ({ range: [first, end], rows }) => {
    const ms = sumOf(pending, ([from, until]) =>
      Math.max(0, Math.min(end, until) - Math.max(first, from)),
    );
    return (rows * ms) / (end - first);
  });
  return {
    staleBins,
    progress: Math.max(0, 1 - staleRows / (sumOf(spans, ({ rows }) => rows) || 1)),
  };
}

function sentence(bins: readonly MsRange[], predicate: string): readonly string[] {
  const [first, last] = [bins[0], bins.at(-1)];
  if (first === undefined || last === undefined) return [];
  const at = (ms: number) => new Date(ms).toISOString();
  return [`Bins from ${at(first[0])} until ${at(last[1])} ${predicate}.`];
}
