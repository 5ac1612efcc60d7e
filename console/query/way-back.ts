/** Undo for chart zooms. */
import { batch } from '@preact/signals';
import { runTexts, type Tab, tab, timeRange } from './tabs.ts';

/** Applies a zoom and pushes the previous state onto the undo stack. */
export function zoomTo(change: () => void): void {
  const { text, runs, activeRun, zooms } = tab.value;
  const before = {
    text: text.value,
    range: timeRange.value,
    statements: runs.value.map((run) => run.text),
    activeRun: activeRun.value,
  };
  change();
  zooms.value = [...zooms.value, { ...before, next: text.value }];
}

/** Returns a function that undoes the last zoom, or undefined if there is none to undo. */
export function wayBack({ text, zooms }: Tab): (() => void) | undefined {
  const last = zooms.value.at(-1);
  if (last?.next !== text.value) return undefined;
  return () => {
    batch(() => {
      zooms.value = zooms.value.slice(0, -1);
      text.value = last.text;
      timeRange.value = last.range;
    });
    runTexts(last.statements, last.activeRun);
  };
}
