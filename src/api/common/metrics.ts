/** Metrics of the non-AWS protocols. */
import { Counter } from 'prom-client';
import type { Registry } from '../../host/metrics/metrics.ts';

export interface EndpointMetrics {
  readonly requests: Counter<'protocol' | 'status'>;
  /** Lines, samples and data points, by outcome: stored, malformed, rejected or skipped. */
  readonly records: Counter<'protocol' | 'outcome'>;
}

export function endpointMetrics(registry: Registry): EndpointMetrics {
  const registers = [registry];
  return {
    requests: new Counter({
      name: 'tessera_protocol_requests_total',
      help: 'Requests of other protocols answered, by protocol and HTTP status.',
      labelNames: ['protocol', 'status'],
      registers,
    }),
    records: new Counter({
      name: 'tessera_protocol_records_total',
      help: 'Lines, samples and data points of other protocols, by what became of them.',
      labelNames: ['protocol', 'outcome'],
      registers,
    }),
  };
}
