/** Computes the rows of a downsampled view (base/rows/downsampling.ts) from the only selection. */
import { sumOf } from '../../base/numbers/arithmetic.ts';
import type { DownsampledSeries } from '../../base/rows/downsampling.ts';
import { SERIES_BYTES, SERIES_WORK } from '../budget.ts';
import type { Need, SampledSeries } from '../evaluate/evaluation.ts';
import { extreme, sum } from '../functions/statistics.ts';
import type { Labels } from '../labels.ts';
import { LabelsMap } from '../labels-map.ts';
import { Samples } from '../samples.ts';
import type { TaskRun } from '../storage/scanned-series.ts';
import { readSeries } from '../storage/series-reader.ts';

export async function downsampled(
  run: TaskRun,
  binMs: number,
): Promise<readonly DownsampledSeries[]> {
  const { budget } = run;
  const all = new LabelsMap<{ readonly labels: Labels; readonly parts: Float64Array[] }>();
  const advance = async (
    { labels }: SampledSeries,
    samples: Samples,
    untilMs: number,
  ): Promise<Need> => {
    const afterMs = Math.floor((untilMs - 1) / binMs) * binMs;
    const cells = Float64Array.from(rowsOf(samples, afterMs, binMs));
    if (cells.length > 0) {
      all.ensure(labels, () => ({ labels, parts: [] })).parts.push(cells);
      budget.hold(2 * cells.byteLength + SERIES_BYTES);
    }
    if (budget.spend(SERIES_WORK + samples.count)) await budget.pause();
    return { afterMs, dueMs: afterMs + binMs };
  };
  const finish = async (rest: readonly SampledSeries[]) => {
    const samples = new Samples();
    for (const series of rest) {
      series.read(samples);
      await advance(series, samples, Infinity);
    }
  };
  await readSeries(run, 0, { advance, finish });
  return all.values.map(({ labels, parts }) => {
    const cells = new Float64Array(sumOf(parts, ({ length }) => length));
    for (let end = cells.length; parts.length > 0; end -= parts.pop()!.length)
      cells.set(parts.at(-1)!, end - parts.at(-1)!.length);
    return { labels, cells };
  });
}

/** Returns the cells of the bins that end by this time. */
function rowsOf(samples: Samples, toMs: number, binMs: number): readonly number[] {
  const { times, values } = samples;
  let finite = 0;
  while (finite < samples.count && Number.isFinite(values[finite])) finite++;
  samples.keep(finite, (at) => Number.isFinite(values[at]));
  const cells: number[] = [];
  for (let first = 0, end = samples.after(toMs); first < end;) {
    const endMs = Math.ceil(times[first]! / binMs) * binMs;
    let [until, resets] = [first + 1, 0];
    for (; until < end && times[until]! <= endMs; until++)
      if (values[until]! < values[until - 1]!) resets += values[until - 1]!;
    const [value, rest] = [values[first]!, { values, from: first + 1, until }];
    cells.push(times[first]!, value, 1, value, value, value, 0);
    if (rest.from < until) {
      cells.push(times[until - 1]!, values[until - 1]!, until - rest.from);
      cells.push(extreme(rest, -1), extreme(rest, 1), sum(rest), resets);
    }
    first = until;
  }
  return cells;
}
