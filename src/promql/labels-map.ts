/** A map whose keys are sets of labels. Joining them into strings would take several times as long. */
import { compareLabels, type Labels } from './labels.ts';

interface Entry<Value> {
  readonly labels: Labels;
  readonly value: Value;
  /** Another entry with the same hash. */
  readonly next: Entry<Value> | undefined;
}

export class LabelsMap<Value> {
  /** In the order in which they were added. */
  readonly values: Value[] = [];
  /** Numbers the names and values, whose own hashes the runtime remembers. */
  readonly #numbers = new Map<string, number>();
  readonly #entries = new Map<number, Entry<Value>>();

  get(labels: Labels): Value | undefined {
    return this.#find(labels, this.#hashOf(labels));
  }

  /** Creates the value if it is missing. */
  ensure(labels: Labels, create: () => Value): Value {
    const hash = this.#hashOf(labels);
    const known = this.#find(labels, hash);
    if (known !== undefined) return known;
    const value = create();
    this.#entries.set(hash, { labels, value, next: this.#entries.get(hash) });
    this.values.push(value);
    return value;
  }

  #find(labels: Labels, hash: number): Value | undefined {
    let entry = this.#entries.get(hash);
    while (entry !== undefined && compareLabels(entry.labels, labels) !== 0) entry = entry.next;
    return entry?.value;
  }

  #hashOf(labels: Labels): number {
    const numbers = this.#numbers;
    let hash = 0;
    for (const text of labels) {
      const number = numbers.get(text) ?? numbers.set(text, numbers.size + 1).size;
      hash = Math.imul(hash ^ (hash >>> 15) ^ number, 0x9e37_79b1);
    }
    return hash >> 1;
  }
}
