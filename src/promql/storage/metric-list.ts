/** Lists the single-measure metrics of a table, for tools that build expressions. */
import { measureNameOf } from '../../base/rows/metric-names.ts';
import { SLOT_DIMENSION } from '../../base/rows/names.ts';
import { metricDescriptions, type TableSchema } from '../../catalog/api.ts';
import { otlpLabelNames } from './otlp-names.ts';
import { TableMetrics } from './table-metrics.ts';

/** Returns the measure name, metric name, type, and labels by dimension as JSON. Unknown is empty. */
export function metricList(schema: TableSchema): readonly (readonly string[])[] {
  const described = [...metricDescriptions(schema)];
  const types = new Map(described.map(([name, all]) => [measureNameOf(name), all.at(-1)!.type]));
  const single = TableMetrics.of(schema).measures.filter(({ columns }) => !columns[0]?.suffix);
  return single.flatMap(({ name, stems = [''], dimensionIds, otlp }) => {
    const type = types.get(name) ?? types.get(name.replace(/_(bucket|count|sum|total)$/, '')) ?? '';
    const dimensions = dimensionIds
      .map((id) => schema.dimensions[id]!)
      .filter((each) => each !== SLOT_DIMENSION);
    const labels = dimensions.map((each) => [each, otlp ? otlpLabelNames(each)[0] : each]);
    return stems.map((metric) => [name, metric, type, JSON.stringify(Object.fromEntries(labels))]);
  });
}
