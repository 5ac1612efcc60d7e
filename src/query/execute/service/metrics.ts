/**
 * Defines the Prometheus metrics of queries, which the main thread and the request threads update.
 */
import { Gauge } from 'prom-client';
import { Counter, Histogram } from '../../../host/metrics/hot-metrics.ts';
import type { Registry } from '../../../host/metrics/metrics.ts';

export interface QueryMetrics {
  readonly queries: Counter<'outcome'>;
  readonly plans: Counter;
  readonly fastPaths: Counter<'path'>;
  readonly duration: Histogram<'stage'>;
  readonly active: Gauge;
  readonly waiting: Gauge;
  readonly rows: Counter;
  readonly bytesScanned: Counter;
  readonly indexLookups: Counter;
}

const BUCKETS = [0.001, 0.002, 0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 2.5, 5, 10, 30, 60];

export function queryMetrics(registry: Registry): QueryMetrics {
  const registers = [registry];
  return {
    queries: new Counter({
      name: 'tessera_query_statements_total',
      help: 'Statements by outcome; refused means rejected before execution.',
      labelNames: ['outcome'],
      registers,
    }),
    plans: new Counter({
      name: 'tessera_query_plans_total',
      help: 'Statements planned; one is planned again only if rows that it reads have moved.',
      registers,
    }),
    fastPaths: new Counter({
      name: 'tessera_query_fast_paths_total',
      help: 'Statements that took each fast path.',
      labelNames: ['path'],
      registers,
    }),
    duration: new Histogram({
      name: 'tessera_query_duration_seconds',
      help: 'Time of a stage: plan (parse to snapshot, on the main thread) or page (one page).',
      labelNames: ['stage'],
      buckets: BUCKETS,
      registers,
    }),
    active: new Gauge({
      name: 'tessera_query_active',
      help: 'Queries that have not yet produced their last page.',
      registers,
    }),
    waiting: new Gauge({
      name: 'tessera_query_waiting',
      help: 'Page requests queued for the query worker pool.',
      registers,
    }),
    rows: new Counter({
      name: 'tessera_query_rows_total',
      help: 'Rows returned.',
      registers,
    }),
    indexLookups: new Counter({
      name: 'tessera_query_index_lookups_total',
      help: 'Objects that queries have read or skipped by their series indexes.',
      registers,
    }),
    bytesScanned: new Counter({
      name: 'tessera_query_scanned_bytes_total',
      help: 'Bytes of the rows that were left to read after pruning.',
      registers,
    }),
  };
}
