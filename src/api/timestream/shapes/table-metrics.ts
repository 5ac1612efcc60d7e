/**
 * `Metrics`, an extension of DescribeTable and UpdateTable. Exports and imports use it to carry what
 * a table knows about its metrics besides their samples.
 */
import { METRIC_HELP_CHARS_MAX } from '../../../base/limits/promql.ts';
import { MEASURE_NAME_BYTES_MAX } from '../../../base/limits/write.ts';
import { markersOf } from '../../../base/rows/metric-names.ts';
import {
  type AccountCatalog,
  markerSettings,
  metricDescriptions,
  type TableName,
} from '../../../catalog/api.ts';
import { flag, list, required, structure, text, type ValueOf } from './shape.ts';

const TEXT = required(text({ max: METRIC_HELP_CHARS_MAX }));

export const TABLE_METRICS = structure({
  HasMarkers: flag,
  Descriptions: list(
    structure({
      Name: required(text({ min: 1, max: MEASURE_NAME_BYTES_MAX })),
      Type: TEXT,
      Unit: required(text()),
      Help: TEXT,
      IsOtlp: flag,
    }),
  ),
});

/** Returns undefined if there is nothing to carry. */
export function renderMetrics(catalog: AccountCatalog, name: TableName) {
  const HasMarkers = catalog.findTable(markersOf(name)) !== undefined;
  const Descriptions = [...metricDescriptions(catalog.table(name).schema)].flatMap(([Name, all]) =>
    all.map(({ type, unit, help, isOtlp = false }) => {
      return { Name, Type: type, Unit: unit, Help: help, IsOtlp: isOtlp };
    }),
  );
  return HasMarkers || Descriptions.length > 0 ? { HasMarkers, Descriptions } : undefined;
}

/** Adds the descriptions and the marker table, as far as the table lacks them. */
export async function addMetrics(
  catalog: AccountCatalog,
  name: TableName,
  { HasMarkers, Descriptions = [] }: ValueOf<typeof TABLE_METRICS>,
): Promise<void> {
  if (HasMarkers && catalog.findTable(markersOf(name)) === undefined)
    await catalog.createTable({
      ...markersOf(name),
      ...markerSettings(catalog.state, catalog.table(name)),
    });
  await catalog.describeMetrics(
    name,
    Descriptions.map(({ Name, Type: type, Unit: unit, Help: help, IsOtlp }) => [
      Name,
      { type, unit, help, ...(IsOtlp && { isOtlp: true }) },
    ]),
  );
}
