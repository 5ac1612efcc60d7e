/** Lists the selected series, the names of their labels, or the values of one. */
import type { Budget } from '../budget.ts';
import { type Labels, labelsJson, labelValue } from '../labels.ts';
import type { TaskRun } from '../storage/scanned-series.ts';
import { type KeysVisitor, visitKeys } from '../storage/series-keys.ts';
import type { Listing } from '../task.ts';

/** The memory of an item apart from its text. */
const ITEM_BYTES = 80;

/** Resolves with the first distinct items as JSON. There are more than the limit if it cuts them. */
export async function listItems(run: TaskRun, listing: Listing): Promise<readonly string[]> {
  const { selections, limit = Infinity } = run.task;
  const items = new Items(listing, limit + 1, run.budget);
  for (const selection of selections.keys()) await visitKeys(run, selection, items);
  const sorted = [...items.all].sort();
  return listing.kind === 'series' ? sorted : sorted.map((item) => JSON.stringify(item));
}

class Items implements KeysVisitor {
  readonly all: Set<string>;
  readonly #listing: Listing;
  readonly #count: number;
  readonly #budget: Budget;
  /** This item and later ones are not among the first. */
  #bound: string | undefined;

  constructor(listing: Listing, count: number, budget: Budget) {
    this.all = new Set(listing.known);
    this.#listing = listing;
    this.#count = count;
    this.#budget = budget;
  }

  get isComplete(): boolean {
    const { possible } = this.#listing;
    return possible !== undefined && ![...possible.keys()].some((name) => this.wantsMeasure(name));
  }

  wantsMeasure(name: string): boolean {
    return this.#listing.possible?.get(name)?.some((item) => this.#isNew(item)) ?? true;
  }

  wants(labels: Labels): boolean {
    return itemsOf(labels, this.#listing).some((item) => this.#isNew(item));
  }

  visit(labels: Labels): void {
    for (const item of itemsOf(labels, this.#listing)) {
      if (!this.#isNew(item)) continue;
      this.all.add(item);
      this.#budget.hold(ITEM_BYTES + 2 * item.length);
    }
    if (this.all.size <= 2 * this.#count) return;
    const surplus = [...this.all].sort().slice(this.#count);
    this.#bound = surplus[0];
    for (const item of surplus) {
      this.all.delete(item);
      this.#budget.release(ITEM_BYTES + 2 * item.length);
    }
  }

  #isNew(item: string): boolean {
    return item !== '' && !this.all.has(item) && (this.#bound === undefined || item < this.#bound);
  }
}

function itemsOf(labels: Labels, { kind, label = '' }: Listing): readonly string[] {
  if (kind === 'labels') return labels.filter((_, at) => at % 2 === 0);
  return [kind === 'series' ? labelsJson(labels) : labelValue(labels, label)];
}
