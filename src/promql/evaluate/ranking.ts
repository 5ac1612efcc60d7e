/** Orders series by their values at one step: ascending with a sign of 1, and with NaN always last. */
import { ABSENT } from '../samples.ts';
import type { Series } from './series.ts';

export function byValue(step: number, sign: 1 | -1): (a: Series, b: Series) => number {
  return ({ values: a }, { values: b }) =>
    sign * (a[step]! - b[step]!) || +Number.isNaN(a[step]) - +Number.isNaN(b[step]);
}

/** Removes the samples of the step from all but the first series in that order. */
export function keepTop(all: readonly Series[], step: number, limit: number, sign: 1 | -1): void {
  const count = Math.max(0, Math.trunc(limit));
  const compare = byValue(step, sign);
  const candidates: Series[] = [];
  let worst: Series | undefined;
  const trim = (): void => {
    for (const { values } of candidates.sort(compare).splice(count)) values[step] = ABSENT;
    worst = candidates.at(-1);
  };
  for (const series of all) {
    if (series.values[step] === ABSENT) continue;
    if (worst !== undefined && compare(series, worst) >= 0) series.values[step] = ABSENT;
    else if (candidates.push(series) > 2 * count) trim();
  }
  trim();
}
