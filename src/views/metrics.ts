/** The metrics of materialized views. */
import { Counter, Gauge } from 'prom-client';
import type { Registry } from '../host/metrics/metrics.ts';

export interface ViewMetrics {
  readonly bins: Counter;
  readonly failures: Counter;
}

export function viewMetrics(
  registry: Registry,
  backlog: () => { readonly views: number; readonly failing: number; readonly waitedMs: number },
  incomplete: () => number,
): ViewMetrics {
  const registers = [registry];
  new Gauge({
    name: 'tessera_views_incomplete',
    help: 'Materialized views whose final bins ignore later writes, or whose current bin may lack expired rows',
    registers,
    collect() {
      this.set(incomplete());
    },
  });
  new Gauge({
    name: 'tessera_views_stale',
    help: 'Materialized views that have bins which await a refresh',
    registers,
    collect() {
      this.set(backlog().views);
    },
  });
  new Gauge({
    name: 'tessera_views_failing',
    help: 'Materialized views that have bins whose refresh has failed',
    registers,
    collect() {
      this.set(backlog().failing);
    },
  });
  new Gauge({
    name: 'tessera_views_wait_seconds',
    help: 'Longest time for which a materialized view has had stale bins and no successful refresh',
    registers,
    collect() {
      this.set(backlog().waitedMs / 1000);
    },
  });
  return {
    bins: new Counter({
      name: 'tessera_view_bins_refreshed_total',
      help: 'Bins of materialized views that this process has computed and stored',
      registers,
    }),
    failures: new Counter({
      name: 'tessera_view_refresh_failures_total',
      help: 'Refreshes of materialized views that have failed, other than by a conflict, and will be retried',
      registers,
    }),
  };
}
