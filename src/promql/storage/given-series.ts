/** The series of a view or a lookup table, which SQL has read before the query. */
import type { SampledSeries } from '../evaluate/evaluation.ts';
import { type Selection, stepCount, timeOf } from '../evaluate/steps.ts';
import { labelsTest } from '../matchers.ts';

/** Returns undefined if the selection reads a table. A row without a time ends every window. */
export function givenSeries({
  given,
  matchers,
  windows,
  toMs,
}: Selection): readonly SampledSeries[] | undefined {
  if (given === undefined) return undefined;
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
