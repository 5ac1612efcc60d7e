/**
 * Reads an OTLP metrics request from its protobuf bytes into batches, a record for each sample.
 *
 * A rejected point must leave no rows, although ingest decides on each row by itself. The first
 * pass checks the whole point, and writes only its totals: its value, or its count and sum.
 * They reveal a conflict with a stored point. A second pass writes the rest of the accepted points.
 */
import { MEASURE_NAME_BYTES_MAX, MEASURE_NAMES_PER_TABLE_MAX } from '../../base/limits/write.ts';
import { freeNames, TableSchema } from '../../catalog/api.ts';
import { type BatchWriter, BIGINT, DOUBLE, SCALAR_SHAPES, type Series } from '../../ingest/api.ts';
import type { MetricExtras } from '../common/metric-extras.ts';
import type { BodyReader } from '../common/write-body.ts';
import { DataPoint, type Sample } from './data-point.ts';
import { type Metric, PointCursor } from './export-request.ts';
import { PointError } from './fields.ts';
import type { PointReport } from './point-report.ts';
import { type SeriesCache, SeriesFinder } from './series-finder.ts';
import type { SeriesStarts } from './series-starts.ts';

export interface MetricsRequest {
  readonly writer: BatchWriter;
  /** The decompressed body of the request, as protobuf. */
  readonly body: Buffer;
  readonly report: PointReport;
  readonly extras: MetricExtras;
  readonly starts: SeriesStarts;
  /** The table's schema, if it exists. */
  readonly schema?: TableSchema | undefined;
}

/** The work for a field and for a data point, as the bytes that take as long to parse. */
const FIELD_COST = 32;
const POINT_COST = 32;

export class MetricsReader implements BodyReader {
  /** Whether the first pass has left out samples. */
  hasMore = false;
  /** The error for a malformed body, which is deferred so that stored points can be completed. */
  damage: unknown;
  readonly #newNames = new Set<string>();
  readonly #request: MetricsRequest;
  readonly #series: SeriesFinder;
  readonly #points: PointCursor;
  readonly #point: DataPoint;
  #position = 0;

  constructor(request: MetricsRequest, cache: SeriesCache) {
    this.#request = request;
    this.#series = new SeriesFinder(cache, request.schema);
    this.#points = new PointCursor(request.body);
    this.#point = new DataPoint(request.body);
  }

  /** Throws MalformedHttpRequestException, unless some of the body has been stored. */
  read(bytes: number): boolean {
    const { writer, report } = this.#request;
    const { sent } = writer;
    const points = this.#points;
    try {
      for (let work = 0; work < bytes && writer.sent === sent && !points.isDone;) {
        const isPoint = points.step();
        if (isPoint) this.#readPoint(++this.#position);
        work += isPoint ? POINT_COST + points.until - points.from : FIELD_COST;
      }
    } catch (error) {
      if (writer.sent === 0 && !report.hasStoredTotals) throw error;
      this.damage = error;
      return false;
    }
    return !points.isDone;
  }

  #readPoint(position: number): void {
    const { report } = this.#request;
    if (report.hasStoredTotals && report.isRejected(position)) return;
    report.points = Math.max(report.points, position);
    try {
      const samples = this.#point.decode(this.#points);
      if (samples.length > 0) this.#add(samples);
      else if (!report.hasStoredTotals) report.skipped++;
    } catch (error) {
      if (!(error instanceof PointError)) throw error;
      this.#reject(error.message);
    }
  }

  #add(samples: readonly Sample[]): void {
    const { report, writer, extras, starts } = this.#request;
    const position = this.#position;
    const point = this.#point;
    const totals = samples.length > 1 && samples[1]!.suffix === '_sum' ? 2 : 1;
    const from = report.hasStoredTotals ? totals : 0;
    const until = report.hasStoredTotals ? samples.length : totals;
    if (from === until) return;
    const series = this.#series.find(this.#points.metric, point, samples);
    if (from === 0 && series.length > 1) this.#checkRows(samples, series);
    if (from === 0) starts.add(series[0]!, this.#points.metric, point, position);
    this.hasMore ||= until < series.length;
    for (let at = from; at < until; at++) {
      const { batch } = writer;
      const { value } = samples[at]!;
      if (point.isStale || (typeof value === 'number' && !Number.isFinite(value))) {
        const { timeLo, timeHi, isStale } = point;
        extras.markers.push({
          series: series[at]!,
          position,
          timeLo,
          timeHi,
          value: isStale || value,
        });
        continue;
      }
      batch.time.set(batch.records, point.timeLo, point.timeHi);
      batch.addValue(value);
      writer.add(
        series[at]!,
        SCALAR_SHAPES[typeof value === 'number' ? DOUBLE : BIGINT]!,
        position,
      );
    }
  }

  #reject(reason: string): void {
    this.#request.report.reject(this.#position, () => `${nameOf(this.#points.metric)}: ${reason}`);
  }

  /** Throws PointError for what ingest would reject in only some rows of a point. */
  #checkRows(samples: readonly Sample[], series: readonly Series[]): void {
    const { schema = TableSchema.empty } = this.#request;
    const added = new Set<string>();
    for (const [at, { form }] of series.entries()) {
      const { measureName } = form;
      const type = schema.measures.get(measureName)?.type;
      if (type === undefined && !this.#newNames.has(measureName)) added.add(measureName);
      if (
        type !== undefined &&
        type !== (typeof samples[at]!.value === 'number' ? 'double' : 'bigint')
      ) {
        throw new PointError(`the measure ${measureName} already exists with type ${type}`);
      }
    }
    if (added.size > 0 && this.#newNames.size + added.size > freeNames(schema).metrics) {
      throw new PointError(`a table can have at most ${MEASURE_NAMES_PER_TABLE_MAX} measure names`);
    }
    for (const name of added) this.#newNames.add(name);
  }
}

function nameOf({ name }: Metric): string {
  return name.toString('utf8', 0, MEASURE_NAME_BYTES_MAX);
}
