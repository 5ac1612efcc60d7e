/**
 * Finds the series of the samples of one request. Series are cached between requests, so that their
 * attributes are decoded, and checked by ingest, only once. The key of a series is:
 *
 *   number of resource and scope · type · name · unit · attributes of the point · suffix · bound
 *
 * Each part follows its length, so that no two series have the same key.
 */

import { copyBytes, dataViewOf } from '../../base/bytes/byte-ranges.ts';
import { BytesCache, ENTRY_BYTES_MAX } from '../../base/bytes/bytes-cache.ts';
import { LABEL_BYTES_MAX, MEASURE_NAME_BYTES_MAX } from '../../base/limits/write.ts';
import { metricDescriptions, TableSchema } from '../../catalog/api.ts';
import { seriesCaches } from '../../host/memory/series-cache-limits.ts';
import { chargeSeries, type Label, metricSeries, type Series } from '../../ingest/api.ts';
import { isFirstMonotonic } from '../../promql/api.ts';
import type { DataPoint, Sample } from './data-point.ts';
import type { Metric, Scope } from './export-request.ts';
import { PointError, stringOf } from './fields.ts';
import {
  attributeLabels,
  BOUND_LABELS,
  checkSize,
  pointLabels,
  resourceLabels,
  scopeLabels,
} from './point-labels.ts';

export class SeriesCache {
  readonly series = new BytesCache<Series>(seriesCaches, chargeSeries);
  /** The numbers of scopes are never reused. */
  readonly scopes = new BytesCache<number>(seriesCaches, () => {});
  scopeCount = 0;
}

/** Builds a key. Beyond the length that a cache accepts, it only counts the bytes. */
class Key {
  length = 0;
  readonly #bytes = new Uint8Array(ENTRY_BYTES_MAX);
  readonly view = dataViewOf(this.#bytes);

  addRange(view: DataView, from: number, until: number): void {
    const at = this.#part(until - from);
    if (at > 0) copyBytes(view, from, this.view, at, until - from);
  }

  addBytes(bytes: Uint8Array): void {
    const at = this.#part(bytes.length);
    if (at > 0) this.#bytes.set(bytes, at);
  }

  addAscii(text: string): void {
    const at = this.#part(text.length);
    for (let i = 0; at > 0 && i < text.length; i++) this.#bytes[at + i] = text.charCodeAt(i);
  }

  addNumber(value: number): void {
    const at = this.#part(8);
    if (at > 0) this.view.setFloat64(at, value, true);
  }

  /** Returns the offset for the bytes of a part, or 0 if they do not fit. */
  #part(bytes: number): number {
    const at = this.length;
    this.length += 2 + bytes;
    if (this.length > ENTRY_BYTES_MAX) return 0;
    this.view.setUint16(at, bytes, true);
    return at + 2;
  }
}

export class SeriesFinder {
  readonly #cache: SeriesCache;
  readonly #key = new Key();
  readonly #resourceLabels = memoizeLast(resourceLabels);
  readonly #scopeLabels = memoizeLast(scopeLabels);
  readonly #scopeNumber = memoizeLast((scope: Scope) => this.#numberOf(scope));
  /** The metric with which the key begins, and the length of that part. */
  #metric: Metric | undefined;
  #metricBytes = 0;
  /** Its value of MONOTONIC_LABEL. */
  #monotonic = '';
  readonly #schema: TableSchema;
  /** Whether the first cumulative sum of each name was monotonic. */
  readonly #usual = new Map<string, boolean>();

  constructor(cache: SeriesCache, schema = TableSchema.empty) {
    this.#schema = schema;
    this.#cache = cache;
  }

  /** Returns the series of each sample. Throws PointError or MalformedHttpRequestException. */
  find(metric: Metric, point: DataPoint, samples: readonly Sample[]): readonly Series[] {
    const cache = this.#cache.series;
    const key = this.#keyOf(metric, point);
    const pointBytes = key.length;
    let labels: readonly Label[] | undefined;
    return samples.map((sample) => {
      key.length = pointBytes;
      key.addAscii(sample.suffix);
      if (sample.bound === undefined) key.addAscii('');
      else key.addNumber(sample.bound);
      const cached = cache.lookUp(key.view, 0, key.length);
      if (cached !== undefined) return cached;
      labels ??= this.#labelsOf(metric, point);
      return cache.remember(seriesOf(metric, sample, labels), key.view, 0, key.length);
    });
  }

  #labelsOf(metric: Metric, point: DataPoint): readonly Label[] {
    return pointLabels(
      metric,
      {
        point: attributeLabels(point.messages(point.attributesTag)),
        scope: this.#scopeLabels(metric.scope.message),
        resource: this.#resourceLabels(metric.scope.resource),
      },
      this.#monotonic,
    );
  }

  #keyOf(metric: Metric, { view, fields, tags, starts, ends, attributesTag }: DataPoint): Key {
    const key = this.#key;
    if (metric !== this.#metric) this.#begin(metric);
    key.length = this.#metricBytes;
    for (let at = 0; at < fields; at++)
      if (tags[at] === attributesTag) key.addRange(view, starts[at]!, ends[at]!);
    return key;
  }

  #begin(metric: Metric): void {
    const key = this.#key;
    const scope = this.#scopeNumber(metric.scope);
    key.length = 0;
    key.addNumber(scope);
    key.addAscii(metric.type);
    key.addAscii(metric.temporality);
    this.#monotonic = this.#isUnusual(metric) ? `${metric.isMonotonic}` : '';
    key.addAscii(this.#monotonic);
    key.addBytes(metric.name);
    key.addBytes(metric.unit);
    this.#metric = metric;
    this.#metricBytes = key.length;
  }

  #isUnusual({ type, temporality, name: bytes, isMonotonic }: Metric): boolean {
    if (type !== 'sum' || temporality !== 'cumulative') return false;
    const name = bytes.toString('utf8', 0, MEASURE_NAME_BYTES_MAX);
    if (!this.#usual.has(name))
      this.#usual.set(
        name,
        isFirstMonotonic(metricDescriptions(this.#schema).get(name) ?? []) ?? isMonotonic,
      );
    return this.#usual.get(name) !== isMonotonic;
  }

  #numberOf({ resource, message }: Scope): number {
    const key = this.#key;
    const { scopes } = this.#cache;
    key.length = 0;
    key.addBytes(resource);
    key.addBytes(message);
    const { view, length } = key;
    return (
      scopes.lookUp(view, 0, length) ?? scopes.remember(++this.#cache.scopeCount, view, 0, length)
    );
  }
}

function seriesOf(metric: Metric, { suffix, bound }: Sample, labels: readonly Label[]) {
  if (metric.name.length === 0) throw new PointError('the metric has no name');
  if (metric.name.length > MEASURE_NAME_BYTES_MAX) {
    throw new PointError(`the name has more than ${MEASURE_NAME_BYTES_MAX} bytes`);
  }
  const name = BOUND_LABELS[metric.type];
  const own = name === undefined || bound === undefined ? [] : [{ name, value: String(bound) }];
  const series = metricSeries(stringOf(metric.name, 'the name') + suffix, [...own, ...labels]);
  if (typeof series === 'string') throw new PointError(series);
  if (series.bytes > LABEL_BYTES_MAX) checkSize(series.dimensions());
  return series;
}

/** Reuses the result, or the error, for as long as the argument is the same object. */
function memoizeLast<Argument extends object, Result>(
  compute: (argument: Argument) => Result,
): (argument: Argument) => Result {
  let last: { argument: Argument; outcome: { result: Result } | { error: unknown } } | undefined;
  return (argument) => {
    if (last?.argument !== argument) {
      try {
        last = { argument, outcome: { result: compute(argument) } };
      } catch (error) {
        last = { argument, outcome: { error } };
      }
    }
    if ('error' in last.outcome) throw last.outcome.error;
    return last.outcome.result;
  };
}
