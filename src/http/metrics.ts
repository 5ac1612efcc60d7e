/** Metrics of the API server and of gateways. */
import { Gauge } from 'prom-client';
import { Counter, Histogram } from '../host/metrics/hot-metrics.ts';
import type { Registry } from '../host/metrics/metrics.ts';

export interface WireMetrics {
  readonly requests: Counter<'operation' | 'status'>;
  readonly duration: Histogram<'operation'>;
  readonly inFlight: Gauge;
  readonly connections: Gauge;
  readonly connectionsClosed: Counter;
  readonly expiry: Gauge;
}

export interface GatewayMetrics {
  readonly requested: Counter<'outcome'>;
}

export function gatewayMetrics(registry: Registry): GatewayMetrics {
  return {
    requested: new Counter({
      name: 'tessera_gateway_upstream_requests_total',
      help:
        'Requests that a gateway has forwarded to members, by outcome: answered, ' +
        'unavailable (503), unreached, broken (the connection), silent; after all but the first ' +
        'the request may be retried on another member',
      labelNames: ['outcome'],
      registers: [registry],
    }),
  };
}

export type DecodedWritesCounter = Counter<'by'>;

export function decodedWritesCounter(registry: Registry): DecodedWritesCounter {
  return new Counter({
    name: 'tessera_write_requests_decoded_total',
    help:
      'WriteRecords requests that request threads received, by where they were decoded: thread, ' +
      'or main if they had an unusual form',
    labelNames: ['by'],
    registers: [registry],
  });
}

export function wireMetrics(registry: Registry): WireMetrics {
  const registers = [registry];
  // Every process with a port also exports its findings (api/admin/findings.ts).
  new Gauge({
    name: 'tessera_findings',
    help: 'Current problems of the process, by their names on /ready; `tessera doctor` explains them',
    labelNames: ['finding'],
    registers,
  });
  return {
    requests: new Counter({
      name: 'tessera_http_requests_total',
      help: 'API requests answered, by operation and HTTP status',
      labelNames: ['operation', 'status'],
      registers,
    }),
    duration: new Histogram({
      name: 'tessera_http_request_duration_seconds',
      help: 'Time from fully reading a request to writing its response to the socket',
      labelNames: ['operation'],
      buckets: [0.001, 0.002, 0.005, 0.01, 0.02, 0.05, 0.1, 0.25, 0.5, 1, 2.5, 10, 60],
      registers,
    }),
    inFlight: new Gauge({
      name: 'tessera_http_requests_in_flight',
      help: 'API requests being handled now',
      registers,
    }),
    connections: new Gauge({
      name: 'tessera_http_connections',
      help: 'Open client connections',
      registers,
    }),
    connectionsClosed: new Counter({
      name: 'tessera_http_connections_closed_total',
      help: 'Connections closed at the connection limit: idle ones, or new ones if none was idle',
      registers,
    }),
    expiry: new Gauge({
      name: 'tessera_tls_certificate_expiry_timestamp_seconds',
      help: 'Expiry time of the TLS certificate of this server; 0 without TLS',
      registers,
    }),
  };
}
