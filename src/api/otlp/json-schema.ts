/**
 * The fields of an OTLP metrics request that are read, by their names in JSON. All others, such as
 * exemplars, are skipped like unknown fields.
 */

export type ScalarType =
  'string' | 'bytes' | 'bool' | 'double' | 'int64' | 'sfixed64' | 'fixed64' | 'uint32' | 'enum';

export interface JsonField {
  readonly number: number;
  readonly type: ScalarType | MessageName;
  readonly isRepeated: boolean;
}

export type MessageName =
  | 'Request'
  | 'ResourceMetrics'
  | 'Resource'
  | 'ScopeMetrics'
  | 'Scope'
  | 'Metric'
  | 'Numbers'
  | 'Histogram'
  | 'ExponentialHistogram'
  | 'Summary'
  | 'NumberPoint'
  | 'HistogramPoint'
  | 'SummaryPoint'
  | 'Quantile'
  | 'Unread'
  | 'KeyValue'
  | 'AnyValue'
  | 'Array'
  | 'KeyValueList';

export type JsonMessage = ReadonlyMap<string, JsonField>;

const one = (number: number, type: JsonField['type']) => ({ number, type, isRepeated: false });
const many = (number: number, type: JsonField['type']) => ({ number, type, isRepeated: true });

/**
 * OTLP allows only lowerCamelCase. The original names are accepted too, because ignoring them would
 * acknowledge data that is not stored.
 */
function message(fields: Readonly<Record<string, JsonField>>): JsonMessage {
  const entries = Object.entries(fields);
  const original = (name: string) => name.replaceAll(/[A-Z]/g, '_$&').toLowerCase();
  return new Map([...entries, ...entries.map(([name, field]) => [original(name), field] as const)]);
}

const startTimeUnixNano = one(2, 'fixed64');
const timeUnixNano = one(3, 'fixed64');
const aggregationTemporality = one(2, 'enum');
const totals = { count: one(4, 'fixed64'), sum: one(5, 'double') };

export const MESSAGES: Readonly<Record<MessageName, JsonMessage>> = {
  Request: message({ resourceMetrics: many(1, 'ResourceMetrics') }),
  ResourceMetrics: message({ resource: one(1, 'Resource'), scopeMetrics: many(2, 'ScopeMetrics') }),
  Resource: message({ attributes: many(1, 'KeyValue') }),
  ScopeMetrics: message({ scope: one(1, 'Scope'), metrics: many(2, 'Metric') }),
  Scope: message({
    name: one(1, 'string'),
    version: one(2, 'string'),
    attributes: many(3, 'KeyValue'),
  }),
  Metric: message({
    name: one(1, 'string'),
    description: one(2, 'string'),
    unit: one(3, 'string'),
    gauge: one(5, 'Numbers'),
    sum: one(7, 'Numbers'),
    histogram: one(9, 'Histogram'),
    exponentialHistogram: one(10, 'ExponentialHistogram'),
    summary: one(11, 'Summary'),
  }),
  Numbers: message({
    dataPoints: many(1, 'NumberPoint'),
    aggregationTemporality,
    isMonotonic: one(3, 'bool'),
  }),
  Histogram: message({ dataPoints: many(1, 'HistogramPoint'), aggregationTemporality }),
  // Its points are only counted, to report them as rejected.
  ExponentialHistogram: message({ dataPoints: many(1, 'Unread') }),
  Summary: message({ dataPoints: many(1, 'SummaryPoint') }),
  NumberPoint: message({
    startTimeUnixNano,
    timeUnixNano,
    asDouble: one(4, 'double'),
    asInt: one(6, 'sfixed64'),
    attributes: many(7, 'KeyValue'),
    flags: one(8, 'uint32'),
  }),
  HistogramPoint: message({
    startTimeUnixNano,
    timeUnixNano,
    ...totals,
    bucketCounts: many(6, 'fixed64'),
    explicitBounds: many(7, 'double'),
    attributes: many(9, 'KeyValue'),
    flags: one(10, 'uint32'),
    min: one(11, 'double'),
    max: one(12, 'double'),
  }),
  SummaryPoint: message({
    startTimeUnixNano,
    timeUnixNano,
    ...totals,
    quantileValues: many(6, 'Quantile'),
    attributes: many(7, 'KeyValue'),
    flags: one(8, 'uint32'),
  }),
  Quantile: message({ quantile: one(1, 'double'), value: one(2, 'double') }),
  Unread: message({}),
  KeyValue: message({ key: one(1, 'string'), value: one(2, 'AnyValue') }),
  AnyValue: message({
    stringValue: one(1, 'string'),
    boolValue: one(2, 'bool'),
    intValue: one(3, 'int64'),
    doubleValue: one(4, 'double'),
    arrayValue: one(5, 'Array'),
    kvlistValue: one(6, 'KeyValueList'),
    bytesValue: one(7, 'bytes'),
  }),
  Array: message({ values: many(1, 'AnyValue') }),
  KeyValueList: message({ values: many(1, 'KeyValue') }),
};

export function isMessage(type: JsonField['type']): type is MessageName {
  return Object.hasOwn(MESSAGES, type);
}
