/** The names under which Prometheus and OTLP metrics are stored. */

/**
 * The dimension that holds the metric's name when the measure name cannot: names of recording rules
 * have colons, which measure names must not have. A series without other labels has it, too, as a
 * record needs a dimension.
 */
export const NAME_LABEL = '__name__';

/**
 * The dimension that holds, as a JSON object, the labels that cannot be dimensions: those with
 * reserved or very long names, with a colon, and those that are too many for a record.
 */
export const OTHER_LABELS = '__labels__';

/** Prometheus uses the same names when it receives OTLP. */
export const UNIT_LABEL = '__unit__';
export const TEMPORALITY_LABEL = '__temporality__';

/** Present in a cumulative sum of OTLP that differs in this from the first one of its name. */
export const MONOTONIC_LABEL = '__monotonic__';

/** A selector with this matcher reads another table or view of the database. */
export const TABLE_LABEL = '__table__';

/** The metric that is 1 for each alert while it is pending or firing. */
export const ALERTS_METRIC = 'ALERTS';

/** The measure name of a metric, in which colons are replaced. */
export function measureNameOf(metric: string): string {
  return metric.replaceAll(':', '.');
}

/**
 * A table's marker table has what would distort SQL over its samples: values that are not finite,
 * staleness markers, and the start times of counters. It has the same series, and these columns.
 */
export const MARKER_COLUMNS = { value: '$value', stale: '$stale', start: '$start' } as const;
const MARKERS = '$markers';

export function markersOf(name: { readonly database: string; readonly table: string }) {
  return { database: name.database, table: name.table + MARKERS };
}

export function isMarkerTable(table: string): boolean {
  return table.endsWith(MARKERS);
}

/** Any table other than a marker table is its own owner. */
export function ownerOf(table: string): string {
  return isMarkerTable(table) ? table.slice(0, -MARKERS.length) : table;
}
