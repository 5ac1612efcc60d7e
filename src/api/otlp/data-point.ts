/**
 * Decodes an OTLP data point into samples, which are named as in Prometheus:
 *
 *   gauge, sum   name
 *   histogram    name_count, name_sum, name_min, name_max, and a cumulative name_bucket{le}
 *   summary      name_count, name_sum, and name{quantile}
 *
 * All values are doubles, because a measure name has one type, whereas senders switch between
 * integers and doubles. An integer that a double may round is also kept as name_exact.
 */
import { OTLP_MESSAGE_BYTES_MAX } from '../../base/limits/requests.ts';
import { BYTES, FIXED64, malformed, VARINT } from '../common/protobuf-cursor.ts';
import type { EncodedPoint } from './export-request.ts';
import { type Field, fieldsOf, integerOf, PointError } from './fields.ts';

export interface Sample {
  /** What is appended to the name of the metric. */
  readonly suffix: string;
  /** The upper bound of a histogram's bucket, or the quantile of a summary's value. */
  readonly bound?: number;
  readonly value: number | bigint;
}

export interface DataPoint {
  /** The KeyValue messages. */
  readonly attributes: readonly Buffer[];
  /** Nanoseconds since 1970. */
  readonly time: bigint;
  /** Empty if the point is flagged as having no recorded value. */
  readonly samples: readonly Sample[];
}

const TIME = 3 * 8 + FIXED64;
const AS_DOUBLE = 4 * 8 + FIXED64;
const AS_INT = 6 * 8 + FIXED64;
const COUNT = 4 * 8 + FIXED64;
const SUM = 5 * 8 + FIXED64;
const MIN = 11 * 8 + FIXED64;
const MAX = 12 * 8 + FIXED64;
const BUCKET_COUNTS_NUMBER = 6;
const BOUNDS_NUMBER = 7;
const QUANTILE_VALUE = 6 * 8 + BYTES;
const QUANTILE = 1 * 8 + FIXED64;
const VALUE = 2 * 8 + FIXED64;

const NO_RECORDED_VALUE = 1n;
const NUMBER_TAGS = { attributes: 7 * 8 + BYTES, flags: 8 * 8 + VARINT };
const LAYOUTS = {
  gauge: { ...NUMBER_TAGS, samplesOf: numberSamples },
  sum: { ...NUMBER_TAGS, samplesOf: numberSamples },
  histogram: { attributes: 9 * 8 + BYTES, flags: 10 * 8 + VARINT, samplesOf: histogramSamples },
  summary: { ...NUMBER_TAGS, samplesOf: summarySamples },
};

/** Throws PointError or MalformedHttpRequestException. */
export function decodePoint({ metric: { type }, message }: EncodedPoint): DataPoint {
  if (type === 'unknown') throw new PointError('the metric has no data of a known type');
  if (type === 'exponential') {
    throw new PointError('exponential histograms are not supported; use explicit buckets');
  }
  if (message.length > OTLP_MESSAGE_BYTES_MAX) {
    throw new PointError(`the data point takes more than ${OTLP_MESSAGE_BYTES_MAX} bytes`);
  }
  const layout = LAYOUTS[type];
  const fields = [...fieldsOf(message)];
  const attributes = fields
    .filter(({ tag }) => tag === layout.attributes)
    .map(({ value }) => value);
  const time = last(fields, TIME)?.readBigInt64LE() ?? 0n;
  const flags = last(fields, layout.flags);
  if (flags && integerOf(flags) & NO_RECORDED_VALUE) return { attributes, time, samples: [] };
  if (time === 0n) throw new PointError('the data point has no timestamp');
  if (time < 0n) throw new PointError('the timestamp is out of range');
  return { attributes, time, samples: layout.samplesOf(fields) };
}

function numberSamples(fields: readonly Field[]): readonly Sample[] {
  const field = fields.findLast(({ tag }) => tag === AS_DOUBLE || tag === AS_INT);
  if (field === undefined) throw new PointError('the data point has no value');
  if (field.tag === AS_DOUBLE) return [{ suffix: '', value: field.value.readDoubleLE() }];
  const exact = field.value.readBigInt64LE();
  const rounded = { suffix: '', value: Number(exact) };
  if (Number.isSafeInteger(rounded.value)) return [rounded];
  return [rounded, { suffix: '_exact', value: exact }];
}

function histogramSamples(fields: readonly Field[]): readonly Sample[] {
  const samples = [countSample(fields)];
  const sum = last(fields, SUM)?.readDoubleLE();
  if (sum !== undefined) samples.push({ suffix: '_sum', value: sum });
  // SDKs that do not record the extremes may send their initial values, which are infinite.
  const min = last(fields, MIN)?.readDoubleLE() ?? Infinity;
  if (min !== Infinity) samples.push({ suffix: '_min', value: min });
  const max = last(fields, MAX)?.readDoubleLE() ?? -Infinity;
  if (max !== -Infinity) samples.push({ suffix: '_max', value: max });
  return [...samples, ...bucketSamples(fields)];
}

function bucketSamples(fields: readonly Field[]): readonly Sample[] {
  const counts = fixedValues(fields, BUCKET_COUNTS_NUMBER).map((each) => each.readBigUInt64LE());
  const bounds = fixedValues(fields, BOUNDS_NUMBER).map((each) => each.readDoubleLE());
  if (counts.length === 0 && bounds.length === 0) return [];
  if (counts.length !== bounds.length + 1) {
    throw new PointError(
      `a histogram with ${bounds.length} bounds needs ${bounds.length + 1} bucket counts, ` +
        `not ${counts.length}`,
    );
  }
  if (bounds.some((bound, at) => Number.isNaN(bound) || (at > 0 && bound <= bounds[at - 1]!))) {
    throw new PointError('the bounds of the buckets do not increase');
  }
  let total = 0n;
  const buckets = counts.map((count, at) => {
    total += count;
    return { suffix: '_bucket', bound: bounds[at] ?? Infinity, value: countOf(total) };
  });
  // If the last explicit bound is infinite, the overflow bucket replaces it.
  return buckets.filter(({ bound }, at) => bound !== buckets[at + 1]?.bound);
}

function summarySamples(fields: readonly Field[]): readonly Sample[] {
  const quantiles = fields
    .filter(({ tag }) => tag === QUANTILE_VALUE)
    .map(({ value }) => [...fieldsOf(value)])
    .map((pair) => ({ suffix: '', bound: doubleOf(pair, QUANTILE), value: doubleOf(pair, VALUE) }))
    // A quantile is NaN if there were no observations in its window.
    .filter(({ value }) => !Number.isNaN(value));
  return [countSample(fields), { suffix: '_sum', value: doubleOf(fields, SUM) }, ...quantiles];
}

function countSample(fields: readonly Field[]): Sample {
  return { suffix: '_count', value: countOf(last(fields, COUNT)?.readBigUInt64LE() ?? 0n) };
}

function countOf(count: bigint): number {
  if (count > Number.MAX_SAFE_INTEGER) throw new PointError('a count is 2^53 or more');
  return Number(count);
}

/** Protobuf omits a field whose value is 0, unless the field is optional. */
function doubleOf(fields: readonly Field[], tag: number): number {
  return last(fields, tag)?.readDoubleLE() ?? 0;
}

function last(fields: readonly Field[], tag: number): Buffer | undefined {
  return fields.findLast((field) => field.tag === tag)?.value;
}

/** The values of a repeated field of eight bytes, whether it is packed or not. */
function fixedValues(fields: readonly Field[], number: number): readonly Buffer[] {
  const values: Buffer[] = [];
  for (const { tag, value } of fields) {
    if (tag !== number * 8 + BYTES && tag !== number * 8 + FIXED64) continue;
    if (value.length % 8 !== 0) throw malformed();
    for (let at = 0; at < value.length; at += 8) values.push(value.subarray(at, at + 8));
  }
  return values;
}
