/**
 * Derives conditions on dimensions from matchers. They only prune: the reader applies the matchers.
 */

import { DIMENSIONS_PER_RECORD_MAX } from '../../base/limits/write.ts';
import { NAME_LABEL, OTHER_LABELS } from '../../base/rows/metric-names.ts';
import { SLOT_DIMENSION } from '../../base/rows/names.ts';
import type { SeriesFilter } from '../../operators/api.ts';
import { isAmong } from '../../operators/api.ts';
import { acceptedValues, type Matcher, requiredPrefix } from '../matchers.ts';
import { BOUND_LABELS, otlpLabelNames } from './otlp-names.ts';
import type { StoredMeasure, TableMetrics } from './table-metrics.ts';

/** Maps each label that the measures may have to the ids of the dimensions that it comes from. */
export function labelSources(
  { schema, isTranslated, renamed }: TableMetrics,
  measures: readonly StoredMeasure[],
): ReadonlyMap<string, ReadonlySet<number>> {
  const sources = new Map<string, Set<number>>();
  for (const isOtlp of [false, true]) {
    const own = measures.filter(({ otlp }) => (isTranslated && otlp !== undefined) === isOtlp);
    for (const id of new Set(own.flatMap(({ dimensionIds }) => dimensionIds))) {
      const name = renamed?.get(schema.dimensions[id]!) ?? schema.dimensions[id]!;
      if (name === SLOT_DIMENSION) continue;
      for (const label of isOtlp ? otlpLabelNames(name, schema.dimensions) : [name])
        sources.set(label, (sources.get(label) ?? new Set<number>()).add(id));
    }
  }
  return sources;
}

export function narrowingOf(
  metrics: TableMetrics,
  measures: readonly StoredMeasure[],
  matchers: readonly Matcher[],
): readonly SeriesFilter[] {
  const filters: SeriesFilter[] = [];
  const sources = labelSources(metrics, measures);
  // A label may then be a dimension of some series, and in the JSON object of others.
  const mayMove = ({ otlp, dimensionIds }: StoredMeasure) =>
    otlp !== undefined || dimensionIds.length >= DIMENSIONS_PER_RECORD_MAX;
  if (sources.has(OTHER_LABELS) && measures.some(mayMove)) return filters;
  for (const matcher of matchers) {
    const [dimensionId, another] = sources.get(matcher.name) ?? [];
    const isDerived = [NAME_LABEL, OTHER_LABELS, ...BOUND_LABELS].includes(matcher.name);
    if (dimensionId === undefined || another !== undefined || isDerived) continue;
    const values = acceptedValues(matcher);
    const prefix = matcher.match === '=~' ? requiredPrefix(matcher.value) : '';
    const column = { kind: 'dimension', dimensionId } as const;
    if (values !== undefined && !values.includes('')) {
      filters.push(isAmong(column, [...new Set(values)]));
    } else if (prefix !== '') {
      const pattern = `${prefix.replace(/[%_!]/g, '!$&')}%`;
      filters.push({ kind: 'text', column, condition: { kind: 'like', pattern, escape: '!' } });
    }
  }
  return filters;
}

/** Whether series with equal labels are equal in the dimension of this name, or all lack it. */
export function isPlainLabel(
  metrics: TableMetrics,
  measures: readonly StoredMeasure[],
  name: string,
): boolean {
  const sources = labelSources(metrics, measures);
  const id = metrics.schema.dimensions.indexOf(name);
  if (sources.has(OTHER_LABELS) || [NAME_LABEL, ...BOUND_LABELS].includes(name)) return false;
  const ids = sources.get(name);
  if (ids === undefined) return !measures.some(({ dimensionIds }) => dimensionIds.includes(id));
  return ids.size === 1 && ids.has(id);
}
