/** The metrics of transactions. */
import { Gauge } from 'prom-client';
import type { Registry } from '../host/metrics/metrics.ts';

export function transactionMetrics(registry: Registry, failing: () => number): void {
  new Gauge({
    name: 'tessera_rollbacks_failing',
    help: 'Failed statements that this process cannot roll back, and whose rows stay locked until it can',
    registers: [registry],
    collect() {
      this.set(failing());
    },
  });
}
