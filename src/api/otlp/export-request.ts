/**
 * Finds the data points of an OTLP metrics request, and the messages that enclose each:
 *
 *   ExportMetricsServiceRequest  { 1: ResourceMetrics … }
 *   ResourceMetrics              { 1: Resource; 2: ScopeMetrics … }
 *   ScopeMetrics                 { 1: InstrumentationScope; 2: Metric … }
 *   Metric                       { 1: name; 3: unit; one of 5: Gauge; 7: Sum; 9: Histogram;
 *                                  10: ExponentialHistogram; 11: Summary }
 *   Gauge, Sum, …                { 1: data point …; 2: aggregation temporality }
 *
 * A message is read twice, because the fields that describe its items may follow them. The
 * generators yield undefined for every other field, so that the caller can pause anywhere.
 */
import { ServiceError } from '../../base/errors.ts';
import { BYTES, VARINT } from '../common/protobuf-cursor.ts';
import { EMPTY, fieldsOf, integerOf } from './fields.ts';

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
  readonly type: MetricType;
  /** Empty if the type has no temporality, or if the sender has not specified it. */
  readonly temporality: '' | 'delta' | 'cumulative';
}

export interface EncodedPoint {
  readonly metric: Metric;
  readonly message: Buffer;
}

type Steps<Result = void> = Generator<EncodedPoint | undefined, Result>;

const FIRST = 1 * 8 + BYTES;
const SECOND = 2 * 8 + BYTES;
const UNIT = 3 * 8 + BYTES;
const TEMPORALITY = 2 * 8 + VARINT;
const TYPES = new Map<number, MetricType>([
  [5 * 8 + BYTES, 'gauge'],
  [7 * 8 + BYTES, 'sum'],
  [9 * 8 + BYTES, 'histogram'],
  [10 * 8 + BYTES, 'exponential'],
  [11 * 8 + BYTES, 'summary'],
]);
const TEMPORALITIES = ['', 'delta', 'cumulative'] as const;

/** Throws MalformedHttpRequestException. */
export function* pointsOf(request: Buffer): Steps {
  for (const { tag, value } of fieldsOf(request)) {
    yield;
    if (tag === FIRST) yield* pointsOfResource(value);
  }
}

function* pointsOfResource(resourceMetrics: Buffer): Steps {
  const resource = yield* firstField(resourceMetrics, 'resource');
  for (const { tag, value } of fieldsOf(resourceMetrics)) {
    yield;
    if (tag === SECOND) yield* pointsOfScope(value, resource);
  }
}

function* pointsOfScope(scopeMetrics: Buffer, resource: Buffer): Steps {
  const scope = { resource, message: yield* firstField(scopeMetrics, 'scope') };
  for (const { tag, value } of fieldsOf(scopeMetrics)) {
    yield;
    if (tag === SECOND) yield* pointsOfMetric(value, scope);
  }
}

function* firstField(message: Buffer, name: string): Steps<Buffer> {
  let found: Buffer | undefined;
  for (const { tag, value } of fieldsOf(message)) {
    yield;
    if (tag !== FIRST) continue;
    if (found !== undefined) throw repeated(`A list of metrics has more than one ${name}.`);
    found = value;
  }
  return found ?? EMPTY;
}

function* pointsOfMetric(message: Buffer, scope: Scope): Steps {
  let [name, unit, data] = [EMPTY, EMPTY, EMPTY];
  let type: MetricType = 'unknown';
  for (const { tag, value } of fieldsOf(message)) {
    yield;
    const found = TYPES.get(tag);
    if (tag === FIRST) name = value;
    else if (tag === UNIT) unit = value;
    else if (found !== undefined) {
      if (type !== 'unknown') throw repeated('A metric has more than one type of data.');
      [type, data] = [found, value];
    }
  }
  const temporality = type === 'sum' || type === 'histogram' ? yield* temporalityOf(data) : '';
  const metric = { scope, name, unit, type, temporality };
  // Its points cannot be counted, so the metric is reported as one point that was not stored.
  if (type === 'unknown') yield { metric, message: EMPTY };
  for (const { tag, value } of fieldsOf(data)) {
    yield tag === FIRST ? { metric, message: value } : undefined;
  }
}

function* temporalityOf(data: Buffer): Steps<Metric['temporality']> {
  let temporality = 0;
  for (const { tag, value } of fieldsOf(data)) {
    yield;
    if (tag === TEMPORALITY) temporality = Number(integerOf(value));
  }
  return TEMPORALITIES[temporality] ?? '';
}

/** Protobuf would merge or discard such fields. No encoder produces them. */
function repeated(message: string): ServiceError {
  return new ServiceError('MalformedHttpRequestException', message);
}
