/** Tells which stored names and values PromQL shows unchanged. */
import { NAME_LABEL } from '../../base/rows/metric-names.ts';
import { labelSources } from './narrowing.ts';
import { BOUND_LABELS } from './otlp-names.ts';
import type { TableMetrics } from './table-metrics.ts';

/** Whether the dimension is the label of the same name in every series, and no other one is. */
export function keepsLabel(metrics: TableMetrics, name: string): boolean {
  if (/^(__|\$)/.test(name)) return false;
  const translated = metrics.measures.filter(({ otlp }) => otlp !== undefined);
  const id = metrics.schema.dimensions.indexOf(name);
  const sources = labelSources(metrics, translated).get(name);
  if (sources === undefined)
    return !translated.some(({ dimensionIds }) => dimensionIds.includes(id));
  return sources.size === 1 && sources.has(id) && !BOUND_LABELS.includes(name);
}

/** Whether the measures of these names, or else all, are exactly the metrics of the same names. */
export function keepsMeasureNames(metrics: TableMetrics, names?: readonly string[]): boolean {
  const listed = names && new Set(names);
  const stored = metrics.measures.filter(({ name }) => listed?.has(name) ?? true);
  const shown = names?.flatMap((value) =>
    metrics.select([{ name: NAME_LABEL, match: '=', value }]),
  );
  return [...stored, ...(shown ?? [])].every(
    ({ name, stems, columns }) =>
      stems?.every((stem) => stem === name) && columns.every(({ suffix }) => suffix === ''),
  );
}
