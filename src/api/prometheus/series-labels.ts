/** Decodes the labels of a Prometheus series, which all its samples share. */

import { isUtf8 } from 'node:buffer';
import { dataViewOf, isSameBytes } from '../../base/bytes/byte-ranges.ts';
import { measureNameOf, NAME_LABEL } from '../../base/rows/metric-names.ts';
import { BYTES, type ProtobufCursor } from '../../codecs/protobuf/api.ts';
import { isVerbatim, metricSeries, Series, SeriesForm, StringPacker } from '../../ingest/api.ts';

const NAME_TAG = 1 * 8 + BYTES;
const VALUE_TAG = 2 * 8 + BYTES;
const METRIC_LABEL = dataViewOf(Buffer.from(NAME_LABEL));

const METRIC = new StringPacker();
const NAMES = new StringPacker();
const VALUES = new StringPacker();

/**
 * Reads the `labels` fields of a TimeSeries up to the offset `end`. If no sample of the series can
 * be stored, it returns the measure name and the reason, as a message.
 */
export function decodeMetricSeries(cursor: ProtobufCursor, end: number): Series | string {
  // The protobuf bytes between the strings are usually ASCII.
  const isChecked = isUtf8(cursor.bytes.subarray(cursor.at, end));
  let isValid = true;
  for (const packer of [METRIC, NAMES, VALUES]) packer.clear();
  while (cursor.at < end) {
    cursor.tag(end);
    if (!readLabel(cursor, cursor.valueEnd(end), isChecked)) isValid = false;
  }
  if (!isValid) return ': a label is not valid UTF-8';
  if (METRIC.count === 0) return ': the series has no metric name';
  const series = new Series(SeriesForm.of(METRIC.packed() + NAMES.packed()), VALUES.packed());
  if (isVerbatim(series.form)) return series;
  const metric = series.form.measureName;
  const mapped = metricSeries(metric, [
    { name: NAME_LABEL, value: metric },
    ...series.dimensions(),
  ]);
  return typeof mapped === 'string' ? `${measureNameOf(metric)}: ${mapped}` : mapped;
}

/** Returns whether the label is valid UTF-8. */
function readLabel(cursor: ProtobufCursor, end: number, isChecked: boolean): boolean {
  const { view } = cursor;
  let [name, nameEnd, value, valueEnd] = [0, 0, 0, 0];
  while (cursor.at < end) {
    const tag = cursor.field(end);
    if (tag === NAME_TAG) [name, nameEnd] = [cursor.from, cursor.at];
    else if (tag === VALUE_TAG) [value, valueEnd] = [cursor.from, cursor.at];
  }
  const { length } = NAME_LABEL;
  const isMetric =
    METRIC.count === 0 &&
    nameEnd - name === length &&
    isSameBytes(METRIC_LABEL, 0, view, name, length);
  // In Prometheus an empty label is the same as none.
  if (value < valueEnd) {
    if (!isMetric) NAMES.add(view, name, nameEnd);
    (isMetric ? METRIC : VALUES).add(view, value, valueEnd);
  }
  return (
    isText(cursor.bytes, name, nameEnd, isChecked) &&
    isText(cursor.bytes, value, valueEnd, isChecked)
  );
}

/** A string within valid UTF-8 follows an ASCII byte, but may end within a character. */
function isText(bytes: Buffer, from: number, until: number, isChecked: boolean): boolean {
  return (isChecked && bytes[until - 1]! < 0x80) || isUtf8(bytes.subarray(from, until));
}
