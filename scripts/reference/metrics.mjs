/** The metrics of `/metrics`, collected by registering every module's metrics. */
import { Registry } from 'prom-client';
import { code, page, sentence, table } from './markdown.mjs';

/** Every `metrics.ts` but the one that makes the registry; a test compares with the sources. */
export const METRIC_MODULES = [
  {
    module: 'http/metrics',
    title: 'API',
    make: (m, registry) => {
      m.wireMetrics(registry);
      m.gatewayMetrics(registry);
      m.decodedWritesCounter(registry);
    },
  },
  {
    module: 'access/metrics',
    title: 'Access',
    make: (m, registry) => {
      m.refusalCounter(registry);
      m.unusableKeysGauge(registry, () => 0);
    },
  },
  {
    module: 'api/common/metrics',
    title: 'Other protocols',
    make: (m, registry) => m.endpointMetrics(registry),
  },
  {
    module: 'ingest/metrics',
    title: 'Ingest',
    make: (m, registry) =>
      m.ingestMetrics(
        registry,
        () => 0,
        () => 0,
      ),
  },
  {
    module: 'memory/metrics',
    title: 'Memory store',
    make: (m, registry) =>
      m.createMemoryMetrics(
        registry,
        () => ({}),
        () => 0,
      ),
  },
  {
    module: 'magnetic/metrics',
    title: 'Magnetic store',
    make: (m, registry) => m.magneticMetrics(registry, () => ({})),
  },
  {
    module: 'maintenance/metrics',
    title: 'Maintenance',
    make: (m, registry) => m.tileTaskMetrics(registry, () => ({})),
  },
  {
    module: 'transactions/metrics',
    title: 'Transactions',
    make: (m, registry) => m.transactionMetrics(registry, () => 0),
  },
  {
    module: 'bulk/metrics',
    title: 'Bulk loads',
    make: (m, registry) => m.bulkRowCounter(registry),
  },
  {
    module: 'views/metrics',
    title: 'Materialized views',
    make: (m, registry) => m.viewMetrics(registry, () => ({ views: 0, waitedMs: 0 })),
  },
  {
    module: 'jobs/metrics',
    title: 'Scheduled queries, alerts and batch loads',
    make: (m, registry) => {
      m.scheduledRunCounter(registry);
      m.scheduleBacklogGauges(registry, () => ({ queries: 0, waitedMs: 0 }));
      m.partialBinsGauge(registry, () => []);
      m.ruleMetrics(registry, () => ({}));
      m.batchLoadCounter(registry);
      m.notificationCounter(registry);
    },
  },
  {
    module: 'query/execute/service/metrics',
    title: 'Query',
    make: (m, registry) => m.queryMetrics(registry),
  },
  {
    module: 'query/execute/run/metrics',
    title: 'Query workers',
    make: (m, registry) => m.workerPoolMetrics(registry),
  },
  {
    module: 'scan/metrics',
    title: 'Queries in a cluster',
    make: (m, registry) => {
      m.remoteFragmentMetrics(registry);
      m.fragmentRunnerMetrics(registry);
    },
  },
  {
    module: 'server/metrics',
    title: 'Disk, memory budget and cluster',
    make: (m, registry) => {
      m.diskMetrics(registry);
      m.memoryBudgetMetrics(registry, { limitBytes: 0, pressure: 'normal', usage: () => ({}) });
      m.clusterMetrics(registry, () => ({}));
      m.cellMetrics(registry, {});
      m.compatibilityGauge(registry);
      m.acceptsLossGauge(registry);
      m.tableMetrics(registry, {});
    },
  },
  {
    module: 'substrate/wal/metrics',
    title: 'Write-ahead log',
    make: (m, reg) => m.logMetrics(reg),
  },
];

export async function metricsPage(load) {
  const sections = [];
  for (const { module, title, make } of METRIC_MODULES) {
    const registry = new Registry();
    make(await load(module), registry);
    sections.push(`## ${title}`, metricsTable(registry.getMetricsAsArray()));
  }
  const { METRIC_ALIASES, eventLoopMetrics } = await load('host/metrics/metrics');
  const runtime = new Registry();
  eventLoopMetrics(runtime, { maxMs: 0 });
  const aliases = [...METRIC_ALIASES].map(([name, alias]) => `* ${code(alias)}: use ${code(name)}`);
  return page({
    title: 'Metrics',
    source: 'the `metrics.ts` files under src/',
    blocks: [
      '`GET /metrics` responds in the Prometheus text format. Times are in seconds, sizes in bytes.',
      ...sections,
      '## Runtime',
      metricsTable(runtime.getMetricsAsArray()),
      'Node.js adds its own metrics, where the platform supports them: `tessera_process_…` ' +
        '(CPU, memory, file descriptors) and `tessera_nodejs_…` (event-loop delay, heap, garbage ' +
        'collection).',
      '## Deprecated names',
      'These aliases are exported with the same labels and values as the metrics that replace ' +
        'them. Earlier releases export only the alias, so switch alerts and dashboards to the ' +
        'current name after all processes have been upgraded.',
      aliases.join('\n'),
    ],
  });
}

function metricsTable(metrics) {
  const rows = metrics
    .sort((a, b) => (a.name < b.name ? -1 : 1))
    .map((metric) => [
      [metric.name, ...(metric.labelNames ?? [])].map(code).join(' '),
      typeOf(metric),
      sentence(metric.help),
    ]);
  return table(['metric and its labels', 'type', 'meaning'], rows);
}

function typeOf(metric) {
  return metric.constructor.name.toLowerCase();
}
