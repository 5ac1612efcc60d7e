/**
 * Reads an OTLP metrics request from its protobuf bytes into batches, a record for each sample.
 *
 * A rejected point must leave no rows, although ingest decides on each row by itself. The first
 * pass checks the whole point, and yields only its totals: its value, or its count and sum.
 * They reveal a conflict with a stored point. A second pass yields the rest of the accepted points.
 */
import type { BytesCache } from '../../base/bytes-cache.ts';
import { MEASURE_NAME_BYTES_MAX, MEASURE_NAMES_PER_TABLE_MAX } from '../../base/limits/write.ts';
import { TableSchema } from '../../catalog/api.ts';
import type { Batch } from '../common/batch.ts';
import type { MetricSeries } from '../common/metric-series.ts';
import { addSample, type SampleTarget } from '../common/sample-rows.ts';
import type { BatchReader } from '../common/write-batches.ts';
import { decodePoint, type Sample } from './data-point.ts';
import { type EncodedPoint, type Metric, pointsOf } from './export-request.ts';
import { PointError } from './fields.ts';
import type { PointReport } from './point-report.ts';
import { SeriesFinder } from './series-finder.ts';

export interface MetricsRequest extends SampleTarget {
  /** The decompressed body of the request, as protobuf. */
  readonly body: Buffer;
  readonly report: PointReport;
  /** The table's schema, if it exists. */
  readonly schema?: TableSchema | undefined;
}

/** The work for a field and for a data point, as the bytes that take as long to parse. */
const FIELD_COST = 32;
const POINT_COST = 256;

export class MetricsReader implements BatchReader {
  /** Whether the first pass has left out samples. */
  hasMore = false;
  /** The error for a malformed body, which is deferred so that stored points can be completed. */
  damage: unknown;
  readonly #newNames = new Set<string>();
  #hasYielded = false;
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
    try {
      const step = this.#batches.next();
      if (!step.done) return step.value;
    } catch (error) {
      if (!this.#hasYielded && !this.#request.report.hasStoredTotals) throw error;
      this.damage = error;
    }
    this.#isDone = true;
    return this.#request.batches.takeAny();
  }

  *#read(): Generator<Batch | undefined, void> {
    const { body, report } = this.#request;
    let position = 0;
    for (const point of pointsOf(body)) {
      if (point !== undefined && !report.isRejected(++position)) {
        report.points = Math.max(report.points, position);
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
      if (!report.hasStoredTotals) report.skipped++;
      return;
    }
    const totals = point.samples[1]?.suffix === '_sum' ? 2 : 1;
    const [from, until] = report.hasStoredTotals ? [totals, point.samples.length] : [0, totals];
    if (from === until) return;
    const series = this.#series.find(encoded.metric, point);
    this.#time[0] = point.time;
    const invalid = point.samples.find(
      ({ value }) => typeof value === 'number' && !Number.isFinite(value),
    );
    if (invalid !== undefined) {
      const reason = `the value ${invalid.value} cannot be stored`;
      return report.reject(position, () => `${nameOf(encoded.metric)}${invalid.suffix}: ${reason}`);
    }
    if (from === 0 && series.length > 1) this.#checkRows(point.samples, series);
    this.hasMore ||= until < series.length;
    for (let at = from; at < until; at++) {
      const full = addSample(
        this.#request,
        series[at]!,
        point.samples[at]!.value,
        this.#timeHalves,
        position,
      );
      if (full === undefined) continue;
      this.#hasYielded = true;
      yield full;
    }
  }

  /** Throws PointError for what ingest would reject in only some rows of a point. */
  #checkRows(samples: readonly Sample[], series: readonly MetricSeries[]): void {
    const { measures } = this.#request.schema ?? TableSchema.empty;
    const added = new Set<string>();
    for (const [at, { measureName }] of series.entries()) {
      const type = measures.get(measureName)?.type;
      if (type === undefined && !this.#newNames.has(measureName)) added.add(measureName);
      if (
        type !== undefined &&
        type !== (typeof samples[at]!.value === 'number' ? 'double' : 'bigint')
      ) {
        throw new PointError(`the measure ${measureName} already exists with type ${type}`);
      }
    }
    if (measures.size + this.#newNames.size + added.size > MEASURE_NAMES_PER_TABLE_MAX) {
      throw new PointError(`a table can have at most ${MEASURE_NAMES_PER_TABLE_MAX} measure names`);
    }
    for (const name of added) this.#newNames.add(name);
  }
}

function nameOf({ name }: Metric): string {
  return name.toString('utf8', 0, MEASURE_NAME_BYTES_MAX);
}
