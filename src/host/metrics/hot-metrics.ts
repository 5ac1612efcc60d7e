/**
 * A counter and a histogram for code that runs in every request. They replace the prom-client
 * classes of the same names, and are scraped in the same format.
 *
 * For each update, prom-client validates the labels and joins them into a key, and its histogram
 * converts the bound of a bucket to a string. These classes find a series by one map lookup per
 * label instead. Every update must give all labels.
 */
import type * as prom from 'prom-client';
import { assert } from '../../base/assert.ts';

type Labels<Label extends string> = prom.LabelValues<Label>;

interface Definition<Label extends string> {
  readonly name: string;
  readonly help: string;
  readonly labelNames?: readonly Label[];
  readonly registers: readonly prom.Registry[];
}

interface Series<Label extends string> {
  readonly labels: Labels<Label>;
  sum: number;
  /** The number of observations in each bucket of a histogram, without those of lower buckets. */
  readonly counts: number[];
}

/** A tree with one level for each label. Only its leaves have series. */
interface LabelNode<Label extends string> {
  readonly children: Map<string, LabelNode<Label>>;
  series: Series<Label> | undefined;
}

abstract class Metric<Label extends string> {
  readonly name: string;
  readonly help: string;
  readonly labelNames: readonly Label[];
  protected readonly series: Series<Label>[] = [];
  readonly #root: LabelNode<Label> = { children: new Map(), series: undefined };
  readonly #buckets: number;

  constructor({ name, help, labelNames = [], registers }: Definition<Label>, buckets = 0) {
    this.name = name;
    this.help = help;
    this.labelNames = labelNames;
    this.#buckets = buckets;
    // A metric without labels is scraped even before its first update.
    if (labelNames.length === 0) this.seriesOf(undefined);
    for (const registry of registers) registry.registerMetric(this as unknown as prom.Metric);
  }

  protected seriesOf(labels: Labels<Label> | undefined): Series<Label> {
    let node = this.#root;
    for (const name of this.labelNames) {
      const value = `${labels?.[name]}`;
      let child = node.children.get(value);
      if (child === undefined) {
        child = { children: new Map(), series: undefined };
        node.children.set(value, child);
      }
      node = child;
    }
    if (node.series === undefined) {
      node.series = { labels: { ...labels }, sum: 0, counts: new Array(this.#buckets).fill(0) };
      this.series.push(node.series);
    }
    return node.series;
  }

  protected scraped<Value>(kind: 'counter' | 'histogram', values: Value[]) {
    // The typings of prom-client declare an enum, but its values are these strings.
    const type = kind as unknown as prom.MetricType;
    return { name: this.name, help: this.help, type, values, aggregator: 'sum' as const };
  }
}

export class Counter<Label extends string = string> extends Metric<Label> {
  inc(labelsOrAmount?: Labels<Label> | number, amount = 1): void {
    const isAmount = typeof labelsOrAmount === 'number';
    const added = isAmount ? labelsOrAmount : amount;
    assert(added >= 0, 'a counter does not decrease');
    this.seriesOf(isAmount ? undefined : labelsOrAmount).sum += added;
  }

  async get() {
    const values = this.series.map(({ labels, sum }) => ({ value: sum, labels }));
    return this.scraped('counter', values);
  }
}

export class Histogram<Label extends string = string> extends Metric<Label> {
  readonly #bounds: readonly number[];

  constructor(definition: Definition<Label> & { readonly buckets: readonly number[] }) {
    super(definition, definition.buckets.length + 1);
    this.#bounds = definition.buckets;
  }

  observe(labelsOrValue: Labels<Label> | number, value = 0): void {
    const isValue = typeof labelsOrValue === 'number';
    const observed = isValue ? labelsOrValue : value;
    assert(Number.isFinite(observed), 'an observation is finite');
    const series = this.seriesOf(isValue ? undefined : labelsOrValue);
    const bounds = this.#bounds;
    let bucket = 0;
    while (bucket < bounds.length && observed > bounds[bucket]!) bucket++;
    series.counts[bucket]! += 1;
    series.sum += observed;
  }

  async get() {
    const values = this.series.flatMap(({ labels, sum, counts }) => {
      let total = 0;
      const buckets = counts.map((count, bucket) => {
        total += count;
        const le = this.#bounds[bucket] ?? '+Inf';
        return { metricName: `${this.name}_bucket`, labels: { le, ...labels }, value: total };
      });
      return [
        ...buckets,
        { metricName: `${this.name}_sum`, labels, value: sum },
        { metricName: `${this.name}_count`, labels, value: total },
      ];
    });
    return this.scraped('histogram', values);
  }
}
