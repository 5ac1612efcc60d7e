/** The decoded labels of a Prometheus series, which all its samples share. */

import { isUtf8 } from 'node:buffer';
import { DIMENSIONS_PER_RECORD_MAX } from '../../base/limits/write.ts';
import { dimensionNameError, measureNameError } from '../../catalog/api.ts';
import { DimensionSet } from '../../ingest/api.ts';
import { BYTES, ProtobufCursor } from './protobuf-cursor.ts';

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

const LABELS_TAG = 1 * 8 + BYTES;
const NAME_TAG = 1 * 8 + BYTES;
const VALUE_TAG = 2 * 8 + BYTES;

/** Decodes the bytes of all `labels` fields of a TimeSeries. */
export function decodeMetricSeries(bytes: Buffer): MetricSeries {
  if (!isUtf8(bytes) && !hasTextLabels(bytes)) return unusable('', 'a label is not valid UTF-8');
  // In Prometheus an empty label is the same as none.
  const labels = labelsOf(bytes).filter(({ value }) => value !== '');
  const metric = labels.find(({ name }) => name === NAME_LABEL)?.value;
  if (metric === undefined) return unusable('', 'the series has no metric name');
  const measureName = measureNameOf(metric);
  const error = measureNameError(measureName);
  if (error !== undefined) return unusable(measureName, error);
  if (new Set(labels.map(({ name }) => name)).size < labels.length) {
    return unusable(measureName, 'duplicate labels');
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

function unusable(measureName: string, error: string): MetricSeries {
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

interface Label {
  readonly name: string;
  readonly value: string;
}

/** Whether all labels are valid UTF-8, which the protobuf bytes between them need not be. */
function hasTextLabels(bytes: Buffer): boolean {
  return labelsOf(bytes).every(
    ({ name, value }) => !name.includes('\ufffd') && !value.includes('\ufffd'),
  );
}

function labelsOf(bytes: Buffer): readonly Label[] {
  const cursor = new ProtobufCursor(bytes);
  const labels: Label[] = [];
  while (cursor.at < bytes.length) {
    const tag = cursor.tag(bytes.length);
    if (tag === LABELS_TAG) labels.push(readLabel(cursor, cursor.valueEnd(bytes.length)));
    else cursor.skip(tag, bytes.length);
  }
  return labels;
}

function readLabel(cursor: ProtobufCursor, end: number): Label {
  let name = '';
  let value = '';
  while (cursor.at < end) {
    const tag = cursor.tag(end);
    if (tag !== NAME_TAG && tag !== VALUE_TAG) {
      cursor.skip(tag, end);
      continue;
    }
    const textEnd = cursor.valueEnd(end);
    const text = cursor.bytes.toString('utf8', cursor.at, textEnd);
    if (tag === NAME_TAG) name = text;
    else value = text;
    cursor.at = textEnd;
  }
  return { name, value };
}
