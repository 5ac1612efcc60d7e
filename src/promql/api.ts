/** Public interface of PromQL, and of reading a table by series. */

export { type Divisible, divisibleIn, keepsTogether } from './divisible.ts';
export { EvaluationError } from './errors.ts';
export { resultLabels } from './evaluate/result-labels.ts';
export type { GivenSeries, Selection, Windows } from './evaluate/steps.ts';
export { downsampledFunction } from './functions/downsampled-functions.ts';
export {
  entriesOf,
  type Labels,
  labelsFrom,
  labelsJson,
  labelsText,
  labelValue,
} from './labels.ts';
export { acceptedValues, MATCHES, type Matcher, valueTest } from './matchers.ts';
export { parseDuration, parseNumber, sampleText } from './numbers.ts';
export type { Steps } from './parse/ast.ts';
export { parsePromql, parseSelector } from './parse/parser.ts';
export { isNumeric } from './parse/type-errors.ts';
export { cardinalityRequest, checkRange, queryRequest, tableOfSelector } from './query-request.ts';
export { encodeLabels, encodeSamples, STALENESS_MARKER } from './results/remote-read.ts';
export { responseOf, resultRowsOf, statesOf } from './run-task.ts';
export { ABSENT } from './samples.ts';
export { keepsLabel, keepsMeasureNames } from './storage/kept-names.ts';
export { metricList } from './storage/metric-list.ts';
export { isPlainLabel, labelSources, narrowingOf } from './storage/narrowing.ts';
export {
  isFirstMonotonic,
  isIdentifying,
  otlpMetricName,
  unitWords,
} from './storage/otlp-names.ts';
export { fieldsColumn, type StoredMeasure, TableMetrics } from './storage/table-metrics.ts';
export type {
  Listing,
  MetricMapping,
  MetricsRequest,
  MetricsTask,
  PartialTask,
  SeriesScan,
} from './task.ts';
export { expandTemplate, shortened, type TemplateRow } from './templates/expand-template.ts';
export { parseTemplate, type Template } from './templates/parse-template.ts';
export type { TemplateContext } from './templates/template-functions.ts';
