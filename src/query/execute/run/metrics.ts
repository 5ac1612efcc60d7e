/** The Prometheus metrics about the memory of all query workers, which worker-pool.ts updates. */
import { Gauge } from 'prom-client';
import { Counter } from '../../../host/metrics/hot-metrics.ts';
import type { Registry } from '../../../host/metrics/metrics.ts';

export interface WorkerPoolMetrics {
  readonly memory: Gauge;
  readonly memoryStops: Counter;
}

export function workerPoolMetrics(registry: Registry): WorkerPoolMetrics {
  const registers = [registry];
  return {
    memory: new Gauge({
      name: 'tessera_query_memory_bytes',
      help: 'Process memory above the idle baseline that no store or cache accounts for.',
      registers,
    }),
    memoryStops: new Counter({
      name: 'tessera_query_memory_stops_total',
      help: 'Queries stopped because the process held too much memory.',
      registers,
    }),
  };
}
