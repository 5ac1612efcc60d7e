/** Gives finding rules access to current metric values and their recent increase. */

/** Values of metrics by their names, each with its labels. */
export type Sample = ReadonlyMap<string, readonly MetricValue[]>;

export interface MetricValue {
  readonly labels: Readonly<Record<string, string | number>>;
  readonly value: number;
}

type Labels = Readonly<Record<string, string>>;

export class Values {
  readonly #now: Sample;
  readonly #before: Sample;
  /** Wall-clock time. */
  readonly nowMs: number;

  constructor(now: Sample, before: Sample, nowMs: number) {
    this.#now = now;
    this.#before = before;
    this.nowMs = nowMs;
  }

  /** The value, summed over all labels or those given; 0 when this process has no such metric. */
  of(metric: string, labels: Labels = {}): number {
    return sumOf(this.#now, metric, labels);
  }

  /** How much a counter has grown in the last minutes. */
  growth(metric: string, labels: Labels = {}): number {
    return sumOf(this.#now, metric, labels) - sumOf(this.#before, metric, labels);
  }

  /** Returns the label's values in the series that satisfy the predicate. */
  labelled(metric: string, label: string, is: (value: number) => boolean): readonly string[] {
    const values = this.#now.get(metric) ?? [];
    return values.filter(({ value }) => is(value)).map(({ labels }) => String(labels[label]));
  }
}

function sumOf(sample: Sample, metric: string, labels: Labels): number {
  const selector = Object.entries(labels);
  let sum = 0;
  for (const { labels: its, value } of sample.get(metric) ?? []) {
    if (selector.every(([name, text]) => its[name] === text)) sum += value;
  }
  return sum;
}
