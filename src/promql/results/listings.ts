/** Lists the selected series, the names of their labels, or the values of one. */
import { SERIES_BYTES } from '../budget.ts';
import { type Labels, labelsJson, labelValue } from '../labels.ts';
import { readSeries, type TaskRun } from '../storage/series-reader.ts';
import type { Listing } from '../task.ts';

/** Resolves with the distinct items as JSON, in order. */
export async function listItems(run: TaskRun, listing: Listing): Promise<readonly string[]> {
  const items = new Set(listing.known);
  for (const selection of run.task.selections.keys()) {
    const before = items.size;
    await readSeries(run, selection, async (all) => {
      for (const { labels } of all) for (const item of itemsOf(labels, listing)) items.add(item);
    });
    run.budget.hold(SERIES_BYTES * (items.size - before));
  }
  items.delete('');
  const sorted = [...items].sort();
  return listing.kind === 'series' ? sorted : sorted.map((item) => JSON.stringify(item));
}

function itemsOf(labels: Labels, { kind, label = '' }: Listing): readonly string[] {
  if (kind === 'labels') return labels.filter((_, at) => at % 2 === 0);
  return [kind === 'series' ? labelsJson(labels) : labelValue(labels, label)];
}
