/** Decodes the labels of a Prometheus series, which all its samples share. */

import { isUtf8 } from 'node:buffer';
import {
  type Label,
  type MetricSeries,
  metricSeries,
  NAME_LABEL,
  unusableSeries,
} from '../common/metric-series.ts';
import { BYTES, ProtobufCursor } from '../common/protobuf-cursor.ts';

const LABELS_TAG = 1 * 8 + BYTES;
const NAME_TAG = 1 * 8 + BYTES;
const VALUE_TAG = 2 * 8 + BYTES;

/** Decodes the bytes of all `labels` fields of a TimeSeries. */
export function decodeMetricSeries(bytes: Buffer): MetricSeries {
  if (!isUtf8(bytes) && !hasTextLabels(bytes)) {
    return unusableSeries('', 'a label is not valid UTF-8');
  }
  // In Prometheus an empty label is the same as none.
  const labels = labelsOf(bytes).filter(({ value }) => value !== '');
  const metric = labels.find(({ name }) => name === NAME_LABEL)?.value;
  if (metric === undefined) return unusableSeries('', 'the series has no metric name');
  return metricSeries(metric, labels);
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
