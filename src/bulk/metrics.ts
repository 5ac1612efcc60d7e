/** The metrics of the bulk writer. */
import { Counter } from 'prom-client';
import type { Registry } from '../host/metrics/metrics.ts';

export function bulkRowCounter(registry: Registry | undefined): Counter<'outcome'> {
  return new Counter({
    name: 'tessera_bulk_load_rows_total',
    help: 'Valid rows of large loads: written as objects, repeated in stored objects, or left_over for the memory store',
    labelNames: ['outcome'],
    registers: registry ? [registry] : [],
  });
}
