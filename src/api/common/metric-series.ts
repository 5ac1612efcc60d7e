/** Maps the name and the labels of a Prometheus or OTLP series to a measure name and dimensions. */

import { DIMENSIONS_PER_RECORD_MAX } from '../../base/limits/write.ts';
import { dimensionNameError, measureNameError } from '../../catalog/api.ts';
import { DimensionSet } from '../../ingest/api.ts';

export interface MetricSeries {
  readonly measureName: string;
  readonly dimensions: DimensionSet;
  /** The reason why no sample of this series can be stored, if there is one. */
  readonly error: string | undefined;
}

/**
 * The dimension that holds the metric's name when the measure name cannot: names of recording rules
 * have colons, which measure names must not have. A series without other labels has it, too, as a
 * record needs a dimension.
 */
export const NAME_LABEL = '__name__';
/**
 * The dimension that holds, as a JSON object, the labels that cannot be dimensions: those with
 * reserved or very long names, with a colon, and those that are too many for a record.
 */
export const OTHER_LABELS = '__labels__';

/** The labels must have no empty values. They may include NAME_LABEL, which is then `metric`. */
export function metricSeries(metric: string, labels: readonly Label[]): MetricSeries {
  const measureName = measureNameOf(metric);
  const error = measureNameError(measureName);
  if (error !== undefined) return unusableSeries(measureName, error);
  if (new Set(labels.map(({ name }) => name)).size < labels.length) {
    return unusableSeries(measureName, 'duplicate labels');
  }
  const others = labels.filter(({ name }) => name !== NAME_LABEL);
  if (others.length === 0 || measureName !== metric) {
    others.push({ name: NAME_LABEL, value: metric });
  }
  return { measureName, dimensions: dimensionsOf(others), error: undefined };
}

/** The measure name of a metric, in which colons are replaced. */
export function measureNameOf(metric: string): string {
  return metric.replaceAll(':', '.');
}

export function unusableSeries(measureName: string, error: string): MetricSeries {
  return { measureName, dimensions: new DimensionSet([], []), error };
}

function dimensionsOf(labels: readonly Label[]): DimensionSet {
  const fitting = labels.filter(
    ({ name }) => name !== OTHER_LABELS && dimensionNameError(name) === undefined,
  );
  if (fitting.length === labels.length && labels.length <= DIMENSIONS_PER_RECORD_MAX) {
    return dimensionSet(labels);
  }
  const own = new Set(fitting.slice(0, DIMENSIONS_PER_RECORD_MAX - 1));
  const rest = labels.filter((label) => !own.has(label));
  const value = JSON.stringify(Object.fromEntries(rest.map((each) => [each.name, each.value])));
  return dimensionSet([...own, { name: OTHER_LABELS, value }]);
}

function dimensionSet(labels: readonly Label[]): DimensionSet {
  return new DimensionSet(
    labels.map(({ name }) => name),
    labels.map(({ value }) => value),
  );
}

export interface Label {
  readonly name: string;
  readonly value: string;
}
