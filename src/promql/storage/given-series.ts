/** The series of a view, a lookup table or the history of alerts, which SQL has read before the query. */
import type { SampledSeries } from '../evaluate/evaluation.ts';
import { type GivenSeries, type Selection, stepCount, timeOf } from '../evaluate/steps.ts';
import { labelsTest } from '../matchers.ts';

/** Returns those that match the selection. A row without a time ends every window. */
export function givenSeries(
  { matchers, windows, toMs }: Selection,
  given: readonly GivenSeries[] = [],
): readonly SampledSeries[] {
  const matches = labelsTest(matchers);
  const ends = windows
    ? Array.from({ length: stepCount(windows.ends) }, (_, step) => timeOf(windows.ends, step))
    : [toMs];
  return given
    .filter(({ labels }) => matches(labels))
    .map(({ labels, times = ends, values }) => ({
      labels,
      dropsName: false,
      read(samples) {
        samples.clear(times.length);
        samples.times.set(times);
        samples.values.fill(values[0]!, 0, times.length).set(values);
        samples.count = times.length;
      },
    }));
}
