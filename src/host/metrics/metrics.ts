/**
 * The process's metric registry (prom-client). Each directory declares its own metrics in its
 * `metrics.ts`, named `tessera_<module>_<thing>_<unit>[_total]` in base units. This file creates the
 * registry, adds the runtime's metrics (CPU, memory, event-loop delay), and exports renamed metrics
 * under their former names as well.
 *
 * prom-client and its dependencies are 4 MB of packages, of which 160 KB become part of the built
 * program. OpenTelemetry's exporter for Prometheus would add 720 KB, take twice as long to load,
 * and add a label of its own to every metric.
 */
import { collectDefaultMetrics, Gauge, Registry } from 'prom-client';
import { systemClock } from '../clock.ts';
import { systemTimers } from '../timers.ts';
import { EventLoopDelay } from './event-loop-delay.ts';
import { familiesOf, sumSamples } from './metric-samples.ts';

export type { Registry } from 'prom-client';

/** The deprecated alias of each renamed metric, by its current name. */
export const METRIC_ALIASES: ReadonlyMap<string, string> = new Map([
  ['tessera_access_auth_failures_total', 'tessera_access_refused_total'],
  ['tessera_cluster_replicas_missing', 'tessera_cluster_copies_missing'],
  ['tessera_cluster_replication_lag_entries', 'tessera_cluster_copies_behind_entries'],
  ['tessera_disk_low_space_total', 'tessera_disk_short_total'],
  ['tessera_gateway_upstream_requests_total', 'tessera_gateway_members_asked_total'],
  ['tessera_memory_cache_bytes', 'tessera_memory_brought_bytes'],
  ['tessera_memory_pinned_bytes', 'tessera_memory_limbo_bytes'],
  ['tessera_query_hot_fragments_sent_bytes_total', 'tessera_query_hot_parts_sent_bytes_total'],
  ['tessera_query_hot_fragments_sent_total', 'tessera_query_hot_parts_sent_total'],
  ['tessera_tiles_expiry_deferred', 'tessera_tiles_kept_by_doubt'],
  ['tessera_wal_entries_total', 'tessera_log_entries_total'],
  ['tessera_wal_fsync_duration_seconds', 'tessera_log_fsync_duration_seconds'],
  ['tessera_wal_written_bytes_total', 'tessera_log_written_bytes_total'],
]);

/** Shared by all registries of the process, and started with the first. */
let eventLoopDelay: EventLoopDelay | undefined;

export function createRegistry(): Registry {
  const registry = new AliasingRegistry();
  collectDefaultMetrics({ register: registry, prefix: 'tessera_' });
  eventLoopDelay ??= new EventLoopDelay(systemClock, systemTimers);
  eventLoopMetrics(registry, eventLoopDelay);
  return registry;
}

export function eventLoopMetrics(registry: Registry, delay: Pick<EventLoopDelay, 'maxMs'>): void {
  new Gauge({
    name: 'tessera_event_loop_delay_max_seconds',
    help: 'Longest time for which the main thread was blocked in the last minute.',
    registers: [registry],
    collect() {
      this.set(delay.maxMs / 1000);
    },
  });
}

/** Returns the metrics of other threads, in the text format. */
type SampleSource = () => Promise<readonly string[]>;

const sampleSources = new WeakMap<Registry, SampleSource>();

/** Makes every scrape add the source's samples to those of the same metrics in the registry. */
export function addSampleSource(registry: Registry, source: SampleSource): void {
  sampleSources.set(registry, source);
}

/**
 * Adds the aliases to the text of a scrape. Both names therefore always have the same values, and
 * an alias costs nothing when its metric is updated.
 */
class AliasingRegistry extends Registry {
  override async metrics(): Promise<string> {
    const others = (await sampleSources.get(this)?.()) ?? [];
    const families = familiesOf(sumSamples(await super.metrics(), others));
    return `${families.flatMap(withAlias).join('\n\n')}\n`;
  }
}

/** `family` is the text of one metric: its HELP line, its TYPE line and its samples. */
function withAlias(family: string): readonly string[] {
  const [, name = ''] = /^# HELP (\S+)/.exec(family) ?? [];
  const alias = METRIC_ALIASES.get(name);
  if (alias === undefined) return [family];
  const [, ...lines] = family.split('\n');
  const help = `# HELP ${alias} Deprecated: use ${name}, which has the same values.`;
  return [family, [help, ...lines.map((line) => line.replace(name, alias))].join('\n')];
}
