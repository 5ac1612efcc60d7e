/** Authentication metrics. */
import { Counter } from 'prom-client';
import type { Registry } from '../host/metrics/metrics.ts';

export type RefusalCounter = Counter<'by'>;

export function refusalCounter(registry: Registry): RefusalCounter {
  return new Counter({
    name: 'tessera_access_auth_failures_total',
    help:
      'Requests that failed authentication, by reason: signature (wrong signature or secret) ' +
      'or rate (throttled without verification after too many failures)',
    labelNames: ['by'],
    registers: [registry],
  });
}
