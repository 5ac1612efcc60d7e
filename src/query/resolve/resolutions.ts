/**
 * Divides the time of a selection between a table and its downsampled views. Each time goes to the
 * first of these that has it:
 *
 *     the views that suit the windows, coarsest first ─► the table ─► other views, finest first
 *
 * The live bins of a view are read from the table as they are.
 */
import { intersectionOf, withoutAll } from '../../base/intervals.ts';
import type { MsRange } from '../../base/ms-ranges.ts';
import {
  binsAround,
  downsampledViews,
  type MaterializedView,
  retentionHorizonMs,
  sealedSpans,
  type TableEntry,
} from '../../catalog/api.ts';
import { DOWNSAMPLED_FUNCTIONS, type Selection, type Windows } from '../../promql/api.ts';
import type { CatalogLookup } from './catalog-lookup.ts';

export interface Resolution {
  readonly times: MsRange;
  /** Absent for the samples of the table. */
  readonly view?: MaterializedView;
  readonly includesExpired?: true;
}

export interface ResolutionOptions {
  readonly nowMs: number;
  readonly binMsMax: number;
  /** Whether a view may give an estimate although the table has the samples. */
  readonly mayEstimate: boolean;
}

/** A window that cuts bins is estimated well enough if it is this many times as long. */
const WINDOW_BINS_MIN = 5;

export function resolutionsOf(
  { state, views: expansions }: CatalogLookup,
  table: TableEntry,
  { fromMs, toMs, windows }: Selection,
  { nowMs, binMsMax, mayEstimate }: ResolutionOptions,
): readonly Resolution[] {
  const wanted: MsRange = [fromMs, toMs + 1];
  const views = downsampledViews(state, table, binMsMax);
  if (views.length === 0) return [{ times: wanted }];
  // The bins of all views nest, so borders between the longest ones cut no others.
  const widened = (range: MsRange) => binsAround(range, views.at(-1)!.materialization);
  let left: readonly MsRange[] = [widened(wanted)];
  const take = ({ retention, expired = [] }: TableEntry): readonly MsRange[] => {
    const gone = [[-Infinity, retentionHorizonMs(retention, nowMs)] as const, ...expired];
    const own = withoutAll(left, gone.map(widened));
    left = withoutAll(left, own);
    return own;
  };
  const ofView = (view: MaterializedView): readonly Resolution[] => {
    const own = intersectionOf(take(view), [binsAround(wanted, view.materialization)]);
    const live = own.length === 0 ? [] : intersectionOf(own, expansions.planned(view).live);
    const stored = withoutAll(own, live).filter(
      (times) => sealedSpans(state, view.id, times).length > 0,
    );
    return [
      ...stored.map((times) => ({ times, view })),
      ...intersectionOf(live, [wanted]).map((times) => ({ times, includesExpired: true as const })),
    ];
  };
  const suited = views.filter(
    ({ materialization }) => windows && suits(windows, materialization.binMs, mayEstimate),
  );
  const preferred = suited.toReversed().flatMap(ofView);
  const raw = take(table);
  const older = views.flatMap(ofView);
  return [
    ...preferred,
    ...older,
    ...intersectionOf([...raw, ...left], [wanted]).map((times) => ({ times })),
  ];
}

function suits({ name, ends, rangeMs }: Windows, binMs: number, mayEstimate: boolean): boolean {
  const { needs = 'all samples' } = DOWNSAMPLED_FUNCTIONS.get(name) ?? {};
  if (needs === 'all samples') return false;
  const edges = [ends.startMs, ends.stepMs, needs === 'end' ? 0 : rangeMs];
  if (edges.every((ms) => ms % binMs === 0)) return true;
  return mayEstimate && ends.stepMs >= binMs && rangeMs >= WINDOW_BINS_MIN * binMs;
}
