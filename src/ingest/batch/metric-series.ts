/** Maps the name and the labels of a Prometheus or OTLP series to a measure name and dimensions. */

import { DIMENSIONS_PER_RECORD_MAX, LABELS_PER_TABLE_MAX } from '../../base/limits/write.ts';
import { measureNameOf, NAME_LABEL, OTHER_LABELS } from '../../base/rows/metric-names.ts';
import { dimensionNameError, measureNameError } from '../../catalog/api.ts';
import { Series, type SeriesForm } from './series.ts';

/** How samples are written. Their senders are told of every conflict. */
export const SAMPLE_RULES = {
  version: 1n,
  settings: { dimensionsMax: LABELS_PER_TABLE_MAX, isReported: true },
};

/**
 * The labels must have no empty values. They may include NAME_LABEL, which is then `metric`. Returns
 * the reason instead if no sample of the series can be stored.
 */
export function metricSeries(metric: string, labels: readonly Label[]): Series | string {
  const measureName = measureNameOf(metric);
  const error = measureNameError(measureName, 'store');
  if (error !== undefined) return error;
  if (new Set(labels.map(({ name }) => name)).size < labels.length) {
    return 'duplicate labels';
  }
  const others = labels.filter(({ name }) => name !== NAME_LABEL);
  if (others.length === 0 || measureName !== metric) {
    others.push({ name: NAME_LABEL, value: metric });
  }
  const dimensions = dimensionsOf(others);
  return Series.of(
    measureName,
    dimensions.map(({ name }) => name),
    dimensions.map(({ value }) => value),
  );
}

/** Whether metricSeries() would keep these names of a metric and of its other labels as they are. */
export function isVerbatim({ apiError, names }: SeriesForm): boolean {
  return (
    apiError === undefined &&
    names.length <= DIMENSIONS_PER_RECORD_MAX &&
    !names.includes(OTHER_LABELS) &&
    !names.includes(NAME_LABEL)
  );
}

function dimensionsOf(labels: readonly Label[]): readonly Label[] {
  const fitting = labels.filter(
    ({ name }) => name !== OTHER_LABELS && dimensionNameError(name) === undefined,
  );
  if (fitting.length === labels.length && labels.length <= DIMENSIONS_PER_RECORD_MAX) {
    return labels;
  }
  const own = new Set(fitting.slice(0, DIMENSIONS_PER_RECORD_MAX - 1));
  const rest = labels.filter((label) => !own.has(label));
  const value = JSON.stringify(Object.fromEntries(rest.map((each) => [each.name, each.value])));
  return [...own, { name: OTHER_LABELS, value }];
}

export interface Label {
  readonly name: string;
  readonly value: string;
}
