/**
 * Evaluates a recording rule, and writes its result to the table that it reads, as remote write
 * would. A series that was in the previous result but not in this one gets a staleness marker, so
 * that queries stop returning it at once.
 */
import { tableResource } from '../../base/caller.ts';
import { ServiceError, validation } from '../../base/errors.ts';
import { RECORDED_SERIES_MAX } from '../../base/limits/alerts.ts';
import { MARKER_COLUMNS, markersOf, NAME_LABEL } from '../../base/rows/metric-names.ts';
import {
  type AccountCatalog,
  markerSettings,
  type PromqlSource,
  type RuleEntry,
} from '../../catalog/api.ts';
import {
  BOOLEAN,
  DOUBLE,
  MeasureShape,
  metricSeries,
  SCALAR_SHAPES,
  type Series,
  type TypedRecord,
} from '../../ingest/api.ts';
import { entriesOf, labelsFrom, labelsJson } from '../../promql/api.ts';
import { amendRows, type RuleDeps } from './rule-deps.ts';
import { type RuleReader, samplesOf } from './rule-query.ts';

/** The series of a result, by their labels. */
export type RecordedSeries = ReadonlyMap<string, Series>;

const NOT_FINITE = new MeasureShape([MARKER_COLUMNS.value], [DOUBLE]);
const STALE = new MeasureShape([MARKER_COLUMNS.stale], [BOOLEAN]);

/** Resolves with the series that the next evaluation needs as `previous`. Throws ServiceError. */
export async function record(
  rule: RuleEntry & { readonly promql: PromqlSource },
  { atMs, previous }: { readonly atMs: number; readonly previous: RecordedSeries },
  deps: RuleReader & Pick<RuleDeps, 'ingest'>,
): Promise<RecordedSeries> {
  const { promql: source, rowsMax = RECORDED_SERIES_MAX } = rule;
  deps.caller.require('timestream:WriteRecords', tableResource(source));
  const time = BigInt(atMs - source.offsetMs) * 1_000_000n;
  const current = new Map<string, Series>();
  const finite: TypedRecord[] = [];
  const markers: TypedRecord[] = [];
  for (const sample of await samplesOf(source, { atMs, rowsMax }, deps)) {
    const metric = rule.title ?? rule.name;
    const labels = labelsFrom(new Map([...sample.labels, ...rule.labels, [NAME_LABEL, metric]]));
    const key = labelsJson(labels);
    if (current.has(key))
      throw validation('vector contains metrics with the same labelset after applying rule labels');
    const series =
      previous.get(key) ??
      metricSeries(
        metric,
        entriesOf(labels).map(([name, value]) => ({ name, value })),
      );
    if (typeof series === 'string') throw validation(series);
    current.set(key, series);
    const values = [sample.value];
    if (Number.isFinite(sample.value))
      finite.push({ series, shape: SCALAR_SHAPES[DOUBLE]!, values, time });
    else markers.push({ series, shape: NOT_FINITE, values, time });
  }
  for (const [key, series] of previous)
    if (!current.has(key)) markers.push({ series, shape: STALE, values: [true], time });
  const { accountId } = deps.catalog;
  await amendRows(deps, { accountId, database: source.database, table: source.table }, finite);
  if (markers.length > 0) {
    await provideMarkerTable(deps.catalog, source);
    await amendRows(deps, { accountId, ...markersOf(source) }, markers);
  }
  return current;
}

async function provideMarkerTable(catalog: AccountCatalog, owner: PromqlSource): Promise<void> {
  const name = markersOf(owner);
  if (catalog.findTable(name) !== undefined) return;
  try {
    await catalog.createTable({ ...name, ...markerSettings(catalog.state, catalog.table(owner)) });
  } catch (error) {
    // A write or another rule has created it at the same time.
    if (!(error instanceof ServiceError && error.name === 'ConflictException')) throw error;
  }
}
