/**
 * Reads a remote write 1.0 request straight from its protobuf bytes into the columns of batches:
 *
 *   WriteRequest  { 1: TimeSeries …; 3: MetricMetadata … }
 *   TimeSeries    { 1: Label …; 2: Sample …; 3: Exemplar …; 4: Histogram … }
 *   Sample        { 1: double value; 2: int64 timestamp, in milliseconds }
 *
 * Each sample becomes a record, whose series is found by the bytes of its labels. Values that are
 * not finite, staleness markers and metadata go to `extras`. Exemplars are skipped.
 * Native histograms are reported as not stored.
 */

import type { BytesCache } from '../../base/bytes/bytes-cache.ts';
import { ENCODED_SERIES_BYTES_MAX } from '../../base/limits/requests.ts';
import { multiplyInt64 } from '../../base/numbers/int64.ts';
import { BYTES, FIXED64, ProtobufCursor, VARINT } from '../../codecs/protobuf/api.ts';
import { type BatchWriter, DOUBLE, SCALAR_SHAPES, type Series } from '../../ingest/api.ts';
import { STALENESS_MARKER } from '../../promql/api.ts';
import { MetricExtras } from '../common/metric-extras.ts';
import type { BodyReader } from '../common/write-body.ts';
import type { WriteReport } from '../common/write-report.ts';
import { readMetadata } from './metric-metadata.ts';
import { decodeMetricSeries } from './series-labels.ts';

const TIME_SERIES = 1 * 8 + BYTES;
const METADATA = 3 * 8 + BYTES;
const LABEL = 1 * 8 + BYTES;
const SAMPLE = 2 * 8 + BYTES;
const HISTOGRAM = 4 * 8 + BYTES;
const VALUE = 1 * 8 + FIXED64;
const TIMESTAMP = 2 * 8 + VARINT;

const NANOS_PER_MS = 1e6;
const LABELS_TOO_LONG = `the labels take more than ${ENCODED_SERIES_BYTES_MAX} bytes`;

export interface RemoteWriteRequest {
  readonly writer: BatchWriter;
  /** The decompressed body of the request. */
  readonly body: Buffer;
  readonly report: WriteReport;
}

export class RemoteWriteReader implements BodyReader {
  readonly extras = new MetricExtras();
  readonly #request: RemoteWriteRequest;
  readonly #cursor: ProtobufCursor;
  readonly #known: BytesCache<Series | string>;
  /** The end of the series that is being read. It has more fields while `at` is before its end. */
  #seriesEnd = 0;
  /** A string says why none of its samples can be stored. */
  #series: Series | string = '';
  #sample = 0;

  constructor(request: RemoteWriteRequest, known: BytesCache<Series | string>) {
    this.#request = request;
    this.#cursor = new ProtobufCursor(request.body);
    this.#known = known;
  }

  read(bytes: number): boolean {
    const cursor = this.#cursor;
    const { length } = cursor.bytes;
    const { writer } = this.#request;
    const { sent } = writer;
    const until = Math.min(length, cursor.at + bytes);
    while (cursor.at < until && writer.sent === sent) {
      if (cursor.at < this.#seriesEnd) {
        this.#readField();
        continue;
      }
      const tag = cursor.tag(length);
      if (tag === METADATA) this.extras.describe(readMetadata(cursor, cursor.valueEnd(length)));
      else if (tag !== TIME_SERIES) cursor.skip(tag, length);
      else {
        this.#seriesEnd = cursor.valueEnd(length);
        this.#series = this.#readLabels();
      }
    }
    return cursor.at < length;
  }

  /** Reads the labels. They come first, so their bytes are one run, which identifies the series. */
  #readLabels(): Series | string {
    const cursor = this.#cursor;
    const end = this.#seriesEnd;
    const from = cursor.at;
    const known = this.#known;
    const follower = known.follower(cursor.view, from);
    if (follower !== undefined && known.end < end && cursor.bytes[known.end] === SAMPLE) {
      cursor.at = known.end;
      return follower;
    }
    let until = from;
    while (cursor.at < end && cursor.tag(end) === LABEL) {
      cursor.at = cursor.valueEnd(end);
      until = cursor.at;
      if (until - from > ENCODED_SERIES_BYTES_MAX) return LABELS_TOO_LONG;
    }
    const found = known.lookUp(cursor.view, from, until);
    cursor.at = found === undefined ? from : until;
    return found ?? known.remember(decodeMetricSeries(cursor, until), cursor.view, from, until);
  }

  #readField(): void {
    const cursor = this.#cursor;
    const tag = cursor.tag(this.#seriesEnd);
    if (tag === SAMPLE) this.#readSample(cursor.valueEnd(this.#seriesEnd));
    else cursor.skip(tag, this.#seriesEnd);
    if (tag === HISTOGRAM) {
      this.#sample++;
      this.#request.report.reject(this.#sample, this.#message('native histograms are not stored'));
    }
  }

  #readSample(end: number): void {
    const { report, writer } = this.#request;
    const { batch } = writer;
    const cursor = this.#cursor;
    const series = this.#series;
    const { time, records: row } = batch;
    this.#sample++;
    let value = 0;
    let valueAt = 0;
    // Protobuf does not send a field whose value is 0.
    time.set(row, 0, 0);
    while (cursor.at < end) {
      const tag = cursor.tag(end);
      if (tag === VALUE) {
        valueAt = cursor.at;
        value = cursor.double(end);
      } else if (tag === TIMESTAMP) cursor.int64(end, time.i32, row);
      else cursor.skip(tag, end);
    }
    if (typeof series === 'string') report.reject(this.#sample, series);
    else if (!multiplyInt64(time.i32, row, NANOS_PER_MS)) {
      report.reject(this.#sample, this.#message('the timestamp is outside the range'));
    } else if (!Number.isFinite(value)) this.#addMarker(series, valueAt);
    else {
      batch.addDouble(value);
      writer.add(series, SCALAR_SHAPES[DOUBLE]!, this.#sample);
    }
  }

  /** Takes the time from the batch's open record, which the next sample overwrites. */
  #addMarker(series: Series, at: number): void {
    const { view } = this.#cursor;
    const { time, records: row } = this.#request.writer.batch;
    const value = view.getBigUint64(at, true) === STALENESS_MARKER || view.getFloat64(at, true);
    const [timeLo, timeHi] = [time.i32[2 * row]!, time.i32[2 * row + 1]!];
    this.extras.markers.push({ series, position: this.#sample, timeLo, timeHi, value });
  }

  #message(reason: string): string {
    const series = this.#series;
    return typeof series === 'string' ? series : `${series.form.measureName}: ${reason}`;
  }
}
