/** Collects the warnings and notes that accompany a result. */
import { positionIn } from '../errors.ts';
import { downsampledFunction } from '../functions/downsampled-functions.ts';
import { invalidQuantile } from '../functions/statistics.ts';
import { sampleText } from '../numbers.ts';
import type { Expression } from '../parse/ast.ts';
import type { Selection } from './steps.ts';

const LISTED_MAX = 10;

export class Annotations {
  readonly warning = new Set<string>();
  readonly info = new Set<string>();
  /** The first selection whose result might differ if it had all raw samples. */
  estimated: Selection | undefined;
  readonly #text: string;

  constructor(text: string) {
    this.#text = text;
  }

  add(level: 'warning' | 'info', message: string, { at }: Expression): void {
    if (this[level].size < LISTED_MAX)
      this[level].add(`PromQL ${level}: ${message} (${positionIn(this.#text, at)})`);
  }

  addEstimate(selection: Selection, node: Expression): void {
    const { name } = selection.windows!;
    this.estimated ??= selection;
    this.add('info', 'some values are estimated from downsampled data', node);
    if (downsampledFunction(name).isUnreliable)
      this.add('warning', `${name}() needs raw samples, and some of them have expired`, node);
  }

  checkQuantiles(shares: Float64Array, node: Expression): void {
    const invalid = shares.find((share) => invalidQuantile(share) !== undefined);
    if (invalid === undefined) return;
    const message = `quantile value should be between 0 and 1, got ${sampleText(invalid)}`;
    this.add('warning', message, node);
  }
}
