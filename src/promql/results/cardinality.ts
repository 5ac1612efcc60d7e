/** Counts the series of a selection by metric, job and label. */

import { hash53 } from '../../base/bytes/hash.ts';
import { sumOf } from '../../base/numbers/arithmetic.ts';
import { NAME_LABEL } from '../../base/rows/metric-names.ts';
import type { Series } from '../evaluate/series.ts';
import type { Labels } from '../labels.ts';
import type { TaskRun } from '../storage/scanned-series.ts';
import { visitKeys } from '../storage/series-keys.ts';

/** The memory for the hash of a series, and for a value apart from its text. */
const ENTRY_BYTES = 50;
const LISTED_DEFAULT = 10;

/** The number of series with each value of each label. */
type Counts = ReadonlyMap<string, ReadonlyMap<string, number>>;
type Count = readonly [name: string, value: number];

async function countsOf(run: TaskRun): Promise<Counts> {
  const counts = new Map([NAME_LABEL, 'job'].map((name) => [name, new Map<string, number>()]));
  const seen = new Set<number>();
  const hashOf = (labels: Labels) => hash53(labels.join('\0'));
  await visitKeys(run, 0, {
    wants: (labels) => !seen.has(hashOf(labels)),
    visit(labels) {
      if (seen.size === seen.add(hashOf(labels)).size) return;
      run.budget.hold(ENTRY_BYTES);
      for (let at = 0; at < labels.length; at += 2) {
        const [name, value] = [labels[at]!, labels[at + 1]!];
        const values = counts.get(name) ?? counts.set(name, new Map()).get(name)!;
        if (!values.has(value)) run.budget.hold(ENTRY_BYTES + value.length);
        values.set(value, (values.get(value) ?? 0) + 1);
      }
    },
  });
  return counts;
}

function byLabel(counts: Counts, weightOf: (value: Count) => number): readonly Count[] {
  const used = [...counts].filter(([, values]) => values.size > 0);
  return used.map(([name, values]) => [name, sumOf([...values], weightOf)]);
}

/** Resolves with the data of `status/tsdb`. Prometheus does not have the counts by job. */
export async function tsdbStatus(run: TaskRun): Promise<object> {
  const { limit = LISTED_DEFAULT, selections } = run.task;
  const counts = await countsOf(run);
  const top = (all: Iterable<Count>) =>
    [...all]
      .sort((a, b) => b[1] - a[1] || (a[0] < b[0] ? -1 : 1))
      .slice(0, limit)
      .map(([name, value]) => ({ name, value }));
  const pairs = [...counts].flatMap(([label, values]) =>
    top(values).map(({ name, value }): Count => [`${label}=${name}`, value]),
  );
  return {
    headStats: {
      numSeries: sumOf([...counts.get(NAME_LABEL)!], ([, series]) => series),
      numLabelPairs: sumOf([...counts], ([, values]) => values.size),
      minTime: selections[0]!.fromMs,
      maxTime: selections[0]!.toMs,
    },
    seriesCountByMetricName: top(counts.get(NAME_LABEL)!),
    seriesCountByJob: top(counts.get('job')!),
    labelValueCountByLabelName: top(byLabel(counts, () => 1)),
    memoryInBytesByLabelName: top(byLabel(counts, ([value, series]) => value.length * series)),
    seriesCountByLabelValuePair: top(pairs),
  };
}

/** Resolves with the rows of series_counts(). */
export async function seriesCounts(run: TaskRun): Promise<readonly Series[]> {
  const counts = await countsOf(run);
  const kinds = {
    metric: counts.get(NAME_LABEL)!,
    job: counts.get('job')!,
    label: byLabel(counts, ([, series]) => series),
    values: byLabel(counts, () => 1),
  };
  return Object.entries(kinds).flatMap(([kind, all]) =>
    [...all].map(([name, count]) => {
      return {
        labels: ['kind', kind, 'name', name],
        dropsName: false,
        values: Float64Array.of(count),
      };
    }),
  );
}
