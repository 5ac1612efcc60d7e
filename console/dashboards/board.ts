/**
 * The stored format of dashboards, and functions that update them. An update replaces the whole
 * dashboard.
 *
 *     { "panels": [{ "title": "CPU", "text": "SELECT …", "look": {} }],
 *       "range": { "kind": "last", "ms": 3600000 }, "zone": "Europe/Berlin", "refreshMs": 0 }
 */
import { isRefreshChoice, refreshMs } from '../query/refresh.tsx';
import { timeRange } from '../query/tabs.ts';
import { isTimeRange, type TimeRange } from '../query/time-range.ts';
import type { ChartOptions } from '../results/chart-panels.ts';
import { contentOf, readSavedViews, saveView } from '../saved/saved-views.ts';
import { zone, zoneName, zoneOf } from '../times.ts';

export interface Panel {
  readonly title: string;
  /** The statement, which may contain macros for the page's time range. */
  readonly text: string;
  readonly look: ChartOptions;
  /** The values of $__database and $__table. */
  readonly table?: { readonly database: string; readonly table?: string };
  /** How far the panel reaches into the future even if the dashboard does not, as for a forecast. */
  readonly aheadMs?: number;
}

/**
 * Returns the range that a panel shows on a dashboard with this range. A fixed range, such as that
 * of a zoom, applies to all panels as it is.
 */
export function rangeOfPanel({ aheadMs = 0 }: Panel, range: TimeRange): TimeRange {
  if (range.kind !== 'last' || aheadMs <= (range.aheadMs ?? 0)) return range;
  const longer = { ...range, aheadMs };
  // Any user of the account may have written the panel.
  return isTimeRange(longer) ? longer : range;
}

/** How a dashboard is shown. Those of earlier releases have none of this. */
export interface Settings {
  readonly range?: TimeRange | undefined;
  readonly zone?: string | undefined;
  readonly refreshMs?: number | undefined;
}

export interface Board extends Settings {
  readonly panels: readonly Panel[];
}

export function boardByName(name: string): Board {
  const board = contentOf<Board>('DASHBOARD', name);
  return { ...board, panels: board?.panels ?? [] };
}

export function shownSettings(): Settings {
  return { range: timeRange.value, zone: zoneName(), refreshMs: refreshMs.value };
}

/** Ignores what cannot be shown, because any user of the account may have written it. */
export function showSettings(settings: Settings): void {
  const { range } = settings;
  if (isTimeRange(range) && JSON.stringify(range) !== JSON.stringify(timeRange.value))
    timeRange.value = range;
  if (typeof settings.zone === 'string') zone.value = zoneOf(settings.zone);
  if (isRefreshChoice(settings.refreshMs)) refreshMs.value = settings.refreshMs;
}

/** Changes are saved one at a time, so that none overwrites an earlier one from this page. */
let saving = Promise.resolve();

/** Reloads the dashboard before updating it, because another user may have changed it. */
export function changeBoard(name: string, change: (board: Board) => Board): Promise<void> {
  const saved = saving.then(async () => {
    await readSavedViews();
    await saveView('DASHBOARD', name, change(boardByName(name)));
  });
  saving = saved.catch(() => {});
  return saved;
}

/** Returns the panels with the one at index `at` moved by `by` positions. */
export function moved(panels: readonly Panel[], at: number, by: number): readonly Panel[] {
  const panel = panels[at];
  const to = at + by;
  if (panel === undefined || to < 0 || to >= panels.length) return panels;
  const others = panels.toSpliced(at, 1);
  return others.toSpliced(to, 0, panel);
}
