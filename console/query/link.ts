/**
 * Shareable links to the current query:
 *
 *   #query={"text":…,"range":…,"table":…,"view":…}
 *   #saved=NAME                                        a query saved in the account
 *
 * A relative range such as the last hour becomes the absolute range that was displayed. A linked
 * query runs automatically only if it is read-only: following a link must never run an UNLOAD.
 */
import { effect } from '@preact/signals';
import { statementsIn } from '../../src/query/edit/api.ts';
import type { ChartOptions } from '../results/chart-panels.ts';
import { contentOf, readSavedViews } from '../saved/saved-views.ts';
import { session } from '../session.ts';
import {
  chosenTable,
  onlyReads,
  openText,
  runAll,
  tab,
  timeRange,
  type View,
  view,
} from './tabs.ts';
import { boundsOf, isTimeRange, type TimeRange } from './time-range.ts';

export interface SavedQuery {
  readonly text: string;
  readonly look: ChartOptions;
  readonly view: View;
}

interface Linked {
  readonly text: string;
  readonly range?: TimeRange;
  readonly table?: { readonly database: string; readonly table?: string };
  readonly view?: View;
}

export function linkToTab(): string {
  const { text, runs, activeRun } = tab.value;
  const seen =
    runs.value[activeRun.value]?.expanded.values ?? boundsOf(timeRange.value, Date.now());
  const linked: Linked = {
    text: text.value,
    range: { kind: 'between', fromMs: seen.fromMs, toMs: seen.toMs },
    ...(chosenTable.value && { table: chosenTable.value }),
    view: view.value,
  };
  const query = encodeURIComponent(JSON.stringify(linked));
  return `${location.origin}${location.pathname}#query=${query}`;
}

export function linkToSaved(name: string): string {
  return `${location.origin}${location.pathname}#saved=${encodeURIComponent(name)}`;
}

/** Opens a saved query, and runs it if it is read-only. */
export function openSaved(name: string): void {
  const found = contentOf<SavedQuery>('QUERY', name);
  if (found?.text === undefined) return;
  openText(found.text);
  tab.value.chartOptions.value = found.look ?? {};
  view.value = found.view ?? 'both';
  runReading(found.text);
}

/** Opens the query in the page's URL, and removes it from the URL. */
export function openLink(): void {
  const [, saved] = /^#saved=(.+)$/.exec(location.hash) ?? [];
  if (saved !== undefined) {
    history.replaceState(null, '', location.pathname + location.search);
    const open = () => openSaved(decodeURIComponent(saved));
    whenSignedIn(() => void readSavedViews().then(open, () => {}));
    return;
  }
  const [, query] = /^#query=(.+)$/.exec(location.hash) ?? [];
  if (query === undefined) return;
  history.replaceState(null, '', location.pathname + location.search);
  try {
    const linked: Linked = JSON.parse(decodeURIComponent(query));
    if (isTimeRange(linked.range)) timeRange.value = linked.range;
    if (linked.table) chosenTable.value = linked.table;
    if (linked.view) view.value = linked.view;
    openText(String(linked.text));
  } catch {
    // The link is malformed, so the console opens as usual.
    return;
  }
  const text = tab.value.text.value;
  whenSignedIn(() => runReading(text));
}

function runReading(text: string): void {
  if (statementsIn(text).every(({ from }) => onlyReads(text.slice(from)))) runAll();
}

function whenSignedIn(act: () => void): void {
  const stop = effect(() => {
    if (session.value !== 'signed-in') return;
    queueMicrotask(() => {
      stop();
      act();
    });
  });
}
