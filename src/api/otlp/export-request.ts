/**
 * Finds the data points of an OTLP metrics request, and the messages that enclose each:
 *
 *   ExportMetricsServiceRequest  { 1: ResourceMetrics … }
 *   ResourceMetrics              { 1: Resource; 2: ScopeMetrics … }
 *   ScopeMetrics                 { 1: InstrumentationScope; 2: Metric … }
 *   Metric                       { 1: name; 2: help; 3: unit; one of 5: Gauge; 7: Sum;
 *                                  9: Histogram; 10: ExponentialHistogram; 11: Summary }
 *   Gauge, Sum, …                { 1: data point …; 2: aggregation temporality; 3: is monotonic }
 *
 * A message is read twice, because the fields that describe its items may follow them. The cursor
 * reads one field at a time, so that the caller can pause anywhere.
 */
import { ServiceError } from '../../base/errors.ts';
import { BYTES, ProtobufCursor, VARINT } from '../../codecs/protobuf/api.ts';
import { EMPTY, integerOf } from './fields.ts';

/** `unknown` is a metric without data, or with a type from a later version of the protocol. */
export type MetricType = 'gauge' | 'sum' | 'histogram' | 'exponential' | 'summary' | 'unknown';

export interface Scope {
  /** The Resource message. All scopes of a resource have the same object here. */
  readonly resource: Buffer;
  /** The InstrumentationScope message. */
  readonly message: Buffer;
}

export interface Metric {
  readonly scope: Scope;
  readonly name: Buffer;
  readonly unit: Buffer;
  readonly help: Buffer;
  readonly isMonotonic: boolean;
  readonly type: MetricType;
  /** Empty if the type has no temporality, or if the sender has not specified it. */
  readonly temporality: '' | 'delta' | 'cumulative';
}

const FIRST = 1 * 8 + BYTES;
const SECOND = 2 * 8 + BYTES;
const UNIT = 3 * 8 + BYTES;
const TEMPORALITY = 2 * 8 + VARINT;
const IS_MONOTONIC = 3 * 8 + VARINT;
const TYPES = new Map<number, MetricType>([
  [5 * 8 + BYTES, 'gauge'],
  [7 * 8 + BYTES, 'sum'],
  [9 * 8 + BYTES, 'histogram'],
  [10 * 8 + BYTES, 'exponential'],
  [11 * 8 + BYTES, 'summary'],
]);
const TEMPORALITIES = ['', 'delta', 'cumulative'] as const;

/** The depths of the messages. */
const REQUEST = 0;
const RESOURCE = 1;
const SCOPE = 2;
const METRIC = 3;
const DATA = 4;

const NO_SCOPE: Scope = { resource: EMPTY, message: EMPTY };

function newMetric(scope: Scope): { -readonly [Key in keyof Metric]: Metric[Key] } {
  return {
    scope,
    name: EMPTY,
    unit: EMPTY,
    help: EMPTY,
    isMonotonic: false,
    type: 'unknown',
    temporality: '',
  };
}

export class PointCursor {
  /** The metric of the point that has been found, and the range of its message. */
  metric = newMetric(NO_SCOPE);
  from = 0;
  until = 0;
  readonly #cursor: ProtobufCursor;
  /** The range of the current message at each depth. */
  readonly #starts = [0, 0, 0, 0, 0];
  readonly #ends = [0, 0, 0, 0, 0];
  #depth = REQUEST;
  #isFirstReading = false;
  /** The Resource or the InstrumentationScope that this reading has found. */
  #description: Buffer | undefined;
  #scope = NO_SCOPE;

  constructor(request: Buffer) {
    this.#cursor = new ProtobufCursor(request);
    this.#ends[REQUEST] = request.length;
  }

  get isDone(): boolean {
    return this.#depth < REQUEST;
  }

  /** Returns whether it has found a point. Throws MalformedHttpRequestException. */
  step(): boolean {
    const cursor = this.#cursor;
    const depth = this.#depth;
    if (cursor.at === this.#ends[depth]) return this.#endReading();
    const tag = cursor.field(this.#ends[depth]!);
    if (this.#isFirstReading) this.#describe(tag);
    else if (depth === DATA) {
      this.from = cursor.from;
      this.until = cursor.at;
      return tag === FIRST;
    } else if (tag === (depth === REQUEST ? FIRST : SECOND)) {
      this.#noteRange(depth + 1);
      this.#begin(depth + 1, true);
      if (depth === SCOPE) this.metric = newMetric(this.#scope);
    }
    return false;
  }

  #describe(tag: number): void {
    const depth = this.#depth;
    if (depth === METRIC) this.#describeMetric(tag);
    else if (depth === DATA && tag === TEMPORALITY) {
      this.metric.temporality = TEMPORALITIES[Number(integerOf(this.#cursor.value()))] ?? '';
    } else if (depth === DATA && tag === IS_MONOTONIC) {
      this.metric.isMonotonic = this.#cursor.bytes[this.#cursor.from] !== 0;
    } else if (depth !== DATA && tag === FIRST) {
      const name = depth === RESOURCE ? 'resource' : 'scope';
      if (this.#description) throw repeated(`A list of metrics has more than one ${name}.`);
      this.#description = this.#cursor.value();
    }
  }

  #describeMetric(tag: number): void {
    const { metric } = this;
    const type = TYPES.get(tag);
    if (tag === FIRST) metric.name = this.#cursor.value();
    else if (tag === SECOND) metric.help = this.#cursor.value();
    else if (tag === UNIT) metric.unit = this.#cursor.value();
    else if (type !== undefined) {
      if (metric.type !== 'unknown') throw repeated('A metric has more than one type of data.');
      metric.type = type;
      this.#noteRange(DATA);
    }
  }

  /** A metric without known data counts as one point, because its points cannot be counted. */
  #endReading(): boolean {
    const depth = this.#depth;
    const { type } = this.metric;
    const isUnknown = depth === METRIC && type === 'unknown';
    if (isUnknown || !this.#isFirstReading) {
      this.#depth = Math.min(depth, METRIC) - 1;
      this.#cursor.at = this.#ends[this.#depth + 1]!;
      this.#isFirstReading = false;
      this.from = this.until;
    } else if (depth === METRIC) this.#begin(DATA, type === 'sum' || type === 'histogram');
    else {
      const message = this.#description ?? EMPTY;
      if (depth === RESOURCE) this.#scope = { resource: message, message: EMPTY };
      if (depth === SCOPE) this.#scope = { resource: this.#scope.resource, message };
      this.#begin(depth, false);
    }
    return isUnknown;
  }

  #noteRange(depth: number): void {
    this.#starts[depth] = this.#cursor.from;
    this.#ends[depth] = this.#cursor.at;
  }

  #begin(depth: number, isFirstReading: boolean): void {
    this.#depth = depth;
    this.#cursor.at = this.#starts[depth]!;
    this.#isFirstReading = isFirstReading;
    this.#description = undefined;
  }
}

/** Protobuf would merge or discard such fields. No encoder produces them. */
function repeated(message: string): ServiceError {
  return new ServiceError('MalformedHttpRequestException', message);
}
