/**
 * Finds the series of the samples of one request. Series are cached between requests, so that their
 * attributes are decoded, and checked by ingest, only once. The key of a series is:
 *
 *   SHA-256 of (resource, scope, metric, attributes of the point)  ·  suffix  ·  bound
 */
import { createHash } from 'node:crypto';
import type { BytesCache } from '../../base/bytes-cache.ts';
import { MEASURE_NAME_BYTES_MAX } from '../../base/limits/write.ts';
import { type Label, type MetricSeries, metricSeries } from '../common/metric-series.ts';
import { ProtobufWriter } from '../common/protobuf-writer.ts';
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

export class SeriesFinder {
  readonly #cache: BytesCache<MetricSeries>;
  readonly #key = new ProtobufWriter();
  readonly #resourceDigest = memoizeLast((resource: Buffer) => digestOf(resource));
  readonly #scopeDigest = memoizeLast(({ resource, message }: Scope) =>
    digestOf(this.#resourceDigest(resource), message),
  );
  readonly #metricDigest = memoizeLast(({ scope, name, unit, type, temporality }: Metric) =>
    digestOf(this.#scopeDigest(scope), `${type} ${temporality} ${name.length} `, name, unit),
  );
  readonly #resourceLabels = memoizeLast(resourceLabels);
  readonly #scopeLabels = memoizeLast(scopeLabels);

  constructor(cache: BytesCache<MetricSeries>) {
    this.#cache = cache;
  }

  /** Returns the series of each sample. Throws PointError or MalformedHttpRequestException. */
  find(metric: Metric, { attributes, samples }: DataPoint): readonly MetricSeries[] {
    let labels: readonly Label[] | undefined;
    const pointKey = this.#pointKey(metric, attributes);
    return samples.map((sample) => {
      const key = this.#sampleKey(pointKey, sample);
      const cached = this.#cache.lookUp(key, 0, key.byteLength);
      if (cached !== undefined) return cached;
      labels ??= pointLabels(metric, {
        point: attributeLabels(attributes),
        scope: this.#scopeLabels(metric.scope.message),
        resource: this.#resourceLabels(metric.scope.resource),
      });
      const series = seriesOf(metric, sample, labels);
      this.#cache.remember(series, key, 0, key.byteLength);
      return series;
    });
  }

  #pointKey(metric: Metric, attributes: readonly Buffer[]): Buffer {
    const key = this.#key;
    key.clear();
    key.raw(this.#metricDigest(metric));
    for (const attribute of attributes) key.bytes(1, attribute);
    return digestOf(key.written);
  }

  #sampleKey(pointKey: Buffer, { suffix, bound }: Sample): DataView {
    const key = this.#key;
    key.clear();
    key.raw(pointKey);
    key.text(1, suffix);
    if (bound !== undefined) key.double(2, bound);
    const { buffer, byteOffset, length } = key.written;
    return new DataView(buffer, byteOffset, length);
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
  if (series.error !== undefined) throw new PointError(series.error);
  const { names, values } = series.dimensions;
  checkSize(names.map((each, at) => ({ name: each, value: values[at]! })));
  return series;
}

function digestOf(...inputs: readonly (Buffer | string)[]): Buffer {
  return inputs.reduce((hash, input) => hash.update(input), createHash('sha256')).digest();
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
