/**
 * Reads a remote write 1.0 request straight from its protobuf bytes into the columns of batches:
 *
 *   WriteRequest  { 1: TimeSeries …; 3: MetricMetadata … }
 *   TimeSeries    { 1: Label …; 2: Sample …; 3: Exemplar …; 4: Histogram … }
 *   Sample        { 1: double value; 2: int64 timestamp, in milliseconds }
 *
 * Each sample becomes a record, whose series is found by the bytes of its labels. Values that are
 * not finite cannot be stored, and go to the rejection log without failing the request. Staleness
 * markers, exemplars and metadata are skipped. Native histograms are reported as not stored.
 */

import type { BytesCache } from '../../base/bytes-cache.ts';
import { multiplyInt64 } from '../../base/int64.ts';
import { ENCODED_SERIES_BYTES_MAX } from '../../base/limits/requests.ts';
import type { Batch } from '../common/batch.ts';
import type { MetricSeries } from '../common/metric-series.ts';
import { BYTES, FIXED64, ProtobufCursor, VARINT } from '../common/protobuf-cursor.ts';
import { addSample, type SampleTarget } from '../common/sample-rows.ts';
import type { WriteReport } from '../common/write-report.ts';
import { decodeMetricSeries } from './series-labels.ts';

const TIME_SERIES = 1 * 8 + BYTES;
const LABEL = 1 * 8 + BYTES;
const SAMPLE = 2 * 8 + BYTES;
const HISTOGRAM = 4 * 8 + BYTES;
const VALUE = 1 * 8 + FIXED64;
const TIMESTAMP = 2 * 8 + VARINT;

const NANOS_PER_MS = 1e6;
/** The bits of the NaN with which Prometheus marks the end of a series. */
const STALENESS_MARKER = 0x7ff0_0000_0000_0002n;
const LABELS_TOO_LONG = `the labels take more than ${ENCODED_SERIES_BYTES_MAX} bytes`;

export interface RemoteWriteRequest extends SampleTarget {
  /** The decompressed body of the request. */
  readonly body: Buffer;
  readonly report: WriteReport;
}

export class RemoteWriteReader {
  readonly #request: RemoteWriteRequest;
  readonly #cursor: ProtobufCursor;
  readonly #known: BytesCache<MetricSeries>;
  /** The end of the series that is being read. It has more fields while `at` is before its end. */
  #seriesEnd = 0;
  /** Undefined if the labels are too long to be decoded. */
  #series: MetricSeries | undefined;
  #sample = 0;
  /** The two halves of the current sample's timestamp. */
  readonly #time = new Int32Array(2);

  constructor(request: RemoteWriteRequest, known: BytesCache<MetricSeries>) {
    this.#request = request;
    this.#cursor = new ProtobufCursor(request.body);
    this.#known = known;
  }

  get position(): number {
    return this.#cursor.at;
  }

  /**
   * Returns the next full batch; after the last sample, the partial one, and then undefined. It
   * also returns undefined instead of starting a field at or after the offset `until`.
   */
  next(until = this.#request.body.length): Batch | undefined {
    const cursor = this.#cursor;
    const { length } = this.#request.body;
    while (cursor.at < length) {
      if (cursor.at >= until) return undefined;
      if (cursor.at < this.#seriesEnd) {
        const batch = this.#readField();
        if (batch !== undefined) return batch;
        continue;
      }
      const tag = cursor.tag(length);
      if (tag !== TIME_SERIES) cursor.skip(tag, length);
      else {
        this.#seriesEnd = cursor.valueEnd(length);
        this.#series = this.#readLabels();
      }
    }
    return this.#request.batches.takeAny();
  }

  /** Reads the labels. They come first, so their bytes are one run, which identifies the series. */
  #readLabels(): MetricSeries | undefined {
    const cursor = this.#cursor;
    const end = this.#seriesEnd;
    const from = cursor.at;
    let until = from;
    while (cursor.at < end && cursor.tag(end) === LABEL) {
      cursor.at = cursor.valueEnd(end);
      until = cursor.at;
      if (until - from > ENCODED_SERIES_BYTES_MAX) return undefined;
    }
    cursor.at = until;
    const known = this.#known.follower(cursor.view, from);
    if (known !== undefined && this.#known.end === until) return known;
    const found = this.#known.lookUp(cursor.view, from, until);
    if (found !== undefined) return found;
    const series = decodeMetricSeries(cursor.bytes.subarray(from, until));
    this.#known.remember(series, cursor.view, from, until);
    return series;
  }

  #readField(): Batch | undefined {
    const cursor = this.#cursor;
    const tag = cursor.tag(this.#seriesEnd);
    if (tag === SAMPLE) return this.#readSample(cursor.valueEnd(this.#seriesEnd));
    cursor.skip(tag, this.#seriesEnd);
    if (tag === HISTOGRAM) {
      this.#sample++;
      this.#request.report.reject(this.#sample, this.#message('native histograms are not stored'));
    }
    return undefined;
  }

  #readSample(end: number): Batch | undefined {
    const { report } = this.#request;
    const cursor = this.#cursor;
    const series = this.#series;
    const time = this.#time;
    this.#sample++;
    let value = 0;
    let valueAt = 0;
    // Protobuf does not send a field whose value is 0.
    time[0] = 0;
    time[1] = 0;
    while (cursor.at < end) {
      const tag = cursor.tag(end);
      if (tag === VALUE) {
        valueAt = cursor.at;
        value = cursor.double(end);
      } else if (tag === TIMESTAMP) cursor.int64(end, time, 0);
      else cursor.skip(tag, end);
    }
    if (series === undefined) report.reject(this.#sample, LABELS_TOO_LONG);
    else if (series.error !== undefined) report.reject(this.#sample, this.#message(series.error));
    else if (!Number.isFinite(value)) this.#skip(value, valueAt);
    else if (!multiplyInt64(time, 0, NANOS_PER_MS)) {
      report.reject(this.#sample, this.#message('the timestamp is outside the range'));
    } else return addSample(this.#request, series, value, time, this.#sample);
    return undefined;
  }

  #skip(value: number, at: number): void {
    const { report } = this.#request;
    if (this.#cursor.view.getBigUint64(at, true) === STALENESS_MARKER) report.skipped++;
    else report.drop(() => this.#message(`the value ${value} cannot be stored`));
  }

  #message(reason: string): string {
    return `${this.#series?.measureName ?? ''}: ${reason}`;
  }
}
