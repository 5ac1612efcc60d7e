/** Finds the tables that have the samples of a table's metrics. */
import { type Action, tableResource } from '../../base/caller.ts';
import { validation } from '../../base/errors.ts';
import { markersOf, NAME_LABEL } from '../../base/rows/metric-names.ts';
import { canHoldSamples, type TableEntry } from '../../catalog/api.ts';
import {
  isNumeric,
  labelSources,
  parsePromql,
  resultLabels,
  TableMetrics,
  tableOfSelector,
} from '../../promql/api.ts';
import type { TableRef } from '../analyse/schema-lookup.ts';

export interface MetricTable {
  readonly name: TableRef;
  readonly metrics: TableMetrics;
}

interface Tables {
  entry(name: TableRef): TableEntry | undefined;
  use(action: Action, resource: string): void;
}

/** Returns the marker table and then the table itself, as far as they exist and the caller may read them. */
export function metricTables(
  tables: Tables,
  name: TableRef,
  isTranslated = true,
): readonly MetricTable[] {
  tables.use('timestream:Select', tableResource(name));
  const owner = tables.entry(name);
  if (owner === undefined) return [];
  if (!canHoldSamples(owner)) {
    const what = `${name.database}.${name.table} is ${owner.view ? 'a view' : 'a lookup table'}`;
    const reader = isTranslated ? 'this function' : 'remote read';
    throw validation(`${what}, and ${reader} needs a table${owner.view ? '' : ' with times'}.`);
  }
  return [markersOf(name), name].flatMap((each) => {
    const schema = tables.entry(each)?.schema;
    return schema
      ? { name: each, metrics: TableMetrics.of(schema, owner.schema, isTranslated) }
      : [];
  });
}

/** Returns the labels that become columns of promql(). Throws ValidationException. */
export function promqlLabels(tables: Tables, name: TableRef, text: string): readonly string[] {
  const root = parsePromql(text);
  if (!isNumeric(root))
    throw validation(`promql() needs a scalar or an instant vector, not a ${root.type}.`);
  const labels = resultLabels(root, (all) => {
    const { table, matchers } = tableOfSelector(all, name);
    const sources = metricTables(tables, table).map(({ metrics }) =>
      labelSources(metrics, metrics.select(matchers)),
    );
    return [NAME_LABEL, ...sources.flatMap((each) => [...each.keys()])];
  });
  return [...new Set(labels)].sort();
}
