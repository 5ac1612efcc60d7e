/**
 * Decides which times of a selection are read from a table, and which from its downsampled views.
 * A view is read only where the table may have lost samples, or if the query allows an estimate:
 *
 *     views that suit an estimate, coarsest first ─► the table ─► other views, finest first
 *
 * The live bins of a view are read from the table as they are. A final bin is read from both,
 * because the table may still have samples of it, or may have received new ones. The reader then
 * merges the two for each series (promql/storage/mixed-rows.ts).
 */
import { intersectionOf, unionOf, withoutAll } from '../../base/numbers/intervals.ts';
import type { MsRange } from '../../base/time/ms-ranges.ts';
import type { CatalogState } from '../catalog-state.ts';
import type { TableEntry } from '../tables/entries.ts';
import { retentionHorizonMs } from '../tables/retention.ts';
import {
  backfilledBins,
  downsampledViews,
  finalBins,
  hasSealedRows,
  type MaterializedView,
} from './materialized-views.ts';
import type { PlannedView } from './planned-view.ts';
import { binsAround } from './view-bins.ts';

export interface Resolutions {
  /** The times to read from the table, including samples that are past its retention. */
  readonly raw: readonly MsRange[];
  /** The bins to read from views. They do not overlap each other. */
  readonly stored: readonly ViewTimes[];
  /** The final bins for which the table may have received samples. */
  readonly backfilled: readonly MsRange[];
  /** A view that has expired samples of the selection, but whose bins are too long to be read. */
  readonly excluded: MaterializedView | undefined;
}

interface ViewTimes {
  readonly view: MaterializedView;
  readonly times: MsRange;
}

export interface ResolutionOptions {
  readonly nowMs: number;
  readonly binMsMax: number;
  /** Whether a view with such bins may be read although the table has the samples. */
  readonly suitsEstimate: (binMs: number) => boolean;
  /** Returns how the statement reads the view. */
  readonly planned: (view: MaterializedView) => PlannedView;
}

/** The table must have a downsampled view. */
export function resolutionsOf(
  state: Pick<CatalogState, 'tables' | 'tiles'>,
  table: TableEntry,
  wanted: MsRange,
  { nowMs, binMsMax, suitsEstimate, planned }: ResolutionOptions,
): Resolutions {
  const retained: MsRange = [retentionHorizonMs(table.retention, nowMs), Infinity];
  const all = downsampledViews(state, table);
  const views = all.filter(({ materialization }) => materialization.binMs <= binMsMax);
  const suited = views.filter(({ materialization }) => suitsEstimate(materialization.binMs));
  const lost = table.expired ?? all.flatMap(({ materialization }) => finalBins(materialization));
  const gone = withoutAll([wanted], withoutAll([retained], lost));
  const hasRows = ({ view, times }: ViewTimes) => hasSealedRows(state, view.id, times);
  const backfilled = unionOf(views.flatMap((view) => backfilledBins(state, view, nowMs)));
  const raw = [...backfilled];
  const assigned: ViewTimes[] = [];
  for (const { view, own } of divided(wanted, gone, { views, suited }, nowMs)) {
    const { materialization } = view;
    // The table keeps a bin whole until all of it is past the retention.
    const kept = intersectionOf(own, [binsAround(retained, materialization)]);
    const complete = withoutAll(kept, finalBins(materialization));
    const live = intersectionOf(own, planned(view).live);
    const onlyRaw = suited.includes(view) ? live : [...live, ...complete];
    raw.push(...onlyRaw, ...withoutAll(kept, complete));
    assigned.push(...withoutAll(own, onlyRaw).map((times) => ({ view, times })));
  }
  raw.push(...withoutAll([retained], assigned.map(timesOf)));
  const stored = assigned.filter(hasRows);
  const missed = withoutAll(gone, [...raw, ...assigned.map(timesOf)]);
  const hasMissed = (view: MaterializedView) =>
    withoutAll(missed, absentFrom(view, nowMs)).some(
      (times) => hasRows({ view, times }) || hasSealedRows(state, table.id, times),
    );
  return {
    // Samples can take the place of a bin's rows only if all of them are read.
    raw: intersectionOf(raw, [wanted, ...stored.map(timesOf)]),
    stored,
    backfilled: intersectionOf(backfilled, stored.map(timesOf)),
    excluded: all.find((view) => !views.includes(view) && hasMissed(view)),
  };
}

function timesOf({ times }: ViewTimes): MsRange {
  return times;
}

/** Gives the wanted times to the suited views, and those that are gone from the table to any. */
function divided(
  wanted: MsRange,
  gone: readonly MsRange[],
  { views, suited }: Record<'views' | 'suited', readonly MaterializedView[]>,
  nowMs: number,
): readonly { readonly view: MaterializedView; readonly own: readonly MsRange[] }[] {
  const coarsest = views.at(-1)?.materialization;
  if (coarsest === undefined) return [];
  let left: readonly MsRange[] = [binsAround(wanted, coarsest)];
  const take = (view: MaterializedView, borders = coarsest) => {
    const absent = absentFrom(view, nowMs).map((times) => binsAround(times, borders));
    const own = withoutAll(left, absent);
    left = withoutAll(left, own);
    return { view, own: intersectionOf(own, [binsAround(wanted, view.materialization)]) };
  };
  const preferred = suited.toReversed().map((view) => take(view));
  left = intersectionOf(
    left,
    gone.map((times) => binsAround(times, coarsest)),
  );
  // The bins of all views nest. The time is first divided into the longest ones, so that a coarse
  // view can continue where a fine one ends, and what no view has whole is then divided further.
  const others = views
    .map(({ materialization }, at) => ({ materialization, finer: views.slice(0, at + 1) }))
    .toReversed()
    .flatMap(({ materialization, finer }) => finer.map((view) => take(view, materialization)));
  return [...preferred, ...others].filter(({ own }) => own.length > 0);
}

/** Returns the times that a view has never stored, or no longer shows. */
function absentFrom({ retention, expired = [] }: TableEntry, nowMs: number): readonly MsRange[] {
  return [[-Infinity, retentionHorizonMs(retention, nowMs)], ...expired];
}
