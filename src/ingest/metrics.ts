/** Every metric of ingest. */
import { Gauge } from 'prom-client';
import { seriesCacheBytes } from '../host/memory/series-cache-limits.ts';
import { Counter, Histogram } from '../host/metrics/hot-metrics.ts';
import type { Registry } from '../host/metrics/metrics.ts';

export interface IngestMetrics {
  /**
   * Outcomes are memory, magnetic, late_dropped, and rejected_ followed by the kind of rejection.
   */
  readonly records: Counter<'outcome'>;
  readonly seriesLimited: Counter<'table'>;
  readonly duration: Histogram;
  readonly throttled: Counter<'reason'>;
  readonly delayed: Counter;
}

export function ingestMetrics(
  registry: Registry,
  inFlight: () => number,
  recentSeries: () => number,
): IngestMetrics {
  const registers = [registry];
  new Gauge({
    name: 'tessera_ingest_recent_series',
    help: 'Estimated number of distinct series that were added to tiles in the last 10 to 20 minutes.',
    registers,
    collect() {
      this.set(recentSeries());
    },
  });
  new Gauge({
    name: 'tessera_ingest_requests_in_flight',
    help: 'Decoded write requests whose outcome is not known yet.',
    registers,
    collect() {
      this.set(inFlight());
    },
  });
  new Gauge({
    name: 'tessera_ingest_series_cache_bytes',
    help: 'Estimated memory of the caches of decoded series and fields.',
    registers,
    collect() {
      this.set(seriesCacheBytes());
    },
  });
  return {
    records: new Counter({
      name: 'tessera_ingest_records_total',
      help: 'Records of write requests that did not fail as a whole, by outcome.',
      labelNames: ['outcome'],
      registers,
    }),
    seriesLimited: new Counter({
      name: 'tessera_ingest_series_limited_total',
      help: 'Records that were rejected by series_per_metric or series_per_job, by table.',
      labelNames: ['table'],
      registers,
    }),
    duration: new Histogram({
      name: 'tessera_ingest_request_duration_seconds',
      help: 'Time from a decoded write request to its durable outcome.',
      buckets: [0.0005, 0.001, 0.002, 0.005, 0.01, 0.02, 0.05, 0.1, 0.25, 1, 5],
      registers,
    }),
    delayed: new Counter({
      name: 'tessera_ingest_delay_seconds_total',
      help: 'Time by which responses to writes were delayed because the memory store was nearly full.',
      registers,
    }),
    throttled: new Counter({
      name: 'tessera_ingest_requests_throttled_total',
      help: 'Write requests throttled by backpressure, by the exhausted resource.',
      labelNames: ['reason'],
      registers,
    }),
  };
}
