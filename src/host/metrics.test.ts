import { Counter, Gauge, Histogram } from 'prom-client';
import { expect, test } from 'vitest';
import { createRegistry } from './metrics.ts';

test('a renamed metric is also exported under its alias, whose help names the replacement', async () => {
  const registry = createRegistry();
  const name = 'tessera_wal_entries_total';
  const entries = new Counter({
    name,
    help: 'Entries.',
    labelNames: ['log'],
    registers: [registry],
  });
  entries.inc({ log: 'shard-0' }, 3);
  expect(await registry.metrics()).toContain(`
# HELP tessera_wal_entries_total Entries.
# TYPE tessera_wal_entries_total counter
tessera_wal_entries_total{log="shard-0"} 3

# HELP tessera_log_entries_total Deprecated: use tessera_wal_entries_total, which has the same values.
# TYPE tessera_log_entries_total counter
tessera_log_entries_total{log="shard-0"} 3
`);
});

test('the alias of a histogram has its buckets, sum and count', async () => {
  const registry = createRegistry();
  const name = 'tessera_wal_fsync_duration_seconds';
  new Histogram({ name, help: 'Syncs.', buckets: [1], registers: [registry] }).observe(0.5);
  expect(await registry.metrics()).toContain(`
# TYPE tessera_log_fsync_duration_seconds histogram
tessera_log_fsync_duration_seconds_bucket{le="1"} 1
tessera_log_fsync_duration_seconds_bucket{le="+Inf"} 1
tessera_log_fsync_duration_seconds_sum 0.5
tessera_log_fsync_duration_seconds_count 1
`);
});

test('a gauge is collected once per scrape, so that its alias has the same value', async () => {
  const registry = createRegistry();
  new Gauge({
    name: 'tessera_memory_cache_bytes',
    help: 'Bytes.',
    registers: [registry],
    collect() {
      this.inc();
    },
  });
  const text = await registry.metrics();
  expect(text).toContain('\ntessera_memory_cache_bytes 1\n');
  expect(text).toContain('\ntessera_memory_brought_bytes 1\n');
});

test('an alias is not exported by a process that lacks its metric', async () => {
  expect(await createRegistry().metrics()).not.toContain('Deprecated: use');
});
