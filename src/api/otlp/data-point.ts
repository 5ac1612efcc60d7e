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
import { BYTES, FIXED64, malformed, ProtobufCursor, VARINT } from '../../codecs/protobuf/api.ts';
import type { PointCursor } from './export-request.ts';
import { type Field, fieldsOf, PointError } from './fields.ts';

export interface Sample {
  /** What is appended to the name of the metric. */
  readonly suffix: string;
  /** The upper bound of a histogram's bucket, or the quantile of a summary's value. */
  readonly bound?: number;
  readonly value: number | bigint;
}

const START_TIME = 2 * 8 + FIXED64;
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

const NO_RECORDED_VALUE = 1;
const NUMBER_TAGS = { attributes: 7 * 8 + BYTES, flags: 8 * 8 + VARINT };
const HISTOGRAM_TAGS = { attributes: 9 * 8 + BYTES, flags: 10 * 8 + VARINT };
const LIMB = 2 ** 32;

/** Holds one data point of a request at a time. */
export class DataPoint {
  readonly view: DataView;
  /** The halves of its nanoseconds since 1970. */
  timeLo = 0;
  timeHi = 0;
  /** The number of its fields, and the tag and the range of the value of each. */
  fields = 0;
  readonly tags: number[] = [];
  readonly starts: number[] = [];
  readonly ends: number[] = [];
  attributesTag = 0;
  /** Whether it is flagged as having no recorded value, which ends its series. */
  isStale = false;
  readonly #cursor: ProtobufCursor;

  constructor(request: Buffer) {
    this.#cursor = new ProtobufCursor(request);
    this.view = this.#cursor.view;
  }

  /** The offset of its start time, or 0. */
  get startAt(): number {
    return this.#last(START_TIME);
  }

  /**
   * The values of a stale point mean nothing, and it has no samples if it has no time. Throws
   * PointError or MalformedHttpRequestException.
   */
  decode({ metric: { type }, from, until }: PointCursor): readonly Sample[] {
    if (type === 'unknown') throw new PointError('the metric has no data of a known type');
    if (type === 'exponential')
      throw new PointError('exponential histograms are not supported; use explicit buckets');
    if (until - from > OTLP_MESSAGE_BYTES_MAX)
      throw new PointError(`the data point takes more than ${OTLP_MESSAGE_BYTES_MAX} bytes`);
    const tags = type === 'histogram' ? HISTOGRAM_TAGS : NUMBER_TAGS;
    this.attributesTag = tags.attributes;
    this.#findFields(from, until);
    const flags = this.#last(tags.flags);
    this.isStale = flags > 0 && (this.view.getUint8(flags) & NO_RECORDED_VALUE) !== 0;
    if (this.isStale && this.#last(TIME) === 0) return [];
    this.#readTime();
    if (type === 'histogram') return this.#histogramSamples();
    return type === 'summary' ? this.#summarySamples() : this.#numberSamples();
  }

  /** The values of a repeated field. */
  messages(tag: number): readonly Buffer[] {
    const messages = [];
    for (let at = 0; at < this.fields; at++)
      if (this.tags[at] === tag)
        messages.push(this.#cursor.bytes.subarray(this.starts[at], this.ends[at]));
    return messages;
  }

  #findFields(from: number, until: number): void {
    const cursor = this.#cursor;
    let count = 0;
    for (cursor.at = from; cursor.at < until; count++) {
      this.tags[count] = cursor.field(until);
      this.starts[count] = cursor.from;
      this.ends[count] = cursor.at;
    }
    this.fields = count;
  }

  /** The offset of the last value with this tag, or 0. */
  #last(tag: number): number {
    for (let at = this.fields - 1; at >= 0; at--)
      if (this.tags[at] === tag) return this.starts[at]!;
    return 0;
  }

  #double(tag: number): number | undefined {
    const at = this.#last(tag);
    return at === 0 ? undefined : this.view.getFloat64(at, true);
  }

  #readTime(): void {
    const at = this.#last(TIME);
    this.timeLo = at && this.view.getInt32(at, true);
    this.timeHi = at && this.view.getInt32(at + 4, true);
    if (this.timeLo === 0 && this.timeHi === 0)
      throw new PointError('the data point has no timestamp');
    if (this.timeHi < 0) throw new PointError('the timestamp is out of range');
  }

  #numberSamples(): readonly Sample[] {
    const { view } = this;
    if (this.isStale) return [{ suffix: '', value: 0 }];
    const double = this.#last(AS_DOUBLE);
    const integer = this.#last(AS_INT);
    if (double > integer) return [{ suffix: '', value: view.getFloat64(double, true) }];
    if (integer === 0) throw new PointError('the data point has no value');
    const value = view.getInt32(integer + 4, true) * LIMB + view.getUint32(integer, true);
    if (Number.isSafeInteger(value)) return [{ suffix: '', value }];
    return [
      { suffix: '', value },
      { suffix: '_exact', value: view.getBigInt64(integer, true) },
    ];
  }

  #histogramSamples(): readonly Sample[] {
    const samples = [this.#countSample()];
    const sum = this.isStale ? 0 : this.#double(SUM);
    if (sum !== undefined) samples.push({ suffix: '_sum', value: sum });
    // SDKs that do not record the extremes may send their initial values, which are infinite.
    const min = this.#double(MIN) ?? Infinity;
    if (min !== Infinity) samples.push({ suffix: '_min', value: min });
    const max = this.#double(MAX) ?? -Infinity;
    if (max !== -Infinity) samples.push({ suffix: '_max', value: max });
    return [...samples, ...this.#bucketSamples()];
  }

  #bucketSamples(): readonly Sample[] {
    const counts = this.#fixedValues(BUCKET_COUNTS_NUMBER).map((at) => this.#unsigned(at));
    const bounds = this.#fixedValues(BOUNDS_NUMBER).map((at) => this.view.getFloat64(at, true));
    if (counts.length === 0 && bounds.length === 0) return [];
    if (this.isStale)
      return [...new Set([...bounds, Infinity])].map((bound) => ({
        suffix: '_bucket',
        bound,
        value: 0,
      }));
    if (counts.length !== bounds.length + 1) {
      throw new PointError(
        `a histogram with ${bounds.length} bounds needs ${bounds.length + 1} bucket counts, ` +
          `not ${counts.length}`,
      );
    }
    if (bounds.some((bound, at) => Number.isNaN(bound) || (at > 0 && bound <= bounds[at - 1]!)))
      throw new PointError('the bounds of the buckets do not increase');
    let total = 0;
    const buckets = counts.map((count, at) => {
      total += count;
      return { suffix: '_bucket', bound: bounds[at] ?? Infinity, value: exactCount(total) };
    });
    // If the last explicit bound is infinite, the overflow bucket replaces it.
    return buckets.filter(({ bound }, at) => bound !== buckets[at + 1]?.bound);
  }

  #summarySamples(): readonly Sample[] {
    const quantiles = this.messages(QUANTILE_VALUE)
      .map((message) => [...fieldsOf(message)])
      .map((pair) => ({
        suffix: '',
        bound: doubleOf(pair, QUANTILE),
        value: doubleOf(pair, VALUE),
      }));
    return [this.#countSample(), { suffix: '_sum', value: this.#double(SUM) ?? 0 }, ...quantiles];
  }

  #countSample(): Sample {
    const at = this.#last(COUNT);
    return { suffix: '_count', value: exactCount(at && this.#unsigned(at)) };
  }

  #unsigned(at: number): number {
    return this.view.getUint32(at + 4, true) * LIMB + this.view.getUint32(at, true);
  }

  /** The offsets of the values of a repeated field of eight bytes, whether it is packed or not. */
  #fixedValues(number: number): readonly number[] {
    const offsets: number[] = [];
    for (let field = 0; field < this.fields; field++) {
      const [tag, from, until] = [this.tags[field], this.starts[field]!, this.ends[field]!];
      if (tag !== number * 8 + BYTES && tag !== number * 8 + FIXED64) continue;
      if ((until - from) % 8 !== 0) throw malformed();
      for (let at = from; at < until; at += 8) offsets.push(at);
    }
    return offsets;
  }
}

function exactCount(count: number): number {
  if (count > Number.MAX_SAFE_INTEGER) throw new PointError('a count is 2^53 or more');
  return count;
}

/** Protobuf omits a field whose value is 0, unless the field is optional. */
function doubleOf(fields: readonly Field[], tag: number): number {
  return fields.findLast((field) => field.tag === tag)?.value.readDoubleLE() ?? 0;
}
