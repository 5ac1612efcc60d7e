/**
 * The stored format of dashboards, and functions that update them. An update replaces the whole
 * dashboard.
 *
 *     { "panels": [{ "title": "CPU", "text": "SELECT …", "look": {} }] }
 */
import type { ChartOptions } from '../results/chart-panels.ts';
import { contentOf, readSavedViews, saveView } from '../saved/saved-views.ts';

export interface Panel {
  readonly title: string;
  /** The statement, which may contain macros for the page's time range. */
  readonly text: string;
  readonly look: ChartOptions;
  /** The values of $__database and $__table. */
  readonly table?: { readonly database: string; readonly table?: string };
}

export interface Board {
  readonly panels: readonly Panel[];
}

export function boardByName(name: string): Board {
  return { panels: contentOf<Board>('DASHBOARD', name)?.panels ?? [] };
}

/** Reloads the dashboard before updating it, because another user may have changed it. */
export async function changeBoard(
  name: string,
  change: (panels: readonly Panel[]) => readonly Panel[],
): Promise<void> {
  await readSavedViews();
  const panels = change(boardByName(name).panels);
  await saveView('DASHBOARD', name, { panels } satisfies Board);
}

/** Returns the panels with the one at index `at` moved by `by` positions. */
export function moved(panels: readonly Panel[], at: number, by: number): readonly Panel[] {
  const panel = panels[at];
  const to = at + by;
  if (panel === undefined || to < 0 || to >= panels.length) return panels;
  const others = panels.toSpliced(at, 1);
  return others.toSpliced(to, 0, panel);
}
