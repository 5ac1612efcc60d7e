/** Authentication metrics. */
import { Counter, Gauge } from 'prom-client';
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

export function unusableKeysGauge(registry: Registry, count: () => number): void {
  new Gauge({
    name: 'tessera_access_user_keys_unusable',
    help: "Active keys of users whose secrets none of the server's access keys can decrypt",
    registers: [registry],
    collect() {
      this.set(count());
    },
  });
}
