/** The metrics of the server for clients of AWS, and of gateways. */
import { Counter, Gauge, Histogram } from 'prom-client';
import type { Registry } from '../host/metrics.ts';

export interface WireMetrics {
  readonly requests: Counter<'operation' | 'status'>;
  readonly duration: Histogram<'operation'>;
  readonly inFlight: Gauge;
  readonly connections: Gauge;
  readonly connectionsClosed: Counter;
  readonly expiry: Gauge;
}

export interface GatewayMetrics {
  readonly asked: Counter<'outcome'>;
}

export function gatewayMetrics(registry: Registry): GatewayMetrics {
  return {
    asked: new Counter({
      name: 'tessera_gateway_members_asked_total',
      help:
        'Members that a gateway has sent a request to, by what became of it: answered, ' +
        'unavailable (503), unreached, broken (the connection), silent; after all but the first ' +
        'another member may be asked',
      labelNames: ['outcome'],
      registers: [registry],
    }),
  };
}

export type WriteThreadCounter = Counter<'by'>;

export function writeThreadCounter(registry: Registry): WriteThreadCounter {
  return new Counter({
    name: 'tessera_write_requests_decoded_total',
    help:
      'WriteRecords requests that a thread for writes could have checked and decoded, by who did: ' +
      'main, when all threads were busy, or thread',
    labelNames: ['by'],
    registers: [registry],
  });
}

export function wireMetrics(registry: Registry): WireMetrics {
  const registers = [registry];
  // Every process with a port says on it what is wrong (api/admin/findings.ts).
  new Gauge({
    name: 'tessera_findings',
    help: 'What is wrong with the process, by the names on /ready; `tessera doctor` explains them',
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
      help: 'Time from a request being read in full to its answer being handed to the socket',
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
      help: 'Connections of clients that are open now',
      registers,
    }),
    connectionsClosed: new Counter({
      name: 'tessera_http_connections_closed_total',
      help: 'Connections closed because there were too many: idle ones, or new ones if none was',
      registers,
    }),
    expiry: new Gauge({
      name: 'tessera_tls_certificate_expiry_timestamp_seconds',
      help: 'Time until which the certificate of this server is valid; 0 without TLS',
      registers,
    }),
  };
}
