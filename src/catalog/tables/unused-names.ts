/**
 * The names of metrics and labels that had no rows when they were last counted. They stay in the
 * schema, because deleted rows may return, but do not count against its limits. The counts are a
 * comment of the schema, like the descriptions of metrics.
 */
import {
  LABELS_PER_TABLE_MAX,
  MEASURE_NAMES_PER_TABLE_MAX,
  UNUSED_LABELS_MAX,
  UNUSED_METRICS_MAX,
} from '../../base/limits/write.ts';
import type { TableSchema } from './table-schema.ts';

export interface NameCounts {
  readonly metrics: number;
  readonly labels: number;
}

export const UNUSED_NAMES_MAX: NameCounts = {
  metrics: UNUSED_METRICS_MAX,
  labels: UNUSED_LABELS_MAX,
};

const KEY = 'ts:unused-names';

export function unusedNamesComment({ metrics, labels }: NameCounts): readonly [string, string] {
  return [KEY, `${Math.min(metrics, UNUSED_METRICS_MAX)} ${Math.min(labels, UNUSED_LABELS_MAX)}`];
}

export function unusedNames(schema: TableSchema): NameCounts {
  const [metrics = 0, labels = 0] = schema.commentOn(KEY)?.split(' ').map(Number) ?? [];
  return { metrics, labels };
}

/** Returns how many names samples can still add. */
export function freeNames(schema: TableSchema): NameCounts {
  const { metrics, labels } = unusedNames(schema);
  return {
    metrics: MEASURE_NAMES_PER_TABLE_MAX + metrics - schema.measures.size,
    labels: LABELS_PER_TABLE_MAX + labels - schema.dimensions.length,
  };
}
