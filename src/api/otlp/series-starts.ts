/**
 * Records the description of a metric and the start times of a series. A cached series remembers,
 * as a hash with its table, the start that need not be stored: the same one again if the series is
 * cumulative, and the time of its last point if it has deltas.
 */
import { METRIC_HELP_CHARS_MAX } from '../../base/limits/promql.ts';
import type { Series } from '../../ingest/api.ts';
import type { MetricExtras } from '../common/metric-extras.ts';
import type { DataPoint } from './data-point.ts';
import type { Metric } from './export-request.ts';
import type { PointReport } from './point-report.ts';

export class SeriesStarts {
  readonly #extras: MetricExtras;
  readonly #tableId: number;
  readonly #pending = new Map<Series, { readonly hash: number; readonly position: number }>();
  #described: Metric | undefined;

  constructor(extras: MetricExtras, tableId = -1) {
    this.#extras = extras;
    this.#tableId = tableId;
  }

  add(series: Series, metric: Metric, point: DataPoint, position: number): void {
    const { view, timeLo, timeHi } = point;
    const at = metric.type === 'gauge' ? 0 : point.startAt;
    const hash = at && hashOf(view.getInt32(at, true), view.getInt32(at + 4, true));
    const isDelta = at !== 0 && metric.temporality === 'delta';
    const pending = this.#pending.size === 0 ? undefined : this.#pending.get(series);
    const isImplied =
      pending === undefined
        ? series.recordedStart === (hash ^ this.#tableId)
        : pending.hash === hash;
    if (isDelta || !isImplied)
      this.#pending.set(series, { hash: isDelta ? hashOf(timeLo, timeHi) : hash, position });
    if (isImplied) return;
    const value = at === 0 ? 0n : view.getBigInt64(at, true);
    if (value > 0n) this.#extras.markers.push({ series, position, timeLo, timeHi, value });
    if (metric === this.#described) return;
    this.#described = metric;
    const help = metric.help.toString('utf8', 0, 3 * METRIC_HELP_CHARS_MAX);
    const description = {
      type: typeOf(metric),
      unit: `${metric.unit}`,
      help,
      isOtlp: true,
      ...(typeOf(metric) === 'sum' &&
        metric.temporality === 'cumulative' && { isCumulative: true as const }),
    } as const;
    this.#extras.describe([`${metric.name}`, description]);
  }

  /** To be called once the extras are stored. */
  commit(tableId: number | undefined, report: PointReport): void {
    if (tableId === undefined) return;
    for (const [series, { hash, position }] of this.#pending)
      if (!report.isRejected(position)) series.recordedStart = hash ^ tableId;
  }
}

function hashOf(low: number, high: number): number {
  return low ^ Math.imul(high, 0x9e37_79b1);
}

/** A sum that is not a counter keeps its type, as it is not named like a gauge. */
function typeOf({ type, isMonotonic, temporality }: Metric): string {
  return type === 'sum' && isMonotonic && temporality !== 'delta' ? 'counter' : type;
}
