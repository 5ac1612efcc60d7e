/**
 * Records the description of a metric and the start time of a cumulative series. Every point
 * repeats them, so a cached series remembers by a hash for which start and table they were stored.
 */
import { METRIC_HELP_CHARS_MAX } from '../../base/limits/promql.ts';
import type { Series } from '../../ingest/api.ts';
import type { MetricExtras } from '../common/metric-extras.ts';
import type { DataPoint } from './data-point.ts';
import type { Metric } from './export-request.ts';

export class SeriesStarts {
  readonly #extras: MetricExtras;
  readonly #tableId: number;
  readonly #pending = new Map<Series, number>();
  #described: Metric | undefined;

  constructor(extras: MetricExtras, tableId = -1) {
    this.#extras = extras;
    this.#tableId = tableId;
  }

  add(series: Series, metric: Metric, point: DataPoint, position: number): void {
    const { view, timeLo, timeHi } = point;
    const at = metric.temporality === 'cumulative' || metric.type === 'summary' ? point.startAt : 0;
    const hash =
      at && view.getInt32(at, true) ^ Math.imul(view.getInt32(at + 4, true), 0x9e37_79b1);
    if (series.recordedStart === (hash ^ this.#tableId) || this.#pending.get(series) === hash)
      return;
    this.#pending.set(series, hash);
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
    } as const;
    this.#extras.describe([`${metric.name}`, description]);
  }

  /** To be called once the extras are stored. */
  commit(tableId: number | undefined): void {
    if (tableId === undefined) return;
    for (const [series, hash] of this.#pending) series.recordedStart = hash ^ tableId;
  }
}

/** A sum that is not a counter keeps its type, as it is not named like a gauge. */
function typeOf({ type, isMonotonic, temporality }: Metric): string {
  return type === 'sum' && isMonotonic && temporality !== 'delta' ? 'counter' : type;
}
