/** Reads an OTLP metrics request from its protobuf bytes into batches, a record for each sample. */
import type { BytesCache } from '../../base/bytes-cache.ts';
import { MEASURE_NAME_BYTES_MAX } from '../../base/limits/write.ts';
import type { Batch } from '../common/batch.ts';
import type { MetricSeries } from '../common/metric-series.ts';
import { addSample, type SampleTarget } from '../common/sample-rows.ts';
import type { BatchReader } from '../common/write-batches.ts';
import { decodePoint } from './data-point.ts';
import { type EncodedPoint, type Metric, pointsOf } from './export-request.ts';
import { PointError } from './fields.ts';
import type { PointReport } from './point-report.ts';
import { SeriesFinder } from './series-finder.ts';

export interface MetricsRequest extends SampleTarget {
  /** The decompressed body of the request, as protobuf. */
  readonly body: Buffer;
  readonly report: PointReport;
}

/** The work for a field and for a data point, as the bytes that take as long to parse. */
const FIELD_COST = 32;
const POINT_COST = 256;

export class MetricsReader implements BatchReader {
  readonly #request: MetricsRequest;
  readonly #series: SeriesFinder;
  readonly #batches = this.#read();
  readonly #time = new BigInt64Array(1);
  readonly #timeHalves = new Int32Array(this.#time.buffer);
  /** The work that may be done before the next pause. */
  #budget = 0;
  #isDone = false;

  constructor(request: MetricsRequest, cache: BytesCache<MetricSeries>) {
    this.#request = request;
    this.#series = new SeriesFinder(cache);
  }

  /** Messages are read more than once, so no part of the body is finished before all of it is. */
  get position(): number {
    return this.#isDone ? this.#request.body.length : 0;
  }

  /** Pauses after the work that `until` bytes stand for. Throws MalformedHttpRequestException. */
  next(until: number): Batch | undefined {
    this.#budget = until;
    const step = this.#batches.next();
    if (!step.done) return step.value;
    this.#isDone = true;
    return this.#request.batches.takeAny();
  }

  *#read(): Generator<Batch | undefined, void> {
    const { body, report } = this.#request;
    for (const point of pointsOf(body)) {
      if (point !== undefined) {
        const position = ++report.points;
        try {
          yield* this.#add(point, position);
        } catch (error) {
          if (!(error instanceof PointError)) throw error;
          report.reject(position, () => `${nameOf(point.metric)}: ${error.message}`);
        }
      }
      this.#budget -= point === undefined ? FIELD_COST : POINT_COST + point.message.length;
      if (this.#budget <= 0) yield;
    }
  }

  *#add(encoded: EncodedPoint, position: number): Generator<Batch> {
    const { report } = this.#request;
    const point = decodePoint(encoded);
    if (point.samples.length === 0) {
      report.skipped++;
      return;
    }
    const series = this.#series.find(encoded.metric, point);
    this.#time[0] = point.time;
    for (const [at, { value, suffix }] of point.samples.entries()) {
      if (typeof value === 'number' && !Number.isFinite(value)) {
        const reason = `the value ${value} cannot be stored`;
        report.reject(position, () => `${nameOf(encoded.metric)}${suffix}: ${reason}`);
        continue;
      }
      const full = addSample(this.#request, series[at]!, value, this.#timeHalves, position);
      if (full !== undefined) yield full;
    }
  }
}

function nameOf({ name }: Metric): string {
  return name.toString('utf8', 0, MEASURE_NAME_BYTES_MAX);
}
